/* SPDX-License-Identifier: Apache-2.0 */
/* A loan is a tar archive: the layers, named by their diff ids, and RECORD, which lists them. */
#include "roles/runtime/image/loan.h"

#include <fcntl.h>
#include <sys/wait.h>

#include "net/base/file.h"
#include "net/limits.h"
#include "roles/node/node.h"
#include "roles/runtime/host/dir_tree.h"
#include "roles/runtime/host/read.h"
#include "roles/runtime/image/layers.h"
#include "roles/runtime/image/names.h"
#include "roles/runtime/image/pack.h"
#include "roles/runtime/image/registry_open.h"
#include "roles/runtime/image/tag_digest.h"
#include "roles/runtime/image/unpack.h"

#define RECORD    "image.json"
#define READS_TAG "reads-tag" /* a proof beside the fingerprints */

static const char *staging_of(struct arena *a, const dcos_ImageJob *job)
{
	return arena_printf(a, "%s/staging.%d", job->store, (int)getpid());
}

/* ---- permission ---- */

const char *loan_fingerprint(const struct registry *r)
{
	const char *secret = r->login.identity_token ? r->login.identity_token : r->login.basic;
	uint8_t sum[32];
	if (!secret)
		return "";
	const char *text = arena_printf(r->arena, "%s/%s %s", r->ref.host, r->ref.repo, secret);
	char *hex = arena_alloc(r->arena, 2 * sizeof(sum) + 1);
	sha256(text, strlen(text), sum);
	hex_encode(sum, sizeof(sum), hex);
	return hex;
}

bool loan_is_permitted(const struct image *image, struct str proofs)
{
	while (proofs.len > 0) {
		const struct str proof = str_cut(&proofs, ' ');
		if (str_eq_c(proof, READS_TAG) || (image->login && str_eq_c(proof, image->login)))
			return true;
	}
	return cstr_eq(image->login, "");
}

static const char *fingerprints_of(struct arena *a, const dcos_ImageJob *job)
{
	struct registry_list list = { 0 };
	const char *all = "";
	(void)registry_open(a, job, &list, &(struct err){ 0 }); /* the pull has reported that */
	for (size_t i = 0; i < list.count; i++) {
		all = arena_printf(a, "%s %s", all, loan_fingerprint(&list.rows[i]));
		tls_ctx_free(list.rows[i].tls);
	}
	return all;
}

/* In a child, because talking to a registry drops the process's privileges. */
static bool reads_tag(struct arena *a, const dcos_ImageJob *job)
{
	dcos_ImageJob of_tag = *job;
	const struct str name = str_n(job->image, strcspn(job->image, "@"));
	const char *digest = NULL;
	struct err e = { 0 };
	int status = 0;
	const pid_t pid = fork();
	if (pid == 0)
		_exit(image_ref_normalize(a, name, &of_tag.image, &e) != 0 ||
		      tag_digest(a, &of_tag, &digest, &e) != 0);
	return pid > 0 && waitpid(pid, &status, 0) == pid && status == 0;
}

/* ---- lending ---- */

/* Replaces *layer, a directory, by the diff id under which the archive has it. */
static int add_layer(struct arena *a, struct pack *archive, const char *scratch, char **layer,
		     struct err *e)
{
	const struct pack_tree tree = { .dir = *layer, .keep_owners = true, .is_layer = true };
	struct image_blob blob = { 0 };
	AUTO_FD int fd = open(scratch, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	if (fd < 0)
		return err_sys(e, "write '%s'", scratch);
	*layer = arena_alloc(a, IMAGE_DIGEST_SIZE);
	int rc = pack_layer(&tree, fd, &blob, *layer, e);
	if (rc == 0)
		rc = pack_file(archive, *layer, scratch, blob.digest, e);
	(void)unlink(scratch);
	return rc;
}

int loan_pack(struct arena *a, const dcos_ImageJob *job, struct err *e)
{
	AUTO_BUF struct buf record = BUF_INIT;
	AUTO_FD int store = image_store_enter(job->store, false, true, e);
	struct pack *archive = NULL;
	struct image image;
	if (store < 0)
		return e->code;
	if (!image_store_recall(a, job->store, job->image, &image))
		return err_set(e, E_NOTFOUND, "image '%s' is no longer stored", job->image);
	AUTO_FD int fd = open(job->lend_to, O_WRONLY | O_CLOEXEC);
	int rc = fd < 0 ? err_sys(e, "write '%s'", job->lend_to)
			: pack_open(fd, job->lend_to, &archive, e);
	for (size_t i = 0; rc == 0 && i < image.layers.count; i++)
		rc = add_layer(a, archive, staging_of(a, job), &image.layers.rows[i], e);
	image_write(&record, &image);
	if (rc == 0 && pack_text(archive, RECORD, buf_view(&record), e) == 0)
		return pack_end(archive, e);
	pack_free(archive);
	return e->code;
}

/* ---- borrowing ---- */

struct loan_download {
	struct loop *loop;
	int fd, status;
	int64_t bytes;
	bool has_failed;
};

static void download_on_head(struct http_call *c, const struct http_answer *a)
{
	((struct loan_download *)http_call_arg(c))->status = a->status;
}

static void download_on_body(struct http_call *c, struct str piece)
{
	struct loan_download *d = http_call_arg(c);
	d->bytes += (int64_t)piece.len;
	d->has_failed |= d->bytes > LIMIT_IMAGE_BYTES || file_write_all(d->fd, piece) != 0;
}

static void download_on_done(struct http_call *c, const struct http_answer *a UNUSED,
			     const struct err *e)
{
	struct loan_download *d = http_call_arg(c);
	d->has_failed |= e->code != 0;
	loop_stop(d->loop);
}

/* Returns the status of a whole answer, or else 0. */
static int download(const dcos_ImageJob *job, const char *lender, const char *proofs,
		    const char *path)
{
	static const struct http_call_events events = { .head = download_on_head,
							.body = download_on_body,
							.done = download_on_done };
	AUTO_BUF struct buf url = BUF_INIT;
	AUTO_FREE char *header = xasprintf(LOAN_PROOFS ": %s", proofs);
	AUTO_FD int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	struct loan_download d = { .loop = loop_new(), .fd = fd };
	buf_printf(&url, "http://%s:%u" LOAN_PATH "?agent=%s&image=", job->agent_ip,
		   job->agent_port, lender);
	url_encode(&url, str_of(job->image));
	const char *const headers[] = { header, job->own_login, NULL };
	const struct http_call_spec spec = { .method = GET,
					     .url = buf_cstr(&url),
					     .headers = headers,
					     .timeout_us = LIMIT_IMAGE_US,
					     .streaming = true };
	(void)http_call_start(d.loop, &spec, &events, &d);
	loop_run(d.loop);
	loop_free(d.loop);
	return d.has_failed ? 0 : d.status;
}

/* Overlayfs takes a directory only once, and the higher of two equal layers hides the lower. */
static bool recurs(const struct image_strings *ids, size_t index)
{
	for (size_t i = index + 1; i < ids->count; i++)
		if (cstr_eq(ids->rows[i], ids->rows[index]))
			return true;
	return false;
}

static int take_layers(struct arena *a, const struct image_place *from, struct image *image,
		       struct err *e)
{
	const struct image_strings ids = image->layers;
	struct layer_job *jobs = arena_array(a, struct layer_job, ids.count + 1);
	char **dirs = arena_array(a, char *, ids.count + 1), checked[NAMES_DIGEST];
	size_t count = 0;
	for (size_t i = 0; i < ids.count; i++) {
		if (!names_digest(str_of(arena_printf(a, "sha256:%s", ids.rows[i])), checked))
			return err_set(e, E_MALFORMED, "a lent layer is not named by its digest");
		if (recurs(&ids, i))
			continue;
		struct image_blob *blob = arena_new(a, struct image_blob);
		blob->path = ids.rows[i];
		dirs[count] = image_store_layer(a, from->store, ids.rows[i]);
		jobs[count] = (struct layer_job){ blob, ids.rows[i], dirs, count };
		count++;
	}
	image->layers = (struct image_strings){ dirs, count };
	image->manifest = NULL;
	return layers_unpack(from, jobs, count, e);
}

static int take_archive(struct arena *a, const dcos_ImageJob *job, const char *archive,
			struct image *out, struct err *e)
{
	AUTO_BUF struct buf record = BUF_INIT;
	const struct image_place from = { .store = job->store,
					  .dir = arena_printf(a, "%s/parts", staging_of(a, job)) };
	if (node_mkdirs(from.dir, 0700, e) != 0 || unpack_all(archive, from.dir, e) != 0 ||
	    read_below(from.dir, RECORD, LIMIT_IMAGE_JSON_BYTES, &record, e) != 0 ||
	    image_read(a, buf_view(&record), out, e) != 0)
		return e->code;
	(void)unlink(archive);
	return take_layers(a, &from, out, e);
}

static int borrow_from(struct arena *a, const dcos_ImageJob *job, const char *lender,
		       struct image *out, struct err *e)
{
	const char *archive = arena_printf(a, "%s/loan.tar", staging_of(a, job));
	if (node_mkdirs(staging_of(a, job), 0700, e) != 0)
		return e->code;
	int status = download(job, lender, fingerprints_of(a, job), archive);
	if (status == 403 && reads_tag(a, job))
		status = download(job, lender, READS_TAG, archive);
	if (status != 200)
		return err_set(e, E_NOTFOUND, "%s does not lend the image", lender);
	return take_archive(a, job, archive, out, e);
}

int loan_load(struct arena *a, const dcos_ImageJob *job, const char *archive, struct err *e)
{
	const char *at = strchr(job->image, '@');
	struct image image;
	if (!at)
		return err_set(e, E_INVALID, "'%s' has no digest", job->image);
	AUTO_FD int store = image_store_enter(job->store, false, true, e);
	AUTO_FD int lock = store >= 0 ? image_store_lock(job->store, job->image, e) : -1;
	if (lock < 0)
		return e->code;
	if (image_store_recall(a, job->store, job->image, &image))
		return 0;
	const int rc = take_archive(a, job, archive, &image, e);
	(void)dir_tree_remove(staging_of(a, job), &(struct err){ 0 }); /* else a sweep does */
	if (rc == 0)
		image_store_memorise(job->store, job->image, at + 1, &image);
	return rc;
}

bool loan_borrow(struct arena *a, const dcos_ImageJob *job, struct image *out, char **out_source)
{
	const char *at = strchr(job->image, '@');
	for (size_t i = 0; at && i < job->neighbours_count; i++) {
		const int rc = borrow_from(a, job, job->neighbours[i], out, &(struct err){ 0 });
		(void)dir_tree_remove(staging_of(a, job),
				      &(struct err){ 0 }); /* else a sweep does */
		if (rc == 0) {
			*out_source = arena_strdup(a, at + 1);
			return true;
		}
	}
	return false;
}
