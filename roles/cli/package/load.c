/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `dcos package load`; see bundle.h. Images are pushed, and every other file becomes a blob
 * of dcos/packages in the cluster's registry. A manifest keeps these blobs alive, even after a
 * newer version is loaded, because running apps fetch them again on restart.
 */
#include <archive.h>
#include <archive_entry.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include "net/base/base64.h"
#include "net/base/file.h"
#include "net/base/parse.h"
#include "net/base/text_file.h"
#include "net/tls/chain.h"
#include "net/tls/tls.h"
#include "roles/cli/config.h"
#include "roles/cli/package/bundle.h"
#include "roles/cli/package/cosmos.h"

#define TIMEOUT_US HOUR                  /* of one file */
#define CHECKED_MAX 200                  /* most packages whose templates are checked */
#define TRIES_MAX 5                      /* retries on concurrent changes of the list */

struct bundle_load {
	struct cli *cli;
	char *registry;                  /* "HOST:PORT", owned */
	const char *scheme;
	struct scratch scratch;
	yyjson_doc *packages;            /* the file's repository.json */
	const char *name;                /* of the repository; in `packages` */
	struct buf files;                /* their descriptors, for the manifest */
};

/* ---- the archive ---- */

static bool is_member(const char *name)
{
	const char *digest = cstr_starts(name, "files/") ? name + strlen("files/") : NULL;
	return cstr_eq(name, "repository.json") || cstr_eq(name, "images.tar") ||
	       (digest && strlen(digest) == 64 && strspn(digest, "0123456789abcdef") == 64);
}

/* Whether the file is a bare repository document. Editors may put a BOM or spaces before it. */
static bool is_document(const char *file)
{
	AUTO_FD int fd = open(file, O_RDONLY | O_CLOEXEC);
	char first = 0;
	return fd >= 0 && read(fd, &first, 1) == 1 && first != '\0' && strchr("{ \t\r\n\xef", first);
}

static int copy_document(const struct scratch *s, const char *file, struct err *e)
{
	AUTO_FREE char *to = scratch_path(s, "repository.json");
	AUTO_BUF struct buf text = { .max = LIMIT_REPOSITORY_BYTES };
	int rc = cli_read_file(file, &text, e);
	return rc == 0 ? file_write(to, 0600, text_file_without_bom(buf_view(&text)), e) : rc;
}

/*
 * Checks how the archive ended; `got` is the result of reading the last header. libarchive also
 * reports a normal end if the file stops between two members, without tar's closing block.
 */
static int check_end(struct archive *in, int got, const char *file, struct err *e)
{
	if (got == ARCHIVE_EOF && archive_filter_bytes(in, 0) > archive_read_header_position(in))
		return 0;
	return err_set(e, E_MALFORMED, "'%s' is damaged: %s. Copy or create it again", file,
		       got == ARCHIVE_EOF ? "its end is missing" : archive_error_string(in));
}

static int unpack(const struct scratch *s, const char *file, struct err *e)
{
	struct archive *in = archive_read_new();
	struct archive_entry *entry;
	bool found = false;
	int rc = 0, got = ARCHIVE_OK;
	(void)archive_read_support_filter_gzip(in);
	(void)archive_read_support_format_tar(in);
	if (archive_read_open_filename(in, file, 65536) != ARCHIVE_OK)
		rc = err_set(e, E_IO,
			     "read '%s': %s; expected a file from `dcos package build` or `bundle`. "
			     "If it is a zip archive of packages, unpack it and build the directory",
			     file, archive_error_string(in));
	while (rc == 0 && (got = archive_read_next_header(in, &entry)) == ARCHIVE_OK) {
		const char *name = archive_entry_pathname(entry);
		if (!name || !is_member(name))
			continue;
		AUTO_FREE char *path = scratch_path(s, name);
		AUTO_FD int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
		found = found || cstr_eq(name, "repository.json");
		if (fd < 0 || archive_read_data_into_fd(in, fd) != ARCHIVE_OK)
			rc = err_set(e, E_IO, "unpack '%s' from '%s': %s", name, file,
				     fd < 0 ? strerror(errno) : archive_error_string(in));
	}
	if (rc == 0 && found)
		rc = check_end(in, got, file, e);
	(void)archive_read_free(in);
	return rc != 0 || found ? rc
				: err_set(e, E_INVALID,
					  "'%s' contains no packages; create a bundle with dcos "
					  "package bundle",
					  file);
}

/* ---- uploading to the registry ---- */

/*
 * Passes the token to `dcos-node image` as Docker credentials. The registry accepts it as the
 * password of any user name.
 */
static void give_login(const struct cli *c, const char *registry)
{
	const char *token = c->authorization ? strstr(c->authorization, "token=") : NULL;
	AUTO_BUF struct buf packed = BUF_INIT;
	if (!token)
		return;
	AUTO_FREE char *plain = xasprintf("dcos:%s", token + strlen("token="));
	base64_write(&packed, str_of(plain));
	AUTO_FREE char *config = xasprintf("{\"auths\":{\"%s\":{\"auth\":\"%s\"}}}", registry, buf_cstr(&packed));
	(void)setenv("MESOS_DOCKER_CONFIG", config, 1);
}

/* A node's certificate has the node's address, but not the cluster's public name. */
static void name_by_address(struct bundle_load *l)
{
	struct ip_range ip;
	struct url u;
	for (size_t i = 0; i < l->cli->url_count; i++) {
		if (!url_parse(l->cli->urls[i], &u) || !parse_ip_range(u.host, &ip))
			continue;
		char *named = l->registry;
		l->registry = xasprintf(STR_FMT "%s", STR_ARG(u.host), strrchr(named, ':'));
		free(named);
		return;
	}
}

/* Adds a CA to those of the cluster's settings. An unverified cluster stays unverified. */
static int trust_also(struct cli *c, const char *pem, struct err *e)
{
	AUTO_SETTINGS struct cli_settings s = { 0 };
	AUTO_FREE char *toml = NULL;
	if (c->authority)                    /* learned just now, and in effect */
		return 0;
	if (config_path_in_use(&toml, NULL) == 0 && settings_load(&s, toml, e) != 0)
		return e->code;
	return trust_apply(c, trust_setting(c->urls[0], &s), toml, pem, e);
}

/*
 * Keeps the token encrypted where the cluster's URL is HTTPS. The registry's certificate is from
 * the cluster's own CA, even if Admin Router has another.
 */
static int use_tls(struct bundle_load *l, struct err *e)
{
	AUTO_ANSWER struct answer ca = { 0 };
	AUTO_FREE char *path = scratch_path(&l->scratch, "ca.crt");
	struct cli *c = l->cli;
	if (client_get(c, "/ca/dcos-ca.crt", &ca, e) != 0)
		return e->code;
	chain_keep_first(ca.body);           /* a service's certificate must not pass as the registry's */
	if (file_write_text(path, 0600, ca.body, e) != 0)
		return e->code;
	l->scheme = "https";
	name_by_address(l);
	(void)setenv("DCOS_OWN_REGISTRY_CA", path, 1);
	return trust_also(c, ca.body, e);
}

static int push_images(const char *archive, struct err *e)
{
	static const char loaded[] = "Loaded image: ";
	AUTO_BUF struct buf said = BUF_INIT, pushed = BUF_INIT;
	int rc = IMAGE_RUN(&said, e, "load", "-i", archive);
	struct str lines = buf_view(&said);
	while (rc == 0 && lines.p) {
		struct str line = str_cut(&lines, '\n');
		if (!str_starts(line, STR(loaded)))
			continue;
		AUTO_FREE char *ref = xasprintf(STR_FMT, STR_ARG(str_from(line, strlen(loaded))));
		if (!cstr_starts(ref, OWN_REGISTRY))         /* it would go to another registry */
			return err_set(e, E_MALFORMED,
				       "the bundle's image %s is not named for the cluster's "
				       "registry. Make the file again with `dcos package bundle`",
				       ref);
		printf("Pushing %s\n", ref);
		(void)fflush(stdout);
		rc = IMAGE_RUN(&pushed, e, "push", ref);
	}
	return rc;
}

/* Sends `bytes` to the registry. `type` is the Content-Type header line. */
static int send_bytes(struct bundle_load *l, enum http_method method, const char *path, const char *type, struct str bytes, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_FREE char *url = xasprintf("%s://%s/v2/dcos/packages/%s", l->scheme, l->registry, path);
	struct cli *c = l->cli;
	int64_t timeout_us = c->timeout_us;
	c->content_type = type;
	c->accept = c->authorization;            /* full URLs get no credentials by default */
	c->body_len = bytes.len;
	c->timeout_us = TIMEOUT_US;
	int rc = client_call(c, method, url, bytes.len > 0 ? bytes.p : "", NULL, &a, e);
	c->content_type = c->accept = NULL;
	c->body_len = 0;
	c->timeout_us = timeout_us;
	return rc;
}

/* Uploads a blob and appends its descriptor to `out`. */
static int send_blob(struct bundle_load *l, struct str bytes, char out_hex[65], struct buf *out, struct err *e)
{
	uint8_t sum[32];
	sha256(bytes.p, bytes.len, sum);
	hex_encode(sum, sizeof(sum), out_hex);
	AUTO_FREE char *place = xasprintf("blobs/uploads/?digest=sha256:%s", out_hex);
	buf_printf(out, "{\"mediaType\":\"application/octet-stream\",\"digest\":\"sha256:%s\",\"size\":%zu}", out_hex, bytes.len);
	return send_bytes(l, POST, place, "Content-Type: application/octet-stream", bytes, e);
}

static int send_file(struct bundle_load *l, const char *path, char out_hex[65], struct err *e)
{
	struct stat st;
	AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0 || fstat(fd, &st) != 0)
		return err_sys(e, "read '%s'", path);
	size_t size = (size_t)st.st_size;
	void *bytes = size > 0 ? mmap(NULL, size, PROT_READ, MAP_PRIVATE, fd, 0) : NULL;
	if (bytes == MAP_FAILED)
		return err_sys(e, "read '%s'", path);
	buf_puts(&l->files, ",");
	int rc = send_blob(l, str_n(bytes, size), out_hex, &l->files, e);
	if (bytes)
		(void)munmap(bytes, size);
	return rc;
}

static int send_files(struct bundle_load *l, struct err *e)
{
	AUTO_FREE char *dir = scratch_path(&l->scratch, "files");
	char hex[65];
	int rc = 0;
	DIR *d = opendir(dir);
	for (const struct dirent *f; d && rc == 0 && (f = readdir(d));) {
		AUTO_FREE char *path = xasprintf("%s/%s", dir, f->d_name);
		if (f->d_name[0] == '.')
			continue;
		rc = send_file(l, path, hex, e);
		if (rc == 0 && !cstr_eq(hex, f->d_name))
			rc = err_set(e, E_CORRUPT, "file %s in the bundle is damaged", f->d_name);
	}
	if (d)
		(void)closedir(d);
	return rc;
}

/*
 * Uploads the repository document and a manifest that refers to it and the files. *out_uri: heap.
 */
static int send_repository(struct bundle_load *l, struct str text, char **out_uri, struct err *e)
{
	static const char type[] = "application/vnd.oci.image.manifest.v1+json";
	AUTO_BUF struct buf manifest = BUF_INIT, document = BUF_INIT;
	char hex[65];
	int rc = send_blob(l, text, hex, &document, e);
	AUTO_FREE char *path = xasprintf("manifests/%.12s", hex), *line = xasprintf("Content-Type: %s", type);
	buf_printf(&manifest, "{\"schemaVersion\":2,\"mediaType\":\"%s\",\"artifactType\":\"application/vnd.dcos.packages\",", type);
	buf_printf(&manifest, "\"config\":%s,\"layers\":[%s%s]}", buf_cstr(&document), buf_cstr(&document), buf_cstr(&l->files));
	*out_uri = xasprintf(OWN_BLOBS "%s", hex);
	return rc == 0 ? send_bytes(l, PUT, path, line, buf_view(&manifest), e) : rc;
}

/* ---- updating the list of repositories ---- */

/* Fetches the document loaded earlier, whose `uri` came from send_repository. */
static int read_loaded(struct bundle_load *l, const char *uri, struct answer *out, struct err *e)
{
	struct cli *c = l->cli;
	AUTO_FREE char *url = xasprintf("%s://%s/v2/dcos/packages/blobs/sha256:%s", l->scheme,
					l->registry, uri + strlen(OWN_BLOBS));
	c->accept = c->authorization;            /* as in send_bytes */
	int rc = client_call(c, GET, url, NULL, NULL, out, e);
	c->accept = NULL;
	if (rc == 0 && !yyjson_is_arr(json_at(answer_json(out), "packages")))
		rc = err_set(e, E_MALFORMED, "it has no list of packages");
	return rc == 0 ? 0 : err_wrap(e, "read the packages loaded earlier (--replace discards them)");
}

/* Merges the new packages with those at the URI `old` (may be NULL). Caller frees *out. */
static int merged_text(struct bundle_load *l, const char *old, char **out, size_t *out_count, struct err *e)
{
	AUTO_ANSWER struct answer before = { 0 };
	int rc = old && !l->cli->flags.replace ? read_loaded(l, old, &before, e) : 0;
	if (rc != 0)
		return rc;
	yyjson_mut_doc *doc = yyjson_mut_doc_new(NULL);
	yyjson_mut_val *merged = packages_merge(doc, answer_json(&before), yyjson_doc_get_root(l->packages));
	*out = yyjson_mut_val_write(merged, 0, NULL);
	*out_count = yyjson_mut_arr_size(yyjson_mut_obj_get(merged, "packages"));
	yyjson_mut_doc_free(doc);
	return 0;
}

/* Lists the repository first, since its images are local. `old` is its current URI, or NULL. */
static int list_first(struct bundle_load *l, const char *old, const char *uri, struct err *e)
{
	return old ? cosmos_repository_replace(l->cli, l->name, old, uri, 0, e) : cosmos_repository_add(l->cli, l->name, uri, 0, e);
}

static int publish(struct bundle_load *l, struct err *e)
{
	AUTO_FREE char *old = NULL, *uri = NULL, *text = NULL;
	size_t count = 0;
	int rc = cosmos_repository_find(l->cli, l->name, &old, e);
	if (rc == 0 && old && !cstr_starts(old, OWN_BLOBS))
		rc = err_set(e, E_CONFLICT,
			     "repository [%s] already exists and comes from %s: choose another "
			     "name with `dcos package build --name` or `bundle --name`",
			     l->name, old);
	if (rc == 0)
		rc = merged_text(l, old, &text, &count, e);
	if (rc == 0)
		rc = send_repository(l, str_of(text), &uri, e);
	if (rc == 0 && (!old || !cstr_eq(old, uri)))
		rc = list_first(l, old, uri, e);
	if (rc == 0 && old)
		printf("Repository [%s] has %zu %s now; `dcos package install` searches it first\n",
		       l->name, count, count == 1 ? "package" : "packages");
	else if (rc == 0)
		printf("Added repository [%s]: `dcos package install` searches it first\n", l->name);
	return rc;
}

/* Renders each template to report errors now rather than at install time. */
static void check_templates(struct bundle_load *l)
{
	yyjson_val *p;
	size_t i, n;
	yyjson_arr_foreach(json_at(yyjson_doc_get_root(l->packages), "packages"), i, n, p) {
		AUTO_ANSWER struct answer a = { 0 };
		AUTO_BUF struct buf body = BUF_INIT;
		struct jw w = jw_start(&body);
		struct err e = { 0 };
		if (i == CHECKED_MAX || l->cli->interrupted)
			return;
		jw_obj(&w, NULL);
		jw_str(&w, "packageName", json_str(p, "name", ""));
		jw_str(&w, "packageVersion", json_str(p, "version", ""));
		jw_end(&w);
		if (cosmos_call(l->cli, "render", 1, &body, &a, &e) != 0 && cosmos_error_is(&a, "MarathonTemplateMustBeJsonObject"))
			(void)fprintf(stderr, "Warning: %s\n", e.text);
	}
}

/* ---- the command ---- */

static int read_packages(struct bundle_load *l, const char *file, struct err *e)
{
	AUTO_FREE char *path = scratch_path(&l->scratch, "repository.json");
	yyjson_read_err why;
	l->packages = yyjson_read_file(path, 0, NULL, &why);
	if (!l->packages)
		return err_set(e, E_MALFORMED, "the list of packages in '%s' is damaged: %s", file,
			       why.msg);
	if (!yyjson_is_arr(json_at(yyjson_doc_get_root(l->packages), "packages")))
		return err_set(e, E_MALFORMED,
			       "'%s' has no list of packages. Load the file that `dcos package "
			       "build` or `bundle` writes", file);
	l->name = json_str(yyjson_doc_get_root(l->packages), "name", "bundle");
	return 0;
}

int package_load(struct cli *c, const char *file, const char *registry, struct err *e)
{
	struct bundle_load l = { .cli = c, .scheme = "http", .files = BUF_INIT };
	struct stat st;
	if (stat(file, &st) != 0)
		return err_sys(e, "read '%s'", file);
	if (S_ISDIR(st.st_mode))
		return err_set(e, E_INVALID,
			       "'%s' is a directory. Build it first: dcos package build -o "
			       "packages.json %s",
			       file, file);
	int rc = scratch_new(&l.scratch, e);
	AUTO_FREE char *images = scratch_path(&l.scratch, "images.tar");
	l.registry = xstrdup(registry);
	if (rc == 0 && cstr_starts(c->urls[0], "https:"))
		rc = use_tls(&l, e);
	(void)setenv("DCOS_OWN_REGISTRY", l.registry, 1);
	give_login(c, l.registry);
	if (rc == 0)
		rc = is_document(file) ? copy_document(&l.scratch, file, e) : unpack(&l.scratch, file, e);
	if (rc == 0)
		rc = read_packages(&l, file, e);
	if (rc == 0 && access(images, F_OK) == 0)
		rc = push_images(images, e);
	if (rc == 0)
		rc = send_files(&l, e);
	for (int tries = 0; rc == 0 && tries < TRIES_MAX; tries++) {
		rc = publish(&l, e);
		if (rc != E_BUSY)
			break;
		rc = tries + 1 < TRIES_MAX ? 0 : rc;
	}
	if (rc == 0)
		check_templates(&l);
	buf_fini(&l.files);
	free(l.registry);
	yyjson_doc_free(l.packages);
	return scratch_end(&l.scratch, rc, e);
}
