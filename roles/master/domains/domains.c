/* SPDX-License-Identifier: Apache-2.0 */
/* Follows the stored state on every master, and the apps' host names on the leader. */
#include <ctype.h>

#include "net/base/base64.h"
#include "net/base/file.h"
#include "net/base/log.h"
#include "roles/master/domains/domains_int.h"
#include "roles/master/marathon/sites.h"

#define SOON_US     (200 * MSEC) /* after a change of the state */
#define CATCH_UP_US (20 * SEC)   /* without a leader, this master's own copy must do */
#define LOOK_US     (2 * SEC)

/* ---- settings ---- */

static bool is_mail_address(const char *text)
{
	const char *at = strchr(text, '@');
	return at && at > text && !strpbrk(text, " ,:<>\r\n") && domain_is_certifiable(at + 1);
}

static int check_names(const char *names, struct err *e)
{
	for (struct str rest = str_of(names); rest.len > 0;) {
		AUTO_FREE char *name = str_dup(str_trim(str_cut(&rest, ',')));
		if (name[0] == '*' || !domain_is_certifiable(name))
			return err_set(e, E_INVALID,
				       "'%s' cannot be the cluster's name: give a DNS name, such "
				       "as dcos.example.com",
				       name);
	}
	return 0;
}

int domains_check_settings(const domains_Settings *s, struct err *e)
{
	AUTO_FREE uint8_t *key = xmalloc(base64_room(str_of(s->binding_key).len));
	struct tls_ctx *tls = NULL;
	struct url url;
	size_t len;
	if (s->contact && !is_mail_address(s->contact))
		return err_set(
			e, E_INVALID,
			"the contact '%s' is no email address: give one such as admin@example.com",
			s->contact);
	if (!s->directory || !url_parse(s->directory, &url) || !url.tls)
		return err_set(e, E_INVALID, "the ACME directory must be an https:// URL");
	if (!s->binding_id != !s->binding_key)
		return err_set(e, E_INVALID,
			       "external account binding needs both the key's id and the key");
	if (s->binding_key && !base64_read(str_of(s->binding_key), key, &len))
		return err_set(e, E_INVALID,
			       "the key for external account binding is not base64: copy it as the "
			       "authority shows it");
	if (s->authorities &&
	    tls_ctx_new(&(struct tls_config){ .ca_pem = s->authorities }, &tls, e) != 0)
		return err_set(
			e, E_INVALID,
			"the CA file of the ACME directory has no certificate: give a PEM file");
	tls_ctx_free(tls);
	return check_names(s->cluster_names, e);
}

/* On a master without an edge, the flags order only its own certificate (public_cert.h). */
static int settings_of_flags(const struct master_config *c, struct arena *a, domains_Settings *out,
			     struct err *e)
{
	AUTO_FREE char *authorities = NULL;
	const bool contact = c->acme_contact && c->acme_contact[0];
	int rc = c->acme_ca ? file_read(c->acme_ca, &authorities, e) : 0;
	*out = (domains_Settings){
		.contact = contact ? c->acme_contact : NULL,
		.directory = c->acme_directory,
		.authorities = arena_strdup(a, authorities),
		.cluster_names = c->edge_dir ? c->acme_names : NULL,
	};
	out->has_enabled = out->enabled = c->edge_dir && (contact || c->acme_names);
	return rc;
}

int domains_check_flags(const struct master_config *c, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	domains_Settings s;
	if (c->acme_dns_hook && c->acme_dns_hook[0] != '/')
		return err_set(e, E_USAGE, "--acme-dns-hook needs the absolute path of a program");
	/* A CA file that has gone must not keep a master down; reading the state reports it. */
	(void)settings_of_flags(c, &a, &s, &(struct err){ 0 });
	if (c->edge_dir && domains_check_settings(&s, e) != 0)
		return e->code = E_USAGE;
	return 0;
}

bool domains_enabled(const struct domains *d)
{
	return d->shelf.settings.has_enabled ? d->shelf.settings.enabled : d->package_asks;
}

static void domains_on_seeded(struct call *c, const keyval_Answer *a UNUSED,
			      const struct err *e UNUSED)
{
	((struct domains *)c->user)->seeding =
		NULL; /* after a failure, the next look tries again */
}

/* Store the flags, so that servers that join need none. */
static void seed(struct domains *d)
{
	if (d->shelf.has_settings || !d->shelf.settings.enabled || d->seeding)
		return;
	struct call *c = d->seeding = call_new(d->master->keyval);
	c->done = domains_on_seeded;
	c->user = d;
	domain_shelf_put_settings(d, c, &d->shelf.settings);
	call_start(c);
}

/* ---- the state ---- */

static int by_expiry(const void *a, const void *b)
{
	const domains_Record *const *x = a, *const *y = b;
	return ((*x)->until_us > (*y)->until_us) - ((*x)->until_us < (*y)->until_us);
}

/* The order makes edges choose as domain_served does. */
static void bundle_add(struct domains *d, const struct map *records)
{
	const domains_Record **rows =
		arena_array(&d->shelf.arena, const domains_Record *, map_count(records) + 1);
	size_t count = 0;
	map_each(records, entry)
		rows[count++] = entry->value;
	qsort(rows, count, sizeof(*rows), by_expiry);
	for (size_t i = 0; i < count; i++)
		if (rows[i]->pem)
			d->bundle.certs[d->bundle.cert_count++] = rows[i]->pem;
}

static void read_state(struct domains *d)
{
	struct domain_shelf *s = &d->shelf, fresh;
	struct err e;
	if (domain_shelf_read(d, &fresh, &e) != 0)
		return; /* the store reports its own trouble */
	domain_shelf_fini(s);
	*s = fresh;
	d->revision = domain_shelf_revision(d);
	d->apps_mark = 0;
	if (!s->has_settings &&
	    settings_of_flags(&d->master->config, &s->arena, &s->settings, &e) != 0)
		LOG(WARN, "--acme-ca is not used", "reason=\"%s\"", e.text);
	for (char *c = s->settings.cluster_names; c && *c; c++)
		*c = (char)tolower((unsigned char)*c);
	d->bundle = (struct edge_bundle){
		.thumbprint = s->settings.enabled ? d->thumbprint : NULL,
		.ticket_secret = d->ticket_secret,
		.names = s->settings.cluster_names,
		.certs = arena_array(&s->arena, const char *,
				     map_count(&s->ordered) + map_count(&s->own) + 1),
	};
	bundle_add(d, &s->ordered);
	bundle_add(d, &s->own);
	if (d->listener)
		d->listener(d->listener_arg);
}

const struct edge_bundle *domains_bundle(const struct domains *d)
{
	return &d->bundle;
}

void domains_write_secret(const struct domains *d, struct buf *out)
{
	struct edge_bundle b = d->bundle;
	if (!d->shelf.settings.has_enabled)
		b.thumbprint = d->thumbprint; /* this very edge switches it on */
	edge_bundle_write(&b, out);
}

const char *domains_pem(const struct domains *d, const char *name)
{
	const domains_Record *r =
		domain_served(&d->shelf, name, loop_unix_us(d->master->node.loop));
	return r ? r->pem : NULL;
}

/* ---- names ---- */

const domains_Record *domains_failed(const struct domains *d, const struct domain *n)
{
	const domains_Record *r = map_find_c(&d->shelf.ordered, n->name);
	const int64_t now_us = loop_unix_us(d->master->node.loop);
	if (!r || !r->failure || !n->automatic || !domains_enabled(d))
		return NULL;
	return domain_due_us(&d->shelf, n->name, now_us) <= now_us ? r : NULL;
}

static void add_name(void *arg, const char *name, const char *app, enum site_certificate how)
{
	struct domains *d = arg;
	struct domain *n = map_find_c(&d->names, name);
	if (!n) {
		n = xcalloc(1, sizeof(*n) + strlen(name) + 1);
		memcpy(n->name, name, strlen(name));
		n->since_us = loop_now_us(d->master->node.loop);
		(void)map_put_c(&d->names, name, n);
	}
	const bool automatic = how == SITE_AUTOMATIC;
	n->passes_tls = (n->seen && n->passes_tls) || how == SITE_PASSTHROUGH;
	n->automatic = (n->seen && n->automatic) || (automatic && domain_is_certifiable(name));
	if (n->seen)
		return;
	n->seen = true;
	free(n->app);
	n->app = app ? xstrdup(app) : NULL;
}

/* Remove the names that were not added since the last call. */
static void sweep_names(struct domains *d)
{
	map_each(&d->names, entry) {
		struct domain *n = entry->value;
		if (n->seen) {
			n->seen = false;
			continue;
		}
		(void)map_remove_c(&d->names, n->name);
		free(n->app);
		free(n);
	}
}

static void read_names(struct domains *d)
{
	const uint64_t mark = marathon_sites_mark(d->master->marathon);
	if (mark == d->apps_mark)
		return;
	d->apps_mark = mark;
	for (struct str rest = str_of(d->shelf.settings.cluster_names); rest.len > 0;) {
		AUTO_FREE char *name = str_dup(str_trim(str_cut(&rest, ',')));
		add_name(d, name, NULL, SITE_AUTOMATIC);
	}
	marathon_sites_each(d->master->marathon, add_name, d);
	sweep_names(d);
	if (d->orders)
		domain_orders_wake(d->orders);
}

void domains_look(struct domains *d, bool with_names)
{
	const bool leads = d->master->leads && !d->master->config.only;
	if (domain_shelf_revision(d) != d->revision)
		read_state(d);
	d->package_asks = leads && marathon_sites_have_edge(d->master->marathon);
	const bool orders =
		leads && d->thumbprint[0] && domains_enabled(d) && !d->master->node.rehearsal;
	if (orders || (leads && (with_names || d->revision > 0)))
		read_names(d);
	if (!orders) {
		domain_orders_free(MOVE(d->orders));
		return;
	}
	if (!d->orders)
		d->orders = domain_orders_new(d);
	seed(d);
}

/* ---- lifetime ---- */

bool domains_are_current(const struct domains *d)
{
	return d->trusted_us == 0;
}

static void domains_on_fresh(struct store_fresh *f, const struct err *e)
{
	struct domains *d = container_of(f, struct domains, fresh);
	/* A copy that is behind a leader's answer may lack certificates that other servers have. */
	const bool is_behind = f->index > store_applied(d->master->store);
	if (e->code != 0 && (is_behind || loop_now_us(d->master->node.loop) < d->trusted_us))
		return;
	d->trusted_us = 0;
	read_state(d);
}

static void domains_on_look(struct loop_timer *t)
{
	struct domains *d = container_of(t, struct domains, look);
	d->looks_soon = false;
	loop_timer_start_lazy(t->loop, t, domains_are_current(d) ? LOOK_US : SOON_US,
			      domains_on_look);
	if (!domains_are_current(d) && !d->fresh.store)
		store_freshen(d->master->store, LOOK_US, &d->fresh, domains_on_fresh);
	domains_look(d, false);
}

static void domains_on_applied(void *arg, uint64_t index UNUSED)
{
	struct domains *d = arg;
	if (d->looks_soon || (d->revision == 0 && !d->orders))
		return;
	d->looks_soon = true;
	loop_timer_start(d->master->node.loop, &d->look, SOON_US, domains_on_look);
}

struct domains *domains_new(struct master *m)
{
	struct domains *d = xcalloc(1, sizeof(*d));
	uint8_t ticket_secret[32];
	struct err e;
	d->master = m;
	if (identity_derive(&m->node, IDENTITY_CLUSTER, "domains", d->key, &e) == 0 &&
	    identity_derive(&m->node, IDENTITY_CLUSTER, "edge tickets", ticket_secret, &e) == 0 &&
	    identity_derive(&m->node, IDENTITY_CLUSTER, "acme", d->account, &e) == 0 &&
	    acme_thumbprint(d->account, d->thumbprint, &e) == 0)
		hex_encode(ticket_secret, sizeof(ticket_secret), d->ticket_secret);
	else
		LOG(ERROR, "no certificates can be read or ordered", "reason=\"%s\"", e.text);
	return d;
}

void domains_start(struct domains *d)
{
	d->trusted_us = loop_now_us(d->master->node.loop) + CATCH_UP_US;
	store_on_applied(d->master->store, domains_on_applied, d);
	loop_timer_start(d->master->node.loop, &d->look, SOON_US, domains_on_look);
	read_state(d);
}

void domains_follow(struct domains *d, void (*fn)(void *arg), void *arg)
{
	d->listener = fn;
	d->listener_arg = arg;
}

void domains_free(struct domains *d)
{
	if (!d)
		return;
	loop_timer_stop(&d->look);
	store_fresh_cancel(&d->fresh);
	call_cancel(d->seeding);
	domain_orders_free(d->orders);
	sweep_names(d);
	map_fini(&d->names);
	domain_traffic_forget(d, INT64_MAX);
	domain_failures_forget(d, INT64_MAX);
	map_fini(&d->failures);
	map_fini(&d->traffic);
	domain_shelf_fini(&d->shelf);
	explicit_bzero(d, sizeof(*d));
	free(d);
}
