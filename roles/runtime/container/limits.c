/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Cgroup limits, see limits.h. Device access is an allowlist in cgroup v1 and, in v2, an eBPF
 * program that is attached to the group and removed with it.
 */
#include "roles/runtime/container/limits.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/bpf.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>

#include "net/base/buf.h"
#include "net/base/str.h"
#include "net/linux/memlock.h"

#define ANY (-1)

/* ---- devices ---- */

struct rule {
	char type;                       /* c, b */
	int major, minor;
	const char *access;
};

/* Docker's default rules: any node may be created, but few may be opened. */
static const struct rule everybodys[] = {
	{ 'c', ANY, ANY, "m" }, { 'b', ANY, ANY, "m" },
	{ 'c', 1, 3, "rwm" }, { 'c', 1, 5, "rwm" }, { 'c', 1, 7, "rwm" }, { 'c', 1, 8, "rwm" }, { 'c', 1, 9, "rwm" },
	{ 'c', 5, 0, "rwm" }, { 'c', 5, 1, "rwm" }, { 'c', 5, 2, "rwm" }, { 'c', 136, ANY, "rwm" },
};

static struct rule rule_of(const dcos_ContainerDevice *d)
{
	return (struct rule){ S_ISBLK(d->mode) ? 'b' : 'c', (int)major((dev_t)d->number), (int)minor((dev_t)d->number), d->access };
}

static void allow(const struct rule *r, struct buf *lines)
{
	char a[16] = "*", b[16] = "*";
	if (r->major != ANY)
		(void)snprintf(a, sizeof(a), "%d", r->major);
	if (r->minor != ANY)
		(void)snprintf(b, sizeof(b), "%d", r->minor);
	buf_printf(lines, "%s%c %s:%s %s", lines->len ? "\n" : "", r->type, a, b, r->access);
}

static int list_devices(const struct cgroup_host *h, const char *path, const dcos_ContainerSpec *s, struct err *e)
{
	AUTO_BUF struct buf lines = BUF_INIT;
	for (size_t i = 0; i < ARRAY_LEN(everybodys); i++)
		allow(&everybodys[i], &lines);
	for (size_t i = 0; i < s->devices_count; i++) {
		struct rule r = rule_of(&s->devices[i]);
		allow(&r, &lines);
	}
	int rc = cgroup_write(h, path, CGROUP_DEVICES, "devices.deny", NULL, "a", e);
	return rc != 0 ? rc : cgroup_write(h, path, CGROUP_DEVICES, "devices.allow", NULL, buf_cstr(&lines), e);
}

static void put(struct buf *out, int code, int dst, int src, int off, int32_t imm)
{
	struct bpf_insn in = { .code = (uint8_t)code, .dst_reg = (uint8_t)dst & 15, .src_reg = (uint8_t)src & 15, .off = (int16_t)off, .imm = imm };
	(void)buf_append(out, &in, sizeof(in));
}

/* Registers that hold the requested access. Register 0 is the verdict. */
enum { TYPE = 2, ACCESS = 3, MAJOR = 4, MINOR = 5, REST = 6 };

static void put_rule(struct buf *out, const struct rule *r)
{
	static const struct { char letter; int bit; } letters[] = {
		{ 'm', BPF_DEVCG_ACC_MKNOD }, { 'r', BPF_DEVCG_ACC_READ }, { 'w', BPF_DEVCG_ACC_WRITE },
	};
	int denied = 0;
	for (size_t i = 0; i < ARRAY_LEN(letters); i++)
		denied |= strchr(r->access, letters[i].letter) ? 0 : letters[i].bit;
	int left = 2 + (denied ? 3 : 0) + (r->major != ANY) + (r->minor != ANY);     /* jump distance to the next rule */
	put(out, BPF_JMP | BPF_JNE | BPF_K, TYPE, 0, left--, r->type == 'b' ? BPF_DEVCG_DEV_BLOCK : BPF_DEVCG_DEV_CHAR);
	if (denied) {
		put(out, BPF_ALU64 | BPF_MOV | BPF_X, REST, ACCESS, 0, 0);
		put(out, BPF_ALU64 | BPF_AND | BPF_K, REST, 0, 0, denied);
		put(out, BPF_JMP | BPF_JNE | BPF_K, REST, 0, (left -= 2), 0);
		left--;
	}
	if (r->major != ANY)
		put(out, BPF_JMP | BPF_JNE | BPF_K, MAJOR, 0, left--, r->major);
	if (r->minor != ANY)
		put(out, BPF_JMP | BPF_JNE | BPF_K, MINOR, 0, left--, r->minor);
	put(out, BPF_ALU64 | BPF_MOV | BPF_K, 0, 0, 0, 1);
	put(out, BPF_JMP | BPF_EXIT, 0, 0, 0, 0);
}

/*
 * Builds the eBPF program (struct bpf_insn[]) that allows the default and the spec's devices. Pure.
 */
static void add_device_program(const dcos_ContainerSpec *s, struct buf *out)
{
	put(out, BPF_LDX | BPF_MEM | BPF_W, TYPE, 1, offsetof(struct bpf_cgroup_dev_ctx, access_type), 0);
	put(out, BPF_ALU64 | BPF_MOV | BPF_X, ACCESS, TYPE, 0, 0);
	put(out, BPF_ALU64 | BPF_RSH | BPF_K, ACCESS, 0, 0, 16);
	put(out, BPF_ALU64 | BPF_AND | BPF_K, TYPE, 0, 0, 0xffff);
	put(out, BPF_LDX | BPF_MEM | BPF_W, MAJOR, 1, offsetof(struct bpf_cgroup_dev_ctx, major), 0);
	put(out, BPF_LDX | BPF_MEM | BPF_W, MINOR, 1, offsetof(struct bpf_cgroup_dev_ctx, minor), 0);
	for (size_t i = 0; i < ARRAY_LEN(everybodys); i++)
		put_rule(out, &everybodys[i]);
	for (size_t i = 0; i < s->devices_count; i++) {
		struct rule r = rule_of(&s->devices[i]);
		put_rule(out, &r);
	}
	put(out, BPF_ALU64 | BPF_MOV | BPF_K, 0, 0, 0, 0);
	put(out, BPF_JMP | BPF_EXIT, 0, 0, 0, 0);
}

/* Loads a program and attaches it to the container's cgroup2 group, which then owns it. */
static int attach_program(const struct cgroup_host *h, const char *path, struct buf *program, enum bpf_prog_type type, enum bpf_attach_type at)
{
	AUTO_FREE char *dir = xasprintf("%s%s", h->v2, path);
	union bpf_attr load = { .prog_type = type, .expected_attach_type = type == BPF_PROG_TYPE_CGROUP_DEVICE ? 0 : at,
				.insn_cnt = (uint32_t)(program->len / sizeof(struct bpf_insn)), .insns = (uintptr_t)program->data,
				.license = (uintptr_t)"Apache-2.0" };
	AUTO_FD int group_fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	struct rlimit memlock = memlock_lift();
	AUTO_FD int program_fd = (int)syscall(SYS_bpf, BPF_PROG_LOAD, &load, sizeof(load));
	memlock_restore(memlock);                /* the container inherits it */
	union bpf_attr attach = { .target_fd = (uint32_t)group_fd, .attach_bpf_fd = (uint32_t)program_fd, .attach_type = at,
				  .attach_flags = BPF_F_ALLOW_MULTI };
	return group_fd < 0 || program_fd < 0 ? -1 : (int)syscall(SYS_bpf, BPF_PROG_ATTACH, &attach, sizeof(attach));
}

static int attach_devices(const struct cgroup_host *h, const char *path, const dcos_ContainerSpec *s, struct err *e)
{
	AUTO_BUF struct buf program = BUF_INIT;
	add_device_program(s, &program);
	if (attach_program(h, path, &program, BPF_PROG_TYPE_CGROUP_DEVICE, BPF_CGROUP_DEVICE) != 0)
		return err_sys(e, "limit the container's devices (eBPF program of its cgroup)");
	return 0;
}

static int limit_devices(const struct cgroup_host *h, const char *path, const dcos_ContainerSpec *s, struct err *e)
{
	if (h->v1[CGROUP_DEVICES][0])
		return list_devices(h, path, s, e);
	return h->v2[0] ? attach_devices(h, path, s, e) : 0;
}

/* ---- ports ---- */

#define ALLOW_ANY_PORT 3                 /* bind verdict bits: 1 allow, 2 skip the capability check (Linux 5.12) */

/*
 * Lets the container bind host ports below 1024, as its root can under Docker. That normally needs
 * a capability on the host, which no process in a user namespace has.
 */
static void allow_low_ports(const struct cgroup_host *h, const char *path)
{
	AUTO_BUF struct buf program = BUF_INIT;
	put(&program, BPF_ALU64 | BPF_MOV | BPF_K, 0, 0, 0, ALLOW_ANY_PORT);
	put(&program, BPF_JMP | BPF_EXIT, 0, 0, 0, 0);
	/* on failure, bind() fails later */
	(void)attach_program(h, path, &program, BPF_PROG_TYPE_CGROUP_SOCK_ADDR, BPF_CGROUP_INET4_BIND);
	(void)attach_program(h, path, &program, BPF_PROG_TYPE_CGROUP_SOCK_ADDR, BPF_CGROUP_INET6_BIND);
}

/* Builds the program for bind(2). With `as_taken` (Linux 5.18) it fails with EADDRINUSE, not EPERM. */
static void add_port_program(const dcos_ContainerLimits *l, bool as_taken, struct buf *out)
{
	enum { VALUE = 2 };
	int left = l->denied_ports_count;        /* jump distance to "allow" */
	put(out, BPF_LDX | BPF_MEM | BPF_W, VALUE, 1, offsetof(struct bpf_sock_addr, type), 0);
	put(out, BPF_JMP | BPF_JNE | BPF_K, VALUE, 0, left + 2, SOCK_STREAM);
	put(out, BPF_LDX | BPF_MEM | BPF_W, VALUE, 1, offsetof(struct bpf_sock_addr, user_port), 0);
	put(out, BPF_ALU | BPF_END | BPF_FROM_BE, VALUE, 0, 0, 16);
	for (const uint32_t *range = l->denied_ports; left >= 2; range += 2, left -= 2) {
		put(out, BPF_JMP | BPF_JLT | BPF_K, VALUE, 0, 1, (int32_t)range[0]);
		put(out, BPF_JMP | BPF_JLE | BPF_K, VALUE, 0, left, (int32_t)range[1]);
	}
	put(out, BPF_ALU64 | BPF_MOV | BPF_K, 0, 0, 0, 1);
	put(out, BPF_JMP | BPF_EXIT, 0, 0, 0, 0);
	if (as_taken) {
		put(out, BPF_ALU64 | BPF_MOV | BPF_K, 1, 0, 0, -EADDRINUSE);
		put(out, BPF_JMP | BPF_CALL, 0, 0, 0, BPF_FUNC_set_retval);
	}
	put(out, BPF_ALU64 | BPF_MOV | BPF_K, 0, 0, 0, 0);
	put(out, BPF_JMP | BPF_EXIT, 0, 0, 0, 0);
}

static bool deny_ports(const struct cgroup_host *h, const char *path, const dcos_ContainerLimits *l, bool as_taken)
{
	AUTO_BUF struct buf program = BUF_INIT;
	add_port_program(l, as_taken, &program);
	return attach_program(h, path, &program, BPF_PROG_TYPE_CGROUP_SOCK_ADDR, BPF_CGROUP_INET4_BIND) == 0 &&
	       attach_program(h, path, &program, BPF_PROG_TYPE_CGROUP_SOCK_ADDR, BPF_CGROUP_INET6_BIND) == 0;
}

/* ---- numeric limits ---- */

static int write_number(const struct cgroup_host *h, const char *path, enum cgroup_ctl ctl, const char *v1, const char *v2, int64_t v, struct err *e)
{
	char text[32];
	(void)snprintf(text, sizeof(text), "%lld", (long long)v);
	return cgroup_write(h, path, ctl, v1, v2, v < 0 ? (h->v1[ctl][0] && ctl == CGROUP_MEMORY ? "-1" : "max") : text, e);
}

int limits_cpu_shares(const struct cgroup_host *h, const char *path, int64_t shares, struct err *e)
{
	if (shares == LIMITS_SHARES_IDLE && write_number(h, path, CGROUP_CPU, "cpu.idle", "cpu.idle", 1, &(struct err){ 0 }) == 0)
		return 0;
	shares = MAX(shares, (int64_t)2);        /* the least; cpu.idle needs Linux 5.15 */
	return write_number(h, path, CGROUP_CPU, "cpu.shares", "cpu.weight", h->v1[CGROUP_CPU][0] ? shares : 1 + (shares - 2) * 9999 / 262142, e);
}

/* v1 counts memory and swap together, v2 swap alone. */
static int limit_swap(const struct cgroup_host *h, const char *path, const dcos_ContainerSpec *s, struct err *e)
{
	int64_t both = s->limits->swap_bytes;
	if (both >= 0 && both < s->mem_bytes)
		return err_set(e, E_INVALID,
			       "memory-swap is the sum of memory and swap, so it cannot be less "
			       "than the task's memory");
	return write_number(h, path, CGROUP_MEMORY, "memory.memsw.limit_in_bytes", "memory.swap.max",
			    both < 0 || h->v1[CGROUP_MEMORY][0] ? both : both - s->mem_bytes, e);
}

static int limit_io(const struct cgroup_host *h, const char *path, const dcos_ContainerIoLimit *l, struct err *e)
{
	static const struct { const char *what, *v1, *v2; } files[] = {
		{ "read-bps",  "blkio.throttle.read_bps_device",  "rbps" },  { "read-iops",  "blkio.throttle.read_iops_device",  "riops" },
		{ "write-bps", "blkio.throttle.write_bps_device", "wbps" },  { "write-iops", "blkio.throttle.write_iops_device", "wiops" },
	};
	for (size_t i = 0; i < ARRAY_LEN(files); i++) {
		if (!cstr_eq(l->what, files[i].what))
			continue;
		bool old = h->v1[CGROUP_IO][0] != '\0';
		AUTO_FREE char *text = xasprintf("%s %s%s%lld", l->device, old ? "" : files[i].v2, old ? "" : "=", (long long)l->rate);
		return cgroup_write(h, path, CGROUP_IO, files[i].v1, "io.max", text, e);
	}
	return err_set(e, E_INVALID, "unknown disk I/O limit '%s'", l->what ? l->what : "");
}

static int limit_disks(const struct cgroup_host *h, const char *path, pid_t first, const dcos_ContainerLimits *l, struct err *e)
{
	int rc = l->has_io_weight || l->io_count > 0 ? cgroup_add(h, path, CGROUP_IO, first, e) : 0;
	if (rc == 0 && l->has_io_weight)
		rc = write_number(h, path, CGROUP_IO, "blkio.weight", "io.weight",
				  h->v1[CGROUP_IO][0] ? l->io_weight : 1 + (l->io_weight - 10) * 9999 / 990, e);
	for (size_t i = 0; i < l->io_count && rc == 0; i++)
		rc = limit_io(h, path, &l->io[i], e);
	return rc;
}

static int limit_processors(const struct cgroup_host *h, const char *path, const dcos_ContainerLimits *l, struct err *e)
{
	int rc = 0;
	if (l->cpuset_cpus)
		rc = cgroup_write(h, path, CGROUP_CPUSET, "cpuset.cpus", "cpuset.cpus", l->cpuset_cpus, e);
	if (rc == 0 && l->cpuset_mems)
		rc = cgroup_write(h, path, CGROUP_CPUSET, "cpuset.mems", "cpuset.mems", l->cpuset_mems, e);
	return rc;
}

int limits_set(const struct cgroup_host *h, const char *path, pid_t first, const dcos_ContainerSpec *s, struct err *e)
{
	const dcos_ContainerLimits *l = s->limits;
	int rc = 0;
	if (!l)
		return 0;
	if (s->rights && s->rights->users && !s->netns && h->v2[0])
		allow_low_ports(h, path);
	if (l->denied_ports_count > 0 && h->v2[0] && !deny_ports(h, path, l, true))
		(void)deny_ports(h, path, l, false);     /* without eBPF they are merely not offered */
	if (l->no_swap)                          /* unlike v1's memsw, these let the memory limit grow later */
		(void)write_number(h, path, CGROUP_MEMORY, "memory.swappiness", "memory.swap.max", 0, &(struct err){ 0 });
	if (l->cpu_shares == LIMITS_SHARES_IDLE) /* few disks' schedulers have weights */
		(void)limit_disks(h, path, first, &(dcos_ContainerLimits){ .has_io_weight = true, .io_weight = 10 }, &(struct err){ 0 });
	if (l->has_pids_max)
		rc = write_number(h, path, CGROUP_PIDS, "pids.max", "pids.max", l->pids_max, e);
	if (rc == 0 && l->has_swappiness)
		rc = write_number(h, path, CGROUP_MEMORY, "memory.swappiness", NULL, l->swappiness, e);
	if (rc == 0 && l->has_swap_bytes)
		rc = limit_swap(h, path, s, e);
	if (rc == 0)
		rc = limit_disks(h, path, first, l, e);
	if (rc == 0)
		rc = limit_processors(h, path, l, e);
	return rc != 0 || l->all_devices ? rc : limit_devices(h, path, s, e);
}
