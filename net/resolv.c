/* SPDX-License-Identifier: Apache-2.0 */
#include "net/resolv.h"

#include "net/sock.h"

#define DNS_PORT 53

static struct str cut_word(struct str *rest)
{
	struct str text = str_trim(*rest);
	size_t n = 0;
	while (n < text.len && text.p[n] != ' ' && text.p[n] != '\t')
		n++;
	*rest = str_from(text, n);
	return str_head(text, n);
}

static enum resolv_kind kind_of(struct str keyword)
{
	if (keyword.len == 0 || keyword.p[0] == '#' || keyword.p[0] == ';')
		return RESOLV_COMMENT;
	if (str_eq_c(keyword, "nameserver"))
		return RESOLV_SERVER;
	if (str_eq_c(keyword, "search") || str_eq_c(keyword, "domain"))
		return RESOLV_SEARCH;
	return str_eq_c(keyword, "options") ? RESOLV_OPTIONS : RESOLV_OTHER;
}

bool resolv_next(struct str *rest, struct resolv_entry *out)
{
	if (!rest->p || rest->len == 0)
		return false;
	struct str words = str_cut(rest, '\n');
	if (str_ends(words, STR("\r")))
		words.len--;
	out->line = str_trim(words);
	out->kind = kind_of(cut_word(&words));
	out->value = cut_word(&words);
	return true;
}

bool resolv_next_server(struct str *rest, struct sock_addr *out)
{
	char ip[SOCK_ADDR_TEXT];
	for (struct resolv_entry one; resolv_next(rest, &one); )
		if (one.kind == RESOLV_SERVER && str_put(ip, sizeof(ip), one.value) && ip[0] != '/' &&
		    sock_addr_parse(out, ip, DNS_PORT, NULL) == 0)
			return true;
	return false;
}
