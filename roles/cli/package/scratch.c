/* SPDX-License-Identifier: Apache-2.0 */
/* See bundle.h. */
#include <fcntl.h>
#include <spawn.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "net/base/file.h"
#include "net/base/read_whole.h"
#include "roles/cli/package/bundle.h"

int scratch_new(struct scratch *s, struct err *e)
{
	const char *tmp = getenv("TMPDIR");
	(void)snprintf(s->dir, sizeof(s->dir), "%s/dcos-packages.XXXXXX", tmp ? tmp : "/tmp");
	if (!mkdtemp(s->dir)) {
		s->dir[0] = '\0';
		return err_sys(e, "create a directory in '%s'", tmp ? tmp : "/tmp");
	}
	AUTO_FREE char *store = scratch_path(s, "store"), *files = scratch_path(s, "files");
	return setenv("MESOS_DOCKER_STORE_DIR", store, 1) == 0 && mkdir(files, 0700) == 0 ? 0 : err_sys(e, "prepare '%s'", s->dir);
}

int scratch_end(const struct scratch *s, int rc, struct err *e)
{
	struct err second;                       /* keep the first error */
	int removed = s->dir[0] ? file_remove_tree(s->dir, rc == 0 ? e : &second) : 0;
	return rc != 0 ? rc : removed;
}

char *scratch_path(const struct scratch *s, const char *name) { return xasprintf("%s/%s", s->dir, name); }

int image_run(const char *const *words, struct buf *out, struct err *e)
{
	const char *argv[IMAGE_WORDS_MAX + 3] = { "dcos-node", "image" };
	posix_spawn_file_actions_t actions;
	int ends[2], status = 0;
	pid_t pid;
	for (size_t i = 0; words[i] && i < IMAGE_WORDS_MAX; i++)
		argv[i + 2] = words[i];
	if (pipe2(ends, O_CLOEXEC) != 0)
		return err_sys(e, "make a pipe");
	posix_spawn_file_actions_init(&actions);
	posix_spawn_file_actions_adddup2(&actions, ends[1], STDOUT_FILENO);
	int rc = posix_spawn(&pid, "/proc/self/exe", &actions, NULL, (char *const *)(uintptr_t)argv, environ);
	posix_spawn_file_actions_destroy(&actions);
	(void)close(ends[1]);
	if (rc == 0)
		(void)read_whole(ends[0], out);  /* the exit status tells whether it is complete */
	(void)close(ends[0]);
	if (rc != 0 || waitpid(pid, &status, 0) < 0)
		return err_set(e, E_IO, "cannot run dcos-node image %s", words[0]);
	return WIFEXITED(status) && WEXITSTATUS(status) == 0 ? 0 : err_set(e, E_IO, "dcos-node image %s failed, see above", words[0]);
}
