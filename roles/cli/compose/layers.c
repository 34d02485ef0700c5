/* SPDX-License-Identifier: Apache-2.0 */
/* Spec: OCI image specification, "Image Layer Filesystem Changeset". */
#include "roles/cli/compose/layers.h"

#include <archive.h>
#include <archive_entry.h>

#include "net/base/map.h"

#define CHUNK_BYTES (64 * KIB)
#define WHITEOUT    ".wh."
#define OPAQUE      ".wh..wh..opq"

/* ---- archives ---- */

static void archive_close_(struct archive **a)
{
	if (*a)
		(void)archive_free(*a);
}
#define AUTO_ARCHIVE __attribute__((cleanup(archive_close_)))

static int failed(struct archive *a, const char *path, struct err *e)
{
	const char *cause = archive_error_string(a);
	return err_set(e, E_IO, "the archive '%s': %s", path, cause ? cause : "it is damaged");
}

/* Without "./" or "/" in front, and without "/" at the end. */
static struct str plain(const char *path)
{
	struct str s = str_of(path ? path : "");
	while (str_starts(s, STR("./")) || str_starts(s, STR("/")) || str_eq_c(s, "."))
		s = str_from(s, 1);
	s.len -= str_ends(s, STR("/"));
	return s;
}

typedef int entry_fn(void *arg, struct archive *in, struct archive_entry *entry, struct err *e);

static int read_each(const char *path, entry_fn *fn, void *arg, struct err *e)
{
	AUTO_ARCHIVE struct archive *in = archive_read_new();
	struct archive_entry *entry;
	(void)archive_read_support_filter_gzip(in);
	(void)archive_read_support_filter_zstd(in);
	(void)archive_read_support_format_tar(in);
	(void)archive_read_support_format_empty(in);
	int status = archive_read_open_filename(in, path, CHUNK_BYTES);
	while (status == ARCHIVE_OK || status == ARCHIVE_WARN) {
		status = archive_read_next_header(in, &entry);
		if ((status == ARCHIVE_OK || status == ARCHIVE_WARN) &&
		    plain(archive_entry_pathname(entry)).len > 0 && fn(arg, in, entry, e) != 0)
			return e->code;
	}
	return status == ARCHIVE_EOF ? 0 : failed(in, path, e);
}

static int open_output(struct archive *out, const char *path, struct err *e)
{
	(void)archive_write_set_format_pax_restricted(out);
	(void)archive_write_set_format_option(out, "pax", "xattrheader", "SCHILY");
	return archive_write_open_filename(out, path) == ARCHIVE_OK ? 0 : failed(out, path, e);
}

/* ---- flattening ---- */

/* The values of `shown` and `hidden` are elements of the array of layers, so they compare by height. */
struct flattening {
	struct arena arena;
	const char *const *layer; /* the one that is being read */
	struct map shown;         /* path -> the highest layer that has it, or removes it */
	struct map hidden; /* path -> the highest layer that ends what lower ones have below it */
	struct map heirs;  /* see heir_key -> the hard link that gets the file's data */
	struct archive *out;
	const char *to;
	char *chunk;
};

static void note(struct flattening *f, struct map *m, struct str path)
{
	if (!map_find(m, path))
		(void)map_put(m, path, (void *)f->layer);
}

static bool is_visible(const struct flattening *f, struct str path)
{
	const char *const *upper = map_find(&f->shown, path);
	while (upper <= f->layer && path.len > 0) {
		path.len = (size_t)MAX(str_rfind(path, '/'), (ssize_t)0);
		upper = map_find(&f->hidden, path);
	}
	return upper <= f->layer;
}

static char *heir_key(const struct flattening *f, struct str path)
{
	return xasprintf("%s/" STR_FMT, *f->layer, STR_ARG(path));
}

static struct str name_of(struct str path)
{
	return str_from(path, (size_t)(str_rfind(path, '/') + 1));
}

/* From the highest layer down. */
static int flatten_on_look(void *arg, struct archive *in UNUSED, struct archive_entry *entry,
			   struct err *e UNUSED)
{
	struct flattening *f = arg;
	const struct str path = plain(archive_entry_pathname(entry)), name = name_of(path);
	const struct str above = str_head(path, path.len - name.len);
	const struct str linked = plain(archive_entry_hardlink(entry));
	if (str_eq_c(name, OPAQUE)) {
		note(f, &f->hidden, str_head(above, above.len - (above.len > 0)));
	} else if (str_starts(name, STR(WHITEOUT))) {
		AUTO_FREE char *removed = xasprintf(STR_FMT STR_FMT, STR_ARG(above),
						    STR_ARG(str_from(name, strlen(WHITEOUT))));
		note(f, &f->shown, str_of(removed));
		note(f, &f->hidden, str_of(removed));
	} else {
		AUTO_FREE char *key = heir_key(f, linked);
		note(f, &f->shown, path);
		if (archive_entry_filetype(entry) != AE_IFDIR)
			note(f, &f->hidden, path);
		if (linked.len > 0 && is_visible(f, path) && !is_visible(f, linked) &&
		    !map_find_c(&f->heirs, key))
			(void)map_put_c(&f->heirs, key, arena_str(&f->arena, path));
	}
	return 0;
}

static int copy_entry(struct flattening *f, struct archive *in, struct archive_entry *entry,
		      struct err *e)
{
	archive_entry_sparse_clear(entry);
	if (archive_write_header(f->out, entry) < ARCHIVE_WARN)
		return failed(f->out, f->to, e);
	for (la_ssize_t n; (n = archive_read_data(in, f->chunk, CHUNK_BYTES)) != 0;) {
		if (n < 0)
			return failed(in, *f->layer, e);
		if (archive_write_data(f->out, f->chunk, (size_t)n) < 0)
			return failed(f->out, f->to, e);
	}
	return 0;
}

/* From the lowest layer up. */
static int flatten_on_copy(void *arg, struct archive *in, struct archive_entry *entry,
			   struct err *e)
{
	struct flattening *f = arg;
	const struct str path = plain(archive_entry_pathname(entry));
	const struct str linked = plain(archive_entry_hardlink(entry));
	AUTO_FREE char *key = heir_key(f, linked.len > 0 ? linked : path);
	const char *heir = map_find_c(&f->heirs, key);
	const bool bequeaths = heir && linked.len == 0;
	if (str_starts(name_of(path), STR(WHITEOUT)) || (heir && str_eq_c(path, heir)) ||
	    (!bequeaths && !is_visible(f, path)))
		return 0;
	if (bequeaths)
		archive_entry_copy_pathname(entry, heir);
	else if (heir)
		archive_entry_copy_hardlink(entry, heir);
	return copy_entry(f, in, entry, e);
}

static int flatten(struct flattening *f, const char *const *layers, size_t count, struct err *e)
{
	for (size_t i = count; i-- > 0;) {
		f->layer = &layers[i];
		if (read_each(layers[i], flatten_on_look, f, e) != 0)
			return e->code;
	}
	if (open_output(f->out, f->to, e) != 0)
		return e->code;
	for (f->layer = layers; f->layer < layers + count; f->layer++)
		if (read_each(*f->layer, flatten_on_copy, f, e) != 0)
			return e->code;
	return archive_write_close(f->out) == ARCHIVE_OK ? 0 : failed(f->out, f->to, e);
}

int layers_flatten(const char *const *layers, size_t count, const char *to, struct err *e)
{
	AUTO_ARCHIVE struct archive *out = archive_write_new();
	AUTO_FREE char *chunk = xmalloc(CHUNK_BYTES);
	struct flattening f = { .arena = ARENA_INIT, .out = out, .to = to, .chunk = chunk };
	const int rc = flatten(&f, layers, count, e);
	map_fini(&f.shown);
	map_fini(&f.hidden);
	map_fini(&f.heirs);
	arena_fini(&f.arena);
	return rc;
}

/* ---- small archives ---- */

int layers_write_links(const struct dom *links, const char *to, struct err *e)
{
	AUTO_ARCHIVE struct archive *out = archive_write_new();
	if (open_output(out, to, e) != 0)
		return e->code;
	dom_each(links, link) {
		struct archive_entry *entry = archive_entry_new();
		archive_entry_copy_pathname(entry, link->key + 1);
		archive_entry_copy_symlink(entry, link->text);
		archive_entry_set_mode(entry, AE_IFLNK | 0777);
		const int status = archive_write_header(out, entry);
		archive_entry_free(entry);
		if (status < ARCHIVE_WARN)
			return failed(out, to, e);
	}
	return archive_write_close(out) == ARCHIVE_OK ? 0 : failed(out, to, e);
}

static int top_on_entry(void *arg, struct archive *in UNUSED, struct archive_entry *entry,
			struct err *e UNUSED)
{
	struct dom *list = arg;
	const struct str path = plain(archive_entry_pathname(entry));
	if (archive_entry_filetype(entry) == AE_IFDIR && str_find(path, '/') < 0)
		dom_put_text(list, NULL, arena_str(list->arena, path));
	return 0;
}

int layers_list_top(const char *archive, struct dom *out, struct err *e)
{
	return read_each(archive, top_on_entry, out, e);
}
