/* SPDX-License-Identifier: Apache-2.0 */
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include "net/base/file.h"
#include "roles/master/git/job/job.h"
#include "roles/roles.h"

#define NICENESS 10

static const struct {
	const char *name;
	int (*run)(struct git_job *j, struct err *e);
} verbs[] = {
	{ "advertise", git_push_advertise },  { "receive", git_push_receive },
	{ "apply", git_push_apply },          { "accept", git_push_apply_with_losses },
	{ "force", git_push_apply_by_force }, { "check", git_check },
};

/* The master is the last process to be killed for memory, and its children would inherit that. */
static void give_way(void)
{
	AUTO_FD int fd = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);
	(void)file_write_all(fd, STR("500")); /* the job works without either */
	(void)setpriority(PRIO_PROCESS, 0, NICENESS);
}

/* Arguments: the verb, and the descriptor that leads to the leader. */
int master_git_main(int argc, char **argv)
{
	struct git_job j = { .arena = ARENA_INIT, .turn_fd = -1 };
	struct err e = { 0 };
	uint64_t fd;
	size_t verb = 0;
	while (argc == 3 && verb < ARRAY_LEN(verbs) && !cstr_eq(verbs[verb].name, argv[1]))
		verb++;
	if (argc != 3 || verb == ARRAY_LEN(verbs) || !str_u64(str_of(argv[2]), &fd) ||
	    fcntl((int)fd, F_SETFD, FD_CLOEXEC) != 0) {
		(void)fputs(
			"dcos-node master-git is started by the master; see `dcos-node help git`\n",
			stderr);
		return 2;
	}
	j.leader_fd = (int)fd;
	(void)signal(SIGPIPE, SIG_IGN);
	(void)umask(022);
	give_way();
	if (git_leader_read_record(&j, &e) == 0 && git_cache_locate(&j, &e) == 0)
		e.code = verbs[verb].run(&j, &e);
	git_leader_end(&j, &e);
	git_cache_end_turn(&j);
	arena_fini(&j.arena);
	return e.code != 0;
}
