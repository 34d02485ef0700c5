/* SPDX-License-Identifier: Apache-2.0 */
/* Reports names that no edge serves, or whose certificate is missing or about to expire. */
#include "roles/master/problems/problems.h"

#include "roles/master/domains/domains_int.h"
#include "roles/master/marathon/model.h"
#include "roles/master/marathon/sites.h"

#define WARN_BEFORE_US (14 * DAY)

static void judge(const struct domains *d, const struct domain *n, int64_t now_us,
		  struct problem_list *l)
{
	const domains_Record *served = domain_served(&d->shelf, n->name, now_us),
			     *failed = domains_failed(d, n);
	const char *why = failed ? failed->failure : "nothing has renewed it";
	if (n->passes_tls)
		return;
	if (!served) {
		if (failed)
			problems_add(l, PROBLEM_NO_CERTIFICATE, n->name,
				     "it has no certificate: %s", why);
		return;
	}
	const int64_t left_us = served->until_us - now_us;
	const bool soon = left_us < MIN((served->until_us - served->from_us) / 6, WARN_BEFORE_US);
	if (left_us <= 0)
		problems_add(l, PROBLEM_CERT_EXPIRED, n->name, "its certificate has expired: %s",
			     why);
	else if (soon || (failed && failed->attempts > 1))
		problems_add(l, PROBLEM_CERT_NOT_RENEWED, n->name,
			     "its certificate expires in %d days: %s", (int)(left_us / DAY), why);
}

/* A server has an edge of its own, and any report of traffic comes from an edge. */
static void find_sites_without_edge(struct master *m, struct problem_list *l)
{
	bool lacks_edge = false; /* the search reads every definition, so it waits for a site */
	if (m->config.edge_dir || map_count(&m->domains->traffic) > 0)
		return;
	map_each(&m->marathon->apps, entry) {
		const struct app *app = entry->value;
		if (!app->spec || app->spec->instances == 0 || !marathon_site_has_host(app->spec))
			continue;
		if (!lacks_edge && marathon_sites_have_any_edge(m->marathon))
			return;
		lacks_edge = true;
		problems_add(l, PROBLEM_SITE_NO_EDGE, app->id,
			     "no edge is installed, so no visitor reaches its domain");
	}
}

void domains_find_problems(struct master *m, struct problem_list *l)
{
	map_each(&m->domains->names, entry)
		judge(m->domains, entry->value, loop_unix_us(m->node.loop), l);
	find_sites_without_edge(m, l);
}
