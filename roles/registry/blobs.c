/* SPDX-License-Identifier: Apache-2.0 */
/* Stores this node's blobs as files named by digest. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "net/base/array.h"
#include "roles/registry/registry.h"

char *blob_path(const struct registry_node *d, const char *digest) { return xasprintf("%s/%s", d->blobs, digest); }

int64_t blob_size(const struct registry_node *d, const char *digest)
{
	AUTO_FREE char *path = blob_path(d, digest);
	struct stat st;
	return stat(path, &st) == 0 ? st.st_size : -1;
}

char **blob_list(const struct registry_node *d, size_t *out_count)
{
	DIR *dir = opendir(d->blobs);
	char **all = NULL;
	size_t room = 0;
	*out_count = 0;
	for (const struct dirent *de; dir && (de = readdir(dir));) {
		if (strlen(de->d_name) != NAMES_DIGEST - 1)
			continue;
		ARRAY_GROW(all, *out_count, room, 64);
		all[(*out_count)++] = xstrdup(de->d_name);
	}
	if (dir)
		(void)closedir(dir);
	return all;
}

void blob_touch(const struct registry_node *d, const char *digest)
{
	AUTO_FREE char *path = blob_path(d, digest);
	(void)utimensat(AT_FDCWD, path, NULL, 0);
}

bool blob_room(const struct registry_node *d, struct err *e)
{
	struct statvfs s;
	if (statvfs(d->blobs, &s) != 0 || (double)s.f_bavail >= d->config.headroom * (double)s.f_blocks)
		return true;
	(void)err_set(e, E_NOSPACE, "node %s has less than %.3g %% of its disk free: remove files there, or lower the registry's --headroom",
		      d->node.name, d->config.headroom * 100);
	return false;
}

/* ---- committing a file ---- */

static void keep_on_worker(struct work *w)
{
	struct blob_keep *k = container_of(w, struct blob_keep, work);
	AUTO_FREE char *path = blob_path(k->registry, k->digest);
	AUTO_FD int fd = open(k->temp, O_RDONLY | O_CLOEXEC);
	AUTO_FD int dir = open(k->registry->blobs, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0 || dir < 0 || fsync(fd) != 0 || rename(k->temp, path) != 0 || fsync(dir) != 0)
		(void)err_sys(&k->err, "keep '%s'", path);
}

static void on_kept(struct work *w)
{
	struct blob_keep *k = container_of(w, struct blob_keep, work);
	if (k->err.code != 0)
		(void)unlink(k->temp);
	free(MOVE(k->temp));
	k->done(k);
}

void blob_keep_start(struct blob_keep *k, struct registry_node *d, char *temp, const char *digest, void (*done)(struct blob_keep *k))
{
	*k = (struct blob_keep){ .registry = d, .temp = temp, .done = done };
	(void)str_put(k->digest, sizeof(k->digest), str_of(digest));
	work_submit(d->node.loop, &k->work, keep_on_worker, on_kept);
}
