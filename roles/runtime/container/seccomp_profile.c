/* SPDX-License-Identifier: Apache-2.0 */
/* Parses profiles in Docker's JSON format and caches compiled filters, see seccomp.h. */
#include "roles/runtime/container/seccomp.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>

#include "net/base/read_whole.h"
#include "net/json.h"
#include "net/limits.h"
#include "roles/mesos/capability.h"

struct seccomp_name {
	const char *name;
	uint32_t value;
};

static const struct seccomp_name actions[] = {
	{ "SCMP_ACT_ALLOW", SECCOMP_RET_ALLOW }, { "SCMP_ACT_ERRNO", SECCOMP_RET_ERRNO }, { "SCMP_ACT_KILL", SECCOMP_RET_KILL_THREAD },
	{ "SCMP_ACT_KILL_PROCESS", SECCOMP_RET_KILL_PROCESS }, { "SCMP_ACT_KILL_THREAD", SECCOMP_RET_KILL_THREAD },
	{ "SCMP_ACT_LOG", SECCOMP_RET_LOG }, { "SCMP_ACT_TRAP", SECCOMP_RET_TRAP }, { NULL, 0 },
};
static const struct seccomp_name tests[] = {
	{ "SCMP_CMP_EQ", SECCOMP_EQ }, { "SCMP_CMP_GE", SECCOMP_GE }, { "SCMP_CMP_GT", SECCOMP_GT }, { "SCMP_CMP_LE", SECCOMP_LE },
	{ "SCMP_CMP_LT", SECCOMP_LT }, { "SCMP_CMP_MASKED_EQ", SECCOMP_MASKED }, { "SCMP_CMP_NE", SECCOMP_NE }, { NULL, 0 },
};

static int find_word(const struct seccomp_name *table, const char *name, uint32_t *out, struct err *e)
{
	for (const struct seccomp_name *w = table; w->name; w++) {
		if (cstr_eq(name, w->name)) {
			*out = w->value;
			return 0;
		}
	}
	return err_set(e, E_UNSUPPORTED, "seccomp profile: unknown action or operator '%s'",
		       name ? name : "(nothing)");
}

static int read_action(yyjson_val *of, const char *key, const char *errno_key, uint32_t *out, struct err *e)
{
	int rc = find_word(actions, json_str(of, key, NULL), out, e);
	if (rc == 0 && *out == SECCOMP_RET_ERRNO)
		*out |= (uint32_t)json_int(of, errno_key, EPERM) & SECCOMP_RET_DATA;
	return rc;
}

/* A masked comparison has its mask in "value" and its value in "valueTwo"; others use "value". */
static int read_arg(yyjson_val *row, struct seccomp_arg *out, struct err *e)
{
	uint64_t first = yyjson_get_uint(yyjson_obj_get(row, "value")), second = yyjson_get_uint(yyjson_obj_get(row, "valueTwo"));
	int64_t index = json_int(row, "index", 0);
	uint32_t test = 0;
	if (index < 0 || index >= SECCOMP_ARGS_MAX)
		return err_set(e, E_MALFORMED, "seccomp profile: invalid argument index %lld", (long long)index);
	int rc = find_word(tests, json_str(row, "op", NULL), &test, e);
	*out = (struct seccomp_arg){ (unsigned)index, (enum seccomp_test)test, test == SECCOMP_MASKED ? second : first, first };
	return rc;
}

static int read_args(yyjson_val *list, struct seccomp_rule *out, struct err *e)
{
	yyjson_val *row;
	size_t i, n;
	int rc = 0;
	if (yyjson_arr_size(list) > SECCOMP_ARGS_MAX)
		return err_set(e, E_TOOBIG,
			       "seccomp profile: a rule can have at most %d argument conditions",
			       SECCOMP_ARGS_MAX);
	yyjson_arr_foreach(list, i, n, row)
		if (rc == 0)
			rc = read_arg(row, &out->args[out->arg_count++], e);
	return rc;
}

static uint64_t read_capabilities(yyjson_val *list)
{
	uint64_t set = 0;
	yyjson_val *row;
	size_t i, n;
	yyjson_arr_foreach(list, i, n, row) {
		int cap = capability_find(str_of(yyjson_get_str(row)));
		set |= cap >= 0 ? 1ull << cap : 1ull << 63;      /* unknown: a bit that no process has */
	}
	return set;
}

static bool lists(yyjson_val *list, const char *word)
{
	yyjson_val *row;
	size_t i, n;
	yyjson_arr_foreach(list, i, n, row)
		if (cstr_eq(yyjson_get_str(row), word))
			return true;
	return false;
}

/*
 * Whether the rule applies to amd64. Ignores minKernel: this executable needs a newer kernel
 * anyway.
 */
static bool for_this_machine(yyjson_val *row)
{
	yyjson_val *only = json_at(row, "includes.arches"), *not = json_at(row, "excludes.arches");
	return (yyjson_arr_size(only) == 0 || lists(only, "amd64")) && !lists(not, "amd64");
}

static const char *read_names(struct arena *a, yyjson_val *row)
{
	AUTO_BUF struct buf out = BUF_INIT;
	yyjson_val *name;
	size_t i, n;
	buf_puts(&out, json_str(row, "name", ""));               /* legacy format */
	yyjson_arr_foreach(yyjson_obj_get(row, "names"), i, n, name)
		if (yyjson_is_str(name))
			buf_printf(&out, " %s", yyjson_get_str(name));
	return arena_str(a, buf_view(&out));
}

/* Splits a rule with several conditions on one argument, which are alternatives in this format. */
static void split_rule(const struct seccomp_rule *rule, struct seccomp_profile *out, struct seccomp_rule *rules)
{
	bool twice = false;
	for (unsigned i = 0; i < rule->arg_count; i++)
		for (unsigned k = 0; k < i; k++)
			twice |= rule->args[i].index == rule->args[k].index;
	if (!twice)
		rules[out->rule_count++] = *rule;
	for (unsigned i = 0; i < rule->arg_count && twice; i++) {
		struct seccomp_rule *one = &rules[out->rule_count++];
		*one = *rule;
		one->args[0] = rule->args[i];
		one->arg_count = 1;
	}
}

static int read_rule(struct arena *a, yyjson_val *row, struct seccomp_profile *out, struct seccomp_rule *rules, struct err *e)
{
	struct seccomp_rule rule = { .names = read_names(a, row), .with = read_capabilities(json_at(row, "includes.caps")),
				     .without = read_capabilities(json_at(row, "excludes.caps")) };
	int rc = read_action(row, "action", "errnoRet", &rule.action, e);
	if (rc == 0)
		rc = read_args(yyjson_obj_get(row, "args"), &rule, e);
	if (rc == 0)
		split_rule(&rule, out, rules);
	return rc;
}

int seccomp_parse(struct arena *a, struct str json, struct seccomp_profile *out, struct err *e)
{
	yyjson_val *root, *row;
	size_t i, n;
	if (json_parse_in(a, json, &root, e) != 0)
		return err_wrap(e, "seccomp profile");
	yyjson_val *calls = yyjson_obj_get(root, "syscalls");
	struct seccomp_rule *rules = arena_array(a, struct seccomp_rule, SECCOMP_ARGS_MAX * yyjson_arr_size(calls) + 1);
	*out = (struct seccomp_profile){ .rules = rules, .i386 = yyjson_arr_size(yyjson_obj_get(root, "archMap")) > 0 ||
					 lists(yyjson_obj_get(root, "architectures"), "SCMP_ARCH_X86") };
	int rc = read_action(root, "defaultAction", "defaultErrnoRet", &out->otherwise, e);
	yyjson_arr_foreach(calls, i, n, row)
		if (rc == 0 && for_this_machine(row))
			rc = read_rule(a, row, out, rules, e);
	return rc;
}

/* ---- the cache ---- */

static int read_profile(const char *path, struct arena *a, struct seccomp_profile *out, struct err *e)
{
	AUTO_BUF struct buf text = BUF_INIT;
	AUTO_FD int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	text.max = LIMIT_SECCOMP_PROFILE_BYTES;
	int rc = read_whole(fd, &text);
	if (rc != 0 && errno == EFBIG)
		return err_set(e, E_TOOBIG, "seccomp profile '%s' is larger than %lld KB", path,
			       LIMIT_SECCOMP_PROFILE_BYTES / KIB);
	if (rc != 0)
		return err_sys(e, "read seccomp profile '%s'", path);
	return seccomp_parse(a, buf_view(&text), out, e);
}

static int make_program(const char *path, uint64_t capabilities, struct buf *out, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct seccomp_profile profile = seccomp_default;
	int rc = path ? read_profile(path, &a, &profile, e) : 0;
	return rc != 0 ? rc : seccomp_compile(&profile, capabilities, out, e);
}

void seccomp_cache_fini(struct seccomp_cache *c)
{
	map_each(&c->programs, row) {
		buf_fini(row->value);
		free(row->value);
	}
	map_fini(&c->programs);
}

int seccomp_program(struct seccomp_cache *c, const char *path, uint64_t capabilities, struct str *out, struct err *e)
{
	struct stat st = { 0 };
	if (path && stat(path, &st) != 0)
		return err_sys(e, "read seccomp profile '%s'", path);
	AUTO_FREE char *key = xasprintf("%llx %lld.%09ld %lld %s", (unsigned long long)capabilities, (long long)st.st_mtim.tv_sec, st.st_mtim.tv_nsec,
					(long long)st.st_size, path ? path : "");
	struct buf *program = map_find_c(&c->programs, key);
	if (!program) {
		struct buf made = BUF_INIT;
		if (make_program(path, capabilities, &made, e) != 0) {
			buf_fini(&made);
			return e->code;
		}
		if (map_count(&c->programs) >= LIMIT_SECCOMP_PROGRAMS)
			seccomp_cache_fini(c);
		program = xmalloc(sizeof(*program));
		*program = made;
		(void)map_put_c(&c->programs, key, program);
	}
	*out = buf_view(program);
	return 0;
}
