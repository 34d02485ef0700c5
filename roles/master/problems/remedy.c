/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/problems/remedy.h"

#include "net/base/shell.h"

#define OBJECT "{}"
#define LEADER "{leader}"

/* clang-format off */
#define RUN(command)          { { .run = (command) } }
#define RUN_ON(node, command) { { .run = (command), .on = (node) } }
#define REPAIR(what)          { { .repair = REPAIR_##what, .on = OBJECT } }
#define START_SERVICES        RUN_ON(OBJECT, "dcos-node services start")
#define JOIN_AGAIN            { { .run = "dcos-node install token server", .on = LEADER }, \
				{ .run = "dcos-node install server --masters " LEADER " --join -", .on = OBJECT, .piped = true } }
#define ROW(code, ...)        { PROBLEM_##code, { __VA_ARGS__ } }

/* Rows of one code are in the order of preference. Finders add what depends on further facts. */
static const struct {
	enum problem_code code;
	struct remedy remedy;
} rows[] = {
	/*  code               .summary, .steps, .loses */
	ROW(DEPLOYMENT_STUCK,  .summary = "undo the change",                   .steps = RUN("dcos marathon deployment rollback {}")),
	ROW(SITE_ONE_NODE,     .summary = "spread the instances",              .steps = RUN("dcos node rebalance {}")),
	ROW(SITE_STOPPED,      .summary = "start the [app|service]",                     .steps = RUN("dcos marathon app start {}")),
	ROW(SITE_NO_EDGE,      .summary = "install an edge",                   .steps = RUN("dcos package install --yes marathon-lb")),
	ROW(NO_CERTIFICATE,    .summary = "once the cause is mended, order the certificate", .steps = RUN("dcos domain renew {}")),
	ROW(CERT_NOT_RENEWED,  .summary = "order a certificate",               .steps = RUN("dcos domain renew {}")),
	ROW(CERT_EXPIRED,      .summary = "order a certificate",               .steps = RUN("dcos domain renew {}")),
	ROW(HOOK_PAUSED,       .summary = "lead the visitors to this cluster", .steps = RUN("dcos domain hook resume {}"),
			       .loses = "the records that lead to the former servers"),
	ROW(JOB_FAILED,        .summary = "run the job again",                 .steps = RUN("dcos job run {}")),
	ROW(JOB_MISSED,        .summary = "run the job now",                   .steps = RUN("dcos job run {}")),
	ROW(NODE_LOST,         .summary = "bring the [machine|server] back",            .steps = REPAIR(MACHINE)),
	ROW(NODE_LOST,         .summary = "if the [machine|server] is gone for good, remove the [node|server]", .steps = RUN("dcos node decommission --yes {}"),
			       .loses = "the [node|server]'s volumes"),
	ROW(NODE_DISCONNECTED, .summary = "start the [node|server]'s services",         .steps = START_SERVICES),
	ROW(NODE_DISCONNECTED, .summary = "if the [machine|server] hangs, reset it",    .steps = REPAIR(MACHINE)),
	ROW(NODE_DRAINING,     .summary = "to cancel the drain, reactivate the [node|server]", .steps = RUN("dcos node reactivate {}")),
	ROW(NODE_DRAINED,      .summary = "when the work on the [node|server] is done, reactivate it", .steps = RUN("dcos node reactivate {}")),
	ROW(NODE_AVOIDED,      .summary = "once the [node|server] is mended, use it again", .steps = RUN("dcos node reactivate {}")),
	ROW(LINK_BROKEN,       .summary = "repair the network between the [nodes|servers]", .steps = REPAIR(NETWORK)),
	ROW(TUNNEL_BLOCKED,    .summary = "repair the network between the [nodes|servers]", .steps = REPAIR(NETWORK)),
	ROW(NAMES_FAIL,        .summary = "repair the way to the [node|server]'s name servers", .steps = REPAIR(NETWORK)),
	ROW(COMPONENT_DOWN,    .summary = "start the [node|server]'s services",         .steps = START_SERVICES),
	ROW(DISK_FILLING,      .summary = "free space, or enlarge the disk",   .steps = REPAIR(DISK)),
	ROW(DISK_FULL,         .summary = "free space, or enlarge the disk",   .steps = REPAIR(DISK)),
	ROW(DISK_FAILED,       .summary = "repair its disk, or reset the [machine|server]", .steps = REPAIR(MACHINE)),
	ROW(NO_PROCESSES,      .summary = "end the processes that do not belong there, or reset the [machine|server]", .steps = REPAIR(MACHINE)),
	ROW(NO_MEMORY,         .summary = "end the processes that do not belong there, or add memory", .steps = REPAIR(MACHINE)),
	ROW(REBOOT_STOPPED,    .summary = "reboot no further [nodes|servers]",           .steps = RUN("dcos node reboot cancel")),
	ROW(UPGRADE_STOPPED,   .summary = "upgrade no further [nodes|servers]",          .steps = RUN_ON(LEADER, "dcos-node upgrade --all --cancel")),
	ROW(RECEIVER_FAILING,  .summary = "once the receiver works, test it",  .steps = RUN("dcos alert test {}")),
	ROW(VOLUME_LOST,       .summary = "give the volume up",                .steps = RUN("dcos volume remove --yes {}"),
			       .loses = "all files of the volume"),
	ROW(VOLUME_UNKNOWN,    .summary = "move the copy to the trash",        .steps = RUN("dcos volume remove --yes {}"),
			       .loses = "the files of the copy"),
	ROW(VOLUME_DIVERGED,   .summary = "move the copy to the trash",        .steps = RUN("dcos volume remove --yes {}"),
			       .loses = "the writes that only the copy has"),
	ROW(BACKUP_FAILED,     .summary = "once the cause is removed, make a backup", .steps = RUN("dcos backup create")),
	ROW(BACKUP_UNUSABLE,   .summary = "make a backup, and prove it",       .steps = { { .run = "dcos backup create" }, { .run = "dcos backup prove {}" } }),
	ROW(BACKUP_OVERDUE,    .summary = "make a backup",                     .steps = RUN("dcos backup create")),
	ROW(BACKUP_PAUSED,     .summary = "once all volumes are restored, resume the schedule", .steps = RUN("dcos backup schedule --resume")),
	ROW(MASTER_DOWN,       .summary = "if the [machine|server] runs, start its services", .steps = START_SERVICES),
	ROW(MASTER_DOWN,       .summary = "bring the [machine|server] back",            .steps = REPAIR(MACHINE)),
	ROW(MAJORITY_AT_RISK,  .summary = "if the [machine|server] runs, start its services", .steps = START_SERVICES),
	ROW(MAJORITY_AT_RISK,  .summary = "bring the [machine|server] back",            .steps = REPAIR(MACHINE)),
	ROW(MASTER_LAGGING,    .summary = "restart the master",                .steps = RUN_ON(OBJECT, "dcos-node services restart dcos-mesos-master")),
	ROW(MASTER_LAGGING,    .summary = "if it lags again, replace its slow disk", .steps = REPAIR(DISK)),
	ROW(MASTER_REMOVED,    .summary = "let the server's master join again", .steps = JOIN_AGAIN),
	ROW(MASTER_READ_ONLY,  .summary = "free space, or enlarge the disk",   .steps = REPAIR(DISK)),
};
/* clang-format on */

const char *remedy_word(struct arena *a, const char *text)
{
	return shell_quote(a, text);
}

static const char *fill(struct arena *a, const char *pattern, const char *object,
			const char *leader)
{
	AUTO_BUF struct buf out = BUF_INIT;
	if (!pattern)
		return NULL;
	for (const char *hole; (hole = strchr(pattern, '{')); pattern = strchr(hole, '}') + 1)
		buf_printf(&out, "%.*s%s", (int)(hole - pattern), pattern,
			   hole[1] == '}' ? object : leader);
	buf_puts(&out, pattern);
	return arena_str(a, buf_view(&out));
}

struct remedy *remedies_of(struct arena *a, enum problem_code code, const char *object,
			   const char *leader)
{
	struct remedy *first = NULL, **end = &first;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		if (rows[i].code != code)
			continue;
		struct remedy *r = arena_new(a, struct remedy);
		*r = rows[i].remedy;
		for (struct remedy_step *s = r->steps; s < r->steps + REMEDY_STEPS_MAX; s++) {
			s->run = fill(a, s->run, remedy_word(a, object), remedy_word(a, leader));
			s->on = fill(a, s->on, object, leader);
		}
		*end = r;
		end = &r->next;
	}
	return first;
}

void remedies_insert(struct arena *a, struct remedy **list, struct remedy r)
{
	assert(r.summary);
	while (*list && !(*list)->loses)
		list = &(*list)->next;
	r.next = *list;
	*list = arena_new(a, struct remedy);
	**list = r;
}

static void write_step(struct jw *w, const struct remedy_step *s)
{
	static const char *const repairs[] = {
		[REPAIR_MACHINE] = "machine", [REPAIR_NETWORK] = "network", [REPAIR_DISK] = "disk"
	};
	assert(!s->run || s->repair == REPAIR_NONE);
	jw_obj(w, NULL);
	if (s->run)
		jw_str(w, "run", s->run);
	else
		jw_str(w, "repair", repairs[s->repair]);
	if (s->on)
		jw_str(w, "on", s->on);
	if (s->piped)
		jw_bool(w, "piped", true);
	jw_end(w);
}

void remedies_write(struct jw *w, const char *key, const struct remedy *list, enum words words)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	jw_arr(w, key);
	for (const struct remedy *r = list; r; r = r->next) {
		jw_obj(w, NULL);
		jw_str(w, "summary", words_choose(&a, words, r->summary));
		if (r->loses)
			jw_str(w, "loses", words_choose(&a, words, r->loses));
		jw_arr(w, "steps");
		for (size_t i = 0; i < REMEDY_STEPS_MAX; i++)
			if (r->steps[i].run || r->steps[i].repair != REPAIR_NONE)
				write_step(w, &r->steps[i]);
		jw_end(w);
		jw_end(w);
	}
	jw_end(w);
}
