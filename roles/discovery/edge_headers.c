/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/discovery/edge_headers.h"

#include <ctype.h>

#include "net/limits.h"

static const struct placeholder {
	const char *text;
	int fact;
} placeholders[] = {
	{ "%[src]", EDGE_FACT_CLIENT },     { "%ci", EDGE_FACT_CLIENT },
	{ "%[dst_port]", EDGE_FACT_PORT },  { "%[req.hdr(host)]", EDGE_FACT_HOST },
	{ "%[hdr(host)]", EDGE_FACT_HOST },
};

struct header_rule {
	bool removes, adds;
	struct str name, value; /* value.p NULL: the line has no colon */
};

static struct header_rule rule_of(struct str line)
{
	struct header_rule r = { .removes = !str_starts(line, STR("+")),
				 .adds = !str_starts(line, STR("-")) };
	line = str_from(line, r.removes != r.adds);
	r.name = str_trim(str_cut(&line, ':'));
	r.value = line.p ? str_trim(line) : line;
	return r;
}

static const struct placeholder *placeholder_at(struct str text)
{
	for (size_t i = 0; i < ARRAY_LEN(placeholders) && text.p[0] == '%'; i++) {
		const struct str known = str_of(placeholders[i].text);
		if (text.len >= known.len && str_ieq(str_head(text, known.len), known))
			return &placeholders[i];
	}
	return NULL;
}

static int folded(char c)
{
	return c == '_' ? '-' : tolower((unsigned char)c);
}

bool edge_header_same(struct str a, struct str b)
{
	for (size_t i = 0; a.len == b.len && i < a.len; i++)
		if (folded(a.p[i]) != folded(b.p[i]))
			return false;
	return a.len == b.len;
}

bool edge_header_is_free(struct str name)
{
	static const char *const framing[] = { "Connection", "Content-Length", "Expect",
					       "Transfer-Encoding", "Upgrade" };
	for (size_t i = 0; i < name.len; i++)
		if (!isalnum((unsigned char)name.p[i]) && folded(name.p[i]) != '-')
			return false;
	for (size_t i = 0; i < ARRAY_LEN(framing); i++)
		if (edge_header_same(name, str_of(framing[i])))
			return false;
	return name.len > 0 && isalnum((unsigned char)name.p[0]);
}

static bool is_value(struct str v)
{
	for (; v.len > 0; v = str_from(v, 1))
		if (iscntrl((unsigned char)v.p[0]) ||
		    (str_starts(v, STR("%[")) && !placeholder_at(v)))
			return false;
	return true;
}

bool edge_headers_add(struct arena *a, const char **rules, struct str line)
{
	const struct header_rule r = rule_of(line);
	const char *before = *rules ? *rules : "";
	size_t count = 0;
	for (const char *c = before; *c; c++)
		count += *c == '\n';
	if (!edge_header_is_free(r.name) || r.adds != (r.value.p != NULL) || !is_value(r.value))
		return false;
	if (count == LIMIT_EDGE_HEADER_RULES || strlen(before) + line.len > LIMIT_EDGE_PAGE_BYTES)
		return false;
	*rules = arena_printf(a, "%s" STR_FMT "\n", before, STR_ARG(line));
	return true;
}

static void remove_fields(struct buf *head, struct str name)
{
	struct str rest = buf_view(head);
	size_t len = str_cut(&rest, '\n').len + 1;
	while (rest.len > 0) {
		struct str line = str_cut(&rest, '\n'), field = line;
		if (edge_header_same(str_cut(&field, ':'), name))
			continue;
		memmove(head->data + len, line.p, line.len + 1);
		len += line.len + 1;
	}
	head->len = len;
}

static void add_field(struct buf *head, const struct header_rule *r, const struct str *facts)
{
	(void)buf_str(head, r->name);
	(void)buf_puts(head, ": ");
	for (struct str rest = r->value; rest.len > 0;) {
		const struct placeholder *p = facts ? placeholder_at(rest) : NULL;
		(void)buf_str(head, p ? facts[p->fact] : str_head(rest, 1));
		rest = str_from(rest, p ? strlen(p->text) : 1);
	}
	(void)buf_puts(head, "\r\n");
}

void edge_headers_apply(struct buf *head, const char *rules, const struct str *facts)
{
	if (!rules || !buf_ok(head))
		return;
	head->len -= 2; /* the empty line */
	for (struct str rest = str_of(rules); rest.len > 0 && buf_ok(head);) {
		const struct header_rule r = rule_of(str_cut(&rest, '\n'));
		if (r.removes)
			remove_fields(head, r.name);
		if (r.adds)
			add_field(head, &r, facts);
	}
	(void)buf_puts(head, "\r\n");
}
