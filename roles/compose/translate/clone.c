/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What keeps a clone apart from its original, whatever its files say:
 *
 *     schedules               their services are left out (translate.c)
 *     volumes and networks    all are in the clone's group (target.c, mounts.c)
 *     host names              follow the clone's domain
 *     ports of nodes and VIPs none
 *
 * Labels and x-dcos.app can set any field, so the last step looks at the finished app.
 */
#include "roles/compose/translate/service_int.h"
#include "roles/compose/translate/trial_label.h"
#include "roles/mesos/view_labels.h"
#include "roles/mesos/volume_names.h"

/* ---- host names ---- */

/* Removes the last label, and returns it. */
static struct str cut_last_label(struct str *host)
{
	const ssize_t dot = str_rfind(*host, '.');
	const struct str label = str_from(*host, (size_t)(dot + 1));
	host->len = dot < 0 ? 0 : (size_t)dot;
	return label;
}

/* api.example.com becomes api-DOMAIN, which the same wildcard in DNS covers as DOMAIN. */
static const char *renamed(const struct compose_service *s, const char *host, const char *domain)
{
	struct str own = str_of(host), main = str_of(s->main_host);
	if (str_eq(own, main))
		return domain;
	for (struct str rest = own;
	     str_eq(cut_last_label(&rest), cut_last_label(&main)) && rest.len > 0;)
		own = rest;
	char *prefix = arena_str(s->app->arena, own);
	for (char *p = prefix; (p = strpbrk(p, ".*"));)
		*p = *p == '.' ? '-' : 'x';
	return arena_printf(s->app->arena, "%s-%s", prefix, domain);
}

/* A site keeps one name, since each name costs a certificate. */
void compose_clone_rename(struct compose_service *s, struct dom *sites)
{
	const char *domain = dom_text(s->to->clone, "domain", NULL);
	if (sites->first && !domain)
		compose_warn(s->compose, NULL,
			     "%s has no public name in this clone; give it a domain (--domain)",
			     s->name);
	dom_each(sites, site) {
		const struct dom *hosts = dom_find(site, "hosts");
		if (!domain || !dom_first(hosts)) {
			dom_remove(sites, site);
			continue;
		}
		if (s->original_hosts[0] && dom_true(s->to->clone, "sealed"))
			dom_put_text(dom_open(site, "edge", DOM_MAP), "COPY_OF",
				     arena_strdup(site->arena, s->original_hosts));
		const char *host =
			dom_lists(hosts, s->main_host) ? s->main_host : hosts->first->text;
		dom_put_text(dom_put(site, "hosts", dom_new(site->arena, DOM_LIST)), NULL,
			     renamed(s, host, domain));
	}
}

/* ---- the finished app ---- */

static bool claims_traffic(const char *label)
{
	static const char *const endings[] = { "_VHOST", "_PORT", "_BIND_ADDR", "_CANARY",
					       "_DEPLOYMENT_GROUP" };
	for (size_t i = 0; i < ARRAY_LEN(endings); i++)
		if (cstr_starts(label, "HAPROXY_") && str_ends(str_of(label), str_of(endings[i])))
			return true;
	return cstr_starts(label, "VIP") || cstr_starts(label, "vip") ||
	       cstr_eq(label, "DCOS_SERVICE_NAME") || cstr_eq(label, VIEW_LABEL_LOG_COLLECTOR);
}

static void drop_labels(struct compose_service *s, struct dom *labels)
{
	dom_each(labels, label) {
		if (!label->key ||
		    (!claims_traffic(label->key) && !cstr_eq(label->key, COMPOSE_SCHEDULE_LABEL)))
			continue;
		const char *own = dom_text(dom_find(s->site_hosts, label->key), "", NULL);
		if (!cstr_eq(own, label->text))
			compose_warn(s->compose, s->in,
				     "the label %.80s of %s has no effect in a clone", label->key,
				     s->name);
		if (own)
			dom_put_text(labels, label->key, own);
		else
			dom_remove(labels, label);
	}
}

static void refuse_sharing(struct compose_service *s, const char *what, const char *remedy)
{
	compose_fail(s->compose, s->in, "%s would share %.200s with the original project; %s",
		     s->name, what, remedy);
}

static void check_volume(struct compose_service *s, const struct dom *row)
{
	const char *name = dom_text(row, "external.name", NULL),
		   *path = dom_text(row, "hostPath", "");
	if (name ? !cstr_eq(dom_text(row, "external.provider", ""), "dcos") ||
			    !volume_is_within(name, s->to->group)
		 : path[0] == '/' && !cstr_eq(dom_text(row, "mode", ""), "RO") &&
			    compose_can_hold_data(path))
		refuse_sharing(s, name ? name : path,
			       "mount that under 'volumes:' instead of x-dcos.app");
}

/* If a server runs out of memory, the kernel takes the copy and leaves production. */
static void mark_trial(struct compose_service *s)
{
	struct dom *parameters = dom_find(s->docker, "parameters");
	dom_each(parameters, row)
		if (cstr_eq(dom_text(row, "key", ""), "oom-score-adj"))
			dom_remove(parameters, row);
	compose_add_parameter(s, s->in, "oom-score-adj", "1000");
	dom_put_text(dom_open(s->app, "labels", DOM_MAP), COMPOSE_TRIAL_LABEL, "true");
}

void compose_clone_separate(struct compose_service *s)
{
	static const char *const of_nodes[] = { "publish", "hostPort", "servicePort" };
	if (dom_true(s->to->clone, "trial"))
		mark_trial(s);
	drop_labels(s, dom_find(s->app, "labels"));
	dom_each(dom_at(s->app, "container.portMappings"), mapping) {
		for (size_t i = 0; i < ARRAY_LEN(of_nodes); i++)
			dom_remove(mapping, dom_find(mapping, of_nodes[i]));
		drop_labels(s, dom_find(mapping, "labels"));
	}
	dom_each(dom_at(s->app, "container.volumes"), row)
		check_volume(s, row);
	dom_each(dom_at(s->app, "container.docker.parameters"), row)
		if (cstr_eq(dom_text(row, "key", ""), "mount") ||
		    (cstr_eq(dom_text(row, "key", ""), "volume") &&
		     strchr(dom_text(row, "value", ""), ':')))
			refuse_sharing(s, dom_text(row, "value", ""),
				       "mount that under 'volumes:' instead of x-dcos.app");
	dom_each(dom_find(s->app, "networks"), network) {
		const char *name = dom_text(network, "name", "");
		if (cstr_eq(dom_text(network, "mode", ""), "host"))
			refuse_sharing(s, "the ports of its server", "remove 'network_mode: host'");
		else if (name[0] != '/')
			refuse_sharing(s, "a network", "remove 'network_mode'");
		else if (!volume_is_within(name, s->to->group))
			refuse_sharing(s, name,
				       "join that under 'networks:' instead of x-dcos.app");
	}
}
