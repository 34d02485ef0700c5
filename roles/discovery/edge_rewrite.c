/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/discovery/edge_rewrite.h"

#include "net/limits.h"
#include "net/pattern.h"

struct rewrite_rule {
	struct str regex, replacement, option;
};

static struct rewrite_rule read_rule(struct str line)
{
	struct rewrite_rule r;
	line = str_trim(line);
	r.regex = str_cut(&line, ' ');
	line = line.p ? str_trim(line) : STR("");
	r.replacement = str_cut(&line, ' ');
	r.option = line.p ? str_trim(line) : STR("");
	return r;
}

static int replace(const struct rewrite_rule *r, struct str text, struct buf *out, struct err *e)
{
	AUTO_FREE char *regex = str_dup(r->regex);
	buf_reset(out);
	return pattern_replace(regex, r->replacement, text, out, e);
}

/* The replacement becomes part of a request line or of a header field. */
static int check_rule(const struct rewrite_rule *r, struct err *e)
{
	AUTO_BUF struct buf unused = BUF_INIT;
	if (r->replacement.len == 0)
		return err_set(e, E_INVALID, "it has no replacement");
	for (size_t i = 0; i < r->replacement.len; i++)
		if (r->replacement.p[i] <= ' ' || r->replacement.p[i] > '~')
			return err_set(
				e, E_INVALID,
				"its replacement has a character that a URL must percent-encode");
	const int rc = replace(r, STR(""), &unused, e);
	return MIN(rc, 0);
}

int edge_redirects_check(struct str rules, struct err *e)
{
	size_t count = 0;
	for (struct str rest = rules; rest.len > 0;) {
		const struct rewrite_rule r = read_rule(str_cut(&rest, '\n'));
		if (++count > LIMIT_EDGE_REDIRECTS)
			return err_set(e, E_TOOBIG, "there are more than %d redirects",
				       LIMIT_EDGE_REDIRECTS);
		if (r.option.len > 0 && !str_eq_c(r.option, "permanent"))
			return err_set(e, E_INVALID, "it has a space; write %%20");
		if (check_rule(&r, e) != 0)
			return e->code;
	}
	return 0;
}

int edge_rewrite_check(struct str rule, struct err *e)
{
	const struct rewrite_rule r = read_rule(rule);
	if (r.option.len > 0)
		return err_set(e, E_INVALID, "it has a space; write %%20");
	if (str_find(r.replacement, '?') >= 0 || str_find(r.replacement, '#') >= 0)
		return err_set(e, E_INVALID, "its replacement must be a path, without ? or #");
	return check_rule(&r, e);
}

enum edge_change edge_redirects_apply(const char *rules, struct str url, struct buf *out)
{
	for (struct str rest = str_of(rules); rest.len > 0;) {
		const struct rewrite_rule r = read_rule(str_cut(&rest, '\n'));
		if (replace(&r, url, out, &(struct err){ 0 }) < 0)
			return EDGE_TOO_LONG;
		if (!str_eq(buf_view(out), url))
			return r.option.len > 0 ? EDGE_CHANGED_FOR_GOOD : EDGE_CHANGED;
	}
	return EDGE_UNCHANGED;
}

enum edge_change edge_rewrite_apply(const char *rule, struct str path, struct buf *out,
				    size_t *out_fixed)
{
	AUTO_BUF struct buf made = { .max = LIMIT_HTTP_TARGET_BYTES };
	struct rewrite_rule r = read_rule(str_of(rule));
	const int found = replace(&r, path, &made, &(struct err){ 0 });
	if (found <= 0)
		return found < 0 ? EDGE_TOO_LONG : EDGE_UNCHANGED;
	const struct str literal = str_cut(&r.replacement, '$');
	if (!str_starts(buf_view(&made), STR("/")))
		(void)buf_putc(out, '/');
	*out_fixed =
		MAX(out->len + (str_starts(buf_view(&made), literal) ? literal.len : 0), (size_t)1);
	(void)buf_str(out, buf_view(&made));
	return EDGE_CHANGED;
}
