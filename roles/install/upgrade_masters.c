/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Both ends of an upgrade by the masters (roles/master/upgrade/): the operator's command, which
 * starts the plan and follows it, and the process that switches one node when its turn has come.
 */
#include <stdio.h>

#include "net/base/log.h"
#include "net/base/rnd.h"
#include "net/base/time.h"
#include "net/protobuf/pb_util.h"
#include "proto/cluster.pb.h"
#include "proto/upgrade.pb.h"
#include "roles/install/upgrade_int.h"
#include "roles/node/identity/identity_files.h"
#include "roles/terminal/goes_on.h"

#define LOOK_US      (250 * MSEC)
#define NO_LEADER_US (10 * MINUTE) /* covers a single master's failed switch and its rollback */
#define SLOW_US      (30 * SEC)    /* after this, the command says what a node waits for */

/* ---- calls to the leader ---- */

struct upgrade_link {
	struct node_config config;
	struct node node;
	struct master_client caller;
};

static int link_open(struct upgrade_link *l, enum machine_kind k, struct err *e)
{
	*l = (struct upgrade_link){ .config.state_dir = STATE_DIR, .node.config = &l->config };
	log_set_level(LOG_ERROR);
	master_choice_init(&l->caller, &l->node, NULL);
	int rc = identity_load(&l->node, has_master(k) ? "master/" : "node/", e);
	return rc == 0 ? 0 : err_wrap(e, "read this machine's identity");
}

static void link_close(struct upgrade_link *l)
{
	master_client_fini(&l->caller);
	loop_free(l->node.loop);
	identity_fini(&l->node.identity);
	free(l->config.cluster);
}

static int link_call(struct upgrade_link *l, uint32_t method, const pb_msgdesc_t *fields,
		     const void *message, struct err *e)
{
	AUTO_BUF struct buf payload = BUF_INIT;
	int rc = pb_write(fields, message, &payload, e);
	return rc == 0 ? master_call_leader(&l->caller, method, buf_view(&payload), e) : rc;
}

static int call_plan(struct upgrade_link *l, const upgrade_Call *call, struct arena *a,
		     upgrade_Progress *out, struct err *e)
{
	int rc = link_call(l, dcos_Method_UPGRADE_CALL, upgrade_Call_fields, call, e);
	return rc == 0 ? pb_read(a, upgrade_Progress_fields, buf_view(&l->caller.reply), out, e)
		       : rc;
}

/* ---- the operator's command ---- */

struct upgrade_run {
	struct upgrade_link link;
	char origin[INSTALLED_ADDRESS_MAX];
	char id[PACKAGE_ID_MAX]; /* of the target on this machine */
	char sha256[PACKAGE_DIGEST_MAX];
	upgrade_Target target;
	int64_t began_us;
	bool only_begins;
};

static int check_is_master(enum machine_kind *out_kind, char out_ip[INSTALLED_ADDRESS_MAX],
			   struct err *e)
{
	if (!machine_installed(out_kind) || !has_master(*out_kind) ||
	    !installed_address("master", out_ip))
		return err_set(e, E_USAGE,
			       "--all needs the list of machines, which only a master has; run it "
			       "on a server or master, or give --config FILE to use SSH (see "
			       "`dcos-node help install-ssh`)");
	return geteuid() == 0 ? 0 : err_set(e, E_DENIED, "upgrading needs root; use sudo");
}

/* After a revert of this machine, the command can be repeated for the other machines. */
static int find_revert_target(char out_id[PACKAGE_ID_MAX], struct err *e)
{
	if ((package_active(out_id) && package_reverted(out_id)) || package_previous(out_id))
		return 0;
	return err_set(e, E_NOTFOUND,
		       "no other version has been active on this machine; run the command on a "
		       "master that was upgraded");
}

static int find_target(struct upgrade_run *r, const char *file, struct err *e)
{
	int rc = file ? package_add(file, r->id, e) : find_revert_target(r->id, e);
	if (rc != 0)
		return rc;
	AUTO_FREE char *installed = xasprintf(PACKAGES_DIR "/%s/bin/dcos-node", r->id);
	if (package_check(r->id, e) != 0 || package_digest(installed, r->sha256, e) != 0)
		return e->code;
	r->target = (upgrade_Target){ r->sha256, version_feature_level(r->id), !file };
	return version_check(r->id, e);
}

static void print_finished(const upgrade_Plan *p, size_t from)
{
	for (size_t i = from; i < p->finished && i < p->nodes_count; i++) {
		const upgrade_Node *n = &p->nodes[i];
		printf("  %-15s  %-16s  done\n", n->ip,
		       !n->master    ? "agent"
		       : n->agent_id ? "master and agent"
				     : "master");
	}
	(void)fflush(stdout);
}

struct upgrade_watch {
	const upgrade_Plan *begun;
	size_t finished;
	int64_t heard_us, moved_us; /* the last answer; the last line of output */
};

/* Returns 0 also while the plan goes on. */
static int look(struct upgrade_link *l, struct upgrade_watch *w, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	upgrade_Progress now;
	const upgrade_Plan *p = &now.plan;
	if (call_plan(l, &(upgrade_Call){ 0 }, &a, &now, e) != 0)
		return time_now_us() - w->heard_us < NO_LEADER_US
			       ? 0
			       : err_wrap(e, "the masters do not answer; once they do, repeat the "
					     "command");
	w->heard_us = time_now_us();
	if (!cstr_eq(p->id, w->begun->id))
		return err_set(e, E_CONFLICT, "the upgrade was cancelled");
	print_finished(p, w->finished);
	if (p->error)
		return err_set(
			e, E_IO,
			"the upgrade stopped at %s: %.300s. The other machines keep running. "
			"Fix that and repeat the command%s",
			p->nodes[p->finished].ip, p->error,
			p->target.revert || p->finished == 0
				? ""
				: ". To go back instead, run `dcos-node upgrade --all --revert` "
				  "while all machines are connected, or `dcos-node upgrade "
				  "--revert` on "
				  "each machine that was upgraded");
	bool is_slow = p->finished == w->finished && w->heard_us - w->moved_us > SLOW_US;
	if (is_slow && now.awaits && now.awaits[0])
		printf("  %-15s  waiting: %s\n", p->nodes[p->finished].ip, now.awaits);
	if (is_slow || p->finished != w->finished)
		w->moved_us = w->heard_us;
	w->finished = p->finished;
	return 0;
}

static int follow(struct upgrade_link *l, const upgrade_Plan *begun, struct err *e)
{
	struct upgrade_watch w = { begun, .heard_us = time_now_us(), .moved_us = time_now_us() };
	int rc = 0;
	while (rc == 0 && w.finished < begun->nodes_count) {
		(void)usleep((useconds_t)LOOK_US);
		rc = look(l, &w, e);
	}
	return rc;
}

static int run_plan(struct upgrade_run *r, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	char plan_id[37];
	upgrade_Call call = { .has_start = true, .start = { plan_id, r->target, r->origin } };
	upgrade_Progress begun;
	rnd_uuid4(plan_id);
	goes_on_note("the masters may have begun to switch machines, and then go on; repeat the "
		     "command, or stop them with `dcos-node upgrade --all --cancel`");
	if (call_plan(&r->link, &call, &a, &begun, e) != 0)
		return e->code;
	if (r->only_begins) {
		printf("%s\n", begun.plan.id);
		return 0;
	}
	const size_t count = begun.plan.nodes_count;
	printf("Switching %zu machine%s to %s, one at a time.\n"
	       "The masters go on if this command ends.\n",
	       count, count == 1 ? "" : "s", r->id);
	(void)fflush(stdout);
	goes_on_note(
		"the masters go on switching machines; repeat the command to follow them, or stop "
		"them with `dcos-node upgrade --all --cancel`");
	int rc = follow(&r->link, &begun.plan, e);
	goes_on_clear();
	if (rc != 0)
		return rc;
	printf("%zu %s %s%s after %.1f s.\n", count, count == 1 ? "machine is" : "machines are",
	       r->target.revert ? "back at " : "upgraded", r->target.revert ? r->id : "",
	       (double)(time_now_us() - r->began_us) / SEC);
	return 0;
}

static int run(const char *file, bool only_begins, struct err *e)
{
	AUTO_FREE struct upgrade_run *r = xcalloc(1, sizeof(*r));
	enum machine_kind k;
	r->only_begins = only_begins;
	r->began_us = time_now_us();
	goes_on_note("cancelled before this command has switched a machine");
	if (check_is_master(&k, r->origin, e) != 0 || find_target(r, file, e) != 0)
		return e->code;
	int rc = link_open(&r->link, k, e);
	if (rc == 0)
		rc = run_plan(r, e);
	link_close(&r->link);
	return rc;
}

int upgrade_by_masters(const char *file, struct err *e)
{
	return run(file, false, e);
}

int upgrade_begin(struct err *e)
{
	AUTO_FREE char *file = xasprintf(PACKAGES_DIR "/.received-%d", (int)getpid());
	char id[PACKAGE_ID_MAX];
	if (file_copy("/dev/stdin", file, 0700, e) != 0)
		return e->code;
	int rc = package_add(file, id, e);
	(void)unlink(file);
	if (rc == E_INVALID)
		return err_set(e, rc, "the file is not a dcos-node executable for this machine");
	if (rc != 0)
		return rc;
	AUTO_FREE char *installed = xasprintf(PACKAGES_DIR "/%s/bin/dcos-node", id);
	return run(installed, true, e);
}

int upgrade_cancel(struct err *e)
{
	AUTO_FREE struct upgrade_link *l = xcalloc(1, sizeof(*l));
	AUTO_ARENA struct arena a = ARENA_INIT;
	char ip[INSTALLED_ADDRESS_MAX];
	upgrade_Progress left = { 0 };
	enum machine_kind k;
	if (check_is_master(&k, ip, e) != 0)
		return e->code;
	int rc = link_open(l, k, e);
	if (rc == 0)
		rc = call_plan(l, &(upgrade_Call){ .has_cancel = true, .cancel = true }, &a, &left,
			       e);
	link_close(l);
	if (rc == 0 && left.plan.nodes_count > 0)
		printf("%s finishes its switch. ", left.plan.nodes[left.plan.finished].ip);
	if (rc == 0)
		printf("No further machine changes its version.\n");
	return rc;
}

/* ---- one node's turn ---- */

static int obtain(const char *sha256, int count, char **sources, char out_id[PACKAGE_ID_MAX],
		  struct err *e)
{
	if (package_find(sha256, out_id))
		return 0;
	int rc = err_set(e, E_NOTFOUND,
			 "it lacks that version, and no master runs it yet; copy the executable "
			 "there, and run `dcos-node pkgpanda add FILE`");
	(void)setenv("no_proxy", "*", 1);
	for (int i = 0; i < count && rc != 0; i++) {
		AUTO_FREE char *url = xasprintf("http://%s", sources[i]);
		rc = package_download(url, sha256, out_id, e);
	}
	return rc;
}

/* The leader may be restarting. */
static int report(enum machine_kind k, const upgrade_Report *outcome, struct err *e)
{
	AUTO_FREE struct upgrade_link *l = xcalloc(1, sizeof(*l));
	int64_t end_us = time_now_us() + NO_LEADER_US;
	int rc = link_open(l, k, e);
	while (rc == 0 &&
	       link_call(l, dcos_Method_UPGRADE_REPORT, upgrade_Report_fields, outcome, e) != 0) {
		if (time_now_us() > end_us)
			rc = err_wrap(e, "report to the leading master");
		(void)usleep((useconds_t)LOOK_US);
	}
	link_close(l);
	return rc;
}

int upgrade_obey(const char *ticket, bool revert, int count, char **words, struct err *e)
{
	char id[PACKAGE_ID_MAX];
	struct err failure = { 0 };
	enum machine_kind k;
	if (count < 1 || strlen(words[0]) != PACKAGE_DIGEST_MAX - 1 || !machine_installed(&k))
		return err_set(
			e, E_USAGE,
			"--order is for the masters' own use; run `dcos-node upgrade --all`");
	int rc = machine_lock(&failure); /* held until the leader has stored the report */
	if (rc == 0)
		rc = obtain(words[0], count - 1, words + 1, id, &failure);
	if (rc == 0)
		rc = revert ? version_revert_to(id, &failure) : version_switch(id, &failure);
	if (rc != 0)
		printf("%s\n", failure.text);
	(void)fflush(stdout);
	return report(k, &(upgrade_Report){ (char *)ticket, rc == 0 ? NULL : failure.text }, e);
}
