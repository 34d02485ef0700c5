/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Seccomp filters for containers. Compiles a profile and a capability set into a BPF program, which
 * the container's first process installs. The built-in profile allows what Docker's does.
 */
#pragma once

#include <linux/seccomp.h>

#include "net/base/arena.h"
#include "net/base/buf.h"
#include "net/base/err.h"
#include "net/base/map.h"

#define SECCOMP_ARGS_MAX 6
/* Beside the capabilities, for builds: the built-in profile lets them mount in namespaces of their own. */
#define SECCOMP_NESTS (1ULL << 63)

/* MASKED: the argument and `value` are equal in the bits of `mask`. */
enum seccomp_test { SECCOMP_EQ, SECCOMP_GE, SECCOMP_GT, SECCOMP_LE, SECCOMP_LT, SECCOMP_MASKED, SECCOMP_NE };
struct seccomp_arg {
	unsigned index;
	enum seccomp_test test;
	uint64_t value, mask;
};

/*
 * The action for a set of system calls. If several rules name a call, a rule without arguments
 * wins, else the first whose arguments match.
 */
struct seccomp_rule {
	const char *names;               /* space-separated; unknown names are ignored */
	uint32_t action;                 /* SECCOMP_RET_… */
	uint64_t with, without;          /* applies with all capabilities in `with` and none in `without` */
	unsigned arg_count;
	struct seccomp_arg args[SECCOMP_ARGS_MAX];      /* all must hold */
};

struct seccomp_profile {
	uint32_t otherwise;              /* action for calls without a rule */
	const struct seccomp_rule *rules;
	size_t rule_count;
	bool i386;                       /* allow 32-bit programs */
};
extern const struct seccomp_profile seccomp_default;

/* Parses a profile in Docker's JSON format into the arena. E_MALFORMED, E_UNSUPPORTED, E_TOOBIG. */
int seccomp_parse(struct arena *a, struct str json, struct seccomp_profile *out, struct err *e);
/* Appends the BPF program, an array of struct sock_filter. */
int seccomp_compile(const struct seccomp_profile *p, uint64_t capabilities, struct buf *out, struct err *e);

/* A cache of compiled programs. */
struct seccomp_cache {
	struct map programs;             /* profile and capabilities -> heap struct buf */
};
/*
 * Returns the program for a profile. path: a file in Docker's JSON format, reread when it changes,
 * or NULL for the built-in profile. *out is valid until the next call.
 */
int seccomp_program(struct seccomp_cache *c, const char *path, uint64_t capabilities, struct str *out, struct err *e);
void seccomp_cache_fini(struct seccomp_cache *c);
