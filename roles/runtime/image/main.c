/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `dcos-node agent-image`: prepares one image, with a dcos.ImageJob on stdin. Tries the store, then
 * the image directories, then the registry, then other agents. Prints "BYTES TOTAL" lines during a
 * pull and finally the image as JSON on stdout, or an error on stderr.
 */
#include <locale.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>

#include "net/limits.h"
#include "net/protobuf/pb_util.h"
#include "roles/runtime/host/dir_tree.h"
#include "roles/node/node.h"
#include "roles/runtime/image/loan.h"
#include "roles/runtime/image/offered.h"
#include "roles/runtime/image/pull.h"
#include "roles/runtime/image/tag_digest.h"
#include "roles/runtime/host/read.h"
#include "roles/roles.h"

#define JOB_BYTES_MAX (4 * MIB)

static int pull_once(struct arena *a, const dcos_ImageJob *job, pull_progress *progress, struct image *out,
		     char **out_source, bool *out_used_peers, struct err *e)
{
	AUTO_FREE char *store = realpath(job->store, NULL);        /* unpacking watches `dir` from another directory */
	if (!store)
		return err_sys(e, "open '%s'", job->store);
	const char *dir = arena_printf(a, "%s/pull.%d", store, (int)getpid());
	struct pull *pull = NULL;
	struct err ignored = { 0 };
	struct image old;
	bool is_whole = image_store_recall(a, job->store, job->image, &old) && (old.manifest || !job->keep) &&
			!old.config.health.unknown;
	const char *stored = is_whole ? image_store_source(a, job->store, job->image) : NULL;
	int rc = node_mkdirs(dir, 0700, e);
	if (rc == 0)
		rc = pull_start(job, dir, stored, progress, &pull, e);
	struct image_place from = { .store = job->store, .keep = job->keep, .dir = dir, .ours = true, .pull = pull };
	if (rc == 0)
		rc = image_take(a, &from, job->image, out, out_source, e);
	if (rc == 0)
		out->login = arena_strdup(a, pull_login(pull));
	if (stored && pull && pull_is_needless(pull)) {
		*out = old;
		*out_source = arena_strdup(a, stored);
		*e = (struct err){ 0 };
		rc = 0;
	}
	*out_used_peers = pull && pull_used_peers(pull);
	pull_end(pull);
	if (rc == 0)
		offered_keep(store, dir);
	(void)dir_tree_remove(dir, &ignored);
	return rc;
}

/* Wrong data from another agent can cause any error, so the registry has the last word. */
static int pull_image(struct arena *a, const dcos_ImageJob *job, pull_progress *progress, struct image *out,
		      char **out_source, struct err *e)
{
	bool used_peers = false;
	int rc = pull_once(a, job, progress, out, out_source, &used_peers, e);
	if (rc == 0 || !used_peers)
		return rc;
	dcos_ImageJob alone = *job;
	alone.agent_ip = NULL;
	*e = (struct err){ 0 };
	return pull_once(a, &alone, progress, out, out_source, &used_peers, e);
}

int image_prepare(struct arena *a, const dcos_ImageJob *job, pull_progress *progress, struct image *out, struct err *e)
{
	char *source;
	struct image_place to = { .store = job->store, .keep = job->keep };
	AUTO_FD int store = image_store_enter(job->store, false, true, e);
	AUTO_FD int lock = store >= 0 ? image_store_lock(job->store, job->image, e) : -1;
	if (lock < 0)
		return e->code;
	if (!job->refresh && image_store_recall(a, job->store, job->image, out))
		return 0;
	image_store_sweep(job->store);
	int rc = image_find(a, job->dirs ? job->dirs : "", &to, job->image, out, &source, e);
	if (rc == E_NOTFOUND && job->pull) {
		struct err nowhere = *e;
		*e = (struct err){ 0 };
		rc = pull_image(a, job, progress, out, &source, e);
		if (rc != 0 && !job->refresh && loan_borrow(a, job, out, &source))
			rc = e->code = 0;
		if (rc == E_NOTFOUND && job->masters && strchr(job->image, '@'))
			(void)err_set(e, rc, "%.200s; if the registry has deleted that version, `dcos compose up -d --pull always` "
				      "takes what its tag means today", arena_strdup(a, e->text));
		if (rc != 0 && job->dirs && job->dirs[0])
			(void)err_wrap(e, "%s, and it cannot be pulled", nowhere.text);
		else if (rc != 0)
			(void)err_wrap(e, "image '%s' cannot be pulled", job->image);
	}
	if (rc == 0)
		image_store_memorise(job->store, job->image, source, out);
	return rc;
}

static int look_for_image(struct arena *a, const dcos_ImageJob *job, struct err *e)
{
	dcos_ImageJob local = *job;
	struct image image;
	const char *digest;
	if (job->refresh) { /* Docker Hub denies access to a deleted repository */
		const int rc = tag_digest(a, job, &digest, e);
		return rc == E_NOTFOUND || rc == E_UNAUTHORIZED || rc == E_DENIED ? err_wrap(e, "image '%s' is missing", job->image) : 0;
	}
	local.pull = false;
	if (image_prepare(a, &local, NULL, &image, &(struct err){ 0 }) == 0)
		return 0;
	return tag_digest(a, job, &digest, e) == 0 ? 0 : err_wrap(e, "image '%s' cannot be pulled", job->image);
}

static void print_progress(int64_t bytes, int64_t total)
{
	printf("%lld %lld\n", (long long)bytes, (long long)total);
	(void)fflush(stdout);
}

static void print_removed(const char *ref) { printf("%s\n", ref); }

/* `dcos-node agent-prune`: reads a dcos.ImagePruneJob from stdin and prints the removed names. */
int agent_prune_main(int argc UNUSED, char **argv UNUSED)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf bytes = BUF_INIT;
	dcos_ImagePruneJob job;
	struct err e = { 0 };
	int rc = read_fd(STDIN_FILENO, "the job", JOB_BYTES_MAX, &bytes, &e);
	if (rc == 0)
		rc = pb_read(&a, dcos_ImagePruneJob_fields, buf_view(&bytes), &job, &e);
	if (rc == 0 && !job.store)
		rc = err_set(&e, E_USAGE,
			     "internal command of the agent: expected a job on standard input; use "
			     "`dcos-node image prune`");
	struct image_prune what = { .store = job.store, .keep = job.keep, .all = job.all, .headroom = job.headroom,
				    .pins = job.pins, .removed = print_removed };
	if (rc == 0)
		rc = image_store_prune(&what, &e);
	if (rc != 0)
		(void)fprintf(stderr, "%s\n", e.text);
	return rc == 0 ? 0 : err_exit(rc);
}

int agent_image_main(int argc UNUSED, char **argv UNUSED)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf bytes = BUF_INIT, out = BUF_INIT;
	dcos_ImageJob job;
	struct image image;
	struct err e = { 0 };
	(void)prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
	(void)signal(SIGPIPE, SIG_IGN);
	(void)setlocale(LC_CTYPE, "C.UTF-8");        /* for file names in archives */
	int rc = read_fd(STDIN_FILENO, "the job", JOB_BYTES_MAX, &bytes, &e);
	if (rc == 0)
		rc = pb_read(&a, dcos_ImageJob_fields, buf_view(&bytes), &job, &e);
	if (rc == 0 && (!job.store || !job.image))
		rc = err_set(&e, E_USAGE,
			     "internal command of the agent: expected a job on standard input; use "
			     "`dcos-node image`");
	if (rc == 0 && job.lend_to)
		rc = loan_pack(&a, &job, &e);
	else if (rc == 0)
		rc = job.only_look ? look_for_image(&a, &job, &e) : image_prepare(&a, &job, print_progress, &image, &e);
	if (rc != 0) {
		(void)fprintf(stderr, "%s\n", e.text);
		return err_exit(rc);
	}
	if (job.only_look || job.lend_to)
		return 0;
	image_write(&out, &image);
	return fwrite(out.data, 1, out.len, stdout) == out.len && fflush(stdout) == 0 ? 0 : 1;
}
