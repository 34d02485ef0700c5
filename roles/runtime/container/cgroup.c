/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Control groups, see cgroup.h. Processes are listed and killed through one hierarchy that holds
 * all of them: cgroup2 if mounted, else the v1 freezer, else any other. With cgroup.kill or a
 * frozen group, no forked process escapes.
 */
#include "roles/runtime/container/cgroup.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <sys/eventfd.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <time.h>

#include "net/base/array.h"
#include "net/base/read_whole.h"
#include "net/base/time.h"
#include "roles/runtime/container/mountfd.h"

#define FILE_MAX_BYTES (1 * MIB)     /* cgroup.procs of a group at the pid limit */
#define MOUNTINFO_MAX_BYTES (4 * MIB)
#define FREEZE_SPINS 100

/* Controller names. An on_demand v1 hierarchy is joined only by containers with limits in it. */
static const struct { const char *v1, *v2; bool on_demand; } ctls[CGROUP_CTL_COUNT] = {
	[CGROUP_CPU]     = { "cpu",     "cpu",    false }, [CGROUP_CPUACCT] = { "cpuacct", "",       false },
	[CGROUP_MEMORY]  = { "memory",  "memory", false }, [CGROUP_PIDS]    = { "pids",    "pids",   false },
	[CGROUP_FREEZER] = { "freezer", "",       false }, [CGROUP_DEVICES] = { "devices", "",       false },
	[CGROUP_CPUSET]  = { "cpuset",  "cpuset", false }, [CGROUP_IO]      = { "blkio",   "io",     true },
};

/* ---- small files ---- */

/* Appends the file's contents to out. Returns false if it cannot be read. */
static bool read_file(const char *path, size_t max, struct buf *out)
{
	AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);
	out->max = max;
	return read_whole(fd, out) == 0;
}

/* Writes each line separately, since the kernel accepts one line per write. */
static int write_file(const char *path, const char *text, struct err *e)
{
	AUTO_FD int fd = open(path, O_WRONLY | O_TRUNC | O_CLOEXEC);
	if (fd < 0)
		return err_sys(e, "open '%s'", path);
	for (struct str rest = str_of(text); rest.p; ) {
		struct str line = str_cut(&rest, '\n');
		if (line.len > 0 && write(fd, line.p, line.len) < 0)
			return err_sys(e, "write '" STR_FMT "' to '%s'", STR_ARG(line), path);
	}
	return 0;
}

/* Returns the first number in <mount><path>/<file>, or fallback. */
static int64_t read_number(const char *mount, const char *path, const char *file, int64_t fallback)
{
	AUTO_FREE char *name = xasprintf("%s%s/%s", mount, path, file);
	AUTO_BUF struct buf text = BUF_INIT;
	int64_t v;
	if (!mount[0] || !read_file(name, FILE_MAX_BYTES, &text))
		return fallback;
	struct str rest = buf_view(&text);
	return str_i64(str_cut(&rest, '\n'), &v) ? v : fallback;
}

/* Returns the number from the line "<key> <number>" in text, or fallback. */
static int64_t find_number(struct str text, const char *key, int64_t fallback)
{
	int64_t v;
	while (text.p && text.len > 0) {
		struct str line = str_cut(&text, '\n');
		struct str word = str_cut(&line, ' ');
		if (str_eq_c(word, key) && str_i64(str_trim(line), &v))
			return v;
	}
	return fallback;
}

static int64_t read_keyed(const char *mount, const char *path, const char *file, const char *key, int64_t fallback)
{
	AUTO_FREE char *name = xasprintf("%s%s/%s", mount, path, file);
	AUTO_BUF struct buf text = BUF_INIT;
	if (!mount[0] || !read_file(name, FILE_MAX_BYTES, &text))
		return fallback;
	return find_number(buf_view(&text), key, fallback);
}

static int write_number(const char *mount, const char *path, const char *file, int64_t v, struct err *e)
{
	AUTO_FREE char *name = xasprintf("%s%s/%s", mount, path, file);
	char text[32];
	(void)snprintf(text, sizeof(text), "%lld", (long long)v);
	return write_file(name, text, e);
}

/* ---- detection ---- */

/* mountinfo escapes space, tab, newline and backslash as \ooo. */
static bool unescape_path(struct str in, char *out, size_t out_size)
{
	size_t n = 0;
	for (size_t i = 0; i < in.len; i++) {
		char c = in.p[i];
		if (c == '\\' && i + 3 < in.len) {
			c = (char)((in.p[i + 1] - '0') << 6 | (in.p[i + 2] - '0') << 3 | (in.p[i + 3] - '0'));
			i += 3;
		}
		if (n + 1 >= out_size)
			return false;
		out[n++] = c;
	}
	out[n] = '\0';
	return true;
}

static void note_v1(struct cgroup_host *out, const char *mount, struct str options)
{
	while (options.p && options.len > 0) {
		struct str word = str_cut(&options, ',');
		for (int c = 0; c < CGROUP_CTL_COUNT; c++)
			if (str_eq_c(word, ctls[c].v1) && !out->v1[c][0])
				(void)str_put(out->v1[c], sizeof(out->v1[c]), str_of(mount));
	}
}

/*
 * Parses one mountinfo line: id parent dev root mountpoint options [fields] - fstype source
 * superoptions. Ignores mounts of partial hierarchies (root is not "/").
 */
static void note_mount(struct cgroup_host *out, struct str line)
{
	struct str field[6] = { { NULL, 0 } };
	char mount[256];
	for (int i = 0; i < 6; i++)
		field[i] = str_cut(&line, ' ');
	while (line.p && !str_eq_c(str_cut(&line, ' '), "-"))
		;
	if (!line.p || !str_eq_c(field[3], "/") || !unescape_path(field[4], mount, sizeof(mount)))
		return;
	struct str type = str_cut(&line, ' ');
	(void)str_cut(&line, ' ');
	if (str_eq_c(type, "cgroup"))
		note_v1(out, mount, line);
	else if (str_eq_c(type, "cgroup2") && !out->v2[0]) {
		(void)str_put(out->v2, sizeof(out->v2), str_of(mount));
		(void)str_cut(&line, ',');       /* rw */
		(void)str_put(out->v2_options, sizeof(out->v2_options), line.p ? line : STR(""));
	}
}

static void note_v2_controllers(struct cgroup_host *out)
{
	AUTO_FREE char *name = xasprintf("%s/cgroup.controllers", out->v2);
	AUTO_BUF struct buf text = BUF_INIT;
	if (!out->v2[0] || !read_file(name, FILE_MAX_BYTES, &text))
		return;
	struct str rest = buf_view(&text);
	struct str line = str_cut(&rest, '\n');
	while (line.p && line.len > 0) {
		struct str word = str_cut(&line, ' ');
		for (int c = 0; c < CGROUP_CTL_COUNT; c++)
			if (str_eq_c(word, ctls[c].v2))
				out->v2_has[c] = true;
	}
}

int cgroup_detect(const char *mountinfo_path, struct cgroup_host *out, struct err *e)
{
	AUTO_BUF struct buf text = BUF_INIT;
	if (!read_file(mountinfo_path, MOUNTINFO_MAX_BYTES, &text))
		return err_sys(e, "read '%s'", mountinfo_path);
	*out = (struct cgroup_host){ 0 };
	struct str rest = buf_view(&text);
	while (rest.p && rest.len > 0)
		note_mount(out, str_cut(&rest, '\n'));
	note_v2_controllers(out);
	return 0;
}

int cgroup_favor_moves(const struct cgroup_host *h, struct err *e)
{
	static const char option[] = "favordynmods";
	AUTO_FREE char *options = xasprintf("%s%s%s", h->v2_options, h->v2_options[0] ? "," : "", option);
	if (!h->v2[0])
		return err_set(e, E_UNSUPPORTED, "cgroup2 is not mounted on this machine");
	return strstr(h->v2_options, option) ? 0 : mountfd_options(h->v2, options, e);
}

/* Lists the hierarchies in use without duplicates: a v1 mount may have several controllers. */
static size_t hierarchies(const struct cgroup_host *h, bool on_demand, const char *out[CGROUP_HIERARCHIES_MAX])
{
	size_t n = 0;
	for (int c = 0; c < CGROUP_CTL_COUNT; c++) {
		bool seen = !h->v1[c][0] || (ctls[c].on_demand && !on_demand);
		for (size_t i = 0; i < n && !seen; i++)
			seen = strcmp(out[i], h->v1[c]) == 0;
		if (!seen)
			out[n++] = h->v1[c];
	}
	if (h->v2[0])
		out[n++] = h->v2;
	return n;
}

size_t cgroup_hierarchies(const struct cgroup_host *h, const char *out[CGROUP_HIERARCHIES_MAX]) { return hierarchies(h, false, out); }

/* Returns the hierarchy through which processes are listed and killed. */
static const char *kill_mount(const struct cgroup_host *h)
{
	const char *all[CGROUP_HIERARCHIES_MAX];
	if (h->v2[0])
		return h->v2;
	if (h->v1[CGROUP_FREEZER][0])
		return h->v1[CGROUP_FREEZER];
	return hierarchies(h, false, all) > 0 ? all[0] : "";
}

bool cgroup_present(const struct cgroup_host *h) { return kill_mount(h)[0] != '\0'; }

/* ---- creating groups and setting limits ---- */

int64_t cgroup_cpu_shares(int64_t cpus_milli, bool yields) { return MAX((int64_t)2, (yields ? 10 : 1024) * cpus_milli / 1000); }
int64_t cgroup_cpu_quota_us(int64_t cpus_milli) { return MAX((int64_t)1000, cpus_milli * CGROUP_CPU_PERIOD_US / 1000); }
int64_t cgroup_cpu_weight(int64_t cpus_milli, bool yields)
{
	int64_t shares = MIN(cgroup_cpu_shares(cpus_milli, yields), (int64_t)262144);
	return 1 + (shares - 2) * 9999 / 262142;
}

/*
 * Enables our controllers for the children of <v2><dir>. A group that holds processes rejects the
 * first ones in the list; enabling the rest would then stop processes from joining its children. So
 * this gives up, and setting a limit reports the problem later.
 */
static void enable_v2(const struct cgroup_host *h, const char *dir)
{
	static const enum cgroup_ctl order[] = { CGROUP_MEMORY, CGROUP_IO, CGROUP_CPU, CGROUP_PIDS, CGROUP_CPUSET };
	AUTO_FREE char *name = xasprintf("%s%s/cgroup.subtree_control", h->v2, dir);
	struct err ignored = { 0 };
	for (size_t i = 0; i < ARRAY_LEN(order); i++) {
		char word[16];
		(void)snprintf(word, sizeof(word), "+%s", ctls[order[i]].v2);
		if (h->v2_has[order[i]] && write_file(name, word, &ignored) != 0 && errno == EBUSY && order[i] != CGROUP_CPU)
			return;
	}
}

/* Whether the hierarchy is cgroup2 with controllers, not one used only to track processes. */
static bool hands_down(const struct cgroup_host *h, const char *mount)
{
	bool controls = false;
	for (int c = 0; c < CGROUP_CTL_COUNT; c++)
		controls |= h->v2_has[c];
	return controls && mount == h->v2;
}

/*
 * Returns the path that holds a group's own processes. In v2 only a group without processes can
 * delegate controllers, which nested containers need, so they live in the leaf "own".
 */
static char *place_of(const struct cgroup_host *h, const char *mount, const char *path)
{
	return xasprintf("%s%s", path, hands_down(h, mount) ? "/own" : "");
}

/*
 * Copies the parent's CPUs and memory nodes, without which a new cpuset accepts no processes.
 * Groups created below it inherit them from the kernel.
 */
static int inherit_cpuset(const char *mount, const char *dir, struct err *e)
{
	AUTO_FREE char *clone = xasprintf("%s%s/cgroup.clone_children", mount, dir);
	struct err slower = { 0 };
	static const char *const files[] = { "cpuset.cpus", "cpuset.mems" };
	for (size_t i = 0; i < ARRAY_LEN(files); i++) {
		AUTO_FREE char *above = xasprintf("%s%s/../%s", mount, dir, files[i]);
		AUTO_FREE char *here = xasprintf("%s%s/%s", mount, dir, files[i]);
		AUTO_BUF struct buf own = BUF_INIT, given = BUF_INIT;
		if (!read_file(here, FILE_MAX_BYTES, &own) || !read_file(above, FILE_MAX_BYTES, &given))
			return err_sys(e, "read '%s'", here);
		if (own.len <= 1 && write_file(here, buf_cstr(&given), e) != 0)
			return e->code;
	}
	(void)write_file(clone, "1", &slower);
	return 0;
}

/* Whether the group can be joined. In a cpuset, inherit_cpuset writes cpuset.mems last. */
static bool ready(const struct cgroup_host *h, const char *mount, const char *dir)
{
	AUTO_FREE char *mems = xasprintf("%s/cpuset.mems", dir);
	AUTO_BUF struct buf text = BUF_INIT;
	return mount != h->v1[CGROUP_CPUSET] || (read_file(mems, FILE_MAX_BYTES, &text) && text.len > 1);
}

/* mkdir -p below the mount; in cgroup2, enables the controllers at each level. */
static int make_dirs(const struct cgroup_host *h, const char *mount, const char *path, struct err *e)
{
	AUTO_FREE char *part = xstrdup(path);
	AUTO_FREE char *whole = xasprintf("%s%s", mount, path);
	assert(path[0] == '/');
	if (!hands_down(h, mount) && (mkdir(whole, 0755) == 0 || errno == EEXIST) && ready(h, mount, whole))
		return 0;                        /* fast path: the parents exist and need no setup */
	for (char *at = part; ; at++) {
		char c = *at;
		if (at == part || (c != '/' && c != '\0'))
			continue;
		*at = '\0';
		AUTO_FREE char *dir = xasprintf("%s%s", mount, part);
		if (mkdir(dir, 0755) != 0 && errno != EEXIST)
			return err_sys(e, "create cgroup '%s'", dir);
		if (mount == h->v1[CGROUP_CPUSET] && inherit_cpuset(mount, part, e) != 0)
			return e->code;
		if (c == '\0')
			return 0;
		if (hands_down(h, mount))
			enable_v2(h, part);
		*at = c;
	}
}

int cgroup_create(const struct cgroup_host *h, const char *path, struct err *e)
{
	const char *mounts[CGROUP_HIERARCHIES_MAX];
	size_t n = hierarchies(h, false, mounts);
	if (hands_down(h, h->v2))
		enable_v2(h, "");
	for (size_t i = 0; i < n; i++) {
		int rc = make_dirs(h, mounts[i], path, e);
		if (rc != 0)
			return rc;
	}
	return 0;
}

static int write_v2(const struct cgroup_host *h, const char *path, const char *file, const char *text, struct err *e)
{
	AUTO_FREE char *name = xasprintf("%s%s/%s", h->v2, path, file);
	int rc = write_file(name, text, e);
	return rc != E_NOTFOUND ? rc
				: err_set(e, E_UNSUPPORTED,
					  "cgroup '%s' has no '%s' because a parent group holds "
					  "processes; move them to a group of their own",
					  path, file);
}

int cgroup_limit_memory(const struct cgroup_host *h, const char *path, int64_t bytes, struct err *e)
{
	if (h->v1[CGROUP_MEMORY][0]) {
		int rc = write_number(h->v1[CGROUP_MEMORY], path, "memory.limit_in_bytes", bytes, e);
		return rc != 0 ? rc : write_number(h->v1[CGROUP_MEMORY], path, "memory.soft_limit_in_bytes", bytes, e);
	}
	char text[32];
	(void)snprintf(text, sizeof(text), "%lld", (long long)bytes);
	return h->v2_has[CGROUP_MEMORY] ? write_v2(h, path, "memory.max", text, e) : 0;
}

int cgroup_limit_memory_softly(const struct cgroup_host *h, const char *path, int64_t bytes, struct err *e)
{
	const char *mount = h->v1[CGROUP_MEMORY];
	return mount[0] ? write_number(mount, path, "memory.soft_limit_in_bytes", bytes, e) : 0;
}

static int limit_cpu_v1(const struct cgroup_host *h, const char *path, int64_t cpus_milli, bool cfs, bool yields, struct err *e)
{
	int rc = write_number(h->v1[CGROUP_CPU], path, "cpu.shares", cgroup_cpu_shares(cpus_milli, yields), e);
	if (rc == 0 && cfs)
		rc = write_number(h->v1[CGROUP_CPU], path, "cpu.cfs_period_us", CGROUP_CPU_PERIOD_US, e);
	if (rc == 0 && cfs)
		rc = write_number(h->v1[CGROUP_CPU], path, "cpu.cfs_quota_us", cgroup_cpu_quota_us(cpus_milli), e);
	return rc;
}

int cgroup_limit_cpu(const struct cgroup_host *h, const char *path, int64_t cpus_milli, bool cfs, bool yields, struct err *e)
{
	if (h->v1[CGROUP_CPU][0])
		return limit_cpu_v1(h, path, cpus_milli, cfs, yields, e);
	if (!h->v2_has[CGROUP_CPU])
		return 0;
	char text[64];
	(void)snprintf(text, sizeof(text), "%lld", (long long)cgroup_cpu_weight(cpus_milli, yields));
	int rc = write_v2(h, path, "cpu.weight", text, e);
	(void)snprintf(text, sizeof(text), "%lld %d", (long long)cgroup_cpu_quota_us(cpus_milli), CGROUP_CPU_PERIOD_US);
	return rc != 0 || !cfs ? rc : write_v2(h, path, "cpu.max", text, e);
}

int cgroup_join(const struct cgroup_host *h, const char *path, struct err *e)
{
	const char *mounts[CGROUP_HIERARCHIES_MAX];
	size_t n = hierarchies(h, true, mounts);
	for (size_t i = 0; i < n; i++) {
		bool on_demand = mounts[i] == h->v1[CGROUP_IO];
		AUTO_FREE char *place = place_of(h, mounts[i], path);
		AUTO_FREE char *name = xasprintf("%s%s/cgroup.procs", mounts[i], place);
		int rc = strcmp(place, path) != 0 ? make_dirs(h, mounts[i], place, e) : 0;
		if (rc == 0)
			rc = write_file(name, "0", e);
		if (rc != 0 && !(rc == E_NOTFOUND && on_demand))
			return rc;
	}
	return 0;
}

int cgroup_add(const struct cgroup_host *h, const char *path, enum cgroup_ctl ctl, pid_t pid, struct err *e)
{
	const char *mount = h->v1[ctl];
	if (!mount[0])
		return 0;
	int rc = make_dirs(h, mount, path, e);
	return rc != 0 ? rc : write_number(mount, path, "cgroup.procs", pid, e);
}

int cgroup_write(const struct cgroup_host *h, const char *path, enum cgroup_ctl ctl, const char *v1_file, const char *v2_file,
		 const char *text, struct err *e)
{
	bool old = h->v1[ctl][0] != '\0';
	const char *file = old ? v1_file : v2_file;
	if ((!old && !h->v2_has[ctl]) || !file)
		return err_set(e, E_UNSUPPORTED, "this machine's cgroups do not support '%s'",
			       v1_file ? v1_file : v2_file);
	AUTO_FREE char *name = xasprintf("%s%s/%s", h->v1[ctl], path, file);
	return old ? write_file(name, text, e) : write_v2(h, path, file, text, e);
}

int64_t cgroup_read_number(const struct cgroup_host *h, const char *path, enum cgroup_ctl ctl, const char *file)
{
	return read_number(h->v1[ctl][0] ? h->v1[ctl] : h->v2, path, file, 0);
}

void cgroup_copy_limits(const struct cgroup_host *h, const char *path, const char *from)
{
	static const struct { enum cgroup_ctl ctl; const char *v1, *v2; } files[] = {
		{ CGROUP_MEMORY, "memory.limit_in_bytes", "memory.max" }, { CGROUP_CPU, "cpu.cfs_period_us", NULL },
		{ CGROUP_CPU, "cpu.cfs_quota_us", "cpu.max" },
	};
	for (size_t i = 0; i < ARRAY_LEN(files); i++) {
		bool old = h->v1[files[i].ctl][0] != '\0';
		const char *mount = old ? h->v1[files[i].ctl] : h->v2, *file = old ? files[i].v1 : files[i].v2;
		AUTO_FREE char *source = xasprintf("%s%s/%s", mount, from, file ? file : "");
		AUTO_FREE char *target = xasprintf("%s%s/%s", mount, path, file ? file : "");
		AUTO_BUF struct buf text = BUF_INIT;
		struct err no_harm = { 0 };
		if (file && read_file(source, FILE_MAX_BYTES, &text) && text.len > 0)
			(void)write_file(target, buf_cstr(&text), &no_harm);
	}
}

/* ---- listing and killing processes ---- */

static size_t read_pids(const struct cgroup_host *h, const char *path, pid_t **out)
{
	AUTO_FREE char *name = xasprintf("%s%s/cgroup.procs", kill_mount(h), path);
	AUTO_BUF struct buf text = BUF_INIT;
	size_t n = 0, cap = 0;
	pid_t *pids = NULL;
	(void)read_file(name, FILE_MAX_BYTES, &text);    /* a missing group has no processes */
	struct str rest = buf_view(&text);
	while (rest.p && rest.len > 0) {
		uint64_t pid;
		if (!str_u64(str_cut(&rest, '\n'), &pid) || pid == 0)
			continue;      /* 0: a process outside our pid namespace */
		ARRAY_GROW(pids, n, cap, 16);
		pids[n++] = (pid_t)pid;
	}
	*out = pids;
	return n;
}

size_t cgroup_pids(const struct cgroup_host *h, const char *path, pid_t **out)
{
	AUTO_FREE char *place = place_of(h, kill_mount(h), path);
	return read_pids(h, place, out);
}

/* Calls fn with the name of each subdirectory of <mount><path>. */
static void each_subdir(const char *mount, const char *path, void (*fn)(void *arg, const char *name), void *arg)
{
	AUTO_FREE char *dir = xasprintf("%s%s", mount, path);
	DIR *d = opendir(dir);
	struct dirent *de;
	while (d && (de = readdir(d)))
		if (de->d_type == DT_DIR && de->d_name[0] != '.')
			fn(arg, de->d_name);
	if (d)
		(void)closedir(d);
}

struct child_names {
	char **rows;
	size_t count;
};

static void names_add(void *arg, const char *name)
{
	struct child_names *n = arg;
	for (size_t i = 0; i < n->count; i++)
		if (strcmp(n->rows[i], name) == 0)
			return;
	ARRAY_GROW_ONE(n->rows, n->count);
	n->rows[n->count++] = xstrdup(name);
}

void cgroup_each_child(const struct cgroup_host *h, const char *path, void (*fn)(void *arg, const char *name), void *arg)
{
	const char *mounts[CGROUP_HIERARCHIES_MAX];
	struct child_names names = { NULL, 0 };
	size_t n = hierarchies(h, true, mounts);
	for (size_t i = 0; i < n; i++)
		each_subdir(mounts[i], path, names_add, &names);
	for (size_t i = 0; i < names.count; i++) {
		fn(arg, names.rows[i]);
		free(names.rows[i]);
	}
	free(names.rows);
}

struct cgroup_walk {
	const struct cgroup_host *host;
	const char *path;
	void (*fn)(const struct cgroup_host *h, const char *path, void *arg);
	void *arg;
	int depth;
};

static void walk_child(void *arg, const char *name);

/* Calls fn for each descendant, children first, then for `path`. Nesting is at most 16 deep. */
static void walk(const struct cgroup_walk *w)
{
	if (w->depth < 16)
		cgroup_each_child(w->host, w->path, walk_child, (void *)w);
	w->fn(w->host, w->path, w->arg);
}

static void walk_child(void *arg, const char *name)
{
	const struct cgroup_walk *up = arg;
	AUTO_FREE char *path = xasprintf("%s/%s", up->path, name);
	struct cgroup_walk w = *up;
	w.path = path;
	w.depth++;
	walk(&w);
}

static void signal_all(const struct cgroup_host *h, const char *path, int signo)
{
	AUTO_FREE pid_t *pids = NULL;
	size_t n = read_pids(h, path, &pids);
	for (size_t i = 0; i < n; i++)
		(void)kill(pids[i], signo);    /* it may have exited already */
}

static void freezer_set(const struct cgroup_host *h, const char *path, const char *state)
{
	AUTO_FREE char *name = xasprintf("%s%s/freezer.state", h->v1[CGROUP_FREEZER], path);
	AUTO_BUF struct buf now = BUF_INIT;
	struct err ignored = { 0 };
	if (!h->v1[CGROUP_FREEZER][0] || write_file(name, state, &ignored) != 0)
		return;
	for (int i = 0; i < FREEZE_SPINS && strcmp(state, "FROZEN") == 0; i++) {
		buf_reset(&now);
		if (!read_file(name, FILE_MAX_BYTES, &now) || str_starts(buf_view(&now), STR("FROZEN")))
			return;
		(void)nanosleep(&(struct timespec){ .tv_nsec = 100000 }, NULL);
	}
}

static void kill_one(const struct cgroup_host *h, const char *path, void *arg UNUSED)
{
	freezer_set(h, path, "FROZEN");
	signal_all(h, path, SIGKILL);
	freezer_set(h, path, "THAWED");
}

void cgroup_kill(const struct cgroup_host *h, const char *path)
{
	AUTO_FREE char *name = xasprintf("%s%s/cgroup.kill", h->v2, path);
	struct cgroup_walk w = { .host = h, .path = path, .fn = kill_one };
	struct err ignored = { 0 };
	if (h->v2[0] && write_file(name, "1", &ignored) == 0)
		return;                          /* includes subgroups; Linux 5.14 and later */
	if (cgroup_present(h))
		walk(&w);
}

static void count_one(const struct cgroup_host *h, const char *path, void *arg)
{
	AUTO_FREE pid_t *pids = NULL;
	*(size_t *)arg += read_pids(h, path, &pids);
}

bool cgroup_empty(const struct cgroup_host *h, const char *path)
{
	size_t count = 0;
	struct cgroup_walk w = { .host = h, .path = path, .fn = count_one, .arg = &count };
	if (cgroup_present(h))
		walk(&w);
	return count == 0;
}

static void remove_one(const struct cgroup_host *h, const char *path, void *arg)
{
	const char *mounts[CGROUP_HIERARCHIES_MAX];
	size_t n = hierarchies(h, true, mounts);
	for (size_t i = 0; i < n; i++) {
		AUTO_FREE char *dir = xasprintf("%s%s", mounts[i], path);
		AUTO_FREE char *place = place_of(h, mounts[i], path);
		if (strcmp(place, path) != 0) {
			AUTO_FREE char *own = xasprintf("%s%s", mounts[i], place);
			(void)rmdir(own);                /* a failure makes the next rmdir fail too */
		}
		if (rmdir(dir) != 0 && errno != ENOENT)
			*(int *)arg = errno;
	}
}

int cgroup_remove(const struct cgroup_host *h, const char *path, struct err *e)
{
	int failed = 0;
	struct cgroup_walk w = { .host = h, .path = path, .fn = remove_one, .arg = &failed };
	if (cgroup_present(h))
		remove_one(h, path, &failed);
	if (failed) {                            /* it may have subgroups */
		failed = 0;
		walk(&w);
	}
	if (failed == EBUSY)
		return err_set(e, E_BUSY, "processes still run in cgroup '%s'", path);
	errno = failed;
	return failed ? err_sys(e, "remove cgroup '%s'", path) : 0;
}

int cgroup_destroy(const struct cgroup_host *h, const char *path, int64_t timeout_us, struct err *e)
{
	int64_t end = time_now_us() + timeout_us;
	for (;;) {
		struct err busy = { 0 };
		int rc = cgroup_remove(h, path, &busy);
		if (rc != E_BUSY) {
			*e = rc == 0 ? *e : busy;
			return rc;
		}
		cgroup_kill(h, path);
		if (time_now_us() >= end)
			return err_set(e, E_TIMEOUT,
				       cgroup_empty(h, path)
					       ? "cgroup '%s' is empty, but cannot be removed; is "
						 "it mounted somewhere?"
					       : "processes in cgroup '%s' do not exit after "
						 "SIGKILL; inspect them with ps",
				       path);
		(void)nanosleep(&(struct timespec){ .tv_nsec = 2000000 }, NULL);
	}
}

/* ---- memory and statistics ---- */

static const char *memory_mount(const struct cgroup_host *h)
{
	return h->v1[CGROUP_MEMORY][0] ? h->v1[CGROUP_MEMORY] : h->v2_has[CGROUP_MEMORY] ? h->v2 : "";
}

/* Watches for OOM events in v1 by registering an eventfd with the group. */
static int watch_oom_v1(const struct cgroup_host *h, const char *path)
{
	AUTO_FREE char *control = xasprintf("%s%s/memory.oom_control", h->v1[CGROUP_MEMORY], path);
	AUTO_FREE char *events = xasprintf("%s%s/cgroup.event_control", h->v1[CGROUP_MEMORY], path);
	struct err ignored = { 0 };
	char line[64];
	AUTO_FD int event_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	AUTO_FD int control_fd = open(control, O_RDONLY | O_CLOEXEC);
	(void)snprintf(line, sizeof(line), "%d %d", event_fd, control_fd);
	if (event_fd < 0 || control_fd < 0 || write_file(events, line, &ignored) != 0)
		return -1;
	return MOVE_FD(event_fd);
}

int cgroup_watch_oom(const struct cgroup_host *h, const char *path)
{
	if (h->v1[CGROUP_MEMORY][0])
		return watch_oom_v1(h, path);
	if (!h->v2_has[CGROUP_MEMORY])
		return -1;
	AUTO_FREE char *name = xasprintf("%s%s/memory.events", h->v2, path);
	AUTO_FD int fd = inotify_init1(IN_CLOEXEC | IN_NONBLOCK);
	if (fd < 0 || inotify_add_watch(fd, name, IN_MODIFY) < 0)
		return -1;
	return MOVE_FD(fd);
}

int64_t cgroup_oom_kills(const struct cgroup_host *h, const char *path)
{
	const char *file = h->v1[CGROUP_MEMORY][0] ? "memory.oom_control" : "memory.events";
	return read_keyed(memory_mount(h), path, file, "oom_kill", 0);
}

void cgroup_memory_stat(const struct cgroup_host *h, const char *path, struct buf *out)
{
	AUTO_FREE char *name = xasprintf("%s%s/memory.stat", memory_mount(h), path);
	size_t max = out->max;
	(void)read_file(name, MIN(max, (size_t)FILE_MAX_BYTES), out);
	out->max = max;
}

/* Returns the contents of a group's file, or "" if missing. Valid until `text` is reused. */
static struct str load(const char *mount, const char *path, const char *file, struct buf *text)
{
	AUTO_FREE char *name = xasprintf("%s%s/%s", mount, path, file);
	buf_reset(text);
	return mount[0] && read_file(name, FILE_MAX_BYTES, text) ? buf_view(text) : STR("");
}

/* Reads each file only once, since the agent samples all containers every few seconds. */
static void usage_cpu(const struct cgroup_host *h, const char *path, struct buf *text, struct cgroup_usage *u)
{
	bool v1 = h->v1[CGROUP_CPU][0] != '\0', acct = h->v1[CGROUP_CPUACCT][0] != '\0';
	struct str stat = load(v1 ? h->v1[CGROUP_CPU] : h->v2, path, "cpu.stat", text);
	u->periods = find_number(stat, "nr_periods", 0);
	u->throttled = find_number(stat, "nr_throttled", 0);
	u->throttled_secs = v1 ? (double)find_number(stat, "throttled_time", 0) / 1e9 : (double)find_number(stat, "throttled_usec", 0) / 1e6;
	if (acct)
		stat = load(h->v1[CGROUP_CPUACCT], path, "cpuacct.stat", text);
	else if (v1)
		stat = load(h->v2, path, "cpu.stat", text);
	double per_sec = acct ? (double)sysconf(_SC_CLK_TCK) : (double)SEC;
	u->user_secs = (double)find_number(stat, acct ? "user" : "user_usec", 0) / per_sec;
	u->system_secs = (double)find_number(stat, acct ? "system" : "system_usec", 0) / per_sec;
}

static void usage_memory(const struct cgroup_host *h, const char *path, struct buf *text, struct cgroup_usage *u)
{
	bool v1 = h->v1[CGROUP_MEMORY][0] != '\0';
	const char *mount = memory_mount(h);
	u->mem_max_bytes = read_number(mount, path, v1 ? "memory.max_usage_in_bytes" : "memory.peak", -1);
	if (u->mem_max_bytes < 0) {              /* before Linux 5.19; a group that ran out of memory has reached its limit */
		bool ran_out = read_keyed(mount, path, "memory.events", "oom", 0) > 0;
		u->mem_max_bytes = ran_out ? read_number(mount, path, "memory.max", u->mem_bytes) : u->mem_bytes;
	}
	struct str stat = load(mount, path, "memory.stat", text);
	u->rss_bytes = find_number(stat, v1 ? "total_rss" : "anon", 0);
	u->cache_bytes = find_number(stat, v1 ? "total_cache" : "file", 0);
	u->shared_bytes = find_number(stat, v1 ? "total_shmem" : "shmem", 0);
	u->mapped_bytes = find_number(stat, v1 ? "total_mapped_file" : "file_mapped", 0);
}

/* State for counting the processes of a group and its subgroups. */
struct process_count {
	const struct cgroup_host *host;
	const char *path;
	size_t *sum;
	int depth;
};

static void count_processes(const struct process_count *c);

static void count_child(void *arg, const char *name)
{
	const struct process_count *up = arg;
	AUTO_FREE char *path = xasprintf("%s/%s", up->path, name);
	if (up->depth < 16)
		count_processes(&(struct process_count){ up->host, path, up->sum, up->depth + 1 });
}

static void count_processes(const struct process_count *c)
{
	each_subdir(kill_mount(c->host), c->path, count_child, (void *)c);
	count_one(c->host, c->path, c->sum);
}

struct cgroup_pulse cgroup_read_pulse(const struct cgroup_host *h, const char *path)
{
	bool v1 = h->v1[CGROUP_MEMORY][0] != '\0';
	const char *memory = memory_mount(h), *acct = h->v1[CGROUP_CPUACCT];
	return (struct cgroup_pulse){
		.cpu_time = acct[0] ? read_number(acct, path, "cpuacct.usage", 0)
				    : read_keyed(h->v2, path, "cpu.stat", "usage_usec", 0),
		.mem_bytes = read_number(memory, path, v1 ? "memory.usage_in_bytes" : "memory.current", 0),
		.mem_limit_bytes = read_number(memory, path, v1 ? "memory.limit_in_bytes" : "memory.max", 0),
	};
}

void cgroup_read_rest(const struct cgroup_host *h, const char *path, const struct cgroup_pulse *pulse,
		      struct cgroup_usage *out)
{
	size_t processes = 0;
	AUTO_BUF struct buf text = BUF_INIT;
	*out = (struct cgroup_usage){ .mem_bytes = pulse->mem_bytes, .mem_limit_bytes = pulse->mem_limit_bytes };
	usage_cpu(h, path, &text, out);
	usage_memory(h, path, &text, out);
	if (cgroup_present(h))
		count_processes(&(struct process_count){ .host = h, .path = path, .sum = &processes });
	out->processes = (int64_t)processes;
	out->threads = read_number(h->v1[CGROUP_PIDS][0] ? h->v1[CGROUP_PIDS] : h->v2, path, "pids.current", out->processes);
}

void cgroup_read_usage(const struct cgroup_host *h, const char *path, struct cgroup_usage *out)
{
	struct cgroup_pulse pulse = cgroup_read_pulse(h, path);
	cgroup_read_rest(h, path, &pulse, out);
}
