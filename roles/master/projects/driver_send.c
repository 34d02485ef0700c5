/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The requests of a rollout. They inherit the release's claim. They have the user's login until the
 * release has stopped services, and from then on need only that user's rights.
 */
#include "roles/master/iam/iam.h"
#include "roles/master/projects/driver_int.h"
#include "roles/master/projects/release_claims.h"
#include "roles/node/access/vouch.h"

#define CALL_US (2 * MINUTE)

static const char *login_of(struct release_driver *d, struct arena *a)
{
	if (!d->release || !d->release->replaces_data || !d->in.user)
		return d->authorization;
	if (!d->voucher[0]) {
		rnd_uuid4(d->voucher);
		access_vouch(iam_access(d->projects->master->iam), d->voucher, d->in.user);
	}
	return arena_printf(a, "Authorization: token=%s", d->voucher);
}

void driver_send(struct release_driver *d, const struct http_call_events *events)
{
	static const enum http_method methods[] = { GET, PUT, POST, DELETE };
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct master *m = d->projects->master;
	const struct rollout *r = d->rollout;
	const struct plan_step *step = r->call.step;
	if (step && step->kind == STEP_STOP_FOR_DATA && !d->release->replaces_data) {
		release_claim_stop_services(d->slot, d->release, step->remedy);
		slot_save(d->slot); /* which precedes the stop in the log */
	}

	const struct claim *claim = d->slot ? release_claim_find(d->slot, d->release) : NULL;
	const char *headers[] = { "Content-Type: application/json",
				  arena_printf(&a, CLAIMS_HEADER ": %s",
					       claim ? claim->work : "none"),
				  login_of(d, &a), NULL };
	struct http_call_spec spec = {
		.url = arena_printf(&a, "http://%s:%u%s", m->node.ip, m->config.adminrouter_port,
				    r->call.path),
		.headers = headers,
		.body = buf_view(&r->call.body),
		.timeout_us = CALL_US,
	};
	for (size_t i = 0; i < ARRAY_LEN(methods); i++)
		if (cstr_eq(http_method_name(methods[i]), r->call.method))
			spec.method = methods[i];
	d->call = http_call_start(m->node.loop, &spec, events, d);
}

void driver_hang_up(struct release_driver *d)
{
	http_call_cancel(MOVE(d->call));
	if (d->voucher[0])
		access_vouch(iam_access(d->projects->master->iam), d->voucher, NULL);
}
