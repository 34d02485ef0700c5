/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/git/model/wire.h"

#include "net/tls/tls.h"

#define LENGTH_DIGITS   4
#define PACKET_DATA_MAX ((size_t)65516)
#define COMMIT_DIGITS   40

/* Returns 1 for data, 0 at the end of a list, or E_MALFORMED. */
static int read_packet(struct str *rest, struct str *out)
{
	char digits[LENGTH_DIGITS + 1] = "";
	uint8_t size[2];
	(void)str_put(digits, sizeof(digits), *rest); /* only its start is wanted */
	if (strlen(digits) != LENGTH_DIGITS || !hex_decode(digits, size, sizeof(size)))
		return E_MALFORMED;
	const size_t len = (size_t)size[0] << 8 | size[1];
	if (len == 0) {
		*rest = str_from(*rest, LENGTH_DIGITS);
		return 0;
	}
	if (len < LENGTH_DIGITS || len > rest->len)
		return E_MALFORMED;
	*out = str_from(str_head(*rest, len), LENGTH_DIGITS);
	out->len -= str_ends(*out, STR("\n"));
	*rest = str_from(*rest, len);
	return 1;
}

static bool read_commit(struct arena *a, struct str text, const char **out)
{
	const char *copy = arena_str(a, text);
	*out = strspn(copy, "0") == COMMIT_DIGITS ? NULL : copy;
	return text.len == COMMIT_DIGITS && strspn(copy, "0123456789abcdef") == COMMIT_DIGITS;
}

/* Cuts the next word off a line; len 0 at its end. */
static struct str next_word(struct str *line)
{
	size_t len = 0;
	*line = str_trim(*line);
	while (len < line->len && !strchr(" \t\r", line->p[len]))
		len++;
	const struct str word = str_head(*line, len);
	*line = str_from(*line, len);
	return word;
}

static bool has_word(struct str words, const char *wanted)
{
	for (struct str word; (word = next_word(&words)).len > 0;)
		if (str_eq_c(word, wanted))
			return true;
	return false;
}

static bool read_update(struct arena *a, struct str line, struct git_update *out)
{
	if (!read_commit(a, next_word(&line), &out->old) ||
	    !read_commit(a, next_word(&line), &out->new))
		return false;
	out->ref = arena_str(a, str_trim(line));
	return cstr_starts(out->ref, "refs/") && line.len <= LIMIT_GIT_PATH_BYTES;
}

int git_wire_read_push(struct arena *a, struct str head, struct git_push *out, struct err *e)
{
	struct str line;
	bool has_options = false;
	int rc;
	*out = (struct git_push){ 0 };
	while ((rc = read_packet(&head, &line)) > 0) {
		if (str_starts(line, STR("shallow ")))
			continue;
		if (out->count == LIMIT_GIT_PUSH_REFS)
			return err_set(e, E_TOOBIG,
				       "this push has more than %d refs; push one branch",
				       LIMIT_GIT_PUSH_REFS);
		if (!read_update(a, str_cut(&line, '\0'), &out->updates[out->count++]))
			break;
		out->has_bands |= has_word(line, "side-band-64k");
		has_options |= has_word(line, "push-options");
	}
	if (rc == 0 && has_options)
		while ((rc = read_packet(&head, &line)) > 0) {
			out->forces |= str_eq(line, STR("force"));
			out->accepts |= str_eq(line, STR("yes"));
			out->is_dry |= str_eq(line, STR("dry-run"));
		}
	return rc == 0 ? 0 : err_set(e, E_MALFORMED, "this is not a push of git; use `git push`");
}

const char *git_wire_read_remarks(struct arena *a, struct str answer)
{
	AUTO_BUF struct buf text = BUF_INIT;
	for (struct str data; read_packet(&answer, &data) > 0;)
		if (data.len > 1 && data.p[0] == GIT_BAND_TEXT &&
		    str_find(data, '\r') < 0) /* no meter */
			buf_printf(&text, "%s" STR_FMT, text.len > 0 ? "\n" : "",
				   STR_ARG(str_from(data, 1)));
	return arena_strdup(a, buf_cstr(&text));
}

void git_wire_write_packet(struct buf *out, struct str data)
{
	assert(data.len <= PACKET_DATA_MAX);
	buf_printf(out, "%04zx", data.len + LENGTH_DIGITS);
	buf_str(out, data);
}

void git_wire_write_band(struct buf *out, enum git_band band, struct str data)
{
	do {
		const size_t len = MIN(data.len, PACKET_DATA_MAX - 1);
		buf_printf(out, "%04zx%c", len + 1 + LENGTH_DIGITS, band);
		buf_str(out, str_head(data, len));
		data = str_from(data, len);
	} while (data.len > 0);
}

/* The length of the printable character at the start of s, or 0. */
static size_t printable_len(struct str s)
{
	const size_t len = str_utf8_len(s);
	const uint8_t first = (uint8_t)s.p[0];
	const bool is_c1 = len == 2 && first == 0xc2 && (uint8_t)s.p[1] < 0xa0;
	return first < ' ' || first == 0x7f || is_c1 ? 0 : len;
}

/* git-check-ref-format(1) */
bool git_wire_is_branch(const char *name)
{
	for (struct str rest = str_of(name); rest.len > 0;
	     rest = str_from(rest, printable_len(rest)))
		if (printable_len(rest) == 0)
			return false;
	for (struct str rest = str_of(name); rest.p;) {
		const struct str part = str_cut(&rest, '/');
		if (part.len == 0 || part.p[0] == '.' || str_ends(part, STR(".lock")))
			return false;
	}
	return strlen(name) <= LIMIT_RELEASE_TEXT_BYTES && !strpbrk(name, " ~^:?*[\\") &&
	       !strstr(name, "..") && !strstr(name, "@{") && !str_ends(str_of(name), STR("."));
}

static const char *branch_after(struct arena *a, struct str text, struct str prefix)
{
	const char *name = str_starts(text, prefix) ? arena_str(a, str_from(text, prefix.len)) : "";
	return git_wire_is_branch(name) ? name : NULL;
}

bool git_wire_next_branch(struct arena *a, struct str *rest, const char **out_name,
			  const char **out_commit)
{
	while (rest->len > 0) {
		struct str line = str_cut(rest, '\n');
		if (!read_commit(a, next_word(&line), out_commit) || !*out_commit)
			continue;
		*out_name = branch_after(a, line, STR("\t" GIT_BRANCHES));
		if (*out_name)
			return true;
	}
	return false;
}

const char *git_wire_default_branch(struct arena *a, struct str listing)
{
	return branch_after(a, str_cut(&listing, '\t'), STR("ref: " GIT_BRANCHES));
}

/* An entry is "MODE TYPE OBJECT SIZE\tPATH". */
int git_wire_measure_tree(struct str listing, struct git_tree_size *out, struct err *e)
{
	*out = (struct git_tree_size){ 0 };
	while (listing.len > 0) {
		struct str path = str_cut(&listing, '\0');
		const struct str facts = str_cut(&path, '\t');
		uint64_t bytes;
		if (!str_u64(str_from(facts, (size_t)(str_rfind(facts, ' ') + 1)), &bytes))
			bytes = 0; /* a directory */
		if (path.len > LIMIT_GIT_PATH_BYTES)
			return err_set(e, E_TOOBIG, "a path has more than %d bytes; shorten it",
				       LIMIT_GIT_PATH_BYTES);
		if (++out->entries > LIMIT_GIT_TREE_FILES ||
		    bytes > (uint64_t)(LIMIT_GIT_TREE_BYTES - out->bytes))
			return err_set(
				e, E_TOOBIG,
				"the commit has more than %d files or %lld MB; keep large data "
				"in a volume or a base image",
				LIMIT_GIT_TREE_FILES, LIMIT_GIT_TREE_BYTES / MIB);
		out->bytes += (int64_t)bytes;
	}
	return 0;
}

const char *git_wire_text(struct arena *a, struct str bytes, size_t most)
{
	AUTO_BUF struct buf out = BUF_INIT;
	while (bytes.len > 0) {
		const size_t len = bytes.p[0] == '\n' ? 1 : printable_len(bytes);
		const struct str shown = len > 0              ? str_head(bytes, len)
					 : bytes.p[0] == '\t' ? STR(" ")
							      : STR("?");
		if (out.len + shown.len > most)
			break;
		if (!str_starts(bytes, STR("\r\n")))
			buf_str(&out, shown);
		bytes = str_from(bytes, shown.len);
	}
	return arena_strdup(a, buf_cstr(&out));
}
