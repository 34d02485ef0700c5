/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/log/metrics/machine.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/statvfs.h>
#include <sys/sysinfo.h>
#include <unistd.h>

#include "net/base/array.h"
#include "net/base/buf.h"
#include "net/base/read_whole.h"

#define FILE_BYTES_MAX (16 * MIB)        /* the mount of a container can take 4 KB */
#define FILE_SYSTEMS_MAX 64

void measures_add(struct measures *m, const char *name, double value, const char *unit, const char *tag, const char *tag_value)
{
	ARRAY_GROW_IN(m->arena, m->rows, m->count, m->cap, 64);
	m->rows[m->count++] = (struct measure){ name, value, unit, tag, tag_value };
}

/* ---- parsing /proc ---- */

/* Cuts the next word off `rest` and returns it. */
static struct str word(struct str *rest)
{
	size_t n = 0;
	while (rest->len > 0 && (*rest->p == ' ' || *rest->p == '\t'))
		*rest = str_from(*rest, 1);
	while (n < rest->len && rest->p[n] != ' ' && rest->p[n] != '\t')
		n++;
	struct str out = str_head(*rest, n);
	*rest = str_from(*rest, n);
	return out;
}

static uint64_t number(struct str *rest)
{
	uint64_t v = 0;
	(void)str_u64(word(rest), &v);
	return v;
}

bool machine_parse_stat(struct str text, struct cpu_times *out)
{
	bool found = false;
	*out = (struct cpu_times){ .cores = 0 };
	while (text.p) {
		struct str line = str_cut(&text, '\n'), name = word(&line);
		if (!str_starts(name, STR("cpu")))
			continue;
		if (name.len > 3) {
			out->cores++;
			continue;
		}
		uint64_t user = number(&line), nice = number(&line), system = number(&line), idle = number(&line), wait = number(&line);
		uint64_t irq = number(&line), soft = number(&line), steal = number(&line);
		uint64_t guest = number(&line), guest_nice = number(&line);
		out->guest = MIN(guest + guest_nice, user + nice);
		out->user = user + nice - out->guest;
		out->system = system + irq + soft;
		out->idle = idle;
		out->wait = wait;
		out->total = user + nice + out->system + idle + wait + steal;
		found = true;
	}
	return found && out->total > 0;
}

static const struct { const char *line, *name; } memory_rows[] = {
	{ "MemTotal:", "memory.total" }, { "MemFree:", "memory.free" }, { "Buffers:", "memory.buffers" }, { "Cached:", "memory.cached" },
	{ "SwapTotal:", "swap.total" }, { "SwapFree:", "swap.free" },
};

void machine_parse_memory(struct str text, struct measures *out)
{
	double swap = 0, used = 0;
	while (text.p) {
		struct str line = str_cut(&text, '\n'), name = word(&line);
		for (size_t i = 0; i < ARRAY_LEN(memory_rows); i++) {
			if (!str_eq_c(name, memory_rows[i].line))
				continue;
			double bytes = (double)number(&line) * KIB;
			swap += strcmp(memory_rows[i].name, "swap.total") == 0 ? bytes : 0;
			swap -= strcmp(memory_rows[i].name, "swap.free") == 0 ? bytes : 0;
			if (cstr_starts(memory_rows[i].name, "memory."))
				used += strcmp(memory_rows[i].name, "memory.total") == 0 ? bytes : -bytes;
			measures_add(out, memory_rows[i].name, bytes, "bytes", NULL, NULL);
		}
	}
	measures_add(out, "swap.used", swap, "bytes", NULL, NULL);
	measures_add(out, "memory.used", used, "bytes", NULL, NULL);
}

void machine_parse_network(struct str text, struct measures *out)
{
	static const struct { const char *name, *unit; int column; } rows[] = {
		{ "network.in", "bytes", 0 }, { "network.in.packets", "count", 1 }, { "network.in.errors", "count", 2 },
		{ "network.in.dropped", "count", 3 }, { "network.out", "bytes", 8 }, { "network.out.packets", "count", 9 },
		{ "network.out.errors", "count", 10 }, { "network.out.dropped", "count", 11 },
	};
	while (text.p) {
		struct str line = str_cut(&text, '\n');
		ssize_t colon = str_find(line, ':');
		uint64_t columns[16];
		if (colon < 0)
			continue;
		const char *name = arena_str(out->arena, str_trim(str_head(line, (size_t)colon)));
		line = str_from(line, (size_t)colon + 1);
		for (size_t i = 0; i < ARRAY_LEN(columns); i++)
			columns[i] = number(&line);
		for (size_t i = 0; i < ARRAY_LEN(rows); i++)
			measures_add(out, rows[i].name, (double)columns[rows[i].column], rows[i].unit, "interface", name);
	}
}

static uint64_t busy(const struct cpu_times *t) { return t->user + t->guest + t->system; }

/* The kernel's idle and iowait times can decrease. */
static uint64_t grown(uint64_t before, uint64_t now) { return now > before ? now - before : 0; }

void machine_cpu(const struct cpu_times *before, const struct cpu_times *now, struct measures *out)
{
	double all = (double)grown(before->total, now->total);
	const struct { const char *name; uint64_t ticks; } rows[] = {
		{ "cpu.total",  grown(busy(before), busy(now)) },
		{ "cpu.user",   grown(before->user, now->user) },
		{ "cpu.guest",  grown(before->guest, now->guest) },
		{ "cpu.system", grown(before->system, now->system) },
		{ "cpu.idle",   grown(before->idle, now->idle) },
		{ "cpu.wait",   grown(before->wait, now->wait) },
	};
	measures_add(out, "cpu.cores", now->cores, "count", NULL, NULL);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		measures_add(out, rows[i].name, all > 0 ? (double)rows[i].ticks * 100 / all : 0, "percent", NULL, NULL);
}

bool machine_is_disk(struct str device, struct str type)
{
	static const char *const images[] = { "squashfs", "erofs", "iso9660", "udf" };
	for (size_t i = 0; i < ARRAY_LEN(images); i++)
		if (str_eq_c(type, images[i]))
			return false;
	return str_starts(device, STR("/dev/")) || str_eq(type, STR("zfs"));
}

const char *machine_mount_point(struct arena *a, struct str escaped)
{
	char *path = arena_str(a, escaped), *to = path;
	for (const char *p = path; *p; p++) {
		if (*p != '\\' || strspn(p + 1, "01234567") < 3) {
			*to++ = *p;
			continue;
		}
		*to++ = (char)((p[1] - '0') << 6 | (p[2] - '0') << 3 | (p[3] - '0'));
		p += 3;
	}
	*to = '\0';
	return path;
}

/* ---- reading ---- */

bool machine_is_network_card(const char *interface)
{
	AUTO_FREE char *path = xasprintf("/sys/class/net/%s/device", interface);
	return access(path, F_OK) == 0;
}

static bool read_proc(const char *path, struct buf *out)
{
	AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);
	buf_reset(out);
	out->max = FILE_BYTES_MAX;
	return read_whole(fd, out) == 0;
}

/* Measures each disk file system once, under its first mount point. */
static void file_systems(struct buf *text, struct measures *out)
{
	uint64_t seen[FILE_SYSTEMS_MAX];
	size_t count = 0;
	if (!read_proc("/proc/self/mounts", text))
		return;
	struct str rest = buf_view(text);
	while (rest.p && count < FILE_SYSTEMS_MAX) {
		struct str line = str_cut(&rest, '\n'), device = word(&line), path = word(&line);
		struct statvfs s;
		bool known = false;
		if (!machine_is_disk(device, word(&line)))
			continue;
		const char *at = machine_mount_point(out->arena, path);
		if (statvfs(at, &s) != 0 || s.f_blocks == 0)
			continue;
		for (size_t i = 0; i < count; i++)
			known |= seen[i] == s.f_fsid;
		if (known)
			continue;
		seen[count++] = s.f_fsid;
		double block = (double)s.f_frsize;
		measures_add(out, "filesystem.capacity.total", (double)s.f_blocks * block, "bytes", "path", at);
		measures_add(out, "filesystem.capacity.used", (double)(s.f_blocks - s.f_bfree) * block, "bytes", "path", at);
		measures_add(out, "filesystem.capacity.free", (double)s.f_bavail * block, "bytes", "path", at);
		measures_add(out, "filesystem.inode.total", (double)s.f_files, "count", "path", at);
		measures_add(out, "filesystem.inode.used", (double)(s.f_files - s.f_ffree), "count", "path", at);
		measures_add(out, "filesystem.inode.free", (double)s.f_ffree, "count", "path", at);
	}
}

static double processes(void)
{
	DIR *d = opendir("/proc");
	double count = 0;
	for (struct dirent *entry; d && (entry = readdir(d));)
		count += entry->d_name[0] >= '1' && entry->d_name[0] <= '9';
	if (d)
		(void)closedir(d);
	return count;
}

void machine_measure_load(struct cpu_times *last, struct measures *out)
{
	AUTO_BUF struct buf text = BUF_INIT;
	struct cpu_times now;
	if (read_proc("/proc/stat", &text) && machine_parse_stat(buf_view(&text), &now)) {
		machine_cpu(last, &now, out);
		*last = now;
	}
	if (read_proc("/proc/meminfo", &text))
		machine_parse_memory(buf_view(&text), out);
}

void machine_measure_network(struct measures *out)
{
	AUTO_BUF struct buf text = BUF_INIT;
	if (read_proc("/proc/net/dev", &text))
		machine_parse_network(buf_view(&text), out);
}

void machine_measure(const struct cpu_times *since, struct measures *out)
{
	struct cpu_times last = *since;
	AUTO_BUF struct buf text = BUF_INIT;
	struct sysinfo s;
	double load[3];
	machine_measure_load(&last, out);
	if (getloadavg(load, 3) == 3) {
		measures_add(out, "load.1min", load[0], "count", NULL, NULL);
		measures_add(out, "load.5min", load[1], "count", NULL, NULL);
		measures_add(out, "load.15min", load[2], "count", NULL, NULL);
	}
	file_systems(&text, out);
	machine_measure_network(out);
	measures_add(out, "process.count", processes(), "count", NULL, NULL);
	if (sysinfo(&s) == 0)
		measures_add(out, "system.uptime", (double)s.uptime, "seconds", NULL, NULL);
}
