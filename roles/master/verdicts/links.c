/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/verdicts/links.h"

#include <ctype.h>

#define ANCHORS_MAX 2000
#define HREF_BYTES  1024

static bool begins_with(struct str s, struct str word)
{
	return s.len > word.len && str_ieq(str_head(s, word.len), word);
}

/* `tag` is the text between < and >. Empty unless that is an anchor with a target. */
static struct str href_of(struct str tag)
{
	if (!begins_with(tag, STR("a")) || !isspace((uint8_t)tag.p[1]))
		return STR("");
	for (size_t i = 1; i < tag.len; i++) {
		if (!isspace((uint8_t)tag.p[i - 1]) || !begins_with(str_from(tag, i), STR("href=")))
			continue;
		struct str value = str_from(tag, i + strlen("href="));
		const char quote = value.p[0];
		if (quote != '"' && quote != '\'')
			return str_cut(&value, ' ');
		value = str_from(value, 1);
		return str_cut(&value, quote);
	}
	return STR("");
}

static struct str unescaped(struct arena *a, struct str href)
{
	char *text = arena_array(a, char, href.len + 1);
	size_t len = 0;
	for (size_t i = 0; i < href.len; i++) {
		text[len++] = href.p[i];
		if (str_starts(str_from(href, i), STR("&amp;")))
			i += strlen("amp;");
	}
	return str_n(text, len);
}

/* The first directory and the names in the query: "/wiki/Cat?action=edit" gives "wiki&action". */
static const char *shape_of(struct arena *a, const char *url)
{
	AUTO_BUF struct buf shape = BUF_INIT;
	struct str query = str_of(sites_path(url) + 1), path = str_cut(&query, '?');
	const struct str directory = str_cut(&path, '/');
	if (path.p)
		buf_str(&shape, directory);
	while (query.len > 0) {
		struct str pair = str_cut(&query, '&');
		buf_putc(&shape, '&');
		buf_str(&shape, str_cut(&pair, '='));
	}
	return arena_strdup(a, buf_cstr(&shape));
}

static void add_new(struct dom *list, const char *text)
{
	if (list->count < LINKS_MAX && !dom_lists(list, text))
		dom_put_text(list, NULL, text);
}

struct dom *links_choose(struct arena *a, const struct probed_site *site, const char *url,
			 struct str html)
{
	struct dom *chosen = dom_new(a, DOM_LIST), *others = dom_new(a, DOM_LIST);
	struct dom *shapes = dom_new(a, DOM_LIST);
	for (size_t anchors = 0; html.len > 0 && anchors < ANCHORS_MAX;) {
		struct str element = str_cut(&html, '<');
		const struct str href = href_of(str_cut(&element, '>'));
		if (href.len == 0 || href.len > HREF_BYTES || href.p[0] == '#')
			continue;
		anchors++;
		const char *link = sites_follow(a, site, url, unescaped(a, href));
		if (!link || cstr_eq(link, url))
			continue;
		const char *shape = shape_of(a, link);
		add_new(dom_lists(shapes, shape) ? others : chosen, link);
		add_new(shapes, shape);
	}
	dom_each(others, link)
		add_new(chosen, link->text);
	return chosen;
}
