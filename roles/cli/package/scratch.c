/* SPDX-License-Identifier: Apache-2.0 */
/* See bundle.h. */
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "net/base/file.h"
#include "net/base/spawn.h"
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
	const struct spawn_spec spec = { .path = "/proc/self/exe", .argv = argv, .fds = { STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO } };
	for (size_t i = 0; words[i] && i < IMAGE_WORDS_MAX; i++)
		argv[i + 2] = words[i];
	const int status = spawn_run(spec, out);
	if (status < 0)
		return err_set(e, E_IO, "cannot run dcos-node image %s", words[0]);
	return WIFEXITED(status) && WEXITSTATUS(status) == 0 ? 0 : err_set(e, E_IO, "dcos-node image %s failed, see above", words[0]);
}
