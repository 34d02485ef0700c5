/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Pushes an image, see push.h: its blobs concurrently, then the manifest under its tag.
 * Specification: OCI distribution 1.0, "Pushing blobs". As with Docker, each blob is sent in one
 * PATCH, which every registry supports. An interrupted upload resumes where it stopped.
 *
 *   LOOK --already exists-----------------------------------------------> done
 *     '--> BEGIN --mounted from another repository----------------------> done
 *            '--> SEND --> COMMIT ---------------------------------------> done
 *                  | ^        '--interrupted--> LOOK
 *                  v '--offset known
 *                 ASK --offset unknown--> LOOK
 */
#include "roles/runtime/image/push.h"

#include <fcntl.h>
#include <stdio.h>

#include "net/base/map.h"
#include "net/limits.h"
#include "roles/runtime/image/registry_open.h"

#define TRIES_MAX 6                      /* consecutive tries without progress, as for pulls */
#define PAUSE_US (200 * MSEC)
#define TELL_BYTES MIB

enum upload_state { UPLOAD_LOOK, UPLOAD_BEGIN, UPLOAD_SEND, UPLOAD_ASK, UPLOAD_COMMIT };

struct pusher;
struct blob_push {
	struct registry_send send;
	struct pusher *pusher;
	const struct image_blob *blob;
	const char *elsewhere;           /* another repository on this registry that has it, or NULL */
	int fd;
	enum upload_state state;
	char *location;                  /* URL of the upload */
	int64_t at;                      /* bytes that the registry has received */
	int tries;
	struct loop_timer pause;
};

struct pusher {
	const struct push *push;
	struct arena *arena;
	struct loop *loop;
	struct registry *registry;
	struct image_whole image;
	struct blob_push *uploads;
	size_t count, next, under_way;
	int64_t bytes, told_bytes, total;
	struct registry_send manifest;
	struct err err;
};

/* ---- blobs ---- */

static void next_uploads(struct pusher *p);
static void upload_go(struct blob_push *u, enum upload_state state);

static void upload_end(struct blob_push *u, const char *what)
{
	struct pusher *p = u->pusher;
	p->under_way--;
	if (u->blob != &p->image.manifest.config)
		p->push->told(u->blob->digest, what);
	next_uploads(p);
}

static void upload_fail(struct blob_push *u)
{
	struct pusher *p = u->pusher;
	p->err = u->send.err;
	if (p->err.code == 0)
		(void)registry_refusal(p->registry, u->send.status, u->send.answer, &p->err);
	loop_stop(p->loop);
}

static void on_pause(struct loop_timer *t)
{
	struct blob_push *u = container_of(t, struct blob_push, pause);
	upload_go(u, u->state);
}

static void upload_again(struct blob_push *u, enum upload_state state)
{
	int code = u->send.err.code;
	if (u->tries >= TRIES_MAX || !u->pusher->registry->reached || code == E_UNAUTHORIZED || code == E_DENIED) {
		upload_fail(u);
		return;
	}
	u->state = state;
	loop_timer_start(u->pusher->loop, &u->pause, PAUSE_US << u->tries++, on_pause);
}

static bool is_passing(const struct registry_send *s) { return s->err.code != 0 || s->status == 429 || s->status >= 500; }

/* Parses the Range header "0-N", where N is the last byte received, into a byte count. */
static bool read_range(const struct registry_send *s, int64_t *out)
{
	struct str rest = str_of(s->range ? s->range : "");
	struct str first = str_cut(&rest, '-');
	int64_t last;
	if (!str_eq(first, STR("0")) || !str_i64(rest, &last) || last < 0)
		return false;
	*out = last == 0 ? 0 : last + 1;         /* registries send "0-0" for an empty upload */
	return true;
}

static void on_begun(struct blob_push *u)
{
	struct registry_send *s = &u->send;
	if (s->status == 201) {
		AUTO_FREE char *what = xasprintf("Mounted from %s", u->elsewhere);
		upload_end(u, what);
	} else if (s->status == 202 && s->location) {
		u->location = s->location;
		u->at = 0;
		upload_go(u, UPLOAD_SEND);
	} else {
		upload_fail(u);
	}
}

static void on_asked(struct blob_push *u)
{
	struct registry_send *s = &u->send;
	int64_t at = 0;
	if (s->err.code != 0 || s->status / 100 != 2 || !read_range(s, &at) || at > u->blob->size) {
		upload_again(u, UPLOAD_LOOK);
		return;
	}
	u->tries = at > u->at ? 0 : u->tries;
	u->at = at;
	u->location = s->location ? s->location : u->location;
	upload_go(u, UPLOAD_SEND);
}

static void on_answer(struct registry_send *s)
{
	struct blob_push *u = container_of(s, struct blob_push, send);
	bool ok = s->err.code == 0 && s->status / 100 == 2;
	if (u->state == UPLOAD_ASK)
		on_asked(u);
	else if (is_passing(s))
		upload_again(u, u->state == UPLOAD_SEND ? UPLOAD_ASK : UPLOAD_LOOK);
	else if (u->state == UPLOAD_LOOK && (ok || registry_is_redirect(s->status)))
		upload_end(u, "Layer already exists");
	else if (u->state == UPLOAD_LOOK)
		upload_go(u, UPLOAD_BEGIN);
	else if (u->state == UPLOAD_BEGIN)
		on_begun(u);
	else if (!ok)
		upload_fail(u);
	else if (u->state == UPLOAD_SEND) {
		u->location = s->location ? s->location : u->location;
		upload_go(u, UPLOAD_COMMIT);
	} else {
		upload_end(u, "Pushed");
	}
}

static void on_sent(struct registry_send *s, size_t bytes)
{
	struct pusher *p = container_of(s, struct blob_push, send)->pusher;
	p->bytes += (int64_t)bytes;
	if (p->bytes - p->told_bytes < TELL_BYTES)
		return;
	p->told_bytes = p->bytes;
	p->push->progress(MIN(p->bytes, p->total), p->total);
}

static char *begin_url(struct blob_push *u)
{
	struct registry *r = u->pusher->registry;
	AUTO_BUF struct buf path = BUF_INIT;
	buf_puts(&path, "blobs/uploads/");
	if (u->elsewhere) {
		buf_printf(&path, "?mount=sha256:%s&from=", u->blob->digest);
		url_encode(&path, str_of(u->elsewhere));
	}
	return registry_url(r, buf_cstr(&path));
}

static void upload_go(struct blob_push *u, enum upload_state state)
{
	struct pusher *p = u->pusher;
	struct arena *a = p->arena;
	const char *digest = u->blob->digest;
	struct registry_send s = { .registry = p->registry, .fd = -1, .done = on_answer };
	u->state = state;
	switch (state) {
	case UPLOAD_LOOK:
		s.method = HEAD;
		s.url = registry_url(p->registry, arena_printf(a, "blobs/sha256:%s", digest));
		break;
	case UPLOAD_BEGIN:
		s.method = POST;
		s.url = begin_url(u);
		break;
	case UPLOAD_SEND:
		s.method = PATCH;
		s.url = u->location;
		s.headers[0] = "Content-Type: application/octet-stream";
		s.headers[1] = u->at > 0 ? arena_printf(a, "Content-Range: %lld-%lld", (long long)u->at, (long long)u->blob->size - 1) : NULL;
		s.fd = u->fd;
		s.from = u->at;
		s.size = u->blob->size;
		s.sent = on_sent;
		break;
	case UPLOAD_ASK:
		s.method = GET;
		s.url = u->location;
		break;
	case UPLOAD_COMMIT:
		s.method = PUT;
		s.url = arena_printf(a, "%s%cdigest=sha256:%s", u->location, strchr(u->location, '?') ? '&' : '?', digest);
		break;
	}
	u->send = s;
	registry_send_start(&u->send);
}

/* ---- the manifest ---- */

static void on_manifest(struct registry_send *s)
{
	struct pusher *p = container_of(s, struct pusher, manifest);
	p->err = s->err;
	if (s->err.code == 0 && s->status / 100 != 2)
		(void)registry_refusal(p->registry, s->status, s->answer, &p->err);
	loop_stop(p->loop);
}

static void send_manifest(struct pusher *p)
{
	struct registry *r = p->registry;
	p->manifest = (struct registry_send){ .registry = r, .method = PUT, .fd = -1, .text = p->image.text, .done = on_manifest,
					      .url = registry_url(r, arena_printf(p->arena, "manifests/%s", r->ref.version)),
					      .headers = { arena_printf(p->arena, "Content-Type: %s", p->image.type) } };
	registry_send_start(&p->manifest);
}

static void next_uploads(struct pusher *p)
{
	while (p->next < p->count && p->under_way < LIMIT_REGISTRY_DOWNLOADS) {
		p->under_way++;
		upload_go(&p->uploads[p->next++], UPLOAD_LOOK);
	}
	if (p->under_way == 0)
		send_manifest(p);
}

/* ---- preparation ---- */

/* Maps layer digests to other repositories of this registry that are known to have them. */
static void find_elsewhere(struct pusher *p, const char *store, struct map *out)
{
	struct image_entry *all;
	size_t count = image_store_list(p->arena, store, &all);
	const struct registry_ref *own = &p->registry->ref;
	struct registry_ref ref;
	struct image_manifest m;
	struct str text;
	struct err ignored = { 0 };
	for (size_t i = 0; i < count; i++) {
		if (!all[i].image.manifest || registry_ref_split(p->arena, all[i].ref, &ref, &ignored) != 0 || strcmp(ref.host, own->host) != 0 ||
		    strcmp(ref.repo, own->repo) == 0 || image_store_document(p->arena, store, all[i].image.manifest, &text, &ignored) != 0 ||
		    image_parse_manifest(p->arena, text, &m, &ignored) != 0)
			continue;
		for (size_t j = 0; j < m.layer_count; j++)
			(void)map_put_c(out, m.layers[j].digest, ref.repo);
	}
}

static int add_upload(struct pusher *p, const char *store, const struct image_blob *blob, const struct map *elsewhere, struct err *e)
{
	AUTO_FREE char *path = image_store_blob(store, blob->digest);
	for (size_t i = 0; i < p->count; i++)
		if (strcmp(p->uploads[i].blob->digest, blob->digest) == 0)
			return 0;
	int fd = open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
	if (fd < 0)
		return err_sys(e, "read '%s'", path);
	p->uploads[p->count++] = (struct blob_push){ .pusher = p, .blob = blob, .fd = fd, .elsewhere = map_find_c(elsewhere, blob->digest) };
	p->total += blob->size;
	return 0;
}

static int prepare(struct pusher *p, const dcos_ImageJob *job, struct registry_list *list, struct err *e)
{
	struct map elsewhere = { 0 };
	int rc = image_whole_find(p->arena, job->store, job->image, &p->image, e);
	if (rc == 0)
		rc = registry_open(p->arena, job, list, e);
	if (rc != 0)
		return rc;
	p->registry = &list->rows[list->count - 1];      /* the registry itself, not a mirror */
	if (p->registry->ref.pinned)
		return err_set(e, E_INVALID,
			       "cannot push '%s' by digest; give it a tag with `dcos-node image "
			       "tag`",
			       job->image);
	const struct image_manifest *m = &p->image.manifest;
	p->uploads = arena_array(p->arena, struct blob_push, m->layer_count + 1);
	find_elsewhere(p, job->store, &elsewhere);
	for (size_t i = 0; i < m->layer_count && rc == 0; i++)
		rc = add_upload(p, job->store, &m->layers[i], &elsewhere, e);
	if (rc == 0)
		rc = add_upload(p, job->store, &m->config, &elsewhere, e);
	map_fini(&elsewhere);
	return rc == 0 ? registry_be_nobody(e) : rc;
}

int image_push(struct arena *a, const struct push *push, struct image_whole *out, struct err *e)
{
	struct pusher p = { .push = push, .arena = a };
	struct registry_list list = { .count = 0 };
	AUTO_FD int store = image_store_enter(push->job->store, false, true, e);
	int rc = store < 0 ? e->code : prepare(&p, push->job, &list, e);
	if (rc != 0)
		return rc;
	p.loop = p.registry->loop = loop_new();
	next_uploads(&p);
	loop_run(p.loop);
	for (size_t i = 0; i < p.count; i++)
		(void)close(p.uploads[i].fd);
	*out = p.image;
	return p.err.code == 0 ? 0 : registry_failed(p.registry, &p.err, e);
}
