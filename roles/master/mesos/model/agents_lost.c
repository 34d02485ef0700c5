/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Detects machines that stop answering. A broken connection proves nothing: an agent that restarts
 * keeps its tasks, while a machine that loses power does not. So the leading master probes the
 * machine's kernel.
 *
 *            connection ends                   no answer for LOST_US
 *   present ----------------> suspect ------------------------------> lost
 *      ^------- registers -------'                                      |
 *      `--------------------- registers -------------------------------'
 *
 * Only the leader probes, because it launches and kills tasks. An answer is a TCP acknowledgement
 * on the agent's connection (probed once a second when idle), or any response to a new connection
 * to the agent's port, even a refusal. The results:
 *   agent restarts, hangs or is stopped  suspect; Mesos' timeouts apply (agents_health.c)
 *   power off, kernel panic, halt        lost after 2.5 to 4 seconds
 *   network cut, one way or both         the same; no effect if it heals within 2.5 seconds
 *   packet loss or delay                 present, if an answer arrives every second or two
 *   known only from a backup             never probed, so lost unless it registers
 *   this master pauses                   no change: the pause does not count as silence
 *   the wall clock jumps                 no change: only monotonic time is used
 *   leader change                        the count restarts; agents lost in the view stay lost.
 *                                        Above 1,000 agents it restarts when all can be back
 *
 * No agent is declared lost while more than a third of them are silent at once: then this master is
 * cut off, or an operator must investigate. A single agent can always be declared lost. So can all
 * but one in a small cluster, where two machines are already more than a third.
 *
 * On a loss, PARTITION_AWARE frameworks, including the built-in Marathon, get TASK_UNREACHABLE.
 * Others are notified no earlier than in Mesos (--agent-ping-timeout, --max-agent-ping-timeouts).
 * DNS and virtual IPs omit the task as long as another instance serves (roles/mesos/task.h,
 * task_rank). The agent's connection is closed, so that it registers again when it is reachable and
 * reports its actual tasks.
 */
#include "roles/master/mesos/model/agents.h"
#include "roles/master/mesos/model/agents_int.h"
#include "roles/master/mesos/model/publish.h"
#include "roles/master/mesos/model/tasks.h"

#include "net/base/log.h"
#include "roles/mesos/logged.h"

#define LOOK_US (500 * MSEC)
#define PAUSE_US SEC                   /* a check this late means this master paused */
#define ASK_US (900 * MSEC)            /* probe after this much silence */
#define SILENT_US (2 * SEC)            /* then it is suspect and counts as missing */
#define LOST_US (3500 * MSEC)
#define AT_ONCE_US (20 * SEC)          /* losses within this time count together */
#define BACK_AT_ONCE 1000              /* agents that return to a new leader within SILENT_US */
#define BACK_US (2 * MSEC)             /* for each further one */
#define SMALL_CLUSTER 5                /* agents */
#define TASKS_A_TURN 500               /* tasks reported lost per turn; takes milliseconds */

static bool is_watched(const struct agent *a) { return a->sm.state != AGENT_UNREACHABLE; }

void agents_answered(struct agent *a, int64_t when_us) { a->answered_us = MAX(a->answered_us, when_us); }

/* ---- publishing ---- */

void agent_mark(struct model *m, struct agent *a, bool suspect, int64_t lost_us)
{
	if (a->suspect == suspect && a->lost_us == lost_us)
		return;
	a->suspect = suspect;
	a->lost_us = lost_us;
	publish_agent(m, a);
	list_each(&a->tasks, it)
		publish_task_soon(m, list_entry(it, struct task, agent_link));
}

/* Declares the agent lost. Returns the number of its tasks. */
static size_t lose(struct model *m, struct agent *a)
{
	size_t count = 0;
	LOG(WARN, LOGGED_AGENT_LOST, "id=%s ip=%s silent_ms=%lld", a->id, a->ip,
	    (long long)((m->now_us - a->answered_us) / MSEC));
	m->metrics.slaves_lost++;
	if (a->conn)
		agent_cut(m, a);
	agent_mark(m, a, true, m->unix_us);
	list_each(&a->tasks, it)
		count++;
	tasks_agent_lost(m, a);
	return count;
}

void agents_lose(struct model *m, struct agent *a) { (void)lose(m, a); }

/* ---- deciding ---- */

struct agent_census { size_t all, missing, answering; };

/* Whether the agent counts as missing. Agents lost a while ago belong to an earlier incident. */
static bool is_missing(const struct model *m, const struct agent *a)
{
	int64_t silent_us = m->now_us - a->answered_us;
	return silent_us >= SILENT_US && (a->lost_us == 0 || silent_us < AT_ONCE_US);
}

static struct agent_census take_census(const struct model *m)
{
	struct agent_census c = { 0 };
	list_each(&m->agent_list, it) {
		const struct agent *a = list_entry(it, struct agent, link);
		c.all += is_watched(a);
		c.missing += is_watched(a) && is_missing(m, a);
		c.answering += is_watched(a) && a->lost_us == 0 && !is_missing(m, a);
	}
	return c;
}

bool agents_mass_loss(const struct model *m)
{
	struct agent_census c = take_census(m);
	return c.all <= SMALL_CLUSTER && c.all - c.answering > 1;
}

static void ask(struct model *m, const struct agent *a)
{
	outbox_put(&m->out, (struct act){ .kind = ACT_ASK, .to = a->conn, .key = outbox_text(&m->out, a->id) });
}

static void say_too_many(struct model *m, const struct agent_census *c)
{
	if (m->now_us < m->silent_told_us + MINUTE)
		return;
	m->silent_told_us = m->now_us;
	LOG(ERROR, LOGGED_AGENTS_SILENT, "silent=%zu agents=%zu", c->missing, c->all);
}

/* Do not count the time in which this master did not run as silence of the agents. */
static void forgive_pause(struct model *m)
{
	int64_t pause_us = m->now_us - m->looked_us - LOOK_US;
	m->looked_us = m->now_us;
	if (pause_us < PAUSE_US)
		return;
	list_each(&m->agent_list, it) {
		struct agent *a = list_entry(it, struct agent, link);
		agents_answered(a, MIN(a->answered_us + pause_us, m->now_us));
	}
}

static void on_look(struct deadline *d, void *arg)
{
	struct model *m = arg;
	size_t told = 0;
	forgive_pause(m);
	struct agent_census c = take_census(m);
	bool too_many = c.all <= SMALL_CLUSTER ? c.missing > 1 && c.answering == 0 : c.missing > c.all / 3;
	list_each(&m->agent_list, it) {
		struct agent *a = list_entry(it, struct agent, link);
		int64_t silent_us = m->now_us - a->answered_us;
		if (!is_watched(a) || a->lost_us != 0)
			continue;
		if (silent_us >= ASK_US && !a->from_backup)
			ask(m, a);
		if (silent_us >= LOST_US && !too_many && !a->changing && told < TASKS_A_TURN)
			told += lose(m, a) + 1;
		else if (a->sm.state == AGENT_ACTIVE)
			agent_mark(m, a, silent_us >= SILENT_US, 0);
	}
	m->too_many_silent = too_many;
	if (too_many)
		say_too_many(m, &c);
	deadline_set(&m->deadlines, d, m->now_us + (told < TASKS_A_TURN ? LOOK_US : 0), on_look);
}

void agents_look_start(struct model *m)
{
	int64_t waiting = MAX((int64_t)m->recovered_count - BACK_AT_ONCE, (int64_t)0);
	m->looked_us = m->now_us;
	m->silent_told_us = m->now_us - MINUTE;
	list_each(&m->agent_list, it)        /* probes of thousands would delay their handshakes */
		agents_answered(list_entry(it, struct agent, link), m->now_us + waiting * BACK_US);
	deadline_set(&m->deadlines, &m->look, m->now_us + LOOK_US, on_look);
}
