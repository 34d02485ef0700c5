/* SPDX-License-Identifier: Apache-2.0 */
/* Parses both formats of Mesos' credentials file. */
#include "roles/mesos/credentials.h"

#include <fcntl.h>
#include <unistd.h>

#include "net/base/base64.h"
#include "net/json.h"

static int add(struct credentials *c, struct str principal, struct str secret, struct err *e)
{
	if (principal.len == 0)
		return err_set(e, E_MALFORMED, "a principal is missing");
	free(map_put(&c->secrets, principal, str_dup(secret)));
	return 0;
}

static int parse_json(struct str text, struct credentials *out, struct err *e)
{
	AUTO_JSON yyjson_doc *doc = NULL;
	size_t i, max;
	yyjson_val *row;
	int rc = json_parse(text.p, text.len, &doc, e);
	yyjson_val *rows = rc == 0 ? yyjson_obj_get(yyjson_doc_get_root(doc), "credentials") : NULL;
	if (rc == 0 && !yyjson_is_arr(rows))
		rc = err_set(e, E_MALFORMED, "the array 'credentials' is missing");
	yyjson_arr_foreach(rows, i, max, row) {
		yyjson_val *principal = yyjson_obj_get(row, "principal"), *secret = yyjson_obj_get(row, "secret");
		if (rc == 0)
			rc = add(out, str_n(yyjson_get_str(principal), yyjson_get_len(principal)),
				 str_n(yyjson_get_str(secret), yyjson_get_len(secret)), e);
	}
	return rc;
}

static int parse_lines(struct str text, struct credentials *out, struct err *e)
{
	int rc = 0;
	while (rc == 0 && text.len > 0) {
		struct str secret = str_trim(str_cut(&text, '\n')), principal = str_cut(&secret, ' ');
		if (principal.len > 0)
			rc = add(out, principal, str_trim(secret), e);
	}
	return rc;
}

int credentials_parse(struct str text, struct credentials *out, struct err *e)
{
	bool json = str_starts(str_trim(text), STR("{"));
	int rc = json ? parse_json(text, out, e) : parse_lines(text, out, e);
	if (rc != 0)
		credentials_fini(out);
	return rc;
}

const char *credentials_secret(const struct credentials *c, struct str principal) { return map_find(&c->secrets, principal); }

void credentials_fini(struct credentials *c)
{
	map_each(&c->secrets, entry)
		free(entry->value);
	map_fini(&c->secrets);
}

#define FILE_BYTES_MAX MIB

int credentials_read(const char *path, struct credentials *out, struct err *e)
{
	AUTO_FD int fd = open(cstr_starts(path, "file://") ? path + strlen("file://") : path, O_RDONLY | O_CLOEXEC);
	AUTO_FREE char *text = xmalloc(FILE_BYTES_MAX);
	if (fd < 0)
		return err_sys(e, "open the credentials in '%s'", path);
	ssize_t n = read(fd, text, FILE_BYTES_MAX);
	if (n < 0)
		return err_sys(e, "read '%s'", path);
	if (n == FILE_BYTES_MAX)
		return err_set(e, E_TOOBIG, "'%s' is larger than %lld bytes", path, (long long)FILE_BYTES_MAX);
	return credentials_parse(str_n(text, (size_t)n), out, e) != 0 ? err_wrap(e, "credentials in '%s'", path) : 0;
}

/* Compares in a time that depends only on the length of `given`. */
static bool same_secret(const char *secret, struct str given)
{
	size_t len = strlen(secret), unequal = len ^ given.len;
	for (size_t i = 0; i < given.len; i++)
		unequal |= (size_t)(given.p[i] ^ secret[len > 0 ? i % len : 0]);
	return unequal == 0;
}

const char *credentials_check(const struct credentials *c, struct arena *a, struct str header)
{
	struct str word = str_trim(header), scheme = str_cut(&word, ' ');
	size_t len;
	if (!str_ieq(scheme, STR("Basic")) || !word.p)
		return NULL;
	uint8_t *plain = arena_alloc(a, base64_room(word.len));
	if (!base64_read(str_trim(word), plain, &len))
		return NULL;
	struct str given = str_n((const char *)plain, len), principal = str_cut(&given, ':');
	const char *secret = credentials_secret(c, principal);
	return secret && given.p && same_secret(secret, given) ? arena_str(a, principal) : NULL;
}
