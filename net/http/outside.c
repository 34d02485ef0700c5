/* SPDX-License-Identifier: Apache-2.0 */
#include "net/http/outside.h"

#include <ctype.h>

#include "net/base/base64.h"
#include "net/http/http.h"

static bool has_control(struct str text)
{
	for (size_t i = 0; i < text.len; i++)
		if (iscntrl((unsigned char)text.p[i]))
			return true;
	return false;
}

/* A '%' that starts no escape is taken as it is: people paste their passwords. */
static const char *decoded(struct arena *a, struct str text)
{
	struct str plain;
	return arena_str(a,
			 url_decode(a, text, false, &plain) && !has_control(plain) ? plain : text);
}

int outside_url_read(struct arena *a, const char *text, struct outside_url *out, struct err *e)
{
	const char *mark = strstr(text, "://");
	if (!mark || has_control(str_of(text)) || strchr(text, ' '))
		return err_set(
			e, E_INVALID,
			"the address is not a URL; write it as https://HOST/PATH, without spaces");
	const char *start = mark + strlen("://");
	ssize_t at = str_rfind(str_n(start, strcspn(start, "/?#")), '@');
	*out = (struct outside_url){ .url = arena_printf(a, "%.*s%s", (int)(start - text), text,
							 start + at + 1) };
	if (at >= 0) {
		struct str login = str_n(start, (size_t)at);
		out->user = decoded(a, str_cut(&login, ':'));
		out->password = login.p ? decoded(a, login) : "";
	}
	return 0;
}

const char *outside_login_header(struct arena *a, const struct outside_url *u)
{
	AUTO_BUF struct buf line = BUF_INIT;
	if (!u->user)
		return NULL;
	buf_puts(&line, "Authorization: Basic ");
	base64_write(&line, str_of(arena_printf(a, "%s:%s", u->user, u->password)));
	return arena_str(a, buf_view(&line));
}

int outside_header_read(struct arena *a, struct str text, const char **out, struct err *e)
{
	size_t len = 0;
	text = str_trim(text);
	while (len < text.len &&
	       (isalnum((unsigned char)text.p[len]) || text.p[len] == '-' || text.p[len] == '_'))
		len++;
	struct str rest = str_trim(str_from(text, len));
	if (len == 0 || rest.len == 0 || (rest.p[0] != ':' && rest.p[0] != '=') ||
	    has_control(rest))
		return err_set(e, E_INVALID,
			       "a header is not valid; write it as NAME=VALUE on one line");
	struct str value = str_trim(str_from(rest, 1));
	*out = arena_printf(a, "%.*s: " STR_FMT, (int)len, text.p, STR_ARG(value));
	return 0;
}
