/* SPDX-License-Identifier: Apache-2.0 */
/* `top` and `stats`: the current processes and resource usage of local containers. */
#include <ctype.h>
#include <dirent.h>
#include <poll.h>
#include <stdio.h>
#include <sys/stat.h>

#include "net/base/map.h"
#include "net/base/time.h"
#include "roles/runtime/container/cgroup.h"
#include "roles/runtime/cli/container_cli.h"
#include "roles/runtime/host/read.h"
#include "roles/terminal/format.h"
#include "roles/terminal/table.h"

#define PROC_BYTES_MAX (64 * KIB)
#define LOOK_MS 1000

/* ---- top ---- */

/* Whether the process is in the container's cgroup or below it. */
static bool is_in(const char *pid, const char *cgroup)
{
	AUTO_FREE char *path = xasprintf("/proc/%s/cgroup", pid);
	AUTO_BUF struct buf text = BUF_INIT;
	struct err gone = { 0 };
	return read_path(path, PROC_BYTES_MAX, &text, &gone) == 0 && strstr(buf_cstr(&text), cgroup);
}

static void add_process(struct table *t, const char *pid)
{
	AUTO_FREE char *stat_path = xasprintf("/proc/%s/stat", pid), *command_path = xasprintf("/proc/%s/cmdline", pid);
	AUTO_BUF struct buf line = BUF_INIT, command = BUF_INIT;
	struct err gone = { 0 };
	struct stat st;
	char uid[16], time[32];
	long long user = 0, system = 0;
	int parent = 0;
	if (stat(stat_path, &st) != 0 || read_path(stat_path, PROC_BYTES_MAX, &line, &gone) != 0 ||
	    read_path(command_path, PROC_BYTES_MAX, &command, &gone) != 0)
		return;
	const char *rest = strrchr(buf_cstr(&line), ')');
	if (!rest || sscanf(rest, ") %*c %d %*d %*d %*d %*d %*u %*u %*u %*u %*u %lld %lld", &parent, &user, &system) != 3)
		return;
	for (size_t i = 0; i + 1 < command.len; i++)
		command.data[i] = command.data[i] ? command.data[i] : ' ';
	long long seconds = (user + system) / sysconf(_SC_CLK_TCK);
	AUTO_FREE char *parent_text = xasprintf("%d", parent);
	(void)snprintf(uid, sizeof(uid), "%u", (unsigned)st.st_uid);
	(void)snprintf(time, sizeof(time), "%02lld:%02lld:%02lld", seconds / 3600, seconds / 60 % 60, seconds % 60);
	table_add(t, (const char *[]){ uid, pid, parent_text, time, buf_cstr(&command) });
}

int show_processes(const struct local_dirs *dirs, int argc, char **argv, struct err *e)
{
	struct local_container c;
	int rc = argc > 1 ? local_find(dirs->containers, argv[1], &c, e)
			  : err_set(e, E_USAGE,
				    "missing container name; usage: dcos-node container top NAME");
	if (rc != 0)
		return rc;
	if (!c.running)
		rc = err_set(e, E_CONFLICT, "container '%s' is not running", c.row.name);
	const char *cgroup = local_cgroup(&c.arena, c.row.id);
	struct table *t = table_new("<UID|<PID|<PPID|<TIME|<CMD");
	DIR *d = rc == 0 ? opendir("/proc") : NULL;
	struct dirent *de;
	while (d && (de = readdir(d)))
		if (isdigit((unsigned char)de->d_name[0]) && is_in(de->d_name, cgroup))
			add_process(t, de->d_name);
	if (d)
		(void)closedir(d);
	if (rc == 0)
		table_print(t);
	table_free(t);
	local_free(&c);
	return rc;
}

/* ---- stats ---- */

struct stats {
	bool all, once, whole;
	const char *format;
};
#define AT(field) offsetof(struct stats, field)
const struct word stats_words[] = {
	{ "all",       'a',  WORD_ON,   AT(all),    "include stopped containers" },
	{ "format",    '\0', WORD_TEXT, AT(format), "output template, such as '{{.Name}} {{.CPUPerc}}', or json" },
	{ "no-stream", '\0', WORD_ON,   AT(once),   "print once instead of every second" },
	{ "no-trunc",  '\0', WORD_ON,   AT(whole),  "do not truncate ids" },
	WORD_END,
};
#undef AT

struct cpu_sample {
	const char *id;
	double cpu_secs;
	int64_t us;
};

static char *bytes_text(struct arena *a, int64_t bytes)
{
	static const char *const units[] = { "B", "KiB", "MiB", "GiB", "TiB" };
	double v = (double)bytes;
	size_t unit = 0;
	for (; v >= 1024 && unit + 1 < ARRAY_LEN(units); unit++)
		v /= 1024;
	return arena_printf(a, unit == 0 || v >= 100 ? "%.0f%s" : "%.4g%s", v, units[unit]);
}

/* Formats the bytes received and sent in the container's own network namespace. */
static char *traffic_text(struct arena *a, const struct local_container *c)
{
	AUTO_FREE char *path = xasprintf("/proc/%d/net/dev", c->row.pid);
	AUTO_BUF struct buf text = BUF_INIT;
	struct err gone = { 0 };
	long long in = 0, out = 0;
	if (!c->running || !c->row.spec->netns || read_path(path, PROC_BYTES_MAX, &text, &gone) != 0)
		return "0B / 0B";
	for (struct str rest = buf_view(&text); rest.p && rest.len > 0; ) {
		AUTO_FREE char *line = str_dup(str_cut(&rest, '\n'));
		long long received, sent;
		const char *colon = strchr(line, ':');
		if (!colon || strstr(line, " lo:") || sscanf(colon + 1, "%lld %*d %*d %*d %*d %*d %*d %*d %lld", &received, &sent) != 2)
			continue;
		in += received;
		out += sent;
	}
	return arena_printf(a, "%s / %s", bytes_text(a, in), bytes_text(a, out));
}

/* Writes one container's statistics. before: its previous CPU sample, which is updated. */
static void put_stats(struct jw *w, struct local_container *c, const struct cgroup_host *h, const struct stats *how, struct cpu_sample *before)
{
	struct arena *a = &c->arena;
	struct cgroup_usage u = { 0 };
	int64_t now = time_now_us(), machine = (int64_t)sysconf(_SC_PHYS_PAGES) * sysconf(_SC_PAGESIZE);
	if (c->running)
		cgroup_read_usage(h, local_cgroup(a, c->row.id), &u);
	double cpu = u.user_secs + u.system_secs;
	double percent = before->us > 0 ? 100 * (cpu - before->cpu_secs) * 1e6 / (double)(now - before->us) : 0;
	int64_t limit = u.mem_limit_bytes > 0 && u.mem_limit_bytes < machine ? u.mem_limit_bytes : machine, used = u.mem_bytes - u.cache_bytes + u.shared_bytes;
	*before = (struct cpu_sample){ before->id, cpu, now };
	jw_obj(w, NULL);
	jw_str(w, "ID", arena_printf(a, "%.*s", how->whole ? 64 : 12, c->row.id));
	jw_str(w, "Container", arena_printf(a, "%.*s", how->whole ? 64 : 12, c->row.id));
	jw_str(w, "Name", c->row.name);
	jw_str(w, "CPUPerc", arena_printf(a, "%.2f%%", MAX(percent, 0.0)));
	jw_str(w, "MemUsage", arena_printf(a, "%s / %s", bytes_text(a, MAX(used, (int64_t)0)), bytes_text(a, limit)));
	jw_str(w, "MemPerc", arena_printf(a, "%.2f%%", 100.0 * (double)MAX(used, (int64_t)0) / (double)limit));
	jw_str(w, "NetIO", traffic_text(a, c));
	jw_str(w, "PIDs", arena_printf(a, "%lld", (long long)u.processes));
	jw_end(w);
}

static bool is_wanted(const struct local_container *c, const struct stats *how, int count, char **names)
{
	bool named = count == 0;
	for (int i = 0; i < count; i++)
		named |= strcmp(c->row.name, names[i]) == 0 || cstr_starts(c->row.id, names[i]);
	return named && (how->all || c->running || count > 0);
}

static int look(const struct local_dirs *dirs, const struct stats *how, int count, char **names, struct map *samples, struct buf *out, struct err *e)
{
	static const char table[] = "table {{.ID}}\t{{.Name}}\t{{.CPUPerc}}\t{{.MemUsage}}\t{{.MemPerc}}\t{{.NetIO}}\t{{.PIDs}}";
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf json = BUF_INIT;
	struct jw w = jw_start(&json);
	struct local_container *all;
	struct cgroup_host h;
	yyjson_val *rows;
	int rc = cgroup_detect("/proc/self/mountinfo", &h, e);
	size_t found = rc == 0 ? local_list(dirs->containers, &all) : 0;
	jw_arr(&w, NULL);
	for (size_t i = 0; i < found; i++) {
		struct cpu_sample *before = map_find_c(samples, all[i].row.id);
		if (!before) {
			before = xcalloc(1, sizeof(*before));
			(void)map_put_c(samples, all[i].row.id, before);
		}
		if (is_wanted(&all[i], how, count, names))
			put_stats(&w, &all[i], &h, how, before);
		local_free(&all[i]);
	}
	if (rc == 0)
		free(all);
	jw_end(&w);
	buf_reset(out);
	if (rc == 0)
		rc = json_parse_in(&a, buf_view(&json), &rows, e);
	return rc != 0 ? rc : format_rows(&a, how->format ? how->format : table, rows, out, e);
}

/* The first sample is not printed; it is only the baseline for CPU usage. */
int show_stats(const struct local_dirs *dirs, int argc, char **argv, struct err *e)
{
	struct stats how = { .all = false };
	struct map samples = { 0 };
	AUTO_BUF struct buf out = BUF_INIT;
	int at, rc = words_read(stats_words, &how, argc, argv, &at, e);
	for (int i = at; i < argc && rc == 0; i++) {
		struct local_container c;
		rc = local_find(dirs->containers, argv[i], &c, e);
		if (rc == 0)
			local_free(&c);
	}
	if (rc == 0)
		rc = look(dirs, &how, argc - at, argv + at, &samples, &out, e);
	while (rc == 0) {
		(void)poll(NULL, 0, LOOK_MS);
		rc = look(dirs, &how, argc - at, argv + at, &samples, &out, e);
		if (rc == 0 && !how.once && isatty(STDOUT_FILENO))
			(void)fputs("\033[H\033[2J", stdout);
		(void)fputs(buf_cstr(&out), stdout);
		if (fflush(stdout) != 0 || how.once)
			break;
	}
	map_each(&samples, row)
		free(row->value);
	map_fini(&samples);
	return rc;
}
