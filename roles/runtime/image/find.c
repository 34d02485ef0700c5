/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds an image and unpacks it. Searches directories for OCI layouts and archives that contain it,
 * or reads the layout that a pull is writing (pull.h), unpacking layers as they arrive. Verifies
 * all digests and unpacks only the layers that the store lacks. Archives are extracted to
 * <store>/staging.<pid>/, which is removed afterwards.
 */
#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>

#include "net/limits.h"
#include "net/tls/tls.h"
#include "roles/runtime/host/dir_tree.h"
#include "roles/node/node.h"
#include "roles/runtime/container/paths.h"
#include "roles/runtime/image/documents.h"
#include "roles/runtime/image/layers.h"
#include "roles/runtime/image/pull.h"
#include "roles/runtime/image/unpack.h"
#include "roles/runtime/host/read.h"

struct finder {
	struct arena *arena;
	struct image_place at;
	const char *ref;
	char *staging;
	size_t seen;             /* number of layouts and archives examined */
	struct image *out;
	char *source;            /* path whose mtime and size detect changes, or the manifest's "sha256:…" */
};

/* ---- files of a layout ---- */

static int corrupt(const char *path, const char *digest, struct err *e)
{
	return err_set(e, E_CORRUPT, "'%s' does not match its digest: its sha256 is %s", path, digest);
}

/* Reads a blob and verifies the bytes read, not the file, which another process may change. */
static int read_blob(const char *dir, const struct image_blob *blob, struct buf *out, struct err *e)
{
	AUTO_FREE char *path = xasprintf("%s/%s", dir, blob->path);
	uint8_t sum[32];
	char digest[65];
	int rc = read_path(path, LIMIT_IMAGE_JSON_BYTES, out, e);
	if (rc != 0 || !blob->digest[0])
		return rc;
	sha256(out->data, out->len, sum);
	hex_encode(sum, sizeof(sum), digest);
	return strcmp(digest, blob->digest) == 0 ? 0 : corrupt(path, digest, e);
}

/* ---- layers ---- */

/* Stores the original layer blob, for pushing and saving the image. */
static int keep_layer(struct finder *f, struct image_blob *blob, const char *path, struct err *e)
{
	AUTO_FREE char *kept = blob->digest[0] ? image_store_blob(f->at.store, blob->digest) : NULL;
	struct stat st;
	int rc = 0;
	if (kept && stat(kept, &st) == 0) {
		blob->size = st.st_size;
		return 0;
	}
	if (f->at.pull)
		rc = pull_wait(f->at.pull, blob->path, e);
	if (rc == 0 && !blob->digest[0])
		rc = unpack_digest(path, blob->digest, e);
	if (rc == 0 && stat(path, &st) != 0)
		rc = err_sys(e, "stat '%s'", path);
	if (rc != 0)
		return rc;
	blob->size = st.st_size;
	blob->type = blob->type ? blob->type : (char *)documents_layer_type(path);
	return image_store_keep(f->at.store, path, blob->digest, f->at.ours, e);
}

/* Unpacks, concurrently, the layers that the store lacks. */
static int make_layers(struct finder *f, struct image_manifest *m, struct err *e)
{
	struct image_strings *layers = &f->out->layers;
	AUTO_FREE struct layer_job *jobs = xcalloc(m->layer_count + 1, sizeof(*jobs));
	size_t count = 0;
	for (size_t i = 0; i < m->layer_count; i++) {
		const char *diff_id = f->out->config.diff_ids.rows[i];
		layers->rows[i] = image_store_layer(f->arena, f->at.store, diff_id);
		bool known = access(layers->rows[i], F_OK) == 0;
		for (size_t j = 0; j < i; j++)
			known = known || strcmp(layers->rows[j], layers->rows[i]) == 0;
		if (!known)
			jobs[count++] = (struct layer_job){ .blob = &m->layers[i], .diff_id = diff_id, .layers = layers->rows, .index = i };
	}
	return layers_unpack(&f->at, jobs, count, e);
}

/* An image without layers runs on an empty one, because no layers would mean the host's root. */
static int add_empty_layer(struct finder *f, struct err *e)
{
	static const char of_nothing[] = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";
	char *layer = image_store_layer(f->arena, f->at.store, of_nothing);
	f->out->layers.rows[f->out->layers.count++] = layer;
	return node_mkdirs(layer, 0755, e);
}

static int take_layers(struct finder *f, struct image_manifest *m, struct err *e)
{
	struct image_strings *layers = &f->out->layers;
	bool packed = f->at.keep && access(arena_printf(f->arena, "%s/" IMAGE_STORE_PACKED, f->at.store), F_OK) == 0;
	*layers = (struct image_strings){ arena_array(f->arena, char *, m->layer_count + 1), m->layer_count };
	if (m->layer_count == 0)
		return add_empty_layer(f, e);
	int rc = packed ? 0 : make_layers(f, m, e);
	for (size_t i = 0; i < m->layer_count && rc == 0 && f->at.keep; i++) {
		AUTO_FREE char *path = xasprintf("%s/%s", f->at.dir, m->layers[i].path);
		rc = keep_layer(f, &m->layers[i], path, e);
		AUTO_FREE char *blob = packed ? image_store_blob(f->at.store, m->layers[i].digest) : NULL;
		if (blob)
			layers->rows[i] = arena_strdup(f->arena, blob);
	}
	return rc;
}

/* Stores config and manifest. manifest: the original; p NULL: generate an OCI manifest. */
static int keep_documents(struct finder *f, struct image_manifest *m, struct str config, struct str manifest, struct err *e)
{
	AUTO_BUF struct buf made = BUF_INIT;
	char digest[IMAGE_DIGEST_SIZE];
	int rc = image_store_keep_text(f->at.store, config, m->config.digest, e);
	m->config.size = (int64_t)config.len;
	if (!manifest.p) {
		documents_manifest(&made, m);
		manifest = buf_view(&made);
	}
	if (rc == 0)
		rc = image_store_keep_text(f->at.store, manifest, digest, e);
	f->out->manifest = arena_strdup(f->arena, digest);
	return rc;
}

/* Resolves layer symlinks within the layout. `docker save` writes repeated layers as symlinks. */
static void follow_layers(const struct finder *f, struct image_manifest *m)
{
	AUTO_FD int dir_fd = open(f->at.dir, O_PATH | O_DIRECTORY | O_CLOEXEC);
	char dir[PATH_MAX], file[PATH_MAX], link[64];
	if (dir_fd < 0 || f->at.pull || !realpath(f->at.dir, dir))
		return;
	for (size_t i = 0; i < m->layer_count; i++) {
		AUTO_FD int fd = paths_open(dir_fd, m->layers[i].path, O_PATH);
		(void)snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
		ssize_t n = fd < 0 ? -1 : readlink(link, file, sizeof(file) - 1);
		if (n > (ssize_t)strlen(dir) && strncmp(file, dir, strlen(dir)) == 0)
			m->layers[i].path = arena_printf(f->arena, "%.*s", (int)((size_t)n - strlen(dir) - 1), file + strlen(dir) + 1);
	}
}

static int use_manifest(struct finder *f, struct image_manifest *m, struct str manifest, struct err *e)
{
	AUTO_BUF struct buf json = BUF_INIT;
	int rc = read_blob(f->at.dir, &m->config, &json, e);
	if (rc == 0)
		rc = image_parse_config(f->arena, buf_view(&json), &f->out->config, e);
	if (rc == 0 && f->out->config.diff_ids.count != m->layer_count)
		rc = err_set(e, E_CORRUPT,
			     "image '%s' is inconsistent: its manifest lists %zu layers and its "
			     "config %zu",
			     f->ref, m->layer_count, f->out->config.diff_ids.count);
	follow_layers(f, m);
	if (rc == 0)
		rc = take_layers(f, m, e);
	return rc == 0 && f->at.keep ? keep_documents(f, m, buf_view(&json), manifest, e) : rc;
}

/* ---- layouts and archives ---- */

/* Follows an index to a manifest through nested indexes (per platform, or added by tools). */
static int use_index(struct finder *f, struct str index, struct err *e)
{
	struct image_manifest m = { 0 };
	struct image_blob blob = { .path = NULL };
	struct err nested = { 0 };
	int rc = image_parse_index(f->arena, index, f->ref, &blob, e);
	const char *pinned = strstr(f->ref, "@sha256:");
	if (rc == 0 && pinned && strcmp(pinned + strlen("@sha256:"), blob.digest) != 0)
		return err_set(e, E_CORRUPT,
			       "image '%s' was requested by digest, but the image found has %s",
			       f->ref, blob.digest);
	f->source = arena_printf(f->arena, "sha256:%s", blob.digest);
	for (int depth = 0; rc == 0 && depth < IMAGE_INDEXES; depth++) {
		AUTO_BUF struct buf json = BUF_INIT;
		rc = read_blob(f->at.dir, &blob, &json, e);
		if (rc != 0)
			return rc;
		if (image_parse_index(f->arena, buf_view(&json), NULL, &blob, &nested) == 0)
			continue;
		rc = image_parse_manifest(f->arena, buf_view(&json), &m, e);
		return rc != 0 ? rc : use_manifest(f, &m, buf_view(&json), e);
	}
	return rc != 0 ? rc : err_set(e, E_CORRUPT, "the index of '%s' does not refer to a manifest", f->ref);
}

/* Imports the image from the layout. E_NOTFOUND: it is not here; keep searching. */
static int use_layout(struct finder *f, struct err *e)
{
	AUTO_FREE char *index = xasprintf("%s/index.json", f->at.dir);
	AUTO_FREE char *docker = xasprintf("%s/manifest.json", f->at.dir);
	struct image_manifest m = { 0 };
	AUTO_BUF struct buf json = BUF_INIT;
	int rc = E_NOTFOUND;
	if (access(index, F_OK) == 0) {
		rc = read_path(index, LIMIT_IMAGE_JSON_BYTES, &json, e);
		if (rc == 0)
			rc = use_index(f, buf_view(&json), e);
	}
	if (rc != E_NOTFOUND || access(docker, F_OK) != 0)
		return rc;
	buf_reset(&json);
	rc = read_path(docker, LIMIT_IMAGE_JSON_BYTES, &json, e);
	if (rc == 0)
		rc = image_parse_docker(f->arena, buf_view(&json), f->ref, &m, e);
	return rc != 0 ? rc : use_manifest(f, &m, str_n(NULL, 0), e);
}

/* Checks that the archive lists the image, before going to the cost of extracting it. */
static int named_in(struct finder *f, const char *archive, struct err *e)
{
	AUTO_BUF struct buf json = BUF_INIT;
	struct image_manifest m = { 0 };
	struct image_blob blob = { .path = NULL };
	int rc = unpack_member(archive, "manifest.json", LIMIT_IMAGE_JSON_BYTES, &json, e);
	if (rc == 0)
		rc = image_parse_docker(f->arena, buf_view(&json), f->ref, &m, e);
	if (rc != E_NOTFOUND)
		return rc;
	buf_reset(&json);
	rc = unpack_member(archive, "index.json", LIMIT_IMAGE_JSON_BYTES, &json, e);
	return rc != 0 ? rc : image_parse_index(f->arena, buf_view(&json), f->ref, &blob, e);
}

static int use_archive(struct finder *f, const char *archive, struct err *e)
{
	int rc = named_in(f, archive, e);
	if (rc == 0)
		rc = node_mkdirs(f->staging, 0700, e);
	if (rc == 0)
		rc = unpack_all(archive, f->staging, e);
	if (rc != 0)
		return rc;
	f->at.dir = f->staging;
	f->at.ours = true;
	return use_layout(f, e);
}

static bool is_archive(const char *name)
{
	static const char *const ends[] = { ".tar", ".tar.gz", ".tgz", ".tar.zst", ".oci" };
	for (size_t i = 0; i < ARRAY_LEN(ends); i++)
		if (str_ends(str_of(name), str_of(ends[i])))
			return true;
	return false;
}

static int look_at(struct finder *f, const char *path, bool is_dir, struct err *e)
{
	AUTO_FREE char *index = xasprintf("%s/index.json", path);
	AUTO_FREE char *docker = xasprintf("%s/manifest.json", path);
	bool layout = is_dir && (access(index, F_OK) == 0 || access(docker, F_OK) == 0);
	if (!layout && (is_dir || !is_archive(path)))
		return E_NOTFOUND;
	f->seen++;
	const char *stamp = !layout ? path : access(index, F_OK) == 0 ? index : docker;
	f->at.dir = path;
	f->at.ours = false;
	int rc = layout ? use_layout(f, e) : use_archive(f, path, e);
	if (rc == 0)
		f->source = arena_strdup(f->arena, stamp);
	return rc;
}

/* Searches a directory. A damaged archive is reported only if no other one has the image. */
static int search_dir(struct finder *f, const char *dir, struct err *broken, struct err *e)
{
	DIR *d;
	struct dirent *de;
	int rc = look_at(f, dir, true, e);
	if (rc != E_NOTFOUND)
		return rc;
	d = opendir(dir);
	while (d && rc != 0 && (de = readdir(d))) {
		struct stat st;
		AUTO_FREE char *path = xasprintf("%s/%s", dir, de->d_name);
		if (de->d_name[0] == '.' || stat(path, &st) != 0)
			continue;
		*e = (struct err){ 0 };
		rc = look_at(f, path, S_ISDIR(st.st_mode), e);
		if (rc != 0 && rc != E_NOTFOUND)
			*broken = *e;
	}
	if (d)
		(void)closedir(d);
	return rc == 0 ? 0 : E_NOTFOUND;
}

static int search(struct finder *f, const char *dirs, struct err *e)
{
	struct err broken = { 0 };
	struct str rest = str_of(dirs);
	AUTO_BUF struct buf where = BUF_INIT;
	int rc = E_NOTFOUND;
	while (rest.p && rc != 0) {
		struct str one = str_trim(str_cut(&rest, '\n'));
		AUTO_FREE char *dir = str_dup(one);
		if (one.len == 0)
			continue;
		buf_printf(&where, "%s'%s'", where.len ? ", " : "", dir);
		rc = search_dir(f, dir, &broken, e);
	}
	if (rc == 0)
		return 0;
	if (broken.code != 0)
		return err_set(e, broken.code, "image '%s' cannot be used: %.300s", f->ref, broken.text);
	if (where.len == 0)
		return err_set(e, E_NOTFOUND, "image '%s' is not built in, and no --image-dir is set", f->ref);
	return err_set(e, E_NOTFOUND,
		       "image '%s' is neither built in nor in %s (searched %zu archives and "
		       "layouts)",
		       f->ref, buf_cstr(&where), f->seen);
}

int image_find(struct arena *a, const char *dirs, const struct image_place *to, const char *ref, struct image *out, char **out_source,
	       struct err *e)
{
	struct finder f = { .arena = a, .at = *to, .ref = ref, .out = out };
	struct err ignored = { 0 };
	*out = (struct image){ .program = NULL };
	f.staging = arena_printf(a, "%s/staging.%d", to->store, (int)getpid());
	int rc = search(&f, dirs, e);
	(void)dir_tree_remove(f.staging, &ignored);
	*out_source = f.source;
	return rc;
}

int image_take(struct arena *a, const struct image_place *from, const char *ref, struct image *out, char **out_source, struct err *e)
{
	struct finder f = { .arena = a, .at = *from, .ref = ref, .out = out };
	*out = (struct image){ .program = NULL };
	int rc = from->pull ? pull_wait(from->pull, "index.json", e) : 0;
	if (rc == 0)
		rc = use_layout(&f, e);
	*out_source = f.source ? f.source : arena_printf(a, "sha256:%s", out->manifest ? out->manifest : "");
	return rc;
}
