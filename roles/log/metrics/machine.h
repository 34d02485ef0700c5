/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Machine metrics under dcos-metrics' names: CPU, memory, file systems, network, processes. Reading
 * is separate from parsing: machine_parse_* are pure.
 */
#pragma once

#include "net/base/arena.h"
#include "net/base/err.h"

struct measure {
	const char *name;              /* "cpu.total" */
	double value;
	const char *unit;              /* "percent", "bytes", "count", "seconds" */
	const char *tag, *tag_value;   /* "path" and "/"; NULL: none */
};

struct measures {
	struct measure *rows;          /* in the arena */
	size_t count, cap;
	struct arena *arena;
};
void measures_add(struct measures *m, const char *name, double value, const char *unit, const char *tag, const char *tag_value);

/* Total times of all CPUs since boot, in ticks. `user` excludes `guest`, unlike in /proc/stat. */
struct cpu_times { uint64_t user, guest, system, idle, wait, total; int cores; };

bool machine_parse_stat(struct str text, struct cpu_times *out);                                /* /proc/stat */
void machine_parse_memory(struct str text, struct measures *out);                               /* /proc/meminfo */
void machine_parse_network(struct str text, struct measures *out);                              /* /proc/net/dev */
void machine_cpu(const struct cpu_times *before, const struct cpu_times *now, struct measures *out);
/* Whether a mount is a disk that can fill up. Images, such as Ubuntu's snaps, are always full. */
bool machine_is_disk(struct str device, struct str type);
/* Decodes a path of /proc/self/mounts, where a space is \040. The result is in the arena. */
const char *machine_mount_point(struct arena *a, struct str escaped);
bool machine_is_network_card(const char *interface);     /* not a bridge, tunnel, bond or veth */

/* Collects all metrics. CPU shares are averages from `since` on, or from boot if that is zero. */
void machine_measure(const struct cpu_times *since, struct measures *out);
/* Collects only CPU and memory metrics, which never wait for a file system. Updates *last. */
void machine_measure_load(struct cpu_times *last, struct measures *out);
void machine_measure_network(struct measures *out);
