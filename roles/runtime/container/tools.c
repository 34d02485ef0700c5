/* SPDX-License-Identifier: Apache-2.0 */
/* See tools.h. */
#include "roles/runtime/container/tools.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/capability.h>
#include <signal.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/sysinfo.h>

#include "net/base/array.h"
#include "net/base/file.h"
#include "net/base/time.h"
#include "net/json.h"
#include "roles/runtime/container/parcel.h"

/* Whoever may run a session as root may run one as any file's owner, and gains little from these. */
#define ROOT_CAPABILITIES                                                                          \
	(1U << CAP_CHOWN | 1U << CAP_DAC_OVERRIDE | 1U << CAP_FOWNER | 1U << CAP_FSETID |          \
	 1U << CAP_KILL)

/* ---- files ---- */

static int tool_pack(const dcos_ContainerSpec *s UNUSED, char *const *args, struct err *e)
{
	return parcel_pack(args[1], cstr_eq(args[0], "follow"), STDOUT_FILENO, e);
}

static int tool_unpack(const dcos_ContainerSpec *s UNUSED, char *const *args, struct err *e)
{
	struct str group = str_of(args[1]), user = str_cut(&group, ':');
	uint64_t uid = 0, gid = 0;
	bool given = str_u64(user, &uid) && str_u64(group, &gid);
	const struct parcel_target to = {
		.path = args[2],
		.is_directory = cstr_eq(args[0], "archive"),
		.owners = given ? PARCEL_OWNER_GIVEN : PARCEL_OWNER_PACKED,
		.uid = (uid_t)uid,
		.gid = (gid_t)gid,
	};
	return parcel_unpack(STDIN_FILENO, &to, e);
}

static int tool_id(const dcos_ContainerSpec *s UNUSED, char *const *args UNUSED, struct err *e)
{
	return dprintf(STDOUT_FILENO, "%u:%u\n", getuid(), getgid()) < 0 ? err_sys(e, "print") : 0;
}

/* mountinfo writes a space, a tab, a newline and a backslash as \ooo. */
static char *read_mount_path(struct arena *a, struct str field)
{
	char *path = arena_str(a, field), *end = path;
	for (size_t i = 0; i < field.len; i++) {
		const char *c = field.p + i;
		const bool is_escape = c[0] == '\\' && i + 3 < field.len;
		*end++ = (char)(is_escape ? (c[1] - '0') * 64 + (c[2] - '0') * 8 + (c[3] - '0')
					  : c[0]);
		i += is_escape ? 3 : 0;
	}
	*end = '\0';
	return path;
}

static int tool_origin(const dcos_ContainerSpec *s UNUSED, char *const *args, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_FREE char *mounts = NULL;
	AUTO_FREE char *path = realpath(args[0], NULL);
	const char *origin = path;
	size_t longest = 0;
	if (!path)
		return errno == ENOENT ? 0 : err_sys(e, "find '%s'", args[0]);
	if (file_read("/proc/self/mountinfo", &mounts, e) != 0)
		return e->code;
	for (struct str rest = str_of(mounts); rest.len > 0;) {
		struct str line = str_cut(&rest, '\n');
		for (int field = 0; field < 3; field++)
			(void)str_cut(&line, ' ');
		const char *root = read_mount_path(&a, str_cut(&line, ' '));
		const char *point = read_mount_path(&a, str_cut(&line, ' '));
		const size_t length = strlen(point);
		if (length < longest || !cstr_starts(path, point) || !strchr("/", path[length]))
			continue;
		longest = length;
		origin = arena_printf(&a, "%s%s", root, path + length);
	}
	return dprintf(STDOUT_FILENO, "%s\n", origin) < 0 ? err_sys(e, "print") : 0;
}

/* ---- processes ---- */

/* The numbers of fields in /proc/PID/stat, see proc(5). */
enum {
	STAT_STATE = 3,
	STAT_PARENT = 4,
	STAT_TTY = 7,
	STAT_USER = 14,
	STAT_SYSTEM = 15,
	STAT_START = 22
};

struct tool_process {
	int64_t pid, stat[STAT_START + 1];
	const char *name;
};

struct tool_processes {
	struct arena arena;
	struct tool_process *rows; /* the oldest first */
	size_t count, cap;
};

/* Empty if the process has ended. */
static struct str read_proc(struct arena *a, const char *process, const char *file)
{
	enum { MOST_BYTES = 4096 };
	AUTO_FD int fd = open(arena_printf(a, "/proc/%s/%s", process, file),
			      O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	AUTO_FREE char *text = xmalloc(MOST_BYTES);
	ssize_t n = fd < 0 ? 0 : read(fd, text, MOST_BYTES);
	size_t len = n > 0 ? (size_t)n : 0;
	return str_n(arena_str(a, str_n(text, len)), len);
}

/* The id of a process's first mount, which tells mount namespaces apart. */
static struct str mounts_of(struct arena *a, const char *process)
{
	struct str rest = read_proc(a, process, "mountinfo");
	return str_cut(&rest, ' ');
}

static void add_process(struct tool_processes *all, const char *process)
{
	struct tool_process p = { .pid = 0 };
	struct str line = read_proc(&all->arena, process, "stat");
	ssize_t open = str_find(line, '('), close = str_rfind(line, ')');
	if (!str_i64(str_of(process), &p.pid) || p.pid == getpid() || open < 0 || close < open)
		return;
	p.name = arena_str(&all->arena, str_n(line.p + open + 1, (size_t)(close - open - 1)));
	line = str_trim(str_from(line, (size_t)close + 1));
	for (int field = STAT_STATE; field <= STAT_START && line.p; field++)
		(void)str_i64(str_cut(&line, ' '), &p.stat[field]); /* the state is no number */
	ARRAY_GROW_IN(&all->arena, all->rows, all->count, all->cap, 16);
	all->rows[all->count++] = p;
}

static int oldest_first(const void *a, const void *b)
{
	const struct tool_process *x = a, *y = b;
	int64_t order = x->stat[STAT_START] - y->stat[STAT_START];
	order = order != 0 ? order : x->pid - y->pid;
	return (order > 0) - (order < 0);
}

/* With `pid: host`, /proc has all the node's processes. The container's own have its mounts. */
static int list_processes(struct tool_processes *all, struct err *e)
{
	struct str ours = mounts_of(&all->arena, "self");
	bool shared = !str_eq(ours, mounts_of(&all->arena, "1"));
	DIR *d = ours.len > 0 ? opendir("/proc") : NULL;
	if (!d)
		return err_set(e, E_IO, "the container has no readable /proc");
	for (const struct dirent *entry; (entry = readdir(d));)
		if (!shared || str_eq(ours, mounts_of(&all->arena, entry->d_name)))
			add_process(all, entry->d_name);
	(void)closedir(d);
	if (all->count == 0)
		return err_set(e, E_NOTFOUND, "the container's program has ended");
	qsort(all->rows, all->count, sizeof(*all->rows), oldest_first);
	return 0;
}

static void write_process(struct arena *a, const struct tool_process *p, long uptime_secs,
			  struct buf *out)
{
	const char *process = arena_printf(a, "%lld", (long long)p->pid);
	const char *ids = strstr(read_proc(a, process, "status").p, "\nUid:");
	const struct str words = read_proc(a, process, "cmdline");
	const double hertz = (double)sysconf(_SC_CLK_TCK);
	char *command = arena_str(a, words), *real_end = NULL;
	struct jw w = jw_start(out);
	for (size_t i = 0; i + 1 < words.len; i++)
		command[i] = command[i] ? command[i] : (char)' ';
	if (ids)
		(void)strtoll(ids + strlen("\nUid:"), &real_end, 10); /* the effective id follows */
	jw_obj(&w, NULL);
	jw_int(&w, "uid", real_end ? strtoll(real_end, NULL, 10) : 0);
	jw_int(&w, "pid", p->pid);
	jw_int(&w, "parent", p->stat[STAT_PARENT]);
	jw_int(&w, "tty", p->stat[STAT_TTY]);
	jw_num(&w, "cpuSeconds", (double)(p->stat[STAT_USER] + p->stat[STAT_SYSTEM]) / hertz);
	jw_num(&w, "ageSeconds", (double)uptime_secs - (double)p->stat[STAT_START] / hertz);
	jw_str(&w, "command", command[0] ? command : arena_printf(a, "[%s]", p->name));
	jw_end(&w);
	buf_putc(out, '\n');
}

static int tool_ps(const dcos_ContainerSpec *s UNUSED, char *const *args UNUSED, struct err *e)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct tool_processes all = { .arena = ARENA_INIT };
	struct sysinfo machine = { 0 };
	(void)sysinfo(&machine); /* only the ages depend on it */
	int rc = list_processes(&all, e);
	for (size_t i = 0; rc == 0 && i < all.count; i++)
		write_process(&all.arena, &all.rows[i], (long)machine.uptime, &out);
	arena_fini(&all.arena);
	return rc == 0 && file_write_all(STDOUT_FILENO, buf_view(&out)) != 0 ? err_sys(e, "print")
									     : rc;
}

/* The oldest process; or its oldest child, if that process is our init, which passes nothing on. */
static pid_t program_of(const struct tool_processes *all, bool has_init)
{
	for (size_t i = 1; has_init && i < all->count; i++)
		if (all->rows[i].stat[STAT_PARENT] == all->rows[0].pid)
			return (pid_t)all->rows[i].pid;
	return (pid_t)all->rows[0].pid;
}

static int tool_signal(const dcos_ContainerSpec *s, char *const *args, struct err *e)
{
	struct tool_processes all = { .arena = ARENA_INIT };
	uint64_t number = 0;
	if (!str_u64(str_of(args[0]), &number) || number == 0 || number >= NSIG)
		return err_set(e, E_USAGE, "'%.20s' is not the number of a signal", args[0]);
	int rc = list_processes(&all, e);
	if (rc == 0 && kill(program_of(&all, s->init), (int)number) != 0)
		rc = err_sys(e, "send signal %d", (int)number);
	arena_fini(&all.arena);
	return rc;
}

/* A leader of 0.6.0 still launches the health check that 0.5.0 gave to strict sites. */
static int tool_pass(const dcos_ContainerSpec *s UNUSED, char *const *args UNUSED,
		     struct err *e UNUSED)
{
	return 0;
}

/* ---- running one ---- */

/* clang-format off */
static const struct {
	const char *name;
	size_t arg_count;
	int (*fn)(const dcos_ContainerSpec *s, char *const *args, struct err *e);
} tools[] = {
	{ "front-page", 2, tool_pass },
	{ "id",     0, tool_id },
	{ "origin", 1, tool_origin },
	{ "pack",   2, tool_pack },
	{ "ps",     0, tool_ps },
	{ "signal", 1, tool_signal },
	{ "unpack", 3, tool_unpack },
};
/* clang-format on */

/* Does what exec would do: until then a process keeps the host's capabilities and descriptors. */
static int give_up_rights(struct err *e)
{
	struct __user_cap_header_struct header = { .version = _LINUX_CAPABILITY_VERSION_3 };
	struct __user_cap_data_struct now[2], kept[2] = { { 0 } };
	if (syscall(SYS_capget, &header, now) != 0)
		return err_sys(e, "read capabilities");
	kept[0].permitted = kept[0].effective =
		getuid() == 0 ? now[0].permitted & ROOT_CAPABILITIES : 0;
	if (prctl(PR_SET_DUMPABLE, 0) != 0 || syscall(SYS_capset, &header, kept) != 0 ||
	    syscall(SYS_close_range, STDERR_FILENO + 1, ~0U, 0) != 0 || chdir("/") != 0)
		return err_sys(e, "give up the node's rights");
	return 0;
}

static int run_tool(const dcos_ContainerSpec *s, struct err *e)
{
	if (give_up_rights(e) != 0)
		return e->code;
	for (size_t i = 0; i < ARRAY_LEN(tools); i++)
		if (s->argv_count == tools[i].arg_count + 2 && cstr_eq(s->argv[1], tools[i].name))
			return tools[i].fn(s, s->argv + 2, e);
	return err_set(e, E_UNSUPPORTED, "this node does not know the request; upgrade it");
}

[[noreturn]] void tools_run(const dcos_ContainerSpec *spec)
{
	struct err e = { 0 };
	if (run_tool(spec, &e) == 0)
		_exit(0);
	(void)dprintf(STDERR_FILENO, "%s\n", e.text);
	_exit(1);
}
