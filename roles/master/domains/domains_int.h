/* SPDX-License-Identifier: Apache-2.0 */
/*
 *   domains.c  follows the state and the apps      shelf.c   reads and writes the state
 *   plan.c     what to order when (pure)           orders.c  talks to the authority
 *   hook.c     runs the DNS hook                   api.c     /dcos/v1/domains
 *   traffic.c  what the edges have served          problems.c
 *   failures.c why requests have failed there
 */
#pragma once

#include "net/http/acme.h"
#include "net/json.h"
#include "net/tls/seal.h"
#include "roles/master/domains/domains.h"
#include "roles/master/domains/plan.h"
#include "roles/master/kv/call.h"

/* A name that is served. Only the leader knows these. */
struct domain {
	char *app;       /* owned; NULL: the cluster's own name */
	bool automatic;  /* it is to get a certificate from the authority */
	bool passes_tls; /* visitors get the app's certificate, never the cluster's */
	bool seen;
	int64_t since_us, probe_us,
		advice_us; /* loop time: first seen; next probe; next question */
	char name[];
};

struct domains {
	struct master *master; /* borrowed */
	uint8_t key[SEAL_KEY_BYTES], account[32];
	char thumbprint[ACME_THUMBPRINT_SIZE], ticket_secret[65];
	struct domain_shelf shelf;
	uint64_t revision;            /* of the shelf */
	struct edge_bundle bundle;    /* in the shelf's arena */
	struct map names;             /* name -> struct domain, owned */
	uint64_t apps_mark;           /* marathon_sites_mark when `names` was made; 0: outdated */
	bool package_asks;            /* an edge has the option acme */
	struct domain_orders *orders; /* owned; NULL unless this master leads and HTTPS is on */
	struct call *seeding;         /* stores the flags as the first settings */
	struct map traffic;           /* app -> struct app_traffic, owned */
	struct map failures;          /* struct edge_failure, owned */
	struct loop_timer look;
	bool looks_soon;
	struct store_fresh fresh; /* asks, after the start, whether the state has caught up */
	int64_t trusted_us;       /* loop time from which it is used anyway; 0: it is current */
	void (*listener)(void *arg);
	void *listener_arg;
};

/* ---- domains.c ---- */
/* Bring the shelf and the orders up to date; the names too if they are needed or asked for. */
void domains_look(struct domains *d, bool with_names);
bool domains_enabled(const struct domains *d);
/* The name's record if it needs a certificate and the last order has failed; else NULL. */
const domains_Record *domains_failed(const struct domains *d, const struct domain *n);
int domains_check_settings(const domains_Settings *s, struct err *e);

/* ---- shelf.c ---- */
enum domain_kind { DOMAIN_ORDERED, DOMAIN_OWN };
/* A number that changes with each write; 0: nothing was ever stored. */
uint64_t domain_shelf_revision(const struct domains *d);
int domain_shelf_read(const struct domains *d, struct domain_shelf *out, struct err *e);
void domain_shelf_fini(struct domain_shelf *s);
/* Add a write to a call that has not started. r NULL: delete. */
void domain_shelf_put(const struct domains *d, struct call *c, enum domain_kind kind,
		      const char *name, const domains_Record *r);
void domain_shelf_put_settings(const struct domains *d, struct call *c, const domains_Settings *s);
/* Whether all certificates and `more` bytes still fit into the secret of an edge. */
bool domain_shelf_has_room(const struct domain_shelf *s, size_t more);

/* ---- orders.c ---- */
struct domain_orders *domain_orders_new(struct domains *d);
void domain_orders_free(struct domain_orders *o); /* NULL ok */
void domain_orders_wake(struct domain_orders *o); /* the names or the shelf have changed */

/* ---- traffic.c ---- */
void domain_traffic_get(struct http_req *r);
void domain_traffic_forget(struct domains *d, int64_t before_us); /* apps that were silent since */

/* ---- failures.c ---- */
void domain_failures_add(struct domains *d, yyjson_val *row); /* of roles/edge/app_log.c */
void domain_failures_get(struct http_req *r);
void domain_failures_forget(struct domains *d, int64_t before_us); /* wall clock */

/* ---- hook.c ---- */
struct domain_hook;
/* Run `PROGRAM present NAME TEXT`. done is called once, later, and may free the hook. */
struct domain_hook *domain_hook_start(struct loop *l, const char *program, const char *name,
				      const char *text,
				      void (*done)(void *arg, const struct err *e), void *arg);
/* Run `PROGRAM cleanup NAME TEXT`. */
void domain_hook_clean(struct domain_hook *h, void (*done)(void *arg, const struct err *e));
/* If that was not done, start it without waiting for it. NULL ok. */
void domain_hook_free(struct domain_hook *h);
