/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Lets the page upgrade the machines, invite a new one, and remove a lost master. Each change runs
 * root's own command on a master.
 *
 * That amounts to root on every machine. So it is open only to those whom Pkgpanda's API lets
 * replace this master's executable anyway: a superuser who is logged in, on an installed machine.
 */
#include <elf.h>
#include <sys/mman.h>

#include "net/base/file.h"
#include "net/json.h"
#include "roles/master/quorum/at_leader.h"
#include "roles/master/quorum/quorum.h"
#include "roles/master/upgrade/upgrade_int.h"
#include "roles/node/machine/unconfined.h"

/* Returns NULL if r may act as root. Its route has checked the permission, if there are logins. */
static const char *refusal_of(const struct http_req *r)
{
	const struct upgrade *u = r->arg;
	char running[PACKAGE_ID_MAX];
	if (!r->uid)
		return "This cluster has no logins, so only root on a server may do this.";
	if (!version_running(u->m->node.config->state_dir, running))
		return "This master was not set up by `dcos-node install`, so only root on a "
		       "server may do this.";
	return NULL;
}

/* Returns false if r has been refused. */
static bool admit(struct http_req *r)
{
	const char *refusal = refusal_of(r);
	if (refusal)
		http_reply_message(r, 403, "%s", refusal);
	return !refusal;
}

static void reply_failure(struct http_req *r, struct str said)
{
	if (str_starts(said, STR("dcos-node ")))
		(void)str_cut(&said, ':');
	http_reply_message(r, 422, "%s", arena_str(&r->arena, str_trim(said)));
}

/* ---- upgrades ---- */

static const char *state_of(const upgrade_Plan *p)
{
	if (p->error)
		return "stopped";
	if (upgrade_is_running(p))
		return "running";
	return p->id ? "done" : "none"; /* a cancelled plan has no id */
}

static void get_plan(struct http_req *r)
{
	struct upgrade *u = r->arg;
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	struct err e = { 0 };
	upgrade_Plan p;
	if (!at_leader(u->m, r, get_plan))
		return;
	if (upgrade_read(u, &r->arena, &p, &e) != 0) {
		http_reply_err(r, &e);
		return;
	}
	const char *refusal = refusal_of(r);
	jw_obj(&w, NULL);
	jw_str(&w, "state", state_of(&p));
	if (p.id)
		jw_str(&w, "id", p.id);
	jw_arr(&w, "nodes");
	for (size_t i = 0; i < p.nodes_count; i++)
		jw_str(&w, NULL, p.nodes[i].ip);
	jw_end(&w);
	jw_int(&w, "finished", p.finished);
	if (p.finished < p.nodes_count)
		jw_str(&w, "message", p.error ? p.error : u->awaits);
	if (refusal)
		jw_str(&w, "refusal", refusal);
	jw_end(&w);
	http_reply_json(r, 200, &out);
}

static void reply_begun(struct http_req *r, bool succeeded, struct str said)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	if (!succeeded) {
		reply_failure(r, said);
		return;
	}
	jw_obj(&w, NULL);
	jw_str(&w, "id", arena_str(&r->arena, said));
	jw_end(&w);
	http_reply_json(r, 202, &out);
}

/* In the request's arena. */
struct upgrade_upload {
	int fd; /* a file in memory */
	size_t size;
};

static void upload_close(struct http_req *r)
{
	const struct upgrade_upload *up = r->user;
	(void)close(up->fd);
	r->gone = NULL;
}

static void upload_on_piece(struct http_req *r, struct str piece)
{
	struct upgrade_upload *up = r->user;
	struct err e = { 0 };
	up->size += piece.len;
	if (up->size > LIMIT_HTTP_BODY_BYTES)
		(void)err_set(&e, E_TOOBIG, "the file is too large to be a dcos-node executable");
	else if (file_write_all(up->fd, piece) != 0)
		(void)err_sys(&e, "store the file");
	if (e.code != 0) {
		upload_close(r);
		http_reply_err(r, &e);
	}
}

/* The command runs the file to learn its version. A script chosen by mistake must not get that far. */
static void upload_on_end(struct http_req *r)
{
	static const char *const argv[] = { (EXECUTABLE), "upgrade", "--begin", NULL };
	AUTO_FD int fd = ((struct upgrade_upload *)r->user)->fd;
	char magic[SELFMAG];
	r->gone = NULL;
	if (pread(fd, magic, SELFMAG, 0) == SELFMAG && memcmp(magic, ELFMAG, SELFMAG) == 0)
		unconfined_serve(r, argv, fd, reply_begun);
	else
		reply_failure(r, STR("the file is not a dcos-node executable"));
}

static void post_plan(struct http_req *r)
{
	struct err e = { 0 };
	if (!admit(r))
		return;
	struct upgrade_upload *up = arena_new(&r->arena, struct upgrade_upload);
	up->fd = memfd_create("dcos-node", MFD_CLOEXEC);
	if (up->fd < 0) {
		(void)err_sys(&e, "store the file");
		http_reply_err(r, &e);
		return;
	}
	r->user = up;
	r->gone = upload_close;
	http_body_start(r, upload_on_piece, upload_on_end);
}

static void reply_done(struct http_req *r, bool succeeded, struct str said)
{
	if (succeeded)
		http_reply(r, 204, NULL, STR(""));
	else
		reply_failure(r, said);
}

static void delete_plan(struct http_req *r)
{
	static const char *const argv[] = { (EXECUTABLE), "upgrade", "--all", "--cancel", NULL };
	if (admit(r))
		unconfined_serve(r, argv, -1, reply_done);
}

/* ---- invitations ---- */

/* Warnings may come before the line, and advice on the firewall after an empty line. */
static void reply_invitation(struct http_req *r, bool succeeded, struct str said)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	struct str rest = said;
	while (rest.len > 0 && !str_starts(rest, STR("curl ")))
		(void)str_cut(&rest, '\n');
	if (!succeeded || rest.len == 0) {
		reply_failure(r, said);
		return;
	}
	jw_obj(&w, NULL);
	jw_str(&w, "command", arena_str(&r->arena, str_cut(&rest, '\n')));
	jw_str(&w, "note", rest.len > 0 ? arena_str(&r->arena, str_from(rest, 1)) : "");
	jw_end(&w);
	http_set_header(r, "Cache-Control", "no-store");
	http_reply_json(r, 201, &out);
}

static void post_invitation(struct http_req *r)
{
	const char *kind = arena_str(&r->arena, r->params[0]);
	const char *const argv[] = { (EXECUTABLE), "install",        "token", kind,
				     "--line",     "--expires=1hrs", NULL };
	if (!cstr_eq(kind, "server") && !cstr_eq(kind, "agent"))
		http_reply_message(r, 404, "an invitation is for a server or an agent");
	else if (admit(r))
		unconfined_serve(r, argv, -1, reply_invitation);
}

/* ---- lost masters ---- */

static bool is_down(struct quorum *q, const char *name)
{
	struct quorum_master all[STORE_MEMBERS_MAX];
	for (size_t i = quorum_masters(q, all); i-- > 0;)
		if (cstr_eq(all[i].name, name))
			return !all[i].connected;
	return false;
}

static void delete_master(struct http_req *r)
{
	const struct upgrade *u = r->arg;
	const char *name = arena_str(&r->arena, r->params[0]);
	const char *const argv[] = { (EXECUTABLE), "master", "remove", "--yes", name, NULL };
	if (!admit(r) || !at_leader(u->m, r, delete_master))
		return;
	if (is_down(u->m->quorum, name))
		unconfined_serve(r, argv, -1, reply_done);
	else
		http_reply_message(r, 409, "no master of that name is down");
}

/* clang-format off */
const struct route upgrade_routes[] = {
	/* method  path                           handler          permission        body              help */
	{ POST,    "/dcos/v1/invitations/{kind}", post_invitation, "dcos:superuser", 0,                "The line that installs a server or an agent within an hour" },
	{ DELETE,  "/dcos/v1/masters/{name}",     delete_master,   "dcos:superuser", 0,                "Remove a master that is down" },
	{ GET,     "/dcos/v1/upgrade",            get_plan,        "dcos:superuser", 0,                "How far the upgrade has come" },
	{ POST,    "/dcos/v1/upgrade",            post_plan,       "dcos:superuser", HTTP_BODY_STREAM, "Upgrade all nodes to the executable in the body" },
	{ DELETE,  "/dcos/v1/upgrade",            delete_plan,     "dcos:superuser", 0,                "Upgrade no further nodes" },
	ROUTE_END,
};
/* clang-format on */
