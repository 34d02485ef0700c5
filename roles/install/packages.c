/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps versions of this executable side by side in Pkgpanda's layout: packages/NAME--ID/, with
 * active/NAME a symlink to one of them. Activation is a single rename, so a power failure leaves
 * either the old or the new version.
 */
#include "roles/install/install.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>

#include "gen/version.h"
#include "net/http/http.h"
#include "net/tls/tls.h"
#include "roles/node/machine/authorities.h"
#include "roles/node/node.h"

#define ID_DIGITS 24
#define FETCH_TIMEOUT_US (10 * MINUTE)
#define ACTIVE_LINK   ACTIVE_DIR "/dcos-node"
#define PREVIOUS_LINK ACTIVE_DIR "/.previous"

/* "dcos-node 0.1.0 (3f2a…)" -> "0.1.0". */
static int version_of(const char *file, char *out, size_t size, struct err *e)
{
	const char *const argv[] = { file, "--version", NULL };
	AUTO_BUF struct buf said = BUF_INIT;
	int status = program_run(argv, STR(""), &said, e);
	struct str rest = buf_view(&said);
	if (status < 0)
		return status;
	if (status != 0 || !str_starts(rest, STR("dcos-node ")))
		return err_set(e, E_INVALID, "'%s' is not a dcos-node executable for this machine", file);
	(void)str_cut(&rest, ' ');
	struct str version = str_cut(&rest, '\n');
	version = str_cut(&version, ' ');
	for (size_t i = 0; i < version.len; i++)
		if (!strchr("0123456789abcdefghijklmnopqrstuvwxyz.-+~", version.p[i]))
			return err_set(e, E_INVALID,
				       "'%s' reports the invalid version '" STR_FMT "'", file,
				       STR_ARG(version));
	return str_put(out, size, version) ? 0 : err_set(e, E_INVALID, "'%s' reports an invalid version", file);
}

int package_digest(const char *file, char out[PACKAGE_DIGEST_MAX], struct err *e)
{
	uint8_t sum[32], piece[65536];
	AUTO_FD int fd = open(file, O_RDONLY | O_CLOEXEC);
	struct digest *d = digest_new();
	ssize_t n = fd < 0 ? -1 : 1;
	while (n > 0) {
		n = read(fd, piece, sizeof(piece));
		if (n > 0)
			digest_add(d, piece, (size_t)n);
	}
	int saved = errno;
	digest_end(d, sum);
	errno = saved;
	if (n < 0)
		return err_sys(e, "read '%s'", file);
	for (size_t i = 0; i < sizeof(sum); i++)
		(void)snprintf(out + 2 * i, 3, "%02x", sum[i]);
	return 0;
}

bool package_find(const char digest[PACKAGE_DIGEST_MAX], char out_id[PACKAGE_ID_MAX])
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct versions v;
	struct err damage;
	versions_read(&a, &v);
	for (size_t i = 0; i < v.count; i++)
		if (version_has_digest(v.ids[i], digest) && package_check(v.ids[i], &damage) == 0)
			return str_put(out_id, PACKAGE_ID_MAX, str_of(v.ids[i]));
	return false;
}

int package_add(const char *given, char out_id[PACKAGE_ID_MAX], struct err *e)
{
	char version[32], digest[PACKAGE_DIGEST_MAX];
	AUTO_FREE char *file = realpath(given, NULL);          /* do not search PATH for a bare name */
	if (!file)
		return err_sys(e, "read '%s'", given);
	if (access(file, X_OK) != 0)
		return err_set(e, E_INVALID, "'%s' cannot be executed; run `chmod +x` on it, or move it off "
			       "a file system with noexec", given);
	int rc = version_of(file, version, sizeof(version), e);
	if (rc == 0)
		rc = package_digest(file, digest, e);
	if (rc != 0 || package_find(digest, out_id))
		return rc;
	(void)snprintf(out_id, PACKAGE_ID_MAX, "dcos-node--%s-%.*s", version, ID_DIGITS, digest);
	AUTO_FREE char *parent = xasprintf(PACKAGES_DIR "/%s", out_id);
	AUTO_FREE char *dir = xasprintf("%s/bin", parent);
	AUTO_FREE char *to = xasprintf("%s/dcos-node", dir);
	mode_t mask = umask(022);                              /* every user runs `dcos` from here */
	rc = node_mkdirs(dir, 0755, e);
	(void)umask(mask);
	if (rc == 0)
		rc = file_copy(file, to, 0755, e);
	if (rc != 0 && rmdir(dir) == 0)                        /* fails if it holds a version */
		(void)rmdir(parent);
	return rc;
}

int package_check(const char *id, struct err *e)
{
	char digest[PACKAGE_DIGEST_MAX];
	AUTO_FREE char *file = xasprintf(PACKAGES_DIR "/%s/bin/dcos-node", id);
	int rc = package_digest(file, digest, e);
	if (rc == 0 && !version_has_digest(id, digest))
		rc = err_set(e, E_INVALID,
			     "'%s' has changed since it was installed; reinstall it with "
			     "`dcos-node upgrade FILE`",
			     file);
	return rc;
}

bool package_active(char out_id[PACKAGE_ID_MAX]) { return version_link_read(ACTIVE_LINK, out_id); }
bool package_previous(char out_id[PACKAGE_ID_MAX]) { return version_link_read(PREVIOUS_LINK, out_id); }

static int no_such_package(const char *id, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf known = BUF_INIT;
	struct versions v;
	versions_read(&a, &v);
	for (size_t i = 0; i < v.count; i++)
		buf_printf(&known, "%s%s", i > 0 ? ", " : "", v.ids[i]);
	return err_set(e, E_NOTFOUND, "package '%s' is not installed (installed: %s)", id, known.len > 0 ? buf_cstr(&known) : "none");
}

int package_remove(const char *id, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct versions v;
	versions_read(&a, &v);
	if (!versions_have(&v, str_of(id)))
		return no_such_package(id, e);
	if (cstr_eq(v.active, id))
		return err_set(e, E_CONFLICT, "package '%s' is active; activate another one first", id);
	return file_remove_tree(arena_printf(&a, PACKAGES_DIR "/%s", id), e);
}

/* ---- downloading ---- */

struct package_fetch {
	struct loop *loop;
	const char *url, *file;
	int rc;
	struct err *err;
};

static void fetched(struct http_call *c, const struct http_answer *a, const struct err *failure)
{
	struct package_fetch *f = http_call_arg(c);
	loop_stop(f->loop);
	if (failure->code != 0)
		f->rc = err_set(f->err, failure->code, "%s", failure->text);
	else if (a->status != 200)
		f->rc = err_set(f->err, E_IO,
				"%s returned HTTP %d; the repository must serve the file "
				"dcos-node, as every master does",
				f->url, a->status);
	else
		f->rc = file_write(f->file, 0755, a->body, f->err);
}

static int download(const char *url, const char *file, struct err *e)
{
	static const struct http_call_events events = { .done = fetched };
	AUTO_BUF struct buf pem = BUF_INIT;
	struct package_fetch f = { .loop = loop_new(), .url = url, .file = file, .err = e };
	if (cstr_starts(url, "https:")) {
		f.rc = read_authorities(NULL, &pem, e);
		if (f.rc == 0)
			f.rc = http_client_trust(f.loop, buf_cstr(&pem), e);
	}
	struct http_call_spec spec = { .method = GET, .url = url, .timeout_us = FETCH_TIMEOUT_US, .proxy = http_proxy_for(url) };
	if (f.rc == 0) {
		(void)http_call_start(f.loop, &spec, &events, &f);
		loop_run(f.loop);
	}
	loop_free(f.loop);
	return f.rc;
}

int package_download(const char *url, const char *id, char out_id[PACKAGE_ID_MAX], struct err *e)
{
	char digest[PACKAGE_DIGEST_MAX];
	struct str at = str_of(url);
	struct url parts;
	while (str_ends(at, STR("/")))
		at.len--;
	AUTO_FREE char *from = xasprintf(STR_FMT "/dcos-node", STR_ARG(at));
	AUTO_FREE char *file = xasprintf(PACKAGES_DIR "/.fetched-%d", (int)getpid());
	if (!url_parse(from, &parts))
		return err_set(e, E_USAGE, "invalid URL '%s' (expected http://HOST)", url);
	int rc = node_mkdirs(PACKAGES_DIR, 0755, e);
	if (rc == 0)
		rc = download(from, file, e);
	if (rc == 0)
		rc = package_digest(file, digest, e);
	if (rc == 0 && !version_has_digest(id, digest))
		rc = err_set(e, E_INVALID, "%s is not version %s: its SHA-256 is %s", from, id, digest);
	if (rc == 0)
		rc = package_add(file, out_id, e);
	(void)unlink(file);
	return rc;
}

int package_fetch(const char *url, const char *id, struct err *e)
{
	char added[PACKAGE_ID_MAX];
	if (!version_id_ok(str_of(id)))
		return err_set(e, E_USAGE,
			       "invalid package id '%s'; run `dcos-node pkgpanda list` on a "
			       "machine that has the version",
			       id);
	return package_download(url, id, added, e);
}

int package_mark_reverted(const char *id, struct err *e)
{
	AUTO_FREE char *target = xasprintf("../packages/%s", id);
	return link_replace(target, REVERTED_LINK, e);
}

bool package_reverted(const char *id)
{
	char marked[PACKAGE_ID_MAX];
	return version_link_read(REVERTED_LINK, marked) && strcmp(marked, id) == 0;
}

int package_activate(const char *id, struct err *e)
{
	char now[PACKAGE_ID_MAX];
	AUTO_FREE char *file = xasprintf(PACKAGES_DIR "/%s/bin/dcos-node", id);
	AUTO_FREE char *target = xasprintf("../packages/%s", id);
	if (!version_id_ok(str_of(id)) || access(file, X_OK) != 0)
		return no_such_package(id, e);
	bool changes = package_active(now) && strcmp(now, id) != 0;
	AUTO_FREE char *before = changes ? xasprintf("../packages/%s", now) : NULL;
	int rc = node_mkdirs(ACTIVE_DIR, 0755, e);
	if (rc == 0 && before)
		rc = link_replace(before, PREVIOUS_LINK, e);
	if (rc == 0 && !package_reverted(id))
		(void)unlink(REVERTED_LINK);
	return rc == 0 ? link_replace(target, ACTIVE_LINK, e) : rc;
}
