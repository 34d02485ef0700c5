/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/alerts/delivery.h"

#define TIMEOUT_US       (15 * SEC)
#define ANSWER_BYTES_MAX ((size_t)MIB)

static void finish(struct alert_delivery *d, const struct err *e)
{
	void (*done)(struct alert_delivery *, const struct err *) = d->done;
	*d = (struct alert_delivery){ 0 };
	done(d, e);
}

/* The client's errors begin with "METHOD URL: ", and the URL is a secret. It has no spaces. */
static const char *without_url(const char *error)
{
	const char *end = strstr(error, ": ");
	return end ? end + 2 : error;
}

static void delivery_on_answer(struct http_call *c, const struct http_answer *a,
			       const struct err *failure)
{
	struct err e = { 0 };
	if (failure->code != 0)
		(void)err_set(&e, failure->code, "%s", without_url(failure->text));
	else if (a->status >= 300)
		(void)err_set(&e, E_BADGATEWAY, "it answered %d %s", a->status,
			      http_status_text(a->status));
	finish(http_call_arg(c), &e);
}

void delivery_start(struct alert_delivery *d, struct loop *loop, struct tls_ctx *tls,
		    const struct alert_receiver *r, const struct alert_message *m,
		    void (*done)(struct alert_delivery *d, const struct err *e))
{
	static const struct http_call_events events = { .done = delivery_on_answer };
	assert(!d->done);
	d->done = done;
	struct http_call_spec spec = {
		.method = r->format == ALERT_HEARTBEAT ? GET : POST,
		.url = r->address.url,
		.headers = m->headers,
		.body = buf_view(&m->body),
		.tls = tls,
		.proxy = http_proxy_for(r->address.url),
		.timeout_us = TIMEOUT_US,
		.body_max = ANSWER_BYTES_MAX,
	};
	d->call = http_call_start(loop, &spec, &events, d);
}

void delivery_cancel(struct alert_delivery *d)
{
	http_call_cancel(d->call);
	*d = (struct alert_delivery){ 0 };
}
