/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/marathon/sites.h"

#include "roles/master/marathon/warnings.h"

uint64_t marathon_sites_mark(struct marathon *ma)
{
	uint64_t mark = 1;
	map_each(&ma->apps, entry) {
		const struct spec *s = ((const struct app *)entry->value)->spec;
		if (s && (s->edge_labels || s->certified_groups))
			mark += (uint64_t)entry->hash * map_hash(s->version, strlen(s->version))
				<< 1;
	}
	return mark;
}

/* Append ",GROUP" for the groups that edges serve with the cluster's certificates. */
static void add_certified_groups(struct marathon *ma, struct buf *out)
{
	map_each(&ma->apps, entry) {
		const struct spec *s = ((const struct app *)entry->value)->spec;
		if (s && s->certified_groups)
			(void)buf_printf(out, ",%s", s->certified_groups);
	}
}

bool marathon_sites_have_edge(struct marathon *ma)
{
	AUTO_BUF struct buf groups = BUF_INIT;
	add_certified_groups(ma, &groups);
	return groups.len > 0;
}

bool marathon_sites_have_any_edge(struct marathon *ma)
{
	map_each(&ma->apps, entry) {
		const struct spec *s = ((const struct app *)entry->value)->spec;
		if (s && (s->certified_groups || strstr(s->json, "marathon-lb")))
			return true;
	}
	return false;
}

bool marathon_site_has_host(const struct spec *s)
{
	return s->edge_labels && strstr(s->json, "_VHOST\":");
}

static void each_site_of(struct marathon *ma, const char *groups, bool by_default,
			 marathon_site_fn *fn, void *arg)
{
	struct edge_table t;
	warnings_table(ma, groups, &t);
	for (const struct edge_route *r = t.routes; r; r = r->next) {
		const enum edge_choice acme = r->service->rules.acme;
		const bool automatic = acme == EDGE_UNSET ? by_default : acme == EDGE_YES;
		if (r->service->rules.passes_tls)
			fn(arg, r->host, r->service->app, SITE_PASSTHROUGH);
		else
			fn(arg, r->host, r->service->app, automatic ? SITE_AUTOMATIC : SITE_MANUAL);
	}
	edge_table_fini(&t);
}

void marathon_sites_each(struct marathon *ma, marathon_site_fn *fn, void *arg)
{
	AUTO_BUF struct buf groups = BUF_INIT;
	(void)buf_puts(&groups, "external");
	add_certified_groups(ma, &groups);
	each_site_of(ma, buf_cstr(&groups), true, fn, arg);
	each_site_of(ma, "*", false, fn, arg);
}
