/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/disk_pulse.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>

#include "net/base/log.h"
#include "roles/agent/volume_files.h"
#include "roles/node/masters/problem_report.h"

/* Beats are counted instead of time, so a machine that was paused does not blame its disk. */
#define BEAT_US       (3 * SEC)
#define HUNG_BEATS    10
#define REFUSED_BEATS 2
#define KEPT_BEATS                                                                                 \
	3 /* a leader that was told so often keeps the node, as no copy could take over */
#define IDLE_BEATS 20

struct disk_pulse {
	struct agent *agent;
	const char *path, *new_path;
	struct loop_timer timer;
	struct problem_report problems;
	struct rpc_call report;
	atomic_bool writing, was_refused, found_no_room;
	int64_t missed, refused, told, idle; /* beats */
};

/* Is not synced: on a busy disk that would take far longer than a database's commit. */
static bool has_no_room(const char *path)
{
	static const char block[4 * KIB];
	AUTO_FD int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	const bool failed = fd < 0 || write(fd, block, sizeof(block)) < 0;
	const bool is_full = failed && (errno == ENOSPC || errno == EDQUOT);
	(void)unlink(path); /* else the next beat empties it */
	return is_full;
}

/* On a thread of its own, as the loop's workers may be busy or stuck. A full disk has not failed. */
static void *pulse_write(void *pulse)
{
	struct disk_pulse *p = pulse;
	AUTO_FD int fd = open(p->path, O_WRONLY | O_CREAT | O_DSYNC | O_CLOEXEC, 0600);
	const bool failed = fd < 0 || write(fd, "\n", 1) < 0;
	atomic_store(&p->was_refused, failed && (errno == EROFS || errno == EIO));
	atomic_store(&p->found_no_room, has_no_room(p->new_path));
	atomic_store(&p->writing, false);
	return NULL;
}

static void begin_write(struct disk_pulse *p)
{
	pthread_t thread;
	sigset_t all, before; /* only the loop's thread handles signals */
	(void)sigfillset(&all);
	(void)pthread_sigmask(SIG_SETMASK, &all, &before);
	atomic_store(&p->writing, true);
	if (pthread_create(&thread, NULL, pulse_write, p) == 0)
		(void)pthread_detach(thread);
	else
		atomic_store(&p->writing, false);
	(void)pthread_sigmask(SIG_SETMASK, &before, NULL);
}

/* A leader that has kept the node may give it up after all, for a takeover by command. */
static void pulse_on_answer(struct rpc_call *c, struct str reply UNUSED, const struct err *e)
{
	if (e->code == E_CONFLICT)
		container_of(c, struct disk_pulse, report)->told = 0;
}

static void tell_leader(struct agent *a)
{
	const volume_Report hangs = { .hangs = true, .write_fails = a->pulse->missed < HUNG_BEATS };
	AUTO_BUF struct buf out = BUF_INIT;
	struct rpc_peer *leader = a->registered ? leader_peer(a->leader) : NULL;
	if (leader && !rpc_call_is_pending(&a->pulse->report) &&
	    pb_write(volume_Report_fields, &hangs, &out, NULL) == 0)
		rpc_call_start(leader, &a->pulse->report, dcos_Method_VOLUME_REPORT, buf_view(&out),
			       0, pulse_on_answer);
}

static bool has_failed(const struct disk_pulse *p)
{
	return p->missed >= HUNG_BEATS || p->refused >= REFUSED_BEATS;
}

static void pulse_on_look(struct problem_report *r)
{
	const struct disk_pulse *p = container_of(r, struct disk_pulse, problems);
	if (has_failed(p))
		problem_report_add(r, "disk-failed", r->node->hostname,
				   "the disk of its volumes takes no writes");
}

static void pulse_on_beat(struct loop_timer *t)
{
	struct disk_pulse *p = container_of(t, struct disk_pulse, timer);
	struct agent *a = p->agent;
	p->missed = atomic_load(&p->writing) ? p->missed + 1 : 0;
	if (p->missed == 0)
		p->refused = atomic_load(&p->was_refused) ? p->refused + 1 : 0;
	p->idle = p->missed > 0 || p->refused > 0 || map_count(&a->copiers) > 0 ? 0 : p->idle + 1;
	if (p->idle > IDLE_BEATS)
		return;
	loop_timer_start_lazy(a->node.loop, t, BEAT_US, pulse_on_beat);
	if (p->missed == 0)
		begin_write(p);
	p->told = has_failed(p) ? p->told + (a->registered && !rpc_call_is_pending(&p->report)) : 0;
	if (has_failed(p))
		tell_leader(a);
	if (p->missed == HUNG_BEATS)
		LOG(ERROR, "the disk of the volumes has stopped answering", "path=\"%s\"", p->path);
	if (p->missed == 0 && p->refused == REFUSED_BEATS)
		LOG(ERROR, "the disk of the volumes refuses writes", "path=\"%s\"", p->path);
}

void disk_pulse_wake(struct agent *a)
{
	if (!a->pulse) {
		a->pulse = arena_new(&a->arena, struct disk_pulse);
		a->pulse->agent = a;
		a->pulse->path =
			arena_printf(&a->arena, "%s/pulse", volume_files_top(a, &a->arena, NULL));
		a->pulse->new_path = arena_printf(&a->arena, "%s.new", a->pulse->path);
		problem_report_start(&a->pulse->problems, &a->node, pulse_on_look);
	}
	a->pulse->idle = 0;
	if (!loop_timer_active(&a->pulse->timer))
		loop_timer_start(a->node.loop, &a->pulse->timer, BEAT_US, pulse_on_beat);
}

bool disk_pulse_has_failed(const struct agent *a)
{
	return a->pulse && has_failed(a->pulse);
}

bool disk_pulse_found_no_room(const struct agent *a)
{
	return a->pulse && a->pulse->idle <= IDLE_BEATS && atomic_load(&a->pulse->found_no_room);
}

bool disk_pulse_keeps_out(const struct agent *a)
{
	const struct disk_pulse *p = a->pulse;
	return p && (p->missed >= HUNG_BEATS || (has_failed(p) && p->told < KEPT_BEATS));
}

void disk_pulse_note_registration(struct agent *a)
{
	if (a->pulse)
		a->pulse->told = 0;
}
