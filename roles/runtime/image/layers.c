/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Parallel layer unpacking, see layers.h. Each layer gets a process, because libarchive extracts
 * into the current directory. A worker reports its result with one write to a pipe and removes its
 * own temporary files; the parent removes those of workers that it kills.
 */
#include "roles/runtime/image/layers.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include "roles/runtime/host/dir_tree.h"
#include "roles/node/node.h"
#include "roles/runtime/image/pull.h"
#include "roles/runtime/image/unpack.h"

#define WORKERS_MAX 8                    /* more would only cause disk seeks */

struct layer_outcome {
	struct err err;
	char digest[IMAGE_DIGEST_SIZE];
	int64_t size;
};

struct worker {
	pid_t pid;
	int fd;                          /* pipe for its result */
	struct layer_job *job;
};

struct crew {
	const struct image_place *from;
	struct worker workers[WORKERS_MAX];
	size_t count, most;
	bool pulled;                     /* the pull is complete */
};

/* ---- a worker ---- */

struct arriving {
	struct unpack_source source;
	struct pull_tail tail;
};

static int on_end(struct unpack_source *s, struct err *e) { return pull_tail_more(&container_of(s, struct arriving, source)->tail, e); }

static int open_source(const struct image_place *from, const char *path, struct arriving *in, const char *blob, struct err *e)
{
	if (from->pull) {
		int rc = pull_tail_open(&in->tail, from->pull, blob, e);
		in->source.fd = in->tail.fd;
		in->source.more = on_end;
		return rc;
	}
	in->source.fd = open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
	return in->source.fd < 0 ? err_sys(e, "open '%s'", path) : 0;
}

static int unpack(const struct image_place *from, const struct layer_job *j, const char *temp, struct layer_outcome *out)
{
	struct err *e = &out->err;
	AUTO_FREE char *path = xasprintf("%s/%s", from->dir, j->blob->path);
	struct arriving in = { .source = { .name = path, .below = j->layers, .below_count = j->index, .checked = from->pull != NULL } };
	int rc = node_mkdirs(temp, 0755, e);
	if (rc == 0)
		rc = open_source(from, path, &in, j->blob->path, e);
	if (rc == 0)
		rc = unpack_layer(&in.source, temp, j->diff_id, e);
	if (rc == 0 && !from->pull && j->blob->digest[0] && strcmp(in.source.digest, j->blob->digest) != 0)
		rc = err_set(e, E_CORRUPT, "'%s' does not match its digest: its sha256 is %s", path,
			     in.source.digest);
	memcpy(out->digest, from->pull ? j->blob->digest : in.source.digest, sizeof(out->digest));
	out->size = in.source.size;
	return rc;
}

[[noreturn]] static void work(const struct image_place *from, const struct layer_job *j, int fd)
{
	struct layer_outcome out = { .size = 0 };
	struct err ignored = { 0 };
	const char *layer = j->layers[j->index];
	AUTO_FREE char *temp = xasprintf("%s.%d", layer, (int)getpid());
	(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
	int rc = unpack(from, j, temp, &out);
	if (rc == 0)
		rc = image_store_add_layer(from->store, temp, layer, &out.err);
	(void)dir_tree_remove(temp, &ignored);      /* exists after a failure or a lost race */
	_exit(write(fd, &out, sizeof(out)) == sizeof(out) && rc == 0 ? 0 : 1);
}

/* ---- waiting for layers ---- */

static int start(struct crew *c, struct layer_job *j, struct err *e)
{
	int ends[2];
	if (pipe2(ends, O_CLOEXEC) != 0)
		return err_sys(e, "open a pipe");
	pid_t pid = fork();
	if (pid == 0)
		work(c->from, j, ends[1]);
	(void)close(ends[1]);
	if (pid < 0) {
		(void)close(ends[0]);
		return err_sys(e, "start a process to unpack a layer");
	}
	c->workers[c->count++] = (struct worker){ .pid = pid, .fd = ends[0], .job = j };
	return 0;
}

/* Fails if the download is why a layer could not be unpacked. */
static int check_download(const struct image_place *from, const struct image_blob *blob, struct err *e)
{
	AUTO_FREE char *path = xasprintf("%s/%s", from->dir, blob->path);
	char digest[IMAGE_DIGEST_SIZE];
	if (pull_wait(from->pull, blob->path, e) != 0 || unpack_digest(path, digest, e) != 0)
		return e->code;
	if (strcmp(digest, blob->digest) != 0)
		return err_set(e, E_CORRUPT, "the data for sha256:%s has the wrong digest %s", blob->digest, digest);
	return 0;
}

/* Collects a worker that has reported its result or died. */
static int end(struct crew *c, size_t at, struct err *e)
{
	struct worker w = c->workers[at];
	struct layer_outcome out;
	struct err why = { 0 };
	bool told = read(w.fd, &out, sizeof(out)) == sizeof(out);
	(void)close(w.fd);
	(void)waitpid(w.pid, NULL, 0);
	c->workers[at] = c->workers[--c->count];
	if (!told)
		return err_set(e, E_IO, "the process that unpacked a layer has died");
	if (out.err.code == E_CORRUPT && c->from->pull && check_download(c->from, w.job->blob, &why) != 0)
		out.err = why;
	if (out.err.code != 0)
		return err_set(e, out.err.code, "%s", out.err.text);
	memcpy(w.job->blob->digest, out.digest, sizeof(out.digest));
	w.job->blob->size = out.size;
	return 0;
}

static void kill_all(struct crew *c)
{
	for (size_t i = 0; i < c->count; i++) {
		const struct worker *w = &c->workers[i];
		AUTO_FREE char *temp = xasprintf("%s.%d", w->job->layers[w->job->index], (int)w->pid);
		struct err ignored = { 0 };
		(void)kill(w->pid, SIGKILL);
		(void)waitpid(w->pid, NULL, 0);
		(void)close(w->fd);
		(void)dir_tree_remove(temp, &ignored);
	}
	c->count = 0;
}

/* Waits until a worker ends or the pull process reports an event. */
static int wait_for_one(struct crew *c, struct err *e)
{
	struct pollfd fds[WORKERS_MAX + 1];
	size_t n = 0;
	for (; n < c->count; n++)
		fds[n] = (struct pollfd){ .fd = c->workers[n].fd, .events = POLLIN };
	if (c->from->pull && !c->pulled)
		fds[n++] = (struct pollfd){ .fd = pull_fd(c->from->pull), .events = POLLIN };
	if (poll(fds, n, -1) < 0)
		return 0;                /* interrupted by a signal */
	for (size_t i = 0; i < c->count; i++)
		if (fds[i].revents)
			return end(c, i, e);
	int rc = pull_hear(c->from->pull, e);
	c->pulled = rc == 1;
	return MIN(rc, 0);
}

int layers_unpack(const struct image_place *from, struct layer_job *jobs, size_t count, struct err *e)
{
	struct crew c = { .from = from, .most = (size_t)MIN(MAX(sysconf(_SC_NPROCESSORS_ONLN), 1L), (long)WORKERS_MAX) };
	size_t next = 0;
	int rc = 0;
	while (rc == 0 && (next < count || c.count > 0)) {
		bool there = next < count && (!from->pull || pull_has_begun(from->pull, jobs[next].blob->path));
		if (there && c.count < c.most)
			rc = start(&c, &jobs[next++], e);
		else if (c.count == 0 && c.pulled)
			rc = err_set(e, E_IO, "the pull did not deliver '%s'", jobs[next].blob->path);
		else
			rc = wait_for_one(&c, e);
	}
	kill_all(&c);
	return rc;
}
