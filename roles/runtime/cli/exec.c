/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `docker exec`: runs a command in a running container with its files, environment, user and
 * limits.
 */
#include <signal.h>
#include <stdio.h>
#include <sys/wait.h>

#include "net/protobuf/pb_util.h"
#include "roles/runtime/cli/attend.h"
#include "roles/runtime/cli/container_cli.h"

#define EMPTY_US (10 * SEC)

struct exec {
	bool detach, input, terminal, privileged;
	const char *user, *workdir;
	struct word_list env;
};
#define AT(field) offsetof(struct exec, field)
const struct word exec_words[] = {
	{ "detach",      'd',  WORD_ON,   AT(detach),     "run the command in the background" },
	{ "env",         'e',  WORD_LIST, AT(env),        "set an environment variable: NAME=VALUE; repeat" },
	{ "interactive", 'i',  WORD_ON,   AT(input),      "connect standard input" },
	{ "privileged",  '\0', WORD_ON,   AT(privileged), "all capabilities and no seccomp filter" },
	{ "tty",         't',  WORD_ON,   AT(terminal),   "allocate a terminal" },
	{ "user",        'u',  WORD_TEXT, AT(user),       "run as USER[:GROUP], by name or id" },
	{ "workdir",     'w',  WORD_TEXT, AT(workdir),    "working directory" },
	WORD_END,
};
#undef AT

/* The index of the variable that `pair` ("NAME=value") sets; `count` if there is none. */
static size_t find_variable(char *const *env, size_t count, const char *pair)
{
	size_t at = 0, len = strcspn(pair, "=") + 1;
	while (at < count && strncmp(env[at], pair, len) != 0)
		at++;
	return at;
}

/*
 * Derives the command's spec from the container's: no layers or mounts, new argv, extra variables.
 */
static dcos_ContainerSpec describe(const struct exec *x, struct local_container *c, int argc, char **argv)
{
	struct arena *a = &c->arena;
	dcos_ContainerSpec s = *c->row.spec;
	char **env = arena_array(a, char *, s.env_count + x->env.count);
	s.layers_count = s.mounts_count = s.nameservers_count = 0;
	s.writable = s.program = s.hostname = NULL;
	s.argv = argv;
	s.argv_count = (pb_size_t)argc;
	for (size_t i = 0; i < s.env_count; i++)
		env[i] = s.env[i];
	for (size_t i = 0; i < x->env.count; i++) {
		size_t at = find_variable(env, s.env_count, x->env.rows[i]);
		s.env_count += at == s.env_count;
		env[at] = (char *)x->env.rows[i];
	}
	s.env = env;
	s.user = x->user ? (char *)x->user : s.user;
	s.workdir = x->workdir ? (char *)x->workdir : s.workdir;
	s.rights = x->privileged ? NULL : s.rights;
	s.has_takes_input = s.takes_input = x->input && !x->detach;
	s.tty = x->terminal ? attend_terminal(a) : NULL;
	if (x->terminal && !s.tty)
		s.tty = arena_new(a, dcos_ContainerTty);
	return s;
}

static int run(struct local_container *c, const dcos_ContainerSpec *s, bool here, int *out_code, struct err *e)
{
	struct cgroup_host h;
	struct container_seed seed;
	struct container_join join = { .pid_fd = -1, .session = true };
	struct attended a = { .seed = &seed, .here = here, .leaves = true, .takes_input = s->takes_input, .is_terminal = s->tty != NULL, .report = BUF_INIT };
	AUTO_BUF struct buf spec = BUF_INIT;
	struct err ignored = { 0 };
	const char *cgroup = arena_printf(&c->arena, "%s/mesos/exec-%d", local_cgroup(&c->arena, c->row.id), (int)getpid());
	int rc = cgroup_detect("/proc/self/mountinfo", &h, e);
	if (rc == 0)
		rc = container_join_open(&h, cgroup, c->row.pid, &join, e);
	if (rc == 0)
		rc = pb_write(dcos_ContainerSpec_fields, s, &spec, e);
	if (rc == 0)
		rc = cgroup_create(&h, cgroup, e);
	if (rc == 0)
		rc = container_seed(&h, cgroup, &join, &seed, e);
	if (rc == 0 && (rc = container_run(&seed, buf_view(&spec), e)) == 0) {
		attend(&a);
		*out_code = attend_exit_code(&a);
		if (a.report.len > 0)
			rc = err_set(e, E_IO, "%s", buf_cstr(&a.report));
	}
	if (rc != 0)
		(void)cgroup_destroy(&h, cgroup, EMPTY_US, &ignored);
	else
		(void)cgroup_remove(&h, cgroup, &ignored);           /* leftover processes end with the container */
	if (join.pid_fd >= 0)
		(void)close(join.pid_fd);
	buf_fini(&a.report);
	return rc;
}

int local_exec(const struct local_dirs *dirs, int argc, char **argv, int *out_code, struct err *e)
{
	struct exec x = { .detach = false };
	struct local_container c;
	int at;
	*out_code = EXIT_NOT_MADE;
	int rc = words_read(exec_words, &x, argc, argv, &at, e);
	if (rc == 0 && argc - at < 2)
		rc = err_set(e, E_USAGE,
			     "missing container name or command; usage: dcos-node container exec "
			     "[FLAGS] NAME COMMAND...");
	if (rc == 0)
		rc = local_find(dirs->containers, argv[at], &c, e);
	if (rc != 0)
		return rc;
	dcos_ContainerSpec s = describe(&x, &c, argc - at - 1, argv + at + 1);
	if (local_program(&c) == 0)
		rc = err_set(e, E_CONFLICT, "container '%s' is not running", c.row.name);
	else if (x.detach && fork() != 0)
		*out_code = 0;
	else
		rc = run(&c, &s, !x.detach, out_code, e);
	local_free(&c);
	return rc;
}
