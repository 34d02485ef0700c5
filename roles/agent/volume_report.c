/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/volume_report.h"

#include "net/base/file.h"
#include "net/base/log.h"
#include "net/base/time.h"
#include "roles/agent/copier/pool.h"
#include "roles/agent/kept_layers.h"
#include "roles/agent/layer_trash.h"
#include "roles/agent/operations.h"
#include "roles/agent/supply_watch.h"
#include "roles/agent/volume_leases.h"
#include "roles/data/programs.h"

#define SOON_US     (2 * SEC)
#define USUAL_US    (30 * SEC)
#define REST_FACTOR 50 /* measuring takes at most this part of the time */

struct volume_reporter {
	struct agent *agent;
	struct loop_timer timer, pending; /* of the next measuring, and of a report */
	struct work work;
	struct map sizes;     /* path -> struct dir_tree_usage, owned */
	struct map measuring; /* the next `sizes`; the worker has it while the timer is stopped */
	struct map reported;  /* dir -> int64_t, owned: the bytes in the last report */
	int64_t begun_us, rested_us;
	struct supply_watch *supplies; /* owned */
};

struct volume_files volume_report_files(struct agent *a, struct arena *arena)
{
	struct volume_files f = { .agent = a, .arena = arena };
	f.resources = operations_resources(a, arena, &f.resource_count);
	return f;
}

static const char *source_of(const struct volume_files *f, const volume_Copy *c)
{
	return c->trash ? arena_printf(f->arena, VOLUME_DIR_TRASH "%s", c->trash) : c->dir;
}

static void free_values(struct map *m)
{
	map_each(m, row)
		free(row->value);
	map_fini(m);
	*m = (struct map){ 0 };
}

static void remember_sizes(struct volume_reporter *r, const volume_Report *report)
{
	free_values(&r->reported);
	for (size_t i = 0; i < report->copies_count; i++) {
		const volume_Copy *c = &report->copies[i];
		if (c->trash || map_find_c(&r->reported, c->dir))
			continue;
		int64_t *bytes = xmalloc(sizeof(*bytes));
		*bytes = c->used_bytes;
		(void)map_put_c(&r->reported, c->dir, bytes);
	}
}

int64_t volume_report_bytes_of(const struct agent *a, const mesos_v1_TaskInfo *task)
{
	int64_t sum = 0;
	if (!a->volume_reporter)
		return 0; /* still recovering */
	AUTO_ARENA struct arena arena = ARENA_INIT;
	for (const char **dir = volume_dirs_of_task(&arena, task); *dir; dir++) {
		const int64_t *bytes = map_find_c(&a->volume_reporter->reported, *dir);
		sum += bytes ? *bytes : 0;
	}
	return sum;
}

static void name_missing_programs(struct arena *a, volume_Report *report)
{
	report->missing_programs = arena_array(a, char *, ARRAY_LEN(needed_programs));
	for (size_t i = 0; i < ARRAY_LEN(needed_programs); i++) {
		AUTO_FREE char *path = file_program(needed_programs[i].name);
		if (!path)
			report->missing_programs[report->missing_programs_count++] =
				(char *)needed_programs[i].name;
	}
}

static void list_with_sizes(struct volume_reporter *r, const struct volume_files *f,
			    volume_Report *out)
{
	volume_files_list(f, out);
	for (size_t i = 0; i < out->copies_count; i++) {
		volume_Copy *c = &out->copies[i];
		const struct dir_tree_usage *u =
			map_find_c(&r->sizes, volume_files_path(f, source_of(f, c)));
		c->used_bytes = c->stored ? c->used_bytes : u ? u->bytes : 0;
		c->written_us = u ? u->written_us : 0;
	}
}

/* Call right after measuring. */
static void trim_layers(struct volume_reporter *r)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	struct volume_files f = volume_report_files(r->agent, &arena);
	volume_Report report;
	list_with_sizes(r, &f, &report);
	for (ssize_t at; (at = layer_trash_choose(&report)) >= 0;) {
		volume_Copy *c = &report.copies[at];
		if (volume_files_purge(&f, source_of(&f, c), &(struct err){ 0 }) == 0)
			LOG(INFO, "a container's files have left the trash early",
			    "volume=\"%s\" bytes=%lld", c->dir, (long long)c->used_bytes);
		report.free_bytes += c->used_bytes;
		c->of_layer = false;
	}
}

static void send_report(struct volume_reporter *r)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	AUTO_BUF struct buf out = BUF_INIT;
	struct rpc_peer *leader = r->agent->registered ? leader_peer(r->agent->leader) : NULL;
	struct volume_files f = volume_report_files(r->agent, &arena);
	volume_Report report;
	loop_timer_stop(&r->pending);
	list_with_sizes(r, &f, &report);
	kept_layers_list(r->agent, &arena, &report);
	remember_sizes(r, &report);
	report.leases = volume_leases_list(r->agent, &arena, &report.leases_count);
	supply_watch_fill(r->supplies, &f, &report);
	name_missing_programs(&arena, &report);
	if (leader && pb_write(volume_Report_fields, &report, &out, NULL) == 0)
		rpc_send(leader, dcos_Method_VOLUME_REPORT, buf_view(&out));
}

static void reporter_on_due(struct loop_timer *t);

static void reporter_measure(struct work *w)
{
	map_each(&container_of(w, struct volume_reporter, work)->measuring, row) {
		struct dir_tree_usage *u = row->value = xmalloc(sizeof(*u));
		*u = pool_measure(row->key);
	}
}

static void reporter_on_measured(struct work *w)
{
	struct volume_reporter *r = container_of(w, struct volume_reporter, work);
	struct loop *l = r->agent->node.loop;
	int64_t rest_us = (loop_now_us(l) - r->begun_us) * REST_FACTOR;
	free_values(&r->sizes);
	r->sizes = r->measuring;
	r->measuring = (struct map){ 0 };
	r->rested_us = loop_now_us(l) + rest_us;
	loop_timer_start_lazy(l, &r->timer, MAX(rest_us, (int64_t)USUAL_US), reporter_on_due);
	trim_layers(r);
	send_report(r);
}

/* Not in a machine's first hour, in which its clock may still be wrong. */
static bool has_expired(const struct volume_reporter *r, const volume_Copy *c)
{
	struct loop *l = r->agent->node.loop;
	return c->trash && loop_unix_us(l) - c->removed_us > VOLUME_TRASH_US &&
	       time_now_us() > HOUR;
}

static void reporter_on_due(struct loop_timer *t)
{
	struct volume_reporter *r = container_of(t, struct volume_reporter, timer);
	struct loop *l = r->agent->node.loop;
	AUTO_ARENA struct arena arena = ARENA_INIT;
	struct volume_files f = volume_report_files(r->agent, &arena);
	volume_Report report;
	volume_files_list(&f, &report);
	for (size_t i = 0; i < report.copies_count; i++) {
		const volume_Copy *c = &report.copies[i];
		struct err e = { 0 };
		if (c->point)
			volume_files_expire_ready(&f, source_of(&f, c));
		if (!has_expired(r, c))
			(void)map_put_c(&r->measuring, volume_files_path(&f, source_of(&f, c)), r);
		else if (volume_files_purge(&f, source_of(&f, c), &e) == 0)
			LOG(INFO, "volume deleted after a week in the trash", "volume=\"%s\"",
			    c->dir);
		else
			LOG(WARN, "cannot empty the trash", "error=\"%s\"", e.text);
	}
	r->begun_us = loop_now_us(l);
	if (map_count(&r->measuring) + map_count(&r->sizes) > 0)
		work_submit(l, &r->work, reporter_measure, reporter_on_measured);
	else
		loop_timer_start_lazy(l, t, USUAL_US, reporter_on_due);
}

void volume_report_send(struct agent *a)
{
	struct volume_reporter *r = a->volume_reporter;
	if (!r)
		return; /* still recovering */
	send_report(r);
	/* Only ever earlier, or frequent reports would put the measuring off for good. */
	const int64_t now_us = loop_now_us(a->node.loop);
	if (loop_timer_active(&r->timer) && now_us >= r->rested_us &&
	    r->timer.node.due_us > now_us + SOON_US)
		loop_timer_start(a->node.loop, &r->timer, SOON_US, reporter_on_due);
}

static void reporter_on_pending(struct loop_timer *t)
{
	volume_report_send(container_of(t, struct volume_reporter, pending)->agent);
}

void volume_report_within(struct agent *a, int64_t delay_us)
{
	struct loop_timer *t = a->volume_reporter ? &a->volume_reporter->pending : NULL;
	if (t && (!loop_timer_active(t) || t->node.due_us > loop_now_us(a->node.loop) + delay_us))
		loop_timer_start(a->node.loop, t, delay_us, reporter_on_pending);
}

void volume_report_space(struct agent *a)
{
	if (a->volume_reporter)
		supply_watch_look(a->volume_reporter->supplies);
}

static void reporter_on_supplies(struct agent *a)
{
	send_report(a->volume_reporter);
}

struct volume_reporter *volume_report_start(struct agent *a)
{
	struct volume_reporter *r = xcalloc(1, sizeof(*r));
	r->agent = a;
	r->supplies = supply_watch_start(a, reporter_on_supplies);
	loop_timer_start(a->node.loop, &r->timer, SOON_US, reporter_on_due);
	return r;
}
