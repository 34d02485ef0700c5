/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Pulls an image, see pull.h. The child reports to its parent in lines: "total BYTES" once, "more
 * BYTES" periodically, "file" when a file is complete, "unchanged", "login FINGERPRINT", and
 * "failed CODE MESSAGE" on error. It reads certificates and credentials before dropping its privileges.
 *
 * A layer is verified when it is unpacked, by the digest of its contents, which the manifest pins
 * through the config. Its compressed bytes are hashed only if the store keeps them under that name.
 */
#include "roles/runtime/image/pull.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/inotify.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "net/base/file.h"
#include "net/limits.h"
#include "roles/runtime/image/loan.h"
#include "roles/runtime/image/offered.h"
#include "roles/runtime/image/peer_get.h"
#include "roles/runtime/image/registry.h"
#include "roles/runtime/image/registry_open.h"
#include "roles/runtime/image/tag_digest.h"

#define TELL_BYTES (256 * KIB)
#define SHARED_BYTES (256 * KIB)         /* a smaller layer is not worth waiting for another pull */

/* ---- the child process ---- */

struct puller;
struct fetched_layer {
	struct registry_get get;
	struct peer_get peers;
	struct puller *puller;
	const struct image_blob *blob;
	int fd;
};

struct puller {
	const dcos_ImageJob *job;
	struct arena arena;
	struct loop *loop;
	struct registry *registry;       /* the registry or mirror in use */
	int events, store;               /* pipe to the parent; store directory */
	int claims;                      /* see claim_layer */
	const char *stored;              /* see pull_start */
	struct image_manifest manifest;
	struct fetched_layer *layers;            /* the layers to download */
	size_t count, next, under_way;
	bool peers_too_slow;
	int64_t untold;                  /* bytes received but not yet reported */
	struct err err;
};

static void PRINTF(2, 3) tell(const struct puller *p, const char *fmt, ...)
{
	char line[1024];
	va_list ap;
	va_start(ap, fmt);
	int n = vsnprintf(line, sizeof(line), fmt, ap);
	va_end(ap);
	/* fails only if the parent died, which kills us too */
	(void)!write(p->events, line, MIN((size_t)n, sizeof(line) - 1));
}

static char *blob_path(struct puller *p, const char *digest) { return arena_printf(&p->arena, "blobs/sha256/%s", digest); }

static int put_file(struct puller *p, const char *path, struct str text, struct err *e)
{
	const char *part = arena_printf(&p->arena, "%s.part", path);
	int rc = file_replace(part, path, 0600, text, e);
	if (rc == 0)
		tell(p, "file\n");
	return rc;
}

/* ---- documents, fetched sequentially ---- */

struct fetched_document {
	struct registry_get get;
	struct buf text;
};

static int document_piece(struct registry_get *g, struct str piece, struct err *e)
{
	struct fetched_document *d = container_of(g, struct fetched_document, get);
	return buf_str(&d->text, piece)
		       ? 0
		       : err_set(e, E_TOOBIG,
				 "a manifest or config of the image is larger than %d bytes",
				 LIMIT_IMAGE_JSON_BYTES);
}

static void document_done(struct registry_get *g) { loop_stop(g->registry->loop); }

/* Fetches a document into the arena. digest: the expected one, or "" to have it filled in. */
static int get_document(struct puller *p, const char *kind, const char *name, char digest[IMAGE_DIGEST_SIZE], struct str *out, struct err *e)
{
	struct fetched_document d = { .text = { .max = LIMIT_IMAGE_JSON_BYTES + 1 } };
	uint8_t sum[32];
	d.get = (struct registry_get){ .registry = p->registry, .path = arena_printf(&p->arena, "%s/%s", kind, name),
				       .accept = strcmp(kind, "manifests") == 0 ? MANIFEST_TYPES : NULL, .digest = digest[0] ? digest : NULL,
				       .bytes_max = LIMIT_IMAGE_JSON_BYTES, .piece = document_piece, .done = document_done };
	registry_get_start(&d.get);
	loop_run(p->loop);
	*out = str_of(arena_str(&p->arena, buf_view(&d.text)));
	buf_fini(&d.text);
	if (d.get.err.code != 0) {
		*e = d.get.err;
		return e->code;
	}
	sha256(out->p, out->len, sum);
	hex_encode(sum, sizeof(sum), digest);
	return put_file(p, blob_path(p, digest), *out, e);
}

static int get_blob_document(struct puller *p, const char *kind, struct image_blob *blob, struct str *out, struct err *e)
{
	return get_document(p, kind, arena_printf(&p->arena, "sha256:%s", blob->digest), blob->digest, out, e);
}

static int write_index(struct puller *p, const char *digest, size_t size, struct err *e)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	jw_obj(&w, NULL);
	jw_int(&w, "schemaVersion", 2);
	jw_arr(&w, "manifests");
	jw_obj(&w, NULL);
	jw_str(&w, "digest", arena_printf(&p->arena, "sha256:%s", digest));
	jw_int(&w, "size", (int64_t)size);
	jw_obj(&w, "annotations");
	jw_str(&w, "org.opencontainers.image.ref.name", p->job->image);
	jw_end(&w);
	jw_end(&w);
	jw_end(&w);
	jw_end(&w);
	return put_file(p, "index.json", buf_view(&out), e);
}

/* Whether the layer is already stored or queued, so that it need not be downloaded. */
static bool is_known(const struct puller *p, const char *digest, const char *diff_id)
{
	AUTO_FREE char *layer = xasprintf("layers/%.*s", IMAGE_LAYER_NAME_LEN, diff_id);
	AUTO_FREE char *blob = xasprintf("blobs/%s", digest);
	bool known = faccessat(p->store, layer, F_OK, 0) == 0 && (!p->job->keep || faccessat(p->store, blob, F_OK, 0) == 0);
	for (size_t i = 0; i < p->count; i++)
		known = known || strcmp(p->layers[i].blob->digest, digest) == 0;
	return known;
}

/* Asks by HEAD, which does not count against Docker Hub's rate limit. Returns 1 if so. */
static int is_unchanged(struct puller *p, struct err *e)
{
	struct registry_get get = { .registry = p->registry, .head = true, .accept = MANIFEST_TYPES, .done = document_done,
				    .path = arena_printf(&p->arena, "manifests/%s", p->registry->ref.version) };
	registry_get_start(&get);
	loop_run(p->loop);
	if (!p->registry->reached)
		return err_set(e, get.err.code, "%s", get.err.text);
	return get.err.code == 0 && cstr_eq(get.named_digest, p->stored);
}

/*
 * Whether this pull has to download the layer. A lock on one byte of a file tells other pulls from
 * the same registry, until the parent has unpacked the image. A pull waits only while it has no
 * lock, which rules out deadlocks. If locking fails, the layer is merely downloaded twice.
 */
static bool claim_layer(struct puller *p, const struct image_blob *layer, const char *diff_id, bool *has_lock)
{
	const char *key = arena_printf(&p->arena, "%s %s", p->registry->host, diff_id);
	uint8_t sum[32];
	uint32_t at;
	if (is_known(p, layer->digest, diff_id))
		return false;
	sha256(key, strlen(key), sum);
	memcpy(&at, sum, sizeof(at));
	struct flock lock = { .l_type = F_WRLCK, .l_start = at, .l_len = 1 };
	if (layer->size < SHARED_BYTES || fcntl(p->claims, *has_lock ? F_OFD_SETLK : F_OFD_SETLKW, &lock) != 0)
		return true;
	if (is_known(p, layer->digest, diff_id)) {
		lock.l_type = F_UNLCK;
		(void)fcntl(p->claims, F_OFD_SETLK, &lock);
		return false;
	}
	*has_lock = true;
	return true;
}

/* Fetches manifest and config, picking this platform from a multi-platform image. */
static int get_documents(struct puller *p, struct err *e)
{
	const struct registry_ref *ref = &p->registry->ref;
	char top[IMAGE_DIGEST_SIZE] = "";
	struct str text, config_text;
	struct image_blob blob = { .path = NULL };
	struct image_config config;
	struct err no_index = { 0 };
	if (ref->pinned)
		memcpy(top, ref->version + strlen("sha256:"), IMAGE_DIGEST_SIZE);
	int rc = get_document(p, "manifests", ref->version, top, &text, e);
	size_t size = text.len;
	for (int depth = 0; rc == 0 && depth < IMAGE_INDEXES && image_parse_index(&p->arena, text, NULL, &blob, &no_index) == 0; depth++)
		rc = get_blob_document(p, "manifests", &blob, &text, e);
	if (rc == 0 && no_index.code == E_NOTFOUND)
		return err_set(e, E_NOTFOUND, "the image is not available for linux/amd64");
	if (rc == 0)
		rc = image_parse_manifest(&p->arena, text, &p->manifest, e);
	if (rc == 0)
		rc = get_blob_document(p, "blobs", &p->manifest.config, &config_text, e);
	if (rc == 0)
		rc = image_parse_config(&p->arena, config_text, &config, e);
	if (rc == 0 && config.diff_ids.count != p->manifest.layer_count)
		rc = err_set(e, E_CORRUPT,
			     "the image's manifest lists %zu layers, but its config %zu",
			     p->manifest.layer_count, config.diff_ids.count);
	if (rc != 0)
		return rc;
	p->layers = arena_array(&p->arena, struct fetched_layer, p->manifest.layer_count + 1);
	int64_t total = 0;
	bool has_lock = false;
	for (size_t i = 0; i < p->manifest.layer_count; i++) {
		const struct image_blob *layer = &p->manifest.layers[i];
		if (!claim_layer(p, layer, config.diff_ids.rows[i], &has_lock))
			continue;
		p->layers[p->count++] = (struct fetched_layer){ .puller = p, .blob = layer, .fd = -1 };
		total += layer->size;
	}
	tell(p, "login %s\n", p->registry->authorization ? loan_fingerprint(p->registry) : "");
	tell(p, "total %lld\n", (long long)total);
	return write_index(p, top, size, e);
}

/* ---- layers, fetched concurrently, lowest first ---- */

static void next_layers(struct puller *p);

static void told_bytes(struct puller *p, int64_t least)
{
	if (p->untold < least)
		return;
	tell(p, "more %lld\n", (long long)p->untold);
	p->untold = 0;
}

static int layer_piece(struct registry_get *g, struct str piece, struct err *e)
{
	struct fetched_layer *l = container_of(g, struct fetched_layer, get);
	l->puller->untold += (int64_t)piece.len;
	told_bytes(l->puller, TELL_BYTES);
	return file_write_all(l->fd, piece) != 0 ? err_sys(e, "write a layer") : 0;
}

static void layer_done(struct registry_get *g)
{
	struct fetched_layer *l = container_of(g, struct fetched_layer, get);
	struct puller *p = l->puller;
	const char *path = blob_path(p, l->blob->digest);
	if (g->err.code == 0)
		(void)fchmod(l->fd, OFFERED_WHOLE);
	(void)close(MOVE_FD(l->fd));
	p->under_way--;
	told_bytes(p, 1);
	if (g->err.code == 0 && rename(arena_printf(&p->arena, "%s.part", path), path) != 0)
		(void)err_sys(&g->err, "rename a downloaded layer");
	if (g->err.code != 0) {
		p->err = g->err;
		p->registry = g->registry;
		loop_stop(p->loop);
		return;
	}
	tell(p, "file\n");
	next_layers(p);
}

static void download(struct puller *p, struct fetched_layer *l, const char *file)
{
	const dcos_ImageJob *job = p->job;
	l->peers = (struct peer_get){ .job = job, .get = &l->get, .too_slow = &p->peers_too_slow };
	if (job->agent_ip && l->blob->size > 0 && !registry_leads_to_own(p->registry->host, job->own_registry, job->masters))
		peer_get_start(&l->peers, file);
	else
		registry_get_start(&l->get);
}

static void next_layers(struct puller *p)
{
	while (p->next < p->count && p->under_way < LIMIT_REGISTRY_DOWNLOADS && p->err.code == 0) {
		struct fetched_layer *l = &p->layers[p->next++];
		const char *digest = l->blob->digest;
		const char *file = arena_printf(&p->arena, "%s.part", blob_path(p, digest));
		l->fd = open(file, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
		if (l->fd < 0) {
			(void)err_sys(&p->err, "write a layer");
			break;
		}
		tell(p, "begun\n");
		p->under_way++;
		l->get = (struct registry_get){ .registry = p->registry, .path = arena_printf(&p->arena, "blobs/sha256:%s", digest),
						.digest = p->job->keep ? digest : NULL,
						.bytes_max = l->blob->size > 0 ? l->blob->size : LIMIT_IMAGE_BYTES,
						.anywhere = true, .piece = layer_piece, .done = layer_done };
		download(p, l, file);
	}
	if (p->under_way == 0 || p->err.code != 0)
		loop_stop(p->loop);
}

/* ---- the child's main function ---- */

static int prepare(struct puller *p, const char *dir, struct registry_list *list, struct err *e)
{
	p->store = open(p->job->store, O_PATH | O_DIRECTORY | O_CLOEXEC);
	if (p->store < 0)
		return err_sys(e, "open '%s'", p->job->store);
	int rc = registry_enter_network(&p->arena, p->job, e);
	if (rc == 0)
		/* before chdir: its paths may be relative */
		rc = registry_open(&p->arena, p->job, list, e);
	if (rc == 0 && chdir(dir) != 0)
		rc = err_sys(e, "enter '%s'", dir);
	if (rc == 0 && geteuid() == 0 && chown(".", REGISTRY_NOBODY, REGISTRY_NOBODY) != 0)
		rc = err_sys(e, "change the owner of '%s'", dir);
	if (rc == 0)
		rc = registry_be_nobody(e);
	if (rc == 0 && (mkdir("blobs", 0700) != 0 || mkdir("blobs/sha256", 0700) != 0))
		rc = err_sys(e, "create directories below '%s'", dir);
	return rc;
}

static int pull_all(struct puller *p, struct registry_list *list, struct err *e)
{
	int rc = E_NOTFOUND;
	p->loop = loop_new();
	for (size_t i = 0; i < list->count; i++) {
		list->rows[i].loop = p->loop;
		list->rows[i].arena = &p->arena;
		list->rows[i].next = i + 1 < list->count ? &list->rows[i + 1] : NULL;
	}
	for (size_t i = 0; i < list->count && rc != 0; i++) {        /* mirrors, then the registry itself */
		*e = (struct err){ 0 };
		p->registry = &list->rows[i];
		rc = p->stored ? is_unchanged(p, e) : 0;
		if (rc == 1) {
			tell(p, "unchanged\n");
			return 0;
		}
		if (rc == 0)
			rc = get_documents(p, e);
		if (rc != 0)
			(void)registry_failed(p->registry, e, e);
	}
	if (rc != 0 || p->count == 0)
		return rc;
	next_layers(p);
	loop_run(p->loop);
	return p->err.code == 0 ? 0 : registry_failed(p->registry, &p->err, e);
}

[[noreturn]] static void pull_main(const dcos_ImageJob *job, const char *dir, const char *stored, int claims, int events)
{
	struct puller p = { .job = job, .arena = ARENA_INIT, .events = events, .claims = claims, .stored = stored };
	struct registry_list list = { .count = 0 };
	struct err e = { 0 };
	(void)signal(SIGPIPE, SIG_IGN);
	int rc = prepare(&p, dir, &list, &e);
	(void)prctl(PR_SET_PDEATHSIG, SIGKILL);      /* dropping privileges cleared it */
	if (rc == 0)
		rc = pull_all(&p, &list, &e);
	if (rc != 0)
		tell(&p, "failed %d %s\n", rc, e.text);
	_exit(rc == 0 ? 0 : 1);
}

/* ---- the parent's side ---- */

struct pull {
	char *dir;
	pid_t pid;                       /* 0: it has exited */
	int status, claims;
	bool needless;
	char *login;                     /* NULL: not told yet */
	FILE *events;
	int64_t bytes, total;
	pull_progress *progress;
};

int pull_start(const dcos_ImageJob *job, const char *dir, const char *stored, pull_progress *progress, struct pull **out, struct err *e)
{
	AUTO_FREE char *lock = xasprintf("%s/layers.lock", job->store);
	AUTO_FD int claims = open(lock, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	int ends[2];
	if (pipe2(ends, O_CLOEXEC) != 0)
		return err_sys(e, "open a pipe");
	pid_t pid = fork();
	if (pid == 0)
		pull_main(job, dir, stored, claims, ends[1]);
	(void)close(ends[1]);
	if (pid < 0) {
		(void)close(ends[0]);
		return err_sys(e, "start a process to pull the image");
	}
	struct pull *p = xcalloc(1, sizeof(*p));
	*p = (struct pull){ .dir = xstrdup(dir), .pid = pid, .events = fdopen(ends[0], "r"), .progress = progress };
	p->claims = MOVE_FD(claims);
	*out = p;
	if (!p->events)
		return err_sys(e, "open a pipe");
	/* unbuffered, so that poll() sees all pending data */
	(void)setvbuf(p->events, NULL, _IONBF, 0);
	return 0;
}

static int heard(struct pull *p, const char *line, struct err *e)
{
	long long n;
	int code, at = 0;
	if (sscanf(line, "failed %d %n", &code, &at) == 1 && at > 0)
		return err_set(e, code < 0 ? code : E_IO, "%.*s", (int)strcspn(line + at, "\n"), line + at);
	if (cstr_starts(line, "login ")) {
		free(p->login);
		p->login = str_dup(str_from(str_n(line, strcspn(line, "\n")), strlen("login ")));
	}
	p->needless |= cstr_eq(line, "unchanged\n");
	if (sscanf(line, "total %lld", &n) == 1)
		p->total = n;
	else if (sscanf(line, "more %lld", &n) == 1)
		p->bytes += n;
	else
		return 0;
	p->progress(p->bytes, p->total);
	return 0;
}

static bool is_there(const struct pull *p, const char *path, const char *ending)
{
	AUTO_FREE char *full = xasprintf("%s/%s%s", p->dir, path, ending);
	return access(full, F_OK) == 0;
}

bool pull_is_needless(const struct pull *p) { return p->needless; }

const char *pull_login(struct pull *p)
{
	while (!p->login && pull_hear(p, &(struct err){ 0 }) == 0)
		;
	return p->login;
}

bool pull_used_peers(const struct pull *p) { return is_there(p, PEER_GET_MARK, ""); }

int pull_fd(const struct pull *p) { return fileno(p->events); }

int pull_hear(struct pull *p, struct err *e)
{
	char line[1100];
	if (fgets(line, sizeof(line), p->events))
		return heard(p, line, e);
	if (p->pid > 0 && waitpid(p->pid, &p->status, 0) == p->pid)
		p->pid = 0;
	return p->pid == 0 && p->status == 0 ? 1 : err_set(e, E_IO, "the process that pulled the image has died");
}

int pull_wait(struct pull *p, const char *path, struct err *e)
{
	int rc = 0;
	while (rc == 0 && !is_there(p, path, ""))
		rc = pull_hear(p, e);
	return rc <= 0 || is_there(p, path, "")
		       ? MIN(rc, 0)
		       : err_set(e, E_IO, "the pull did not deliver '%s'", path);
}

static void close_tail(struct pull_tail *t)
{
	if (t->fd >= 0)
		(void)close(t->fd);
	if (t->notify >= 0)
		(void)close(t->notify);
	free(MOVE(t->path));
}

/* ---- reading files during their download ---- */

bool pull_has_begun(const struct pull *p, const char *path) { return is_there(p, path, ".part") || is_there(p, path, ""); }

int pull_tail_open(struct pull_tail *t, const struct pull *p, const char *path, struct err *e)
{
	char self[64];
	*t = (struct pull_tail){ .path = xasprintf("%s/%s", p->dir, path), .notify = inotify_init1(IN_CLOEXEC) };
	AUTO_FREE char *part = xasprintf("%s.part", t->path);
	t->fd = open(part, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
	if (t->fd < 0)                   /* it was completed meanwhile */
		t->fd = open(t->path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
	(void)snprintf(self, sizeof(self), "/proc/self/fd/%d", t->fd);       /* works even after a rename */
	if (t->fd >= 0 && t->notify >= 0 && inotify_add_watch(t->notify, self, IN_MODIFY | IN_MOVE_SELF) >= 0)
		return 0;
	(void)err_sys(e, "open '%s'", t->path);
	close_tail(t);
	return e->code;
}

int pull_tail_more(struct pull_tail *t, struct err *e)
{
	char events[4096];
	if (access(t->path, F_OK) == 0)
		return 0;
	return read(t->notify, events, sizeof(events)) > 0 ? 1 : err_sys(e, "wait for more of '%s'", t->path);
}

void pull_end(struct pull *p)
{
	if (!p)
		return;
	if (p->pid > 0) {
		(void)kill(p->pid, SIGKILL);
		(void)waitpid(p->pid, NULL, 0);
	}
	if (p->events)
		(void)fclose(p->events);
	if (p->claims >= 0)
		(void)close(p->claims);
	free(p->dir);
	free(p->login);
	free(p);
}
