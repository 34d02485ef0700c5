/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Compiles seccomp rules to BPF. Each architecture gets a binary search over ranges of system calls
 * with the same action, so a call costs about ten instructions and installing the filter about 0.1
 * ms. libseccomp supplies the system call numbers.
 *
 * Calls newer than the profile fail with ENOSYS: a libc then falls back to older calls, whereas
 * EPERM would make it give up.
 */
#include "roles/runtime/container/seccomp.h"

#include <errno.h>
#include <linux/audit.h>
#include <linux/filter.h>
#include <seccomp.h>

#define CALLS_MAX 512                /* per architecture; the highest number is 469 */
#define CONDITIONS_MAX 256
#define X32_BIT 0x40000000u          /* marks calls of the unused x32 ABI */
#define ABSENT (SECCOMP_RET_ERRNO | ENOSYS)

/* The action for each system call of one architecture. */
struct seccomp_section {
	uint32_t actions[CALLS_MAX];
	bool decided[CALLS_MAX];         /* by a rule without arguments */
	struct condition {
		int call;
		const struct seccomp_rule *rule;
	} conditions[CONDITIONS_MAX];
	size_t condition_count;
	int newest;                      /* highest call number in any rule */
};

struct bpf_program {
	struct sock_filter rows[BPF_MAXINSNS];
	size_t count;                    /* above BPF_MAXINSNS: overflow */
};

/* ---- rules ---- */

static int add_call(struct seccomp_section *s, const struct seccomp_rule *r, int call, struct err *e)
{
	s->newest = MAX(s->newest, call);
	if (r->arg_count == 0 && !s->decided[call]) {
		s->actions[call] = r->action;
		s->decided[call] = true;
	}
	if (r->arg_count == 0)
		return 0;
	if (s->condition_count == CONDITIONS_MAX)
		return err_set(e, E_TOOBIG,
			       "seccomp profile: more than %d rules have argument conditions",
			       CONDITIONS_MAX);
	s->conditions[s->condition_count++] = (struct condition){ call, r };
	return 0;
}

static int add_rule(struct seccomp_section *s, uint32_t arch, const struct seccomp_rule *r, struct err *e)
{
	struct str rest = str_of(r->names);
	int rc = 0;
	while (rest.p && rc == 0) {
		char name[64];
		if (!str_put(name, sizeof(name), str_cut(&rest, ' ')))
			continue;
		int call = seccomp_syscall_resolve_name_arch(arch, name);
		if (call >= 0 && call < CALLS_MAX)
			rc = add_call(s, r, call, e);
	}
	return rc;
}

static int add_rules(struct seccomp_section *s, uint32_t arch, const struct seccomp_profile *p, uint64_t capabilities, struct err *e)
{
	int rc = 0;
	for (int i = 0; i < CALLS_MAX; i++)
		s->actions[i] = p->otherwise;
	for (size_t i = 0; i < p->rule_count && rc == 0; i++) {
		const struct seccomp_rule *r = &p->rules[i];
		if ((r->with & capabilities) == r->with && !(r->without & capabilities))
			rc = add_rule(s, arch, r, e);
	}
	return rc;
}

/* ---- instructions ---- */

static void put(struct bpf_program *p, int code, uint32_t k, uint8_t if_true, uint8_t if_false)
{
	if (p->count < BPF_MAXINSNS)
		p->rows[p->count] = (struct sock_filter){ (uint16_t)code, if_true, if_false, k };
	p->count++;
}

static void put_load(struct bpf_program *p, size_t offset) { put(p, BPF_LD | BPF_W | BPF_ABS, (uint32_t)offset, 0, 0); }
static void put_return(struct bpf_program *p, uint32_t action) { put(p, BPF_RET | BPF_K, action, 0, 0); }

/* Placeholder jump targets, patched later: the rule's next condition, and the end of the rule. */
enum { HOLDS = 254, FAILS = 255 };

static void land_here(struct bpf_program *p, size_t from, uint8_t mark)
{
	for (size_t i = from; i < p->count && i < BPF_MAXINSNS; i++) {
		uint8_t distance = (uint8_t)(p->count - i - 1);
		if (p->rows[i].jt == mark)
			p->rows[i].jt = distance;
		if (p->rows[i].jf == mark)
			p->rows[i].jf = distance;
	}
}

static void put_half(struct bpf_program *p, const struct seccomp_arg *a, bool upper)
{
	put_load(p, offsetof(struct seccomp_data, args) + 8 * a->index + (upper ? 4 : 0));
	if (a->test == SECCOMP_MASKED)
		put(p, BPF_ALU | BPF_AND | BPF_K, (uint32_t)(upper ? a->mask >> 32 : a->mask), 0, 0);
}

/*
 * Compares a 64-bit argument on the 32-bit BPF machine: the upper half decides unless it is equal.
 */
static void put_test(struct bpf_program *p, const struct seccomp_arg *a)
{
	static const struct { int jump; bool negated; } tests[] = {
		[SECCOMP_EQ] = { BPF_JEQ, false }, [SECCOMP_NE] = { BPF_JEQ, true }, [SECCOMP_MASKED] = { BPF_JEQ, false },
		[SECCOMP_GE] = { BPF_JGE, false }, [SECCOMP_LT] = { BPF_JGE, true },
		[SECCOMP_GT] = { BPF_JGT, false }, [SECCOMP_LE] = { BPF_JGT, true },
	};
	const size_t start = p->count;
	const uint64_t value = a->test == SECCOMP_MASKED ? a->value & a->mask : a->value;
	const uint8_t yes = tests[a->test].negated ? FAILS : HOLDS, no = tests[a->test].negated ? HOLDS : FAILS;
	put_half(p, a, true);
	if (tests[a->test].jump != BPF_JEQ)
		put(p, BPF_JMP | BPF_JGT | BPF_K, (uint32_t)(value >> 32), yes, 0);
	put(p, BPF_JMP | BPF_JEQ | BPF_K, (uint32_t)(value >> 32), 0, no);
	put_half(p, a, false);
	put(p, BPF_JMP | tests[a->test].jump | BPF_K, (uint32_t)value, yes, no);
	land_here(p, start, HOLDS);
}

/* ---- search tree ---- */

/* The system calls from `first` up to the start of the next range. */
struct syscall_range {
	uint32_t first, action;
	int call;                        /* a single call with argument conditions, else -1 */
};

static void put_leaf(struct bpf_program *p, const struct seccomp_section *s, const struct syscall_range *r)
{
	for (size_t i = 0; r->call >= 0 && i < s->condition_count; i++) {
		const struct condition *c = &s->conditions[i];
		const size_t start = p->count;
		if (c->call != r->call)
			continue;
		for (unsigned k = 0; k < c->rule->arg_count; k++)
			put_test(p, &c->rule->args[k]);
		put_return(p, c->rule->action);
		land_here(p, start, FAILS);
	}
	put_return(p, r->action);
}

/*
 * Makes the jump at `at` skip to the end. Conditional jumps reach 255 instructions; farther targets
 * need an extra jump. The skipped code moves as a whole, so its relative jumps stay valid.
 */
static void jump_over(struct bpf_program *p, size_t at)
{
	size_t distance = p->count - at - 1;
	if (p->count >= BPF_MAXINSNS) {
		p->count = BPF_MAXINSNS + 1;
		return;
	}
	if (distance <= 255) {
		p->rows[at].jt = (uint8_t)distance;
		return;
	}
	memmove(&p->rows[at + 2], &p->rows[at + 1], distance * sizeof(p->rows[0]));
	p->rows[at].jf = 1;
	p->rows[at + 1] = (struct sock_filter){ BPF_JMP | BPF_JA, 0, 0, (uint32_t)distance };
	p->count++;
}

static void put_tree(struct bpf_program *p, const struct seccomp_section *s, const struct syscall_range *ranges, size_t count)
{
	if (count == 1) {
		put_leaf(p, s, ranges);
		return;
	}
	const size_t half = count / 2, at = p->count;
	put(p, BPF_JMP | BPF_JGE | BPF_K, ranges[half].first, 0, 0);
	put_tree(p, s, ranges, half);
	jump_over(p, at);
	put_tree(p, s, ranges + half, count - half);
}

static bool depends(const struct seccomp_section *s, int call)
{
	for (size_t i = 0; i < s->condition_count && !s->decided[call]; i++)
		if (s->conditions[i].call == call)
			return true;
	return false;
}

static void put_section(struct bpf_program *p, const struct seccomp_section *s, uint32_t otherwise)
{
	struct syscall_range ranges[CALLS_MAX + 2];
	size_t count = 0;
	bool denies = otherwise != SECCOMP_RET_ALLOW && otherwise != SECCOMP_RET_LOG;
	for (int call = 0; call <= s->newest; call++) {
		struct syscall_range next = { (uint32_t)call, s->actions[call], depends(s, call) ? call : -1 };
		if (count == 0 || next.call >= 0 || ranges[count - 1].call >= 0 || ranges[count - 1].action != next.action)
			ranges[count++] = next;
	}
	ranges[count++] = (struct syscall_range){ (uint32_t)s->newest + 1, denies ? ABSENT : otherwise, -1 };
	ranges[count++] = (struct syscall_range){ X32_BIT, ABSENT, -1 };
	put_load(p, offsetof(struct seccomp_data, nr));
	put_tree(p, s, ranges, count);
}

static int put_program(struct bpf_program *p, const struct seccomp_profile *profile, uint64_t capabilities, struct err *e)
{
	AUTO_FREE struct seccomp_section *native = xcalloc(1, sizeof(*native));
	AUTO_FREE struct seccomp_section *i386 = xcalloc(1, sizeof(*i386));
	int rc = add_rules(native, SCMP_ARCH_X86_64, profile, capabilities, e);
	if (rc == 0 && profile->i386)
		rc = add_rules(i386, SCMP_ARCH_X86, profile, capabilities, e);
	if (rc != 0)
		return rc;
	put_load(p, offsetof(struct seccomp_data, arch));
	const size_t at = p->count;
	put(p, BPF_JMP | BPF_JEQ | BPF_K, AUDIT_ARCH_I386, 0, 0);
	put(p, BPF_JMP | BPF_JEQ | BPF_K, AUDIT_ARCH_X86_64, 1, 0);
	put_return(p, SECCOMP_RET_KILL_PROCESS);
	put_section(p, native, profile->otherwise);
	jump_over(p, at);
	if (profile->i386)
		put_section(p, i386, profile->otherwise);
	else
		put_return(p, SECCOMP_RET_KILL_PROCESS);
	return p->count <= BPF_MAXINSNS
		       ? 0
		       : err_set(e, E_TOOBIG, "the seccomp filter exceeds the kernel's size limit");
}

int seccomp_compile(const struct seccomp_profile *profile, uint64_t capabilities, struct buf *out, struct err *e)
{
	AUTO_FREE struct bpf_program *p = xcalloc(1, sizeof(*p));
	int rc = put_program(p, profile, capabilities, e);
	if (rc == 0)
		(void)buf_append(out, p->rows, p->count * sizeof(p->rows[0]));
	return rc;
}
