/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The label COPY_OF. Programs such as WordPress keep their address in their data, so a copy
 * redirects its visitors to production, where they would then try their changes.
 */
#include "net/base/parse.h"
#include "roles/edge/conn_int.h"

/* Empty for a URL without a host. */
static struct str host_in(struct str url)
{
	const ssize_t slash = str_find(url, '/');
	size_t len = 0;
	if (slash < 0 || !str_starts(str_from(url, (size_t)slash), STR("//")) ||
	    str_find(str_head(url, (size_t)slash), '?') >= 0)
		return STR("");
	url = str_from(url, (size_t)slash + 2);
	while (len < url.len && !strchr(":/?#", url.p[len]))
		len++;
	return str_head(url, len);
}

static struct str without_www(struct str host)
{
	return str_ieq(str_head(host, MIN(host.len, strlen("www."))), STR("www."))
		       ? str_from(host, strlen("www."))
		       : host;
}

static bool leads_to_original(const struct edge_conn *c, struct str url)
{
	const struct str host = host_in(url);
	for (struct str rest = str_of(c->svc->rules.copy_of), name; parse_item(&rest, &name);)
		if (str_ieq(without_www(host), without_www(name)))
			return !str_ieq(host, c->host);
	return false;
}

bool edge_redirects_to_original(const struct edge_conn *c, const struct http_headers *answer)
{
	return c->svc->rules.copy_of && c->status / 100 == 3 &&
	       leads_to_original(c, http_header_get(answer, "Location"));
}

void edge_warn_of_original(struct edge_conn *c)
{
	edge_conn_release(c, false);
	c->keep_alive = false;
	edge_reply(c, 409, "",
		   "This site is a copy, and its application tried to send you to production. "
		   "Set the copy's own address in the application; "
		   "see `dcos-node help compose-clones`");
}

void edge_reply_moved(struct edge_conn *c, int status, const char *url)
{
	AUTO_FREE char *header = xasprintf("Location: %s\r\n", url);
	if (leads_to_original(c, str_of(url)))
		edge_reply(c, 409, "",
			   "This site is a copy, and one of its redirects leads to production. "
			   "Change that label; see `dcos-node help compose-clones`");
	else
		edge_reply(c, status, header, "This resource has moved");
}
