/* SPDX-License-Identifier: Apache-2.0 */
#include "net/http/acme_renewer.h"

#include "net/base/log.h"
#include "net/tls/issue.h"

#define BETWEEN_ORDERS_US (2 * SEC)

struct acme_failure {
	int64_t pause_us, until_us;
};

bool acme_renewer_waits(const struct acme_renewer *r, const char *hosts)
{
	const struct acme_failure *f = map_find_c(&r->failures, hosts);
	return f && f->until_us > loop_now_us(r->loop);
}

bool acme_renewer_is_due(const struct acme_renewer *r, const char *pem)
{
	int64_t from_us, until_us;
	return issue_times(pem, &from_us, &until_us, &(struct err){ 0 }) != 0 ||
	       loop_unix_us(r->loop) > from_us + (until_us - from_us) / 3 * 2;
}

static void note_failure(struct acme_renewer *r, int64_t wait_us, const struct err *e)
{
	struct acme_failure *f = map_find_c(&r->failures, r->hosts);
	if (!f) {
		f = xcalloc(1, sizeof(*f));
		f->pause_us = r->retry_us;
		(void)map_put_c(&r->failures, r->hosts, f);
	}
	wait_us = MAX(wait_us, f->pause_us);
	LOG(WARN, "cannot get a certificate by ACME", "host=%s again_s=%lld reason=\"%s\"",
	    r->hosts, (long long)(wait_us / SEC), e->text);
	f->until_us = loop_now_us(r->loop) + wait_us;
	f->pause_us = MIN(f->pause_us * 4, r->retry_max_us);
}

static void order_on_done(void *renewer, const char *cert_pem, const char *key_pem,
			  const struct err *failure)
{
	struct acme_renewer *r = renewer;
	struct err e = *failure;
	const int64_t wait_us = r->order ? acme_wait_us(MOVE(r->order)) : 0;
	int rc = e.code;
	if (rc == 0) {
		AUTO_FREE char *pem = xasprintf("%s\n%s", cert_pem, key_pem);
		rc = r->store(r, r->hosts, pem, &e);
		explicit_bzero(pem, strlen(pem));
	}
	if (rc == 0) {
		LOG(INFO, "a new certificate", "host=%s", r->hosts);
		free(map_remove_c(&r->failures, r->hosts));
	} else {
		note_failure(r, wait_us, &e);
	}
	acme_renewer_look(r, BETWEEN_ORDERS_US);
}

static void renewer_on_look(struct loop_timer *t)
{
	struct acme_renewer *r = container_of(t, struct acme_renewer, timer);
	const char *hosts = r->next(r);
	struct err e = { 0 };
	if (!hosts) {
		acme_renewer_look(r, map_count(&r->failures) > 0 ? r->retry_us : HOUR);
		return;
	}
	free(r->hosts);
	r->hosts = xstrdup(hosts);
	if (r->prepare && r->prepare(r, &e) != 0) {
		order_on_done(r, NULL, NULL, &e);
		return;
	}
	r->order = acme_start(&(struct acme_config){
		.loop = r->loop,
		.directory = r->directory,
		.contact = r->contact,
		.hosts = r->hosts,
		.secret = r->secret,
		.tls = r->tls,
		.done = order_on_done,
		.prove = r->prove,
		.arg = r,
	});
}

void acme_renewer_look(struct acme_renewer *r, int64_t delay_us)
{
	if (!r->order) /* else its end does */
		loop_timer_start(r->loop, &r->timer, delay_us, renewer_on_look);
}

void acme_renewer_fini(struct acme_renewer *r)
{
	loop_timer_stop(&r->timer);
	acme_cancel(r->order);
	tls_ctx_free(r->tls);
	map_each(&r->failures, entry)
		free(entry->value);
	map_fini(&r->failures);
	free(r->hosts);
	explicit_bzero(r->secret, sizeof(r->secret));
}
