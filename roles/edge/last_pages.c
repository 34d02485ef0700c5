/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Labels reach the edge with an app's tasks, but its error page is needed most when it has none. So
 * the page of a host name outlasts the last task for a day.
 */
#include "roles/edge/edge_int.h"

#define PAGES_MAX 256

struct last_page {
	int64_t until_us;
	char html[];
};

static void keep(struct edge *e, const char *host, const char *html)
{
	const size_t size = strlen(html) + 1;
	struct last_page *p = xmalloc(sizeof(*p) + size);
	p->until_us = loop_now_us(e->loop) + DAY;
	memcpy(p->html, html, size);
	free(map_put_c(&e->last_pages, host, p));
}

static bool serves_root(const struct edge_table *t, const char *host)
{
	return edge_table_route(t, str_of(host), STR("/")) != NULL;
}

void edge_last_pages_keep(struct edge *e, const struct edge_table *next)
{
	map_each(&e->last_pages, row)
		if (serves_root(next, row->key) || !edge_last_page(e, str_of(row->key)))
			free(map_remove_c(&e->last_pages, row->key));
	for (const struct edge_service *s = e->table.services; s; s = s->next) {
		const char *html =
			s->rules.maintenance ? s->rules.maintenance_page : s->rules.error_page;
		for (size_t i = 0;
		     html && i < s->host_count && map_count(&e->last_pages) < PAGES_MAX; i++) {
			const struct edge_route *r =
				edge_table_route(&e->table, str_of(s->hosts[i]), STR("/"));
			if (r && r->service == s && !serves_root(next, s->hosts[i]))
				keep(e, s->hosts[i], html);
		}
	}
}

const char *edge_last_page(const struct edge *e, struct str host)
{
	const struct last_page *p = host.len > 0 ? map_find(&e->last_pages, host) : NULL;
	return p && loop_now_us(e->loop) < p->until_us ? p->html : NULL;
}

void edge_last_pages_free(struct edge *e)
{
	map_each(&e->last_pages, row)
		free(row->value);
	map_fini(&e->last_pages);
}
