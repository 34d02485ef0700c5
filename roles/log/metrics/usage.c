/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Usage history of this machine and its containers, in <state dir>/metrics/machine and
 * metrics/containers/ID (see series.h). The agent measures the containers. Files of ended
 * containers are kept until the space is needed.
 */
#include <dirent.h>
#include <math.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "net/base/log.h"
#include "net/base/time.h"
#include "net/linux/netlink.h"
#include "roles/log/log_int.h"
#include "roles/log/logs/log_times.h"
#include "roles/log/metrics/off_time.h"
#include "roles/log/metrics/recorder.h"
#include "roles/log/metrics/shortage.h"
#include "roles/log/metrics/tallies.h"
#include "roles/mesos/group_network.h"
#include "roles/mesos/logged.h"
#include "roles/node/access/permissions.h"

#define PERIOD_US (SERIES_FINE_SEC * SEC)
#define CONTAINERS_MAX 4000
#define STATE_EVERY 30                   /* samples between refreshes of the agent ID */
#define POINTS_DEFAULT 360               /* per graph */
#define POINTS_MAX 20000
#define TALLIES_BYTES_MAX (500 * MIB)    /* a full month of 260 services */
#define OOM_PROBLEM_US (30 * MINUTE)
#define UNLIMITED_BYTES 0x1p49           /* a container without a limit reports a petabyte */

/* The last measurement of a running container. */
struct container_usage {
	struct series_head head;
	struct series_sample newest;
	double measured_sec, cpu_secs, rx_bytes, tx_bytes;       /* measured_sec 0: none yet */
	double periods, throttled;       /* CPU limit periods: total and throttled */
	struct shortage cpu_short, memory_short;
	char *framework;
	char *app;                       /* NULL unless it is an instance of a Marathon app */
	int64_t oom_kills, oom_us;       /* oom_us: loop time of the last kill; 0: none was seen */
	int64_t noted_us;                /* when the sizes of its logs were last noted */
	bool seen;
};

struct usage_sampler {
	struct logs *lg;
	struct loop_timer timer;
	struct http_call *call;          /* to the agent */
	struct cpu_times cpu;
	char link[16];                   /* the interface with the node's address; "": unknown */
	double rx_bytes, tx_bytes;       /* of the machine; at measured_sec */
	int64_t measured_sec;
	float cpu_share, memory_share, disk_share;     /* of the machine */
	int64_t prune_us;                /* loop time of the next pruning */
	int64_t clock_us;                /* time of day minus loop time, at the last sample */
	struct shortage disk_short, memory_short;
	struct map containers;           /* id -> struct container_usage */
	bool failed;                     /* a write error has been logged */
	size_t lost;                     /* samples that were not written since then */
	unsigned samples;
};

/* ---- files ---- */

/* Returns a series file's path, on the heap. id: NULL for the machine. */
static char *path_of(const struct usage_sampler *u, const char *id)
{
	return id ? node_path(&u->lg->node, "metrics/containers/%s", id) : node_path(&u->lg->node, "metrics/machine");
}

static void write_sample(struct usage_sampler *u, const char *id, const struct series_head *head, const struct series_sample *s)
{
	AUTO_FREE char *path = path_of(u, id);
	recorder_add_sample(u->lg->recorder, path, head, s);
}

/*
 * Logs only when failures start or stop, once per round: on a full disk, some writes still succeed.
 */
static void report_failure(struct usage_sampler *u)
{
	const struct recorder_trouble trouble = recorder_take_trouble(u->lg->recorder);
	bool failed = trouble.err.code != 0;
	u->lost += trouble.lost;
	if (failed && !u->failed)
		LOG(WARN, "metrics are not kept until this works again", "reason=\"%s\"", trouble.err.text);
	if (!failed && u->failed) {
		LOG(INFO, "metrics are kept again", "lost_samples=%zu", u->lost);
		u->lost = 0;
	}
	u->failed = failed;
}

/* Reports the time before this start for which there are no samples. */
static void report_gap(struct usage_sampler *u)
{
	AUTO_FREE char *path = path_of(u, NULL);
	struct stat st;
	char since[32];
	const bool has_samples = stat(path, &st) == 0;
	off_time_record(u->lg, has_samples ? st.st_mtim.tv_sec : 0);
	if (!has_samples)
		return;
	time_iso(st.st_mtim.tv_sec * SEC, since);
	if (loop_unix_us(u->lg->node.loop) - st.st_mtim.tv_sec * SEC > 3 * PERIOD_US)
		LOG(INFO, "metrics were not recorded before this start", "since=%s", since);
}

static void prune(struct usage_sampler *u)
{
	AUTO_FREE char *dir = node_path(&u->lg->node, "metrics/containers");
	int64_t now_us = loop_now_us(u->lg->node.loop);
	if (now_us < u->prune_us)
		return;
	AUTO_FREE char *services = node_path(&u->lg->node, TALLIES_DIR);
	recorder_prune(u->lg->recorder, dir, u->lg->config.metrics_bytes);
	recorder_prune(u->lg->recorder, services, TALLIES_BYTES_MAX);
	u->prune_us = now_us + HOUR;
}

/* ---- the machine ---- */

static double sum_of(const struct measures *m, const char *name)
{
	double sum = 0;
	for (size_t i = 0; i < m->count; i++)
		if (cstr_eq(m->rows[i].name, name))
			sum += m->rows[i].value;
	return sum;
}

/*
 * Sums the network cards' traffic. Bridges, tunnels and containers' links would count it again. A
 * node without cards, as in a container, counts the interface that has its address.
 */
static double traffic_of(const struct usage_sampler *u, const struct measures *m, const char *name)
{
	double cards = NAN, own = NAN;
	for (size_t i = 0; i < m->count; i++) {
		const struct measure *row = &m->rows[i];
		if (!cstr_eq(row->name, name))
			continue;
		if (cstr_eq(row->tag_value, u->link))
			own = row->value;
		if (machine_is_network_card(row->tag_value))
			cards = isnan(cards) ? row->value : cards + row->value;
	}
	return isnan(cards) ? own : cards;
}

static double rate(double now, double before, double seconds) { return seconds > 0 && now >= before ? (now - before) / seconds : NAN; }

/* Returns the task with the largest sandbox, or NULL if none has a tenth of used_bytes. */
static const char *largest_writer(const struct usage_sampler *u, double used_bytes)
{
	const struct container_usage *most = NULL;
	map_each(&u->containers, entry) {
		const struct container_usage *c = entry->value;
		if ((double)c->newest.used[USED_DISK] >= used_bytes / 10 && (!most || c->newest.used[USED_DISK] > most->newest.used[USED_DISK]))
			most = c;
	}
	return most ? most->head.executor : NULL;
}

static void sample_machine(struct usage_sampler *u, int64_t now_sec)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct measures m = { .arena = &a };
	struct statvfs disk;
	bool first = u->cpu.total == 0;
	u->lg->cpu_read = u->lg->cpu_scraped = u->cpu;   /* replies average over one to two periods */
	machine_measure_load(&u->cpu, &m);
	machine_measure_network(&m);
	double cores = sum_of(&m, "cpu.cores"), memory = sum_of(&m, "memory.total");
	double unused = sum_of(&m, "memory.free") + sum_of(&m, "memory.buffers") + sum_of(&m, "memory.cached");
	double rx = traffic_of(u, &m, "network.in"), tx = traffic_of(u, &m, "network.out");
	double seconds = (double)(now_sec - u->measured_sec);
	struct series_head head = { .cpus = (float)cores, .memory = (float)memory };
	struct series_sample s = { .at_sec = (uint32_t)now_sec, .used = {
		[USED_CPUS] = (float)(sum_of(&m, "cpu.total") * cores / 100), [USED_MEMORY] = (float)(memory - unused), [USED_DISK] = NAN,
		[USED_NET_IN] = (float)rate(rx, u->rx_bytes, seconds), [USED_NET_OUT] = (float)rate(tx, u->tx_bytes, seconds) } };
	if (statvfs(u->lg->config.common.state_dir, &disk) == 0) {
		double used = (double)(disk.f_blocks - disk.f_bfree);
		s.used[USED_DISK] = (float)(used * (double)disk.f_frsize);
		u->disk_share = (float)(used / MAX(used + (double)disk.f_bavail, 1));
		(void)shortage_sample(&u->disk_short, SHORT_OF_DISK, u->lg->config.common.state_dir, 100 * used / (used + (double)disk.f_bavail),
				      largest_writer(u, (double)s.used[USED_DISK]));
	}
	(void)shortage_sample(&u->memory_short, SHORT_OF_MEMORY, u->lg->node.hostname, 100 * (memory - unused) / memory, NULL);
	u->cpu_share = (float)(sum_of(&m, "cpu.total") / 100);
	u->memory_share = (float)((memory - unused) / MAX(memory, 1));
	u->rx_bytes = rx;
	u->tx_bytes = tx;
	u->measured_sec = now_sec;
	if (!first)                      /* the first CPU share is the average since boot */
		write_sample(u, NULL, &head, &s);
}

/* ---- containers ---- */

static void container_free(struct container_usage *c)
{
	free(c->framework);
	free(c->app);
	free(c);
}

static char *app_of(yyjson_val *v)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *app = permission_app_of_task(&a, str_of(json_str(v, "executor_id", "")));
	bool is_service = cstr_eq(json_str(v, "framework_name", ""), "marathon") && json_at(v, "task_name") &&
			  !json_at(v, "labels." GROUP_LABEL_ONE_OFF);
	return app && is_service ? xstrdup(app) : NULL;
}

/* Finds or adds the container's entry. Rejects IDs that are not safe as file names. */
static struct container_usage *container_of_id(struct usage_sampler *u, yyjson_val *v)
{
	const char *id = json_str(v, "container_id", "");
	struct container_usage *c = map_find_c(&u->containers, id);
	if (c || !id[0] || id[0] == '.' || strchr(id, '/') || map_count(&u->containers) >= CONTAINERS_MAX)
		return c;
	c = xcalloc(1, sizeof(*c));
	c->framework = xstrdup(json_str(v, "framework_id", ""));
	AUTO_FREE char *path = path_of(u, id);
	c->app = app_of(v);
	const bool is_new = access(path, F_OK) != 0;     /* else it was sampled before this role restarted */
	c->oom_kills = is_new ? 0 : json_int(v, "oom_kills", 0);
	(void)str_put(c->head.container, sizeof(c->head.container), str_of(id));
	(void)str_put(c->head.executor, sizeof(c->head.executor), str_of(json_str(v, "executor_id", "")));
	(void)map_put_c(&u->containers, id, c);
	return c;
}

/* The memory that the kernel cannot take back, and that a limit must therefore allow. */
static double memory_of(yyjson_val *v)
{
	return json_num(v, "statistics.mem_rss_bytes", json_num(v, "statistics.mem_total_bytes", 0)) + json_num(v, "mem_shared_bytes", 0);
}

static void look_for_shortage(struct container_usage *c, yyjson_val *v)
{
	yyjson_val *s = json_at(v, "statistics");
	double periods = json_num(s, "cpus_nr_periods", 0), throttled = json_num(s, "cpus_nr_throttled", 0);
	(void)shortage_sample(&c->cpu_short, TASK_SHORT_OF_CPU, c->head.executor, 100 * (throttled - c->throttled) / MAX(periods - c->periods, 1),
			      NULL);
	(void)shortage_sample(&c->memory_short, TASK_SHORT_OF_MEMORY, c->head.executor,
			      100 * memory_of(v) / json_num(s, "mem_limit_bytes", NAN), NULL);
	c->periods = periods;
	c->throttled = throttled;
}

/* Returns the number of processes that were killed since the last sample. */
static int64_t look_for_kills(struct usage_sampler *u, struct container_usage *c, yyjson_val *v)
{
	int64_t kills = json_int(v, "oom_kills", 0) - c->oom_kills;
	if (kills <= 0)
		return 0;
	c->oom_kills += kills;
	c->oom_us = loop_now_us(u->lg->node.loop);
	LOG(WARN, LOGGED_PROCESS_KILLED, "of=%s mib=%lld", c->head.executor, (long long)(json_int(v, "mem_max_bytes", 0) / MIB));
	return kills;
}

/* Adds the sample to the history of the container's service. Call before c->periods changes. */
static void tally_container(struct usage_sampler *u, struct container_usage *c, yyjson_val *v, int64_t now_sec)
{
	yyjson_val *s = json_at(v, "statistics");
	int64_t kills = look_for_kills(u, c, v);
	struct app_tally t = { .first_sec = (uint32_t)now_sec, .figures.of = {
		[FIGURE_OOM_KILLS] = (float)kills,
		/* The kernel's own peak includes the page cache, so it only means something at a kill. */
		[FIGURE_MEMORY_PEAK] = (float)(kills > 0 ? json_num(v, "mem_max_bytes", 0) : memory_of(v)),
		[FIGURE_MEMORY_LIMIT] = (double)c->head.memory < UNLIMITED_BYTES ? c->head.memory : 0,
		[FIGURE_SERVER_DISK] = u->disk_share, [FIGURE_SERVER_MEMORY] = u->memory_share,
		[FIGURE_VOLUME_BYTES] = (float)json_num(v, "volume_bytes", 0) } };
	if (c->newest.at_sec == now_sec) {
		t.figures.of[FIGURE_SAMPLES] = 1;
		t.figures.of[FIGURE_CPUS] = c->newest.used[USED_CPUS];
		t.figures.of[FIGURE_MEMORY] = c->newest.used[USED_MEMORY];
		t.figures.of[FIGURE_SERVER_CPU] = u->cpu_share;
		t.figures.of[FIGURE_THROTTLED] = (float)((json_num(s, "cpus_nr_throttled", 0) - c->throttled) /
							 MAX(json_num(s, "cpus_nr_periods", 0) - c->periods, 1));
	}
	if (c->app)
		tallies_add(u->lg, c->app, &t);
}

void usage_find_problems(const struct usage_sampler *u)
{
	map_each(&u->containers, entry) {
		const struct container_usage *c = entry->value;
		if (c->app && c->oom_us != 0 && loop_now_us(u->lg->node.loop) - c->oom_us < OOM_PROBLEM_US)
			problem_report_add(&u->lg->problems, "app-out-of-memory", c->app,
					   "a process ran out of memory and was killed, and its container runs on");
	}
}

static void sample_container(struct usage_sampler *u, yyjson_val *v, int64_t now_sec)
{
	yyjson_val *s = json_at(v, "statistics");
	struct container_usage *c = s ? container_of_id(u, v) : NULL;
	if (!c)
		return;
	double at = json_num(s, "timestamp", 0), cpu = json_num(s, "cpus_user_time_secs", 0) + json_num(s, "cpus_system_time_secs", 0);
	double rx = json_num(s, "net_rx_bytes", NAN), tx = json_num(s, "net_tx_bytes", NAN), seconds = at - c->measured_sec;
	c->seen = true;
	c->head.cpus = (float)json_num(s, "cpus_limit", 0);
	c->head.memory = (float)json_num(s, "mem_limit_bytes", 0);
	if (c->measured_sec > 0 && seconds > 0) {
		c->newest = (struct series_sample){ .at_sec = (uint32_t)now_sec, .used = {
			[USED_CPUS] = (float)(MAX(cpu - c->cpu_secs, 0) / seconds),
			[USED_MEMORY] = (float)memory_of(v),
			[USED_DISK] = (float)json_num(s, "disk_used_bytes", NAN),
			[USED_NET_IN] = (float)rate(rx, c->rx_bytes, seconds), [USED_NET_OUT] = (float)rate(tx, c->tx_bytes, seconds) } };
		write_sample(u, c->head.container, &c->head, &c->newest);
	}
	tally_container(u, c, v, now_sec);
	look_for_shortage(c, v);
	c->measured_sec = at;
	c->cpu_secs = cpu;
	c->rx_bytes = rx;
	c->tx_bytes = tx;
}

static void forget_ended(struct usage_sampler *u)
{
	map_each(&u->containers, entry) {
		struct container_usage *c = entry->value;
		if (!c->seen) {
			(void)map_remove_c(&u->containers, entry->key);
			container_free(c);
		} else {
			c->seen = false;
		}
	}
}

/* ---- log sizes, for dating lines without a timestamp ---- */

static void note_logs(struct usage_sampler *u, const char *agent_id, int64_t now_us)
{
	map_each(&u->containers, entry) {
		struct container_usage *c = entry->value;
		if (now_us < c->noted_us)        /* the clock has jumped back */
			c->noted_us = 0;
		if (now_us - c->noted_us < LOG_TIMES_EVERY_US)
			continue;
		AUTO_FREE char *sandbox = xasprintf("%s/slaves/%s/frameworks/%s/executors/%s/runs/%s",
			u->lg->work_dir, agent_id, c->framework, c->head.executor, c->head.container);
		if (log_times_note(u->lg->config.common.state_dir, sandbox, c->noted_us, now_us))
			c->noted_us = now_us;
	}
}

/* ---- every ten seconds ---- */

static void on_containers(struct http_call *call, const struct http_answer *answer, const struct err *e)
{
	struct usage_sampler *u = http_call_arg(call);
	AUTO_ARENA struct arena a = ARENA_INIT;
	int64_t now_us = loop_unix_us(u->lg->node.loop);
	yyjson_val *list = NULL, *v;
	size_t i, n;
	u->call = NULL;
	if (e->code != 0 || answer->status != 200 || json_parse_in(&a, answer->body, &list, NULL) != 0)
		return;
	metrics_measured(u->lg, list);
	yyjson_arr_foreach(list, i, n, v)
		sample_container(u, v, now_us / SEC);
	forget_ended(u);
	if (u->lg->agent_id)
		note_logs(u, u->lg->agent_id, now_us);
}

static void on_state(struct http_call *call, const struct http_answer *answer, const struct err *e)
{
	struct usage_sampler *u = http_call_arg(call);
	u->call = NULL;
	if (e->code != 0)
		return;
	logs_learn_agent(u->lg, answer);
	u->call = logs_ask_agent(u->lg, AGENT_CONTAINERS, on_containers, u);
}

/* Reports a jump of the clock, and discards the baselines of rates, which it would distort. */
static void watch_clock(struct usage_sampler *u, struct loop *l)
{
	int64_t clock_us = loop_unix_us(l) - loop_now_us(l), jump_us = clock_us - u->clock_us;
	u->clock_us = clock_us;
	if (llabs(jump_us) < PERIOD_US)
		return;
	LOG(WARN, jump_us > 0 ? "the clock jumped ahead; metrics have a gap"
			      : "the clock jumped back; new metrics replace those of the same times",
	    "seconds=%lld", (llabs(jump_us) + SEC / 2) / SEC);
	u->rx_bytes = u->tx_bytes = NAN;
	map_each(&u->containers, entry)
		((struct container_usage *)entry->value)->measured_sec = 0;
}

static void on_sample(struct loop_timer *t)
{
	struct usage_sampler *u = container_of(t, struct usage_sampler, timer);
	int64_t now_us = loop_unix_us(t->loop);
	report_failure(u);               /* of the previous round */
	watch_clock(u, t->loop);
	sample_machine(u, now_us / SEC);
	prune(u);
	if (!u->call && (!u->lg->agent_id || u->samples++ % STATE_EVERY == STATE_EVERY - 1))
		u->call = logs_ask_agent(u->lg, "/state", on_state, u);
	else if (!u->call)
		u->call = logs_ask_agent(u->lg, AGENT_CONTAINERS, on_containers, u);
	/* Align to multiples of ten seconds, so that all nodes sample at the same times. */
	loop_timer_start(t->loop, t, PERIOD_US - now_us % PERIOD_US, on_sample);
}

struct usage_sampler *usage_new(struct logs *lg)
{
	struct usage_sampler *u = xcalloc(1, sizeof(*u));
	uint32_t mtu;
	u->lg = lg;
	(void)nl_link_of_addr(lg->node.ip4, u->link, &mtu, &(struct err){ 0 });
	u->clock_us = loop_unix_us(lg->node.loop) - loop_now_us(lg->node.loop);
	report_gap(u);
	loop_timer_start(lg->node.loop, &u->timer, SEC, on_sample);
	return u;
}

void usage_free(struct usage_sampler *u)
{
	if (!u)
		return;
	loop_timer_stop(&u->timer);
	http_call_cancel(u->call);
	map_each(&u->containers, entry)
		container_free(entry->value);
	map_fini(&u->containers);
	free(u);
}

/* ---- HTTP ---- */

static double thousandths(float cpus) { return round((double)cpus * 1000) / 1000; }

static void write_samples(struct jw *w, const struct series_sample *rows, size_t count)
{
	jw_arr(w, "samples");
	for (size_t i = 0; i < count; i++) {
		jw_arr(w, NULL);
		jw_int(w, NULL, rows[i].at_sec);
		jw_num(w, NULL, thousandths(rows[i].used[USED_CPUS]));
		for (size_t k = USED_MEMORY; k < USED_VALUES; k++)
			if (isnan(rows[i].used[k]))
				jw_null(w, NULL);
			else
				jw_int(w, NULL, (int64_t)rows[i].used[k]);
		jw_end(w);
	}
	jw_end(w);
}

struct time_window { int64_t from_sec, until_sec, step_sec, now_sec; };

/*
 * Parses ?since= ?until= ?points=. The step is rounded up to a multiple of 10 s, or of 1 or 5
 * minutes for longer steps. Old samples are 5 minutes apart: a shorter step would show gaps.
 */
static bool read_window(struct http_req *r, struct time_window *out)
{
	int64_t now_us = loop_unix_us(r->loop), from = now_us - HOUR, until = now_us + SEC, points = POINTS_DEFAULT;
	struct str since = http_query(r, "since"), before = http_query(r, "until"), wanted = http_query(r, "points");
	if ((since.len > 0 && !time_parse_when(since, now_us, &from)) || (before.len > 0 && !time_parse_when(before, now_us, &until)) ||
	    (wanted.len > 0 && (!str_i64(wanted, &points) || points < 1 || points > POINTS_MAX)) || from >= until)
		return false;
	int64_t least = MAX((until - from) / SEC / points, (int64_t)SERIES_FINE_SEC);
	bool old = from < now_us - (SERIES_FINE_ROWS * SERIES_FINE_SEC + SERIES_COARSE_SEC) * SEC;
	int64_t unit = old || least > 600 ? SERIES_COARSE_SEC : least > 60 ? 60 : SERIES_FINE_SEC;
	*out = (struct time_window){ MAX(from, 0) / SEC, until / SEC, (least + unit - 1) / unit * unit, now_us / SEC };
	return true;
}

static void reply(struct http_req *r, const char *id)
{
	static const char *const columns[] = { "time", "cpus", "memory", "disk", "network_in", "network_out" };
	struct usage_sampler *u = ((struct logs *)r->arg)->usage;
	AUTO_FREE char *path = path_of(u, id);
	AUTO_FREE struct series_sample *rows = NULL;
	AUTO_BUF struct buf out = BUF_INIT;
	struct series_head head = { 0 };
	struct time_window win;
	struct err e = { 0 };
	size_t count = 0;
	if (!read_window(r, &win)) {
		http_reply_message(r, 400,
				   "since and until must be times, or ages such as 1day; points "
				   "must be a number from 1 to %d",
				   POINTS_MAX);
		return;
	}
	if (series_read(path, win.from_sec, win.until_sec, win.step_sec, win.now_sec, &head, &rows, &count, &e) != 0 && (id || e.code != E_NOTFOUND)) {
		http_reply_err(r, &e);
		return;
	}
	struct jw w = jw_start(&out);
	jw_obj(&w, NULL);
	jw_num(&w, "cpus", thousandths(head.cpus));
	jw_num(&w, "memory", (double)head.memory);
	jw_int(&w, "step", win.step_sec);
	jw_arr(&w, "columns");
	for (size_t i = 0; i < ARRAY_LEN(columns); i++)
		jw_str(&w, NULL, columns[i]);
	jw_end(&w);
	write_samples(&w, rows, count);
	jw_end(&w);
	http_reply_json(r, 200, &out);
}

static void get_machine(struct http_req *r) { reply(r, NULL); }

/* "cpus":[USED,LIMIT] */
static void write_share(struct jw *w, const char *key, double used, double limit)
{
	jw_arr(w, key);
	jw_num(w, NULL, used);
	jw_num(w, NULL, limit);
	jw_end(w);
}

static void get_containers(struct http_req *r)
{
	struct usage_sampler *u = ((struct logs *)r->arg)->usage;
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	jw_arr(&w, NULL);
	map_each(&u->containers, entry) {
		const struct container_usage *c = entry->value;
		if (c->newest.at_sec == 0)
			continue;
		jw_obj(&w, NULL);
		jw_str(&w, "container_id", entry->key);
		jw_str(&w, "executor_id", c->head.executor);
		write_share(&w, "cpus", thousandths(c->newest.used[USED_CPUS]), thousandths(c->head.cpus));
		write_share(&w, "memory", (double)c->newest.used[USED_MEMORY], (double)c->head.memory);
		jw_end(&w);
	}
	jw_end(&w);
	http_reply_json(r, 200, &out);
}

/*
 * Returns the most recently measured container with this container or executor ID (a command task's
 * ID is its executor's), in the arena. NULL if there is none.
 */
static const char *find_container(const struct usage_sampler *u, struct arena *a, struct str id)
{
	AUTO_FREE char *dir = node_path(&u->lg->node, "metrics/containers");
	DIR *d = opendir(dir);
	const char *found = NULL;
	struct stat st;
	int64_t newest = -1;
	for (struct dirent *entry; d && (entry = readdir(d));) {
		AUTO_FREE char *path = path_of(u, entry->d_name);
		struct series_head head;
		if (entry->d_name[0] == '.' || lstat(path, &st) != 0 || st.st_mtim.tv_sec <= newest || series_read_head(path, &head, NULL) != 0)
			continue;
		if (!str_eq_c(id, head.container) && !str_eq_c(id, head.executor))
			continue;
		newest = st.st_mtim.tv_sec;
		found = arena_strdup(a, entry->d_name);
	}
	if (d)
		(void)closedir(d);
	return found;
}

static void get_container(struct http_req *r)
{
	const char *id = find_container(((struct logs *)r->arg)->usage, &r->arena, r->params[0]);
	if (id)
		reply(r, id);
	else
		http_reply_message(r, 404,
				   "This node has no metrics for container '" STR_FMT
				   "'; a new container has metrics after 20 seconds",
				   STR_ARG(r->params[0]));
}

const struct route usage_routes[] = {
	/* method path                          handler         permission     body help */
	{ GET, "/v0/history/node",              get_machine,    "metrics:read", 0, "Usage of this machine, by default in the last hour. ?since= ?until= ?points=" },
	{ GET, "/v0/history/containers",        get_containers, "metrics:read", 0, "Current usage of each container" },
	{ GET, "/v0/history/containers/{id}",   get_container,  "task:metrics", 0, "Usage history by container or executor ID. ?since= ?until= ?points=" },
	ROUTE_END,
};
