/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Removes images from the store: one by name, all unused ones, or enough to free disk space. The
 * mount tables of all processes show which layers are in use. An image's name is removed before its
 * layers, so a crash leaves only unreferenced layers, which the next run removes.
 */
#include "roles/runtime/image/image.h"

#include <ctype.h>
#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "net/base/file.h"
#include "net/base/map.h"
#include "net/base/time.h"
#include "net/limits.h"
#include "roles/runtime/host/read.h"
#include "roles/runtime/host/dir_tree.h"
#include "roles/node/node.h"
#include "roles/node/own_registry.h"
#include "roles/runtime/image/offered.h"

#define MOUNTINFO_BYTES_MAX (64 * MIB)
#define HELD "held"                      /* subdirectory with one file per image_store_hold */
#define HELD_BYTES_MAX (64 * KIB)
#define RELEASES_KEPT 5                  /* unpacked images of one service */
#define RELEASE_UNUSED_US (30 * DAY)

/* ---- layers in use ---- */

struct mounted {
	struct map layers;               /* by name */
	struct map stacks;               /* "highest:…:lowest" of whole roots */
	struct map seen;                 /* mount namespaces already read */
};

static void mounted_fini(struct mounted *m)
{
	map_fini(&m->layers);
	map_fini(&m->stacks);
	map_fini(&m->seen);
}

/* Collects layer names from a mountinfo line: runs of exactly IMAGE_LAYER_NAME_LEN hex digits. */
static void read_mount(struct mounted *m, struct str line)
{
	AUTO_BUF struct buf stack = BUF_INIT;
	for (size_t at = 0, n; at < line.len; at += n + 1) {
		for (n = 0; at + n < line.len && isxdigit((unsigned char)line.p[at + n]); n++)
			;
		if (n != IMAGE_LAYER_NAME_LEN)
			continue;
		struct str name = str_n(line.p + at, n);
		(void)map_put(&m->layers, name, m);
		buf_printf(&stack, "%s" STR_FMT, stack.len ? ":" : "", STR_ARG(name));
	}
	if (stack.len > 0)
		(void)map_put(&m->stacks, buf_view(&stack), m);
}

/* Reads the mounts of every mount namespace once, since each container has its own. */
static void mounted_read(struct mounted *m)
{
	DIR *d = opendir("/proc");
	struct dirent *de;
	while (d && (de = readdir(d))) {
		AUTO_FREE char *ns = xasprintf("/proc/%s/ns/mnt", de->d_name);
		AUTO_FREE char *path = xasprintf("/proc/%s/mountinfo", de->d_name);
		AUTO_BUF struct buf text = BUF_INIT;
		struct err ignored = { 0 };
		char view[64];
		ssize_t n = isdigit((unsigned char)de->d_name[0]) ? readlink(ns, view, sizeof(view)) : -1;
		if (n <= 0 || map_put(&m->seen, str_n(view, (size_t)n), m) || read_path(path, MOUNTINFO_BYTES_MAX, &text, &ignored) != 0)
			continue;
		for (struct str rest = buf_view(&text); rest.p;)
			read_mount(m, str_cut(&rest, '\n'));
	}
	if (d)
		(void)closedir(d);
}

/* Adds the layers held by stopped containers, see image_store_hold. */
static void held_read(struct mounted *m, const char *store)
{
	AUTO_FREE char *dir = xasprintf("%s/" HELD, store);
	DIR *d = opendir(dir);
	struct dirent *de;
	while (d && (de = readdir(d))) {
		AUTO_FREE char *path = xasprintf("%s/%s", dir, de->d_name);
		AUTO_BUF struct buf text = BUF_INIT;
		struct err ignored = { 0 };
		if (de->d_name[0] == '.' || read_path(path, HELD_BYTES_MAX, &text, &ignored) != 0)
			continue;
		struct str rest = buf_view(&text);
		AUTO_FREE char *holder = str_dup(str_cut(&rest, '\n'));
		if (access(holder, F_OK) != 0)
			(void)unlink(path);
		else if (rest.p)
			read_mount(m, rest);
	}
	if (d)
		(void)closedir(d);
}

int image_store_hold(const char *store, const char *name, const char *path, const struct image *image, struct err *e)
{
	AUTO_FREE char *dir = xasprintf("%s/" HELD, store);
	AUTO_FREE char *file = xasprintf("%s/%s", dir, name), *next = xasprintf("%s/.%s", dir, name);
	AUTO_BUF struct buf text = BUF_INIT;
	(void)buf_printf(&text, "%s\n", path);
	for (size_t i = image->layers.count; i-- > 0;)
		(void)buf_printf(&text, "%s%s", strrchr(image->layers.rows[i], '/') + 1, i > 0 ? ":" : "\n");
	int rc = node_mkdirs(dir, 0755, e);
	return rc == 0 ? file_replace(next, file, 0644, buf_view(&text), e) : rc;
}

static const char *layer_name(const char *layer) { return strrchr(layer, '/') + 1; }

static bool is_used(const struct mounted *m, const struct image *image)
{
	AUTO_BUF struct buf stack = BUF_INIT;
	for (size_t i = image->layers.count; i-- > 0;)
		buf_printf(&stack, "%s%s", stack.len ? ":" : "", layer_name(image->layers.rows[i]));
	return map_find(&m->stacks, buf_view(&stack)) != NULL;
}

/* ---- unreferenced layers and blobs ---- */

/* Adds the digests of an image's manifest and of the blobs that it lists. */
static void add_blobs(struct map *wanted, const char *store, const struct image *image)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct image_manifest m;
	struct str text;
	struct err ignored = { 0 };
	if (!image->manifest)
		return;
	(void)map_put_c(wanted, image->manifest, wanted);
	if (image_store_document(&a, store, image->manifest, &text, &ignored) != 0 || image_parse_manifest(&a, text, &m, &ignored) != 0)
		return;
	(void)map_put_c(wanted, m.config.digest, wanted);
	for (size_t i = 0; i < m.layer_count; i++)
		(void)map_put_c(wanted, m.layers[i].digest, wanted);
}

static int drop_unwanted(const char *store, const char *what, const struct map *wanted, const struct map *mounted, int64_t *bytes, struct err *e)
{
	AUTO_FREE char *dir = xasprintf("%s/%s", store, what);
	DIR *d = opendir(dir);
	struct dirent *de;
	int rc = 0;
	while (d && rc == 0 && (de = readdir(d))) {
		AUTO_FREE char *path = xasprintf("%s/%s", dir, de->d_name);
		struct stat st;
		if (strchr(de->d_name, '.') || map_find_c(wanted, de->d_name) || map_find_c(mounted, de->d_name) || lstat(path, &st) != 0)
			continue;
		*bytes += S_ISDIR(st.st_mode) ? dir_tree_bytes(path) : st.st_size;
		rc = image_store_drop(store, what, de->d_name, e);
	}
	if (d)
		(void)closedir(d);
	return rc;
}

/* Removes unreferenced layers and blobs. Requires the store's exclusive lock. */
static int collect(const char *store, const struct mounted *m, int64_t *bytes, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct map layers = { 0 }, blobs = { 0 };
	struct image_entry *all;
	size_t count = image_store_list(&a, store, &all);
	for (size_t i = 0; i < count; i++) {
		add_blobs(&blobs, store, &all[i].image);
		for (size_t j = 0; j < all[i].image.layers.count; j++)
			(void)map_put_c(&layers, layer_name(all[i].image.layers.rows[j]), &layers);
	}
	(void)map_put_c(&blobs, OFFERED_NAME, &blobs);
	int rc = drop_unwanted(store, "layers", &layers, &m->layers, bytes, e);
	if (rc == 0)
		rc = drop_unwanted(store, "blobs", &blobs, &m->layers, bytes, e);
	map_fini(&layers);
	map_fini(&blobs);
	return rc;
}

/* ---- removing one image ---- */

static int forget(const char *store, const char *ref, struct err *e)
{
	AUTO_FREE char *path = image_store_ref(store, ref);
	AUTO_FREE char *lock = xasprintf("%s.lock", path);
	if (unlink(path) != 0)
		return err_sys(e, "remove '%s'", path);
	(void)unlink(lock);              /* safe under the store's exclusive lock */
	return 0;
}

int image_store_remove(struct arena *a, const char *store, const char *ref, struct err *e)
{
	struct image_entry *all;
	const struct image_entry *gone = NULL;
	struct mounted m = { .layers = { 0 } };
	int64_t bytes = 0;
	AUTO_FD int lock = image_store_enter(store, true, false, e);
	size_t count = lock < 0 ? 0 : image_store_list(a, store, &all);
	for (size_t i = 0; i < count; i++)
		if (strcmp(all[i].ref, ref) == 0)
			gone = &all[i];
	if (lock < 0)
		return e->code;
	if (!gone)
		return err_set(e, E_NOTFOUND, "no image '%s' in '%s'", ref, store);
	mounted_read(&m);
	held_read(&m, store);
	int rc = is_used(&m, &gone->image)
			 ? err_set(e, E_CONFLICT,
				   "image '%s' is used by a container; remove the container first",
				   ref)
			 : forget(store, ref, e);
	if (rc == 0)
		rc = collect(store, &m, &bytes, e);
	mounted_fini(&m);
	return rc;
}

/* ---- pruning ---- */

static bool is_kept(const char *keep, const char *ref)
{
	for (struct str rest = str_of(keep ? keep : ""); rest.p;)
		if (str_eq(str_cut(&rest, '\n'), str_of(ref)))
			return true;
	return false;
}

static bool is_short(const char *store, double headroom)
{
	struct statvfs s;
	return headroom > 0 && statvfs(store, &s) == 0 && (double)s.f_bavail < headroom * (double)s.f_blocks;
}

static int longest_unused_first(const void *a, const void *b)
{
	const struct image_entry *x = a, *y = b;
	return x->used_unix_s != y->used_unix_s ? (x->used_unix_s < y->used_unix_s ? -1 : 1) : strcmp(x->ref, y->ref);
}

/*
 * Each release of a project brings an image that is named by its digest in the cluster's registry,
 * which keeps it for as long as a rollback needs it. `later`: the images that were used after it.
 */
static bool is_superseded(const struct image_entry *image, const struct image_entry *later, size_t count)
{
	struct str rest = str_of(image->ref);
	const struct str repository = str_head(rest, (size_t)(str_find(rest, '@') + 1));
	AUTO_FREE char *host = str_dup(str_cut(&rest, '/'));
	size_t newer = 0;
	for (size_t i = 0; i < count; i++)
		newer += str_starts(str_of(later[i].ref), repository);
	return repository.len > 0 && registry_is_own(host) &&
	       (newer >= RELEASES_KEPT || time_unix_us() - image->used_unix_s * SEC > RELEASE_UNUSED_US);
}

/* Without the leader's list, every recent image that the masters may know by its digest counts. */
static bool is_pinned(const char *pins, const struct image_entry *image, bool is_old)
{
	return pins ? is_kept(pins, image->source) : !is_old && (image->is_pinned || strchr(image->ref, '@'));
}

static int prune(struct image_prune *p, const struct mounted *m, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct image_entry *all;
	p->bytes += offered_trim(p->store, p->all || is_short(p->store, p->headroom));
	int rc = collect(p->store, m, &p->bytes, e);
	size_t count = image_store_list(&a, p->store, &all);
	if (count > 0)
		qsort(all, count, sizeof(*all), longest_unused_first);
	for (size_t i = 0; i < count && rc == 0; i++) {
		const bool is_old = p->headroom > 0 && is_superseded(&all[i], all + i + 1, count - i - 1);
		const bool is_due = p->all || ((is_old || is_short(p->store, p->headroom)) && !is_pinned(p->pins, &all[i], is_old));
		if (!is_due || is_kept(p->keep, all[i].ref) || is_used(m, &all[i].image))
			continue;
		rc = forget(p->store, all[i].ref, e);
		if (rc == 0 && !p->all)          /* free the space before checking again */
			rc = collect(p->store, m, &p->bytes, e);
		if (rc == 0 && p->removed)
			p->removed(all[i].ref);
	}
	return rc == 0 && p->all ? collect(p->store, m, &p->bytes, e) : rc;
}

int image_store_prune(struct image_prune *p, struct err *e)
{
	struct mounted m = { .layers = { 0 } };
	AUTO_FD int lock = image_store_enter(p->store, true, false, e);
	if (lock < 0)
		return e->code;
	mounted_read(&m);
	held_read(&m, p->store);
	int rc = prune(p, &m, e);
	mounted_fini(&m);
	image_store_settle(p->store);
	return rc;
}
