/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The leader's work with the authority, for one name at a time.
 *
 *   IDLE --a name is due--> PROBE --> NOTE --> ORDER --> SAVE --> IDLE
 *     |                       `--too early--> IDLE        ^
 *     |--time to ask about a renewal--> ADVICE -----------|
 *     `--a record is of no more use-----------------------'
 *
 * PROBE asks the name for a challenge, as the authority will. That costs nothing, explains a
 * failure, and notices when DNS has been mended. It cannot forbid an order: a master behind NAT may
 * not reach its own public address. NOTE stores the attempt before it is made, so that neither a
 * crash nor a new leader repeats it early.
 */
#include "net/base/base64.h"
#include "net/base/log.h"
#include "roles/master/domains/domains_int.h"
#include "roles/node/machine/authorities.h"

#define PROBE_TOKEN      "probe"
#define PROBE_TIMEOUT_US (3 * SEC)
#define PROBE_AGAIN_US   (30 * SEC)
#define GRACE_US         (15 * SEC) /* for a new name's edge to start */
#define ADVICE_US        (6 * HOUR)
#define LOOK_US          MINUTE
#define ORDER_COST_US    (40 * SEC) /* Let's Encrypt: 300 orders at once, then one in 36 s */
#define ORDERS_AT_ONCE   250
#define CHAIN_BYTES      (8 * KIB) /* room for a certificate that is yet to come */

enum orders_state {
	ORDERS_IDLE,
	ORDERS_PROBE,
	ORDERS_NOTE,
	ORDERS_ORDER,
	ORDERS_ADVICE,
	ORDERS_SAVE
};

struct domain_orders {
	struct domains *domains; /* borrowed */
	struct loop *loop;
	enum orders_state state;
	struct loop_timer timer; /* runs the next step */
	int64_t paid_us;         /* loop time until which past orders use up the allowance */

	/* the current name */
	struct arena arena;
	const char *name, *directory;
	domains_Record *record; /* NULL: to be deleted */
	const char *astray;     /* why the probe failed; NULL: the name leads here */
	bool stored;            /* `record` is in the replicated state */
	struct http_call *probe;
	struct call *call;
	struct acme *acme;
	struct tls_ctx *tls;
	struct domain_hook *hook;
};

static void orders_step(struct loop_timer *t);

static void step_in(struct domain_orders *o, int64_t delay_us)
{
	loop_timer_start(o->loop, &o->timer, delay_us, orders_step);
}

/* NULL if its app has gone meanwhile. */
static struct domain *current_domain(const struct domain_orders *o)
{
	return map_find_c(&o->domains->names, o->name);
}

static void take_name(struct domain_orders *o, const char *name)
{
	const domains_Record *known = map_find_c(&o->domains->shelf.ordered, name);
	domains_Record *r = o->record = arena_new(&o->arena, domains_Record);
	char **texts[] = { &r->pem,       &r->hosts,      &r->issuer,
			   &r->directory, &r->renewal_id, &r->failure };
	if (known)
		*r = *known;
	for (size_t i = 0; i < ARRAY_LEN(texts); i++)
		*texts[i] = arena_strdup(&o->arena, *texts[i]);
	o->name = arena_strdup(&o->arena, name);
	o->astray = NULL;
	o->stored = true;
}

static void leave_name(struct domain_orders *o)
{
	http_call_cancel(MOVE(o->probe));
	call_cancel(MOVE(o->call));
	acme_cancel(MOVE(o->acme));
	domain_hook_free(MOVE(o->hook));
	tls_ctx_free(MOVE(o->tls));
	arena_fini(&o->arena);
	o->state = ORDERS_IDLE;
}

/* ---- the store ---- */

static void orders_on_stored(struct call *c, const keyval_Answer *a UNUSED, const struct err *e)
{
	struct domain_orders *o = c->user;
	o->call = NULL;
	o->stored = e->code == 0;
	step_in(o, o->stored ? 0 : SEC);
}

static void store_record(struct domain_orders *o)
{
	struct call *c = o->call = call_new(o->domains->master->keyval);
	c->done = orders_on_stored;
	c->user = o;
	domain_shelf_put(o->domains, c, DOMAIN_ORDERED, o->name, o->record);
	call_start(c);
}

/* ---- the probe ---- */

static void orders_on_probed(struct http_call *c, const struct http_answer *a, const struct err *e)
{
	struct domain_orders *o = http_call_arg(c);
	o->probe = NULL;
	if (e->code != 0)
		o->astray = arena_strdup(&o->arena, e->text);
	else if (!str_ends(a->body, str_of(o->domains->thumbprint)))
		o->astray = arena_printf(&o->arena, "something else answers there, with status %d",
					 a->status);
	step_in(o, 0);
}

static void probe(struct domain_orders *o)
{
	static const struct http_call_events events = { .done = orders_on_probed };
	static const char *const headers[] = { "Connection: close", NULL };
	const struct http_call_spec spec = {
		.method = GET,
		.url = arena_printf(&o->arena, "http://%s" ACME_CHALLENGE PROBE_TOKEN, o->name),
		.headers = headers,
		.timeout_us = PROBE_TIMEOUT_US,
		.body_max = MIB,
	};
	if (o->name[0] != '*')
		o->probe = http_call_start(o->loop, &spec, &events, o);
}

/* Whether to order after the probe. Also sets the time of the next one. */
static bool may_order(struct domain_orders *o)
{
	struct domain *n = current_domain(o);
	const int64_t now_us = loop_now_us(o->loop);
	if (!n)
		return false;
	bool early = o->astray && now_us - n->since_us < GRACE_US;
	bool may = !early && domain_allowed_us(o->record, !o->astray) <= loop_unix_us(o->loop);
	n->probe_us = now_us + (early || may ? SEC : PROBE_AGAIN_US);
	return may;
}

/* ---- the authority ---- */

/* The authority may not reach a name that we reach, so every second attempt uses the hook. */
static bool uses_dns(const struct domain_orders *o)
{
	return o->name[0] == '*' || (o->domains->master->config.acme_dns_hook &&
				     (o->astray || o->record->attempts % 2 == 0));
}

static void note_failure(struct domain_orders *o, const struct err *e)
{
	o->record->failure = arena_strdup(&o->arena, e->text);
	if (o->astray && !uses_dns(o) && (e->code == E_DENIED || e->code == E_TIMEOUT))
		o->record->failure = arena_printf(
			&o->arena,
			"%s. The leading master does not find this cluster at that name either "
			"(%s): point the name at an edge, and open port 80",
			e->text, o->astray);
	else if (!uses_dns(o) && e->code == E_DENIED)
		o->record->failure =
			arena_printf(&o->arena,
				     "%s. The name leads here: check the provider's firewall and "
				     "the AAAA and CAA records, then run `dcos domain renew %s`",
				     e->text, o->name);
	LOG(WARN, "no certificate for a name", "name=%s attempts=%u reason=\"%s\"", o->name,
	    o->record->attempts, o->record->failure);
}

static void orders_on_ordered(void *arg, const char *chain, const char *key,
			      const struct err *failure)
{
	struct domain_orders *o = arg;
	const int64_t now_us = loop_unix_us(o->loop), wait_us = acme_wait_us(MOVE(o->acme));
	struct err e = *failure;
	if (e.code == 0 &&
	    domain_record_of(&o->arena, arena_printf(&o->arena, "%s\n%s", chain, key), o->directory,
			     o->record, &e) == 0) {
		/* With a wrong clock or wrong advice, a new certificate is due at once. */
		o->record->retry_us =
			now_us + MIN((o->record->until_us - o->record->from_us) / 3, HOUR);
		LOG(INFO, "a new certificate", "name=%s", o->name);
	} else {
		o->record->held_us = now_us + wait_us;
		note_failure(o, &e);
	}
	step_in(o, 0);
}

static void orders_on_advice(void *arg, const char *chain UNUSED, const char *key UNUSED,
			     const struct err *e)
{
	struct domain_orders *o = arg;
	const struct acme *a = MOVE(o->acme);
	struct domain *n = current_domain(o);
	domains_Record *r = o->record;
	step_in(o, 0);
	if (e->code != 0)
		return; /* the time that we have stays */
	const int64_t latest_us = r->until_us - (r->until_us - r->from_us) / 10;
	const int64_t renew_us = MIN(acme_renewal_unix_us(a), latest_us),
		      wait_us = MAX(acme_wait_us(a), MINUTE);
	o->stored = renew_us == r->renew_us;
	r->renew_us = renew_us;
	if (n && acme_wait_us(a) > 0)
		n->advice_us = loop_now_us(o->loop) + MIN(wait_us, DAY);
}

static void orders_on_published(void *arg, const struct err *e)
{
	acme_published(((struct domain_orders *)arg)->acme, e);
}

/* A record that stays does no harm. */
static void orders_on_cleaned(void *arg, const struct err *e UNUSED)
{
	struct domain_orders *o = arg;
	domain_hook_free(MOVE(o->hook));
	step_in(o, 0);
}

static void orders_on_publish(void *arg, const char *name, const char *text)
{
	struct domain_orders *o = arg;
	domain_hook_free(o->hook);
	o->hook = domain_hook_start(o->loop, o->domains->master->config.acme_dns_hook, name, text,
				    orders_on_published, o);
}

static int configure(struct domain_orders *o, struct acme_config *out, struct err *e)
{
	const domains_Settings *s = &o->domains->shelf.settings;
	AUTO_BUF struct buf system = BUF_INIT;
	uint8_t *key = arena_alloc(&o->arena, base64_room(str_of(s->binding_key).len));
	size_t key_len = 0;
	if (s->binding_key)
		(void)base64_read(str_of(s->binding_key), key, &key_len); /* checked when set */
	if (!s->authorities && read_authorities(NULL, &system, e) != 0)
		return err_wrap(e, "the leading master needs the package ca-certificates");
	const struct tls_config tls = { .verify = TLS_VERIFY_REQUIRED,
					.ca_pem = s->authorities ? s->authorities
								 : buf_cstr(&system) };
	int rc = tls_ctx_new(&tls, &o->tls, e);
	o->directory = arena_strdup(&o->arena, s->directory);
	*out = (struct acme_config){
		.loop = o->loop,
		.directory = s->directory,
		.contact = s->contact,
		.hosts = o->name,
		.secret = o->domains->account,
		.binding_id = s->binding_id,
		.binding_key = str_n((const char *)key, key_len),
		.replaces =
			cstr_eq(o->record->directory, s->directory) ? o->record->renewal_id : NULL,
		.tls = o->tls,
		.arg = o,
	};
	return rc;
}

static int order(struct domain_orders *o, struct err *e)
{
	struct acme_config c;
	if (uses_dns(o) && !o->domains->master->config.acme_dns_hook)
		return err_set(e, E_UNSUPPORTED,
			       "a wildcard is verified through DNS: give the masters "
			       "--acme-dns-hook, or run `dcos domain certificate add`");
	if (!o->record->pem && !domain_shelf_has_room(&o->domains->shelf, CHAIN_BYTES))
		return err_set(e, E_TOOBIG,
			       "the cluster's certificates would take more than %d MB; use a "
			       "wildcard for several names",
			       LIMIT_DOMAINS_BYTES / (int)MIB);
	if (configure(o, &c, e) != 0)
		return e->code;
	c.done = orders_on_ordered;
	c.publish = uses_dns(o) ? orders_on_publish : NULL;
	o->acme = acme_start(&c);
	o->paid_us = MAX(o->paid_us, loop_now_us(o->loop)) + ORDER_COST_US;
	return 0;
}

static void ask_advice(struct domain_orders *o)
{
	struct acme_config c;
	struct err e;
	if (configure(o, &c, &e) != 0)
		return; /* the next order reports it */
	c.done = orders_on_advice;
	o->acme = acme_ask_renewal(&c);
}

/* ---- what comes next ---- */

/* Return the name whose probe is the next, and how long it is until then. */
static struct domain *next_to_probe(const struct domain_orders *o, int64_t *out_wait_us)
{
	const struct domain_shelf *s = &o->domains->shelf;
	const int64_t now_us = loop_now_us(o->loop), unix_us = loop_unix_us(o->loop);
	struct domain *first = NULL;
	int64_t least_us = LOOK_US;
	map_each(&o->domains->names, entry) {
		struct domain *n = entry->value;
		int64_t due_us = MAX(domain_due_us(s, n->name, unix_us),
				     domain_allowed_us(map_find_c(&s->ordered, n->name), true));
		int64_t wait_us = MAX(due_us - unix_us, n->probe_us - now_us);
		if (n->automatic && wait_us < least_us) {
			first = n;
			least_us = wait_us;
		}
	}
	*out_wait_us = MAX(least_us, o->paid_us - now_us - ORDERS_AT_ONCE * ORDER_COST_US);
	return first;
}

/* Records outlive their apps, so that an app that comes back orders nothing. */
static bool begin_upkeep(struct domain_orders *o)
{
	map_each(&o->domains->shelf.ordered, entry) {
		const domains_Record *r = entry->value;
		struct domain *n = map_find_c(&o->domains->names, entry->key);
		if (n && n->automatic && r->renewal_id && n->advice_us <= loop_now_us(o->loop)) {
			n->advice_us = loop_now_us(o->loop) + ADVICE_US;
			take_name(o, entry->key);
			o->state = ORDERS_ADVICE;
			ask_advice(o);
			return true;
		}
		if (!n &&
		    MAX(r->until_us, domain_allowed_us(r, false)) + HOUR < loop_unix_us(o->loop)) {
			take_name(o, entry->key);
			o->state = ORDERS_SAVE;
			o->record = NULL;
			o->stored = false;
			return true;
		}
	}
	return false;
}

/* Returns false if there is nothing to do now. */
static bool begin_next(struct domain_orders *o)
{
	int64_t wait_us;
	if (domain_shelf_revision(o->domains) != o->domains->revision)
		return false; /* domain_orders_wake follows */
	const struct domain *n = next_to_probe(o, &wait_us);
	if (n && wait_us <= 0) {
		take_name(o, n->name);
		o->state = ORDERS_PROBE;
		probe(o);
	} else if (!begin_upkeep(o)) {
		step_in(o, wait_us);
	}
	return o->state != ORDERS_IDLE;
}

static void orders_step(struct loop_timer *t)
{
	struct domain_orders *o = container_of(t, struct domain_orders, timer);
	struct err e;
	while (!o->probe && !o->call && !o->acme) {
		if (o->state != ORDERS_IDLE && !o->stored) {
			store_record(o);
			return;
		}
		switch (o->state) {
		case ORDERS_IDLE:
			if (!begin_next(o))
				return;
			break;
		case ORDERS_PROBE:
			if (!may_order(o)) {
				leave_name(o);
				break;
			}
			domain_note_attempt(o->record, !o->astray, loop_unix_us(o->loop));
			o->stored = false;
			o->state = ORDERS_NOTE;
			break;
		case ORDERS_NOTE:
			o->state = ORDERS_ORDER;
			if (order(o, &e) != 0)
				note_failure(o, &e);
			break;
		case ORDERS_ORDER:
			o->stored = false;
			o->state = ORDERS_SAVE;
			break;
		case ORDERS_ADVICE:
			o->state = ORDERS_SAVE;
			break;
		case ORDERS_SAVE:
			if (o->hook) { /* the next name may use the same record */
				domain_hook_clean(o->hook, orders_on_cleaned);
				return;
			}
			leave_name(o);
			break;
		}
	}
}

struct domain_orders *domain_orders_new(struct domains *d)
{
	struct domain_orders *o = xmalloc(sizeof(*o));
	*o = (struct domain_orders){ .domains = d,
				     .loop = d->master->node.loop,
				     .arena = ARENA_INIT };
	step_in(o, 0);
	return o;
}

void domain_orders_wake(struct domain_orders *o)
{
	if (o->state == ORDERS_IDLE)
		step_in(o, 0);
}

void domain_orders_free(struct domain_orders *o)
{
	if (!o)
		return;
	leave_name(o);
	loop_timer_stop(&o->timer);
	free(o);
}
