/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/node/machine/switch.h"

#include <fcntl.h>

#include "net/base/log.h"
#include "net/protobuf/pb_util.h"
#include "proto/upgrade.pb.h"
#include "roles/node/machine/unconfined.h"
#include "roles/node/machine/versions.h"

/* A process has one machine. */
static struct {
	struct child child;
	bool running, failed;
	char ticket[SWITCH_TICKET_BYTES]; /* of the last order */
} switch_job;

static void switch_on_exit(struct child *c UNUSED, int status)
{
	switch_job.running = false;
	switch_job.failed = status != 0;
}

static bool is_well_formed(const upgrade_Order *o)
{
	return o->ticket && strlen(o->ticket) == SWITCH_TICKET_BYTES - 1 && o->target.sha256 &&
	       o->sources_count <= SWITCH_SOURCES_MAX;
}

/* Runs this role's own executable: after an interrupted revert, the active one may lack --order. */
static int start(struct node *n, const char *running, const upgrade_Order *o, struct arena *a,
		 struct err *e)
{
	const char *argv[UNCONFINED_WORDS_MAX] = {
		arena_printf(a, PACKAGES_DIR "/%s/bin/dcos-node", running),
		"upgrade",
		arena_printf(a, "--order=%s", o->ticket),
		o->target.revert ? "--revert=true" : "--revert=false",
		"--",
		o->target.sha256,
	};
	size_t count = 0;
	while (argv[count])
		count++;
	for (size_t i = 0; i < o->sources_count; i++)
		argv[count++] = o->sources[i];
	AUTO_FD int log = open(ACTIVATION_LOG, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
	LOG(INFO, "switching this machine's version for the masters", "sha256=%s",
	    o->target.sha256);
	int rc = unconfined_start(n->loop, &switch_job.child, argv, log, switch_on_exit, e);
	switch_job.running = rc == 0;
	switch_job.failed = rc != 0;
	(void)str_put(switch_job.ticket, sizeof(switch_job.ticket), str_of(o->ticket));
	return rc;
}

static int obey(struct node *n, const char *running, struct str order, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	upgrade_Order o;
	if (pb_read(&a, upgrade_Order_fields, order, &o, e) != 0 || !is_well_formed(&o))
		return err_set(e, E_MALFORMED, "an order needs a ticket and a checksum");
	if (switch_job.failed && cstr_eq(switch_job.ticket, o.ticket))
		return err_set(e, E_INVALID,
			       "its upgrade ended without a report; see " ACTIVATION_LOG " there");
	return start(n, running, &o, &a, e);
}

int switch_ask(struct node *n, struct str order, struct buf *out, struct err *e)
{
	char running[PACKAGE_ID_MAX];
	if (!version_running(n->config->state_dir, running))
		return err_set(e, E_INVALID, "it was not set up by `dcos-node install`");
	bool busy = switch_job.running || versions_locked();
	if (order.len > 0 && !busy && obey(n, running, order, e) != 0)
		return e->code;
	upgrade_Machine answer = { .running = running, .busy = busy };
	return pb_write(upgrade_Machine_fields, &answer, out, e);
}

void switch_serve(struct node *n, struct rpc_req *req, struct str payload)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct err e = { 0 };
	if (!req)
		return;
	if (switch_ask(n, payload, &out, &e) == 0)
		rpc_reply(req, buf_view(&out));
	else
		rpc_fail(req, &e);
}
