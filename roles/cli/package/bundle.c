/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `dcos package bundle`; see bundle.h. Fetches each image and file named in resource.json,
 * the app's template or an option's default, and replaces its name with the target cluster's.
 */
#include <archive.h>
#include <archive_entry.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include "net/base/base64.h"
#include "net/base/map.h"
#include "net/tls/tls.h"
#include "roles/cli/package/bundle.h"

#define THROUGH "/package/resource?url="         /* Cosmos' download proxy */

#define PLURAL(count) ((count) == 1 ? "" : "s")

struct bundle_packing {
	struct cli *cli;
	const struct package_bundle *b;
	struct scratch scratch;
	struct arena arena;
	struct map images;               /* their names in the target cluster */
	struct map files;                /* URL -> URL in the target cluster; in the arena */
	struct map digests;              /* of files */
};

static yyjson_mut_val *get(yyjson_mut_val *v, const char *name)
{
	return yyjson_mut_obj_get(v, name);
}

static yyjson_mut_val *image_of(yyjson_mut_val *app)
{
	return get(get(get(app, "container"), "docker"), "image");
}

/* ---- images ---- */

/*
 * Turns a digest into a tag: "redis:7@sha256:HEX" -> "redis:sha256-HEX". An archive names images
 * only by tags, and holds one platform's manifest, whose digest may differ from the pulled one.
 */
static const char *digest_as_tag(struct arena *a, const char *image)
{
	struct str digest = str_of(image), name = str_cut(&digest, '@');
	if (!digest.p)
		return image;
	struct str algorithm = str_cut(&digest, ':');
	ssize_t colon = str_rfind(name, ':');
	if (colon > str_rfind(name, '/'))
		name = str_head(name, (size_t)colon);
	return arena_printf(a, STR_FMT ":" STR_FMT "-" STR_FMT, STR_ARG(name), STR_ARG(algorithm),
			    STR_ARG(digest));
}

/*
 * Maps an image to the cluster's registry: "redis:7" -> "library/redis:7". Another registry's host
 * becomes a directory, with '-' for the colon.
 */
static char *own_image(struct arena *a, const char *reference)
{
	const char *image = digest_as_tag(a, reference);
	const char *slash = strchr(image, '/');
	if (cstr_starts(image, OWN_REGISTRY))
		return arena_strdup(a, image);
	char *name = arena_printf(a, OWN_REGISTRY "%s%s", slash ? "" : "library/", image);
	char *colon = slash ? strchr(name + strlen(OWN_REGISTRY), ':') : NULL;
	if (colon && colon < name + strlen(OWN_REGISTRY) + (slash - image))
		*colon = '-';
	return name;
}

/* Whether the image is built into every agent: see roles/runtime/image/builtin.c. */
static bool is_built_in(const char *image)
{
	return cstr_eq(image, "mhausenblas/simpleservice:0.3.0") || cstr_eq(image, "mesosphere/marathon-lb:v1.14.2");
}

static int take_image(struct bundle_packing *p, const char *image, const char **out_own, struct err *e)
{
	AUTO_BUF struct buf said = BUF_INIT;
	char *own = own_image(&p->arena, image);
	*out_own = is_built_in(image) ? arena_strdup(&p->arena, image) : own;
	if (is_built_in(image) || map_find_c(&p->images, own))
		return 0;
	printf("Pulling %s\n", image);
	(void)fflush(stdout);
	int rc = IMAGE_RUN(&said, e, "pull", image);
	if (rc != 0)
		return err_set(e, rc, "Image %s cannot be pulled, see above. If this machine has it: `dcos-node image save -o DIR/image.tar %s`, then "
			       "`dcos package bundle --image-dir=DIR`", image, image);
	rc = IMAGE_RUN(&said, e, "tag", image, own);
	if (rc == 0)
		(void)map_put_c(&p->images, own, own);
	return rc;
}

/* ---- files ---- */

static int hash_file(const char *path, char out_hex[65], struct err *e)
{
	uint8_t sum[32];
	struct stat st;
	AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0 || fstat(fd, &st) != 0)
		return err_sys(e, "read '%s'", path);
	void *bytes = st.st_size > 0 ? mmap(NULL, (size_t)st.st_size, PROT_READ, MAP_PRIVATE, fd, 0) : NULL;
	if (bytes == MAP_FAILED)
		return err_sys(e, "read '%s'", path);
	sha256(bytes, (size_t)st.st_size, sum);
	if (bytes)
		(void)munmap(bytes, (size_t)st.st_size);
	hex_encode(sum, sizeof(sum), out_hex);
	return 0;
}

/* Returns the URL's last segment, which agents use to name the file and to decide on unpacking. */
static const char *file_name(struct arena *a, const char *url)
{
	struct str path = str_head(str_of(url), strcspn(url, "?#"));
	return arena_str(a, str_from(path, (size_t)(str_rfind(path, '/') + 1)));
}

static int take_file(struct bundle_packing *p, const char *url, const char **out_own, struct err *e)
{
	AUTO_BUF struct buf path = BUF_INIT;
	AUTO_FREE char *part = scratch_path(&p->scratch, "part");
	char hex[65];
	*out_own = map_find_c(&p->files, url);
	if (*out_own)
		return 0;
	printf("Fetching %s\n", url);
	(void)fflush(stdout);
	buf_puts(&path, THROUGH);
	url_encode(&path, str_of(url));
	int rc = client_download(p->cli, buf_cstr(&path), part, e);
	if (rc == 0)
		rc = hash_file(part, hex, e);
	if (rc != 0)
		return rc;
	AUTO_FREE char *kept = xasprintf("%s/files/%s", p->scratch.dir, hex);
	if (rename(part, kept) != 0)
		return err_sys(e, "keep '%s'", kept);
	(void)map_put_c(&p->digests, hex, p);
	*out_own = arena_printf(&p->arena, OWN_BLOBS "%s?/%s", hex, file_name(&p->arena, url));
	(void)map_put_c(&p->files, url, (void *)(uintptr_t)*out_own);
	return 0;
}

/* Returns the original URL behind Cosmos' proxy URL, or NULL if `text` is not an HTTP URL. */
static const char *plain_url(struct arena *a, const char *text)
{
	const char *through = text ? strstr(text, THROUGH) : NULL;
	struct str url;
	if (!text || (!cstr_starts(text, "http://") && !cstr_starts(text, "https://")))
		return NULL;
	return through && url_decode(a, str_of(through + strlen(THROUGH)), false, &url) ? arena_str(a, url) : text;
}

/* Verifies a fetched CLI file: {"url":…,"contentHash":[{"algo":"sha256","value":…}]}. */
static int check_hash(yyjson_mut_val *command, struct err *e)
{
	const char *url = yyjson_mut_get_str(yyjson_mut_obj_get(command, "url"));
	yyjson_mut_val *row;
	size_t i, n;
	yyjson_mut_arr_foreach(yyjson_mut_obj_get(command, "contentHash"), i, n, row) {
		const char *value = yyjson_mut_get_str(yyjson_mut_obj_get(row, "value"));
		if (url && value && cstr_starts(url, OWN_BLOBS) && cstr_eq(yyjson_mut_get_str(yyjson_mut_obj_get(row, "algo")), "sha256") &&
		    !cstr_starts(url + strlen(OWN_BLOBS), value))
			return err_set(e, E_CORRUPT,
				       "%s is damaged: its SHA-256 is %.64s, expected %s",
				       strrchr(url, '/') + 1, url + strlen(OWN_BLOBS), value);
	}
	return 0;
}

/* Fetches all files named in v, a part of resource.json. Unless `needed`, failures only warn. */
static int take_files(struct bundle_packing *p, yyjson_mut_val *v, bool needed, struct err *e)
{
	yyjson_mut_val *key, *below;
	const char *url = plain_url(&p->arena, yyjson_mut_get_str(v)), *own;
	size_t i, n;
	int rc = url ? take_file(p, url, &own, e) : 0;
	if (url && rc == 0)
		unsafe_yyjson_set_strn(v, own, strlen(own));
	if (rc != 0 && !needed && !p->cli->interrupted) {
		(void)fprintf(stderr, "Warning: %s is left out: %s\n", url, e->text);
		rc = 0;
	}
	if (yyjson_mut_is_obj(v)) {
		yyjson_mut_obj_foreach(v, i, n, key, below)
			if (rc == 0)
				rc = take_files(p, below, needed, e);
		if (rc == 0)
			rc = check_hash(v, e);
	} else if (yyjson_mut_is_arr(v)) {
		yyjson_mut_arr_foreach(v, i, n, below)
			if (rc == 0)
				rc = take_files(p, below, needed, e);
	}
	return rc;
}

/* ---- images and files in the template ---- */

/* Whether the last JSON key in `text` has "image" in its name, as "DOCKER_IMAGE" has. */
static bool follows_image_key(struct str text)
{
	for (ssize_t colon; (colon = str_rfind(text, ':')) >= 0;) {
		text = str_trim(str_head(text, (size_t)colon));
		if (!str_ends(text, STR("\"")))
			continue;
		text.len--;
		struct str name = str_from(text, (size_t)(str_rfind(text, '"') + 1));
		AUTO_FREE char *key = xasprintf(STR_FMT, STR_ARG(name));
		return strcasestr(key, "image") != NULL;
	}
	return false;
}

/*
 * Finds a quoted image or URL in the template, starting at `from`. An image without a tag counts
 * only under a key for images: "postgres" may also be the app's ID or a user.
 */
static const char *find_literal(const char *template, const char *from, const char *quoted)
{
	const char *at = strstr(from, quoted);
	while (at && !strchr(quoted, ':') &&
	       !follows_image_key(str_n(template, (size_t)(at - template))))
		at = strstr(at + 1, quoted);
	return at;
}

static void replace_literal(struct buf *template, const char *quoted, const char *own)
{
	AUTO_BUF struct buf out = BUF_INIT;
	const char *text = buf_cstr(template), *rest = text, *at;
	for (; (at = find_literal(text, rest, quoted)); rest = at + strlen(quoted)) {
		buf_append(&out, rest, (size_t)(at - rest));
		buf_printf(&out, "\"%s\"", own);
	}
	buf_puts(&out, rest);
	buf_reset(template);
	buf_str(template, buf_view(&out));
}

/* Bundles an image or file if the template names it literally, not through an option. */
static int take_literal(struct bundle_packing *p, struct buf *template, yyjson_mut_val *v, bool image, struct err *e)
{
	const char *name = yyjson_mut_get_str(v), *text = buf_cstr(template), *own;
	AUTO_FREE char *quoted = xasprintf("\"%s\"", name ? name : "");
	if (!name || (!image && !plain_url(&p->arena, name)) || !find_literal(text, text, quoted))
		return 0;
	int rc = image ? take_image(p, name, &own, e) : take_file(p, name, &own, e);
	if (rc == 0)
		replace_literal(template, quoted, own);
	return rc;
}

#define BLANKS " \t\r\n"

/* The fields of an app whose strings name images or files. */
static const struct asset_field {
	const char *key;
	const char *separators;          /* what may precede each of its strings */
	bool image;
} asset_fields[] = {
	{ "\"image\"", BLANKS,      true },
	{ "\"uri\"",   BLANKS,      false },
	{ "\"uris\"",  BLANKS "[,", false },
};

/* Skips the separators and the tags that open and close sections. */
static const char *skip_to_value(const char *at, const char *separators)
{
	for (;;) {
		at += strspn(at, separators);
		bool section = cstr_starts(at, "{{") && at[2] && strchr("#^/", at[2]);
		const char *end = section ? strstr(at, "}}") : NULL;
		if (!end)
			return at;
		at = end + 2;
	}
}

/* Reads the JSON string at *at and moves past it. Returns NULL if there is none. */
static const char *read_string(struct arena *a, const char **at)
{
	if (**at != '"')
		return NULL;
	yyjson_doc *doc = yyjson_read(*at, strlen(*at), YYJSON_READ_STOP_WHEN_DONE);
	if (!doc)
		return NULL;
	const char *text = arena_strdup(a, yyjson_get_str(yyjson_doc_get_root(doc)));
	*at += yyjson_doc_get_read_size(doc);
	yyjson_doc_free(doc);
	return text;
}

/* Whether the target cluster has the file: it is in the bundle, or each cluster serves its own. */
static bool has_file(struct bundle_packing *p, const char *url)
{
	if (cstr_starts(url, OWN_BLOBS)) {
		struct str blob = str_of(url + strlen(OWN_BLOBS));
		return map_find_c(&p->digests, arena_str(&p->arena, str_cut(&blob, '?')));
	}
	const char *rest = strstr(url, "://");
	struct str host = rest ? str_n(rest + 3, strcspn(rest + 3, ":/")) : STR("");
	return str_ends(host, STR(".mesos")) || str_ends(host, STR(".thisdcos.directory"));
}

/* Bundles what only some options need. Returns its new name, or NULL if it keeps the old one. */
static const char *take_optional(struct bundle_packing *p, const char *name, bool image)
{
	struct err e;
	const char *own = NULL;
	if (!name[0] || strstr(name, "{{") || p->cli->interrupted ||
	    (!image && (!plain_url(&p->arena, name) || has_file(p, name))))
		return NULL;
	if ((image ? take_image(p, name, &own, &e) : take_file(p, name, &own, &e)) == 0)
		return own;
	(void)fprintf(stderr, "Warning: %s is left out: %s\n", name, e.text);
	return NULL;
}

/* Bundles the field's literal values, also in sections that the default options do not render. */
static void take_field(struct bundle_packing *p, struct buf *template, const struct asset_field *f)
{
	AUTO_BUF struct buf out = BUF_INIT;
	const char *copied = buf_cstr(template), *at = copied;
	while ((at = strstr(at, f->key))) {
		at = skip_to_value(at + strlen(f->key), BLANKS);
		if (*at != ':')
			continue;
		for (at++;;) {
			at = skip_to_value(at, f->separators);
			const char *start = at, *name = read_string(&p->arena, &at);
			if (!name)
				break;
			const char *own = take_optional(p, name, f->image);
			if (!own)
				continue;
			buf_printf(&out, "%.*s\"%s\"", (int)(start - copied), copied, own);
			copied = at;
		}
	}
	buf_puts(&out, copied);
	buf_reset(template);
	buf_str(template, buf_view(&out));
}

static int take_template(struct bundle_packing *p, yyjson_mut_val *definition, yyjson_mut_val *app, struct err *e)
{
	yyjson_mut_val *value = yyjson_mut_obj_get(yyjson_mut_obj_get(definition, "marathon"), "v2AppMustacheTemplate"), *v;
	struct str packed = str_of(yyjson_mut_get_str(value));
	AUTO_BUF struct buf template = BUF_INIT, out = BUF_INIT;
	size_t i, n, len;
	if (!packed.p || !app || !base64_read(packed, (uint8_t *)buf_room(&template, base64_room(packed.len)), &len))
		return 0;
	buf_grew(&template, len);
	int rc = take_literal(p, &template, image_of(app), true, e);
	yyjson_mut_arr_foreach(yyjson_mut_obj_get(app, "fetch"), i, n, v)
		if (rc == 0)
			rc = take_literal(p, &template, yyjson_mut_obj_get(v, "uri"), false, e);
	yyjson_mut_arr_foreach(yyjson_mut_obj_get(app, "uris"), i, n, v)
		if (rc == 0)
			rc = take_literal(p, &template, v, false, e);
	for (i = 0; rc == 0 && i < ARRAY_LEN(asset_fields); i++)
		take_field(p, &template, &asset_fields[i]);
	if (rc == 0 && p->cli->interrupted)
		rc = err_set(e, E_TIMEOUT, "interrupted");
	base64_write(&out, buf_view(&template));
	const char *text = arena_str(&p->arena, buf_view(&out));
	unsafe_yyjson_set_strn(value, text, strlen(text));
	return rc;
}

/* ---- images that options name ---- */

static bool has_image(struct bundle_packing *p, const char *image)
{
	return is_built_in(image) || map_find_c(&p->images, own_image(&p->arena, image));
}

/*
 * Bundles the default of an option such as "docker-image" if it is the app's image or one of the
 * bundle. The option's name must match too: a service often has the name of its image.
 */
static int take_defaults(struct bundle_packing *p, yyjson_mut_val *schema, const char *app_image,
			 struct err *e)
{
	yyjson_mut_val *key, *option;
	size_t i, n;
	yyjson_mut_obj_foreach(get(schema, "properties"), i, n, key, option) {
		const char *image = yyjson_mut_get_str(get(option, "default")), *own;
		if (take_defaults(p, option, app_image, e) != 0)
			return e->code;
		if (!image || !image[0] || !strcasestr(yyjson_mut_get_str(key), "image") ||
		    get(option, "enum") || !(cstr_eq(image, app_image) || has_image(p, image)))
			continue;
		if (take_image(p, image, &own, e) != 0)
			return e->code;
		unsafe_yyjson_set_strn(get(option, "default"), own, strlen(own));
	}
	return 0;
}

static void warn_of_file(struct bundle_packing *p, const char *package, yyjson_mut_val *uri)
{
	const char *url = plain_url(&p->arena, yyjson_mut_get_str(uri));
	if (url && !map_find_c(&p->files, url) && !has_file(p, url))
		(void)fprintf(stderr, "Warning: file %s is left out, because package [%s] builds "
			      "its URL from options. Name it in resource.json\n", url, package);
}

/* Warns if the app will still need the internet for its image or files. */
static void warn_of_missing(struct bundle_packing *p, yyjson_mut_val *definition,
			    yyjson_mut_val *app)
{
	const char *name = yyjson_mut_get_str(get(definition, "name"));
	const char *image = yyjson_mut_get_str(image_of(app));
	if (get(definition, "marathon") && !yyjson_mut_is_obj(app))
		(void)fprintf(stderr, "Warning: package [%s] needs options, so only the images and "
			      "files in its resource.json are bundled\n", name);
	else if (image && !has_image(p, image))
		(void)fprintf(stderr, "Warning: image %s is left out, because package [%s] builds "
			      "its name from options. Name the image in resource.json\n",
			      image, name);
	yyjson_mut_val *v;
	size_t i, n;
	yyjson_mut_arr_foreach(get(app, "fetch"), i, n, v)
		warn_of_file(p, name, get(v, "uri"));
	yyjson_mut_arr_foreach(get(app, "uris"), i, n, v)
		warn_of_file(p, name, v);
}

static int take_package(struct bundle_packing *p, yyjson_mut_val *definition, yyjson_mut_val *app, struct err *e)
{
	yyjson_mut_val *resource = yyjson_mut_obj_get(definition, "resource"), *assets = yyjson_mut_obj_get(resource, "assets"), *key, *v;
	const char *image = yyjson_mut_get_str(image_of(app)), *own;
	size_t i, n;
	int rc = take_template(p, definition, app, e);
	yyjson_mut_obj_foreach(yyjson_mut_obj_get(yyjson_mut_obj_get(assets, "container"), "docker"), i, n, key, v) {
		if (rc == 0)
			rc = take_image(p, yyjson_mut_get_str(v) ? yyjson_mut_get_str(v) : "", &own, e);
		if (rc == 0)
			unsafe_yyjson_set_strn(v, own, strlen(own));
	}
	if (rc == 0)
		rc = take_defaults(p, get(definition, "config"), image, e);
	if (rc == 0)
		rc = take_files(p, yyjson_mut_obj_get(assets, "uris"), true, e);
	if (rc != 0)
		return rc;
	warn_of_missing(p, definition, app);
	rc = take_files(p, yyjson_mut_obj_get(resource, "cli"), false, e);
	return rc == 0 ? take_files(p, yyjson_mut_obj_get(resource, "images"), false, e) : rc;
}

/* ---- the archive ---- */

static int save_images(const struct bundle_packing *p, const char *path, struct err *e)
{
	AUTO_BUF struct buf said = BUF_INIT;
	const char *words[IMAGE_WORDS_MAX + 1] = { "save", "-o", path };
	size_t count = 3;
	map_each(&p->images, entry) {
		if (count == IMAGE_WORDS_MAX)
			return err_set(e, E_TOOBIG,
				       "the packages have more than %d images: split them into "
				       "several bundles",
				       IMAGE_WORDS_MAX - 3);
		words[count++] = entry->key;
	}
	return image_run(words, &said, e);
}

static int add_member(struct archive *out, const struct scratch *s, const char *name, struct err *e)
{
	AUTO_FREE char *path = scratch_path(s, name);
	AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);
	struct archive_entry *entry = archive_entry_new();
	struct stat st;
	char piece[65536];
	ssize_t got = -1;
	bool ok = fd >= 0 && fstat(fd, &st) == 0;
	if (ok) {
		archive_entry_set_pathname(entry, name);
		archive_entry_set_filetype(entry, AE_IFREG);
		archive_entry_set_perm(entry, 0644);
		archive_entry_set_size(entry, st.st_size);
		ok = archive_write_header(out, entry) == ARCHIVE_OK;
	}
	while (ok && (got = read(fd, piece, sizeof(piece))) > 0)
		ok = archive_write_data(out, piece, (size_t)got) == got;
	archive_entry_free(entry);
	return ok && got == 0 ? 0 : err_set(e, E_IO, "add '%s': %s", name, archive_error_string(out) ? archive_error_string(out) : "cannot read it");
}

static int write_repository(const struct bundle_packing *p, struct err *e)
{
	const struct package_bundle *b = p->b;
	AUTO_FREE char *path = scratch_path(&p->scratch, "repository.json");
	yyjson_mut_val *root = yyjson_mut_obj(b->doc);
	yyjson_mut_obj_add_str(b->doc, root, "name", b->name);
	yyjson_mut_obj_add_val(b->doc, root, "packages", b->packages);
	AUTO_FREE char *text = yyjson_mut_val_write(root, 0, NULL);
	FILE *f = fopen(path, "we");
	bool ok = f && fputs(text, f) >= 0;
	return (f && fclose(f) != 0) || !ok ? err_sys(e, "write '%s'", path) : 0;
}

static int write_archive(const struct bundle_packing *p, struct err *e)
{
	struct archive *out = archive_write_new();
	(void)archive_write_set_format_pax_restricted(out);
	int rc = archive_write_open_filename(out, p->b->file) == ARCHIVE_OK ? 0 : err_set(e, E_IO, "write '%s': %s", p->b->file, strerror(archive_errno(out)));
	if (rc == 0)
		rc = add_member(out, &p->scratch, "repository.json", e);
	map_each(&p->digests, entry) {
		AUTO_FREE char *name = xasprintf("files/%s", entry->key);
		if (rc == 0)
			rc = add_member(out, &p->scratch, name, e);
	}
	if (rc == 0 && p->images.count > 0)
		rc = add_member(out, &p->scratch, "images.tar", e);
	if (rc == 0 && archive_write_close(out) != ARCHIVE_OK)
		rc = err_set(e, E_IO, "write '%s': %s", p->b->file, archive_error_string(out));
	(void)archive_write_free(out);
	return rc;
}

int package_bundle(struct cli *c, const struct package_bundle *b, struct err *e)
{
	struct bundle_packing p = { .cli = c, .b = b, .arena = ARENA_INIT };
	AUTO_FREE char *images = NULL;
	yyjson_mut_val *definition;
	size_t i, n;
	int rc = scratch_new(&p.scratch, e);
	yyjson_mut_arr_foreach(b->packages, i, n, definition)
		if (rc == 0)
			rc = take_package(&p, definition, yyjson_mut_arr_get(b->apps, i), e);
	images = scratch_path(&p.scratch, "images.tar");
	if (rc == 0 && p.images.count > 0)
		rc = save_images(&p, images, e);
	if (rc == 0)
		rc = write_repository(&p, e);
	if (rc == 0)
		rc = write_archive(&p, e);
	if (rc == 0)
		printf("%s has %zu package%s, %u image%s and %u file%s. In the other cluster: dcos package load %s\n", b->file, n, PLURAL(n),
		       p.images.count, PLURAL(p.images.count), p.digests.count, PLURAL(p.digests.count), b->file);
	map_fini(&p.images);
	map_fini(&p.files);
	map_fini(&p.digests);
	arena_fini(&p.arena);
	return scratch_end(&p.scratch, rc, e);
}
