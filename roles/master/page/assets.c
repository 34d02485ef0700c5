/* SPDX-License-Identifier: Apache-2.0 */
/* See assets.h. */
#include "roles/master/page/assets.h"

#include "net/base/array.h"
#include "net/http/gzip.h"

#define FOR_EVER "public, max-age=31536000, immutable"

struct asset {
	struct str name, digest, gzip;
};

struct assets {
	struct str version;              /* digest of all files */
	struct assets_inline within;     /* index.html */
	struct asset *rows;
	size_t count;
};

/* "NAME LENGTH DIGEST" */
static struct asset read_line(struct str line, uint64_t *out_length)
{
	struct asset a = { .name = str_cut(&line, ' ') };
	bool valid = str_u64(str_cut(&line, ' '), out_length);
	assert(valid);
	a.digest = line;
	return a;
}

struct assets *assets_new(struct str bundle)
{
	struct assets *as = xcalloc(1, sizeof(*as));
	const char *blank = memmem(bundle.p, bundle.len, "\n\n", 2);
	assert(blank);
	struct str head = str_n(bundle.p, (size_t)(blank - bundle.p));
	struct str bytes = str_from(bundle, head.len + 2);
	as->version = str_cut(&head, '\n');
	as->within.style = str_cut(&head, '\n');
	as->within.script = str_cut(&as->within.style, ' ');
	while (head.len > 0) {
		uint64_t length;
		struct asset a = read_line(str_cut(&head, '\n'), &length);
		assert(length <= bytes.len);
		a.gzip = str_head(bytes, length);
		bytes = str_from(bytes, length);
		ARRAY_GROW_ONE(as->rows, as->count);
		as->rows[as->count++] = a;
	}
	return as;
}

void assets_free(struct assets *as)
{
	if (!as)
		return;
	free(as->rows);
	free(as);
}

const struct assets_inline *assets_inline(const struct assets *as)
{
	return &as->within;
}

static const char *type_of(struct str name)
{
	static const struct { struct str end; const char *type; } types[] = {
		{ STR(".html"), "text/html; charset=utf-8" },
		{ STR(".js"),   "text/javascript; charset=utf-8" },
		{ STR(".css"),  "text/css; charset=utf-8" },
		{ STR(".svg"),  "image/svg+xml" },
	};
	for (size_t i = 0; i < ARRAY_LEN(types); i++)
		if (str_ends(name, types[i].end))
			return types[i].type;
	return "application/octet-stream";
}

static const struct asset *find(const struct assets *as, struct str name)
{
	for (size_t i = 0; i < as->count; i++)
		if (str_eq(as->rows[i].name, name))
			return &as->rows[i];
	return NULL;
}

static void reply_plain(struct http_req *r, const struct asset *a)
{
	AUTO_BUF struct buf plain = BUF_INIT;
	struct err e = { 0 };
	if (gzip_read(a->gzip, &plain, &e) == 0)
		http_reply(r, 200, type_of(a->name), buf_view(&plain));
	else
		http_reply_err(r, &e);
}

void assets_reply(const struct assets *as, struct http_req *r, struct str version, struct str name)
{
	const struct asset *a = find(as, name);
	if (!a) {
		http_reply_message(r, 404, "The page has no file '" STR_FMT "'", STR_ARG(name));
		return;
	}
	struct str known = http_req_header(r, "If-None-Match"), accepted = http_req_header(r, "Accept-Encoding");
	http_set_header(r, "ETag", "\"" STR_FMT "\"", STR_ARG(a->digest));
	http_set_header(r, "Cache-Control", "%s", str_eq(version, as->version) ? FOR_EVER : "no-cache");
	http_set_header(r, "Vary", "Accept-Encoding");
	http_set_header(r, "X-Content-Type-Options", "nosniff");
	if (known.len > 0 && memmem(known.p, known.len, a->digest.p, a->digest.len)) {
		http_reply(r, 304, NULL, STR(""));
	} else if (accepted.len > 0 && memmem(accepted.p, accepted.len, "gzip", 4)) {
		http_set_header(r, "Content-Encoding", "gzip");
		http_reply(r, 200, type_of(a->name), a->gzip);
	} else {
		reply_plain(r, a);
	}
}
