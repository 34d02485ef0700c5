/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/runtime/image/tag_list.h"

#include <ctype.h>

#include "net/limits.h"
#include "roles/runtime/image/names.h"
#include "roles/runtime/image/registry_open.h"

#define PAGE_TAGS  1000 /* a registry may send fewer, so only an empty page is the last */
#define ROUND_TAGS 50   /* full pages have a multiple of this */
#define PAGES_MAX  100

/* ---- listing ---- */

struct tag_page {
	struct registry_get get;
	struct buf text;
};

static int page_on_piece(struct registry_get *g, struct str piece, struct err *e UNUSED)
{
	buf_str(&container_of(g, struct tag_page, get)->text, piece);
	return 0;
}

static void page_on_done(struct registry_get *g)
{
	loop_stop(g->registry->loop);
}

static size_t count_lines(struct str text)
{
	size_t count = 0;
	for (; text.len > 0; count++)
		(void)str_cut(&text, '\n');
	return count;
}

/* Gets the tags after *last, which is "" at first, and advances it. */
static int read_page(struct registry *r, const char **last, struct buf *out, struct err *e)
{
	AUTO_JSON yyjson_doc *doc = NULL;
	struct tag_page page = { .text = BUF_INIT };
	yyjson_val *tag;
	size_t i, n;
	page.get = (struct registry_get){
		.registry = r,
		.path = arena_printf(r->arena, "tags/list?n=%d%s%s", PAGE_TAGS,
				     **last ? "&last=" : "", *last),
		.bytes_max = LIMIT_IMAGE_JSON_BYTES,
		.piece = page_on_piece,
		.done = page_on_done,
	};
	registry_get_start(&page.get);
	loop_run(r->loop);
	AUTO_BUF struct buf text = page.text;
	/* ECR refuses a tag as `last`. A page that was not full has been the last. */
	if (page.get.err.code != 0 && **last && count_lines(buf_view(out)) % ROUND_TAGS != 0)
		return 0;
	if (page.get.err.code != 0)
		return registry_failed(r, &page.get.err, e);
	if (json_parse(buf_cstr(&text), text.len, &doc, e) != 0)
		return e->code;
	yyjson_val *tags = json_at(yyjson_doc_get_root(doc), "tags");
	const char *end = json_str(yyjson_arr_get_last(tags), "", *last);
	if (cstr_eq(end, *last)) /* also if the registry ignores the parameters */
		return 0;
	yyjson_arr_foreach(tags, i, n, tag) {
		if (!names_tag(str_of(json_str(tag, "", ""))))
			return err_set(e, E_MALFORMED, "%s lists an invalid tag; tell its operator",
				       r->host);
		buf_printf(out, "%s\n", yyjson_get_str(tag));
	}
	*last = arena_strdup(r->arena, end);
	return 0;
}

static int read_pages(struct registry *r, struct buf *out, struct err *e)
{
	const char *last = "";
	for (int pages = 0; pages < PAGES_MAX && buf_ok(out); pages++) {
		const char *before = last;
		const int rc = read_page(r, &last, out, e);
		if (rc != 0 || last == before)
			return rc;
	}
	buf_reset(out); /* the highest of a part would mislead */
	return 0;
}

int tag_list(struct arena *a, const dcos_ImageJob *job, struct buf *out, struct err *e)
{
	struct registry_list list = { 0 };
	if (registry_enter_network(a, job, e) != 0 || registry_open(a, job, &list, e) != 0 ||
	    registry_be_nobody(e) != 0)
		return e->code;
	struct loop *loop = loop_new();
	int rc = E_NOTFOUND;
	for (size_t i = 0; rc != 0 && i < list.count; i++) {
		list.rows[i].loop = loop;
		buf_reset(out);
		rc = read_pages(&list.rows[i], out, e);
	}
	loop_free(loop);
	return rc;
}

/* ---- comparing ---- */

static struct str cut_run(struct str *rest, bool of_digits)
{
	size_t len = 0;
	while (len < rest->len && (isdigit((unsigned char)rest->p[len]) != 0) == of_digits)
		len++;
	const struct str run = str_head(*rest, len);
	*rest = str_from(*rest, len);
	return run;
}

/* "-pg17" and "-alpine3.21" name a variant. "-r2" and "-ls140" count builds, and "-rc1" candidates. */
static bool begins_variant(struct str text)
{
	return text.len > 1 && text.p[0] == '-' && !str_eq_c(text, "-r") &&
	       !str_eq_c(text, "-ls") && !str_starts(text, STR("-rc"));
}

/* A date or a build's number is no later version: 2021 after the major 10, or 20.04 after 5.1. */
static bool is_other_scheme(struct str theirs, struct str ours, bool is_first)
{
	return theirs.len >= ours.len + (is_first ? 2 : 3) ||
	       (theirs.len > ours.len && theirs.p[0] == '0');
}

static bool is_higher(struct str tag, struct str own, bool same_major)
{
	int order = 0;
	for (bool is_first = true; tag.len > 0 || own.len > 0; is_first = false) {
		uint64_t theirs, ours;
		const struct str text = cut_run(&own, false);
		if (!str_eq(cut_run(&tag, false), text))
			return false;
		if (begins_variant(text))
			return order > 0 && str_eq(tag, own);
		const struct str a = cut_run(&tag, true), b = cut_run(&own, true);
		if (str_eq(a, b))
			continue;
		if ((is_first && same_major) || is_other_scheme(a, b, is_first) ||
		    !str_u64(a, &theirs) || !str_u64(b, &ours))
			return false;
		order = order != 0 ? order : (theirs > ours) - (theirs < ours);
	}
	return order > 0;
}

struct str tag_list_highest(struct str lines, struct str own, bool same_major)
{
	struct str best = STR("");
	while (lines.len > 0) {
		const struct str tag = str_cut(&lines, '\n');
		if (is_higher(tag, own, same_major) &&
		    (best.len == 0 || is_higher(tag, best, false)))
			best = tag;
	}
	return best;
}
