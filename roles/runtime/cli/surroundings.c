/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/runtime/cli/surroundings.h"

#include <errno.h>
#include <fcntl.h>

#include "net/base/array.h"
#include "net/base/text_file.h"
#include "net/limits.h"
#include "roles/runtime/host/read.h"
#include "roles/mesos/docker_volume.h"
#include "roles/node/node.h"

#define FILE_MAX_BYTES (1 * MIB)

/* ---- "NAME=value" from files and the command line ---- */

struct env_list {
	struct arena *arena;
	char **rows;
	size_t count, room;
	bool hands_on;                   /* a bare name inherits our variable; otherwise it is empty */
};

static int add_pair(struct env_list *p, struct str row, struct err *e)
{
	struct str value = row, name = str_trim(str_cut(&value, '='));
	AUTO_FREE char *text = str_dup(name);
	const char *ours = value.p || !p->hands_on ? NULL : getenv(text);
	if (name.len == 0 || (!value.p && p->hands_on && !ours))
		return 0;
	if (p->count == LIMIT_TASK_ARGS)
		return err_set(e, E_TOOBIG, "more than %d variables or labels", LIMIT_TASK_ARGS);
	ARRAY_GROW_IN(p->arena, p->rows, p->count, p->room, 16);
	struct str kept = ours ? str_of(ours) : value.p ? value : STR("");
	p->rows[p->count++] = arena_printf(p->arena, "%s=" STR_FMT, text, STR_ARG(kept));
	return 0;
}

static int add_file(struct env_list *p, const char *path, struct err *e)
{
	AUTO_BUF struct buf text = BUF_INIT;
	AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);
	int rc = fd < 0 ? err_sys(e, "read '%s'", path) : read_fd(fd, path, FILE_MAX_BYTES, &text, e);
	struct str rest = text_file_without_bom(buf_view(&text));
	while (rc == 0 && rest.p && rest.len > 0) {
		struct str line = str_cut(&rest, '\n');
		if (str_ends(line, STR("\r")))
			line.len--;
		if (!str_starts(str_trim(line), STR("#")))
			rc = add_pair(p, line, e);
	}
	return rc;
}

static int add_all(struct env_list *p, const struct word_list *files, const struct word_list *given, struct err *e)
{
	int rc = 0;
	for (size_t i = 0; i < files->count && rc == 0; i++)
		rc = add_file(p, files->rows[i], e);
	for (size_t i = 0; i < given->count && rc == 0; i++)
		rc = add_pair(p, str_of(given->rows[i]), e);
	return rc;
}

int surroundings_env(struct arena *a, const char *hostname, const struct word_list *files, const struct word_list *given, mesos_v1_Environment *out,
		     struct err *e)
{
	struct env_list p = { .arena = a, .hands_on = true };
	AUTO_FREE char *host = xasprintf("HOSTNAME=%s", hostname);
	int rc = add_pair(&p, str_of(host), e);
	if (rc == 0)
		rc = add_all(&p, files, given, e);
	out->variables = arena_array(a, mesos_v1_Environment_Variable, p.count + 1);
	for (size_t i = 0; i < p.count && rc == 0; i++) {
		char *value = strchr(p.rows[i], '=');
		*value++ = '\0';
		out->variables[out->variables_count++] = (mesos_v1_Environment_Variable){ .name = p.rows[i], .value = value };
	}
	return rc;
}

int surroundings_labels(struct arena *a, const struct word_list *files, const struct word_list *given, dcos_StandaloneContainer *row, struct err *e)
{
	struct env_list p = { .arena = a };
	int rc = add_all(&p, files, given, e);
	row->labels = p.rows;
	row->labels_count = (pb_size_t)p.count;
	return rc;
}

/* ---- volumes ---- */

static int add_path(struct arena *a, const struct docker_volume *v, dcos_ContainerMount *m, struct err *e)
{
	char here[PATH_MAX];
	m->source = v->source;
	if (v->source[0] != '/' && getcwd(here, sizeof(here)))
		m->source = arena_printf(a, "%s/%s", here, v->source);
	if (access(m->source, F_OK) == 0)
		return 0;
	return v->must_exist || errno != ENOENT ? err_sys(e, "mount '%s'", m->source) : node_mkdirs(m->source, 0755, e);
}

/* Adds a volume. An anonymous one is just a directory in the container's root. */
static int add_volume(struct arena *a, const char *named_dir, const struct docker_volume *v, dcos_ContainerSpec *s, struct err *e)
{
	if (v->kind == DOCKER_VOLUME_TMPFS) {
		s->tmpfs[s->tmpfs_count++] = v->tmpfs;
		return 0;
	}
	if (v->kind == DOCKER_VOLUME_OWN) {
		s->writable_dirs[s->writable_dirs_count++] = v->target;
		return 0;
	}
	dcos_ContainerMount *m = &s->mounts[s->mounts_count++];
	*m = (dcos_ContainerMount){ .target = v->target, .has_read_only = true, .read_only = v->read_only };
	if (v->kind == DOCKER_VOLUME_PATH)
		return add_path(a, v, m, e);
	m->source = arena_printf(a, "%s/%s", named_dir, v->source);
	m->has_fill = m->fill = !v->no_copy;
	return node_mkdirs(m->source, 0755, e);
}

int surroundings_volumes(struct arena *a, const char *named_dir, const struct word_list *volumes, const struct word_list *mounts,
			 const struct word_list *tmpfs, dcos_ContainerSpec *s, struct err *e)
{
	size_t count = volumes->count + mounts->count + tmpfs->count + 1;
	struct docker_volume v;
	int rc = 0;
	s->mounts = arena_array(a, dcos_ContainerMount, count);
	s->tmpfs = arena_array(a, dcos_ContainerTmpfs, count);
	s->writable_dirs = arena_array(a, char *, count);
	for (size_t i = 0; i < volumes->count + mounts->count && rc == 0; i++) {
		bool mount = i >= volumes->count;
		rc = mount ? docker_mount_read(a, mounts->rows[i - volumes->count], &v, e) : docker_volume_read(a, volumes->rows[i], &v, e);
		if (rc == 0)
			rc = add_volume(a, named_dir, &v, s, e);
	}
	for (size_t i = 0; i < tmpfs->count && rc == 0; i++)
		rc = docker_tmpfs_read(a, tmpfs->rows[i], &s->tmpfs[s->tmpfs_count++], e);
	return rc;
}
