/* SPDX-License-Identifier: Apache-2.0 */
/* The supervisor's control socket: HTTP on <state dir>/control, for `status` and `down`. */
#include <errno.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/time.h>

#include "net/base/file.h"
#include "net/base/read_whole.h"
#include "net/json.h"
#include "roles/cli/config.h"
#include "roles/cli/up/up.h"

#define ANSWER_BYTES_MAX (4 * 1024 * 1024)
#define TIMEOUT_S 60
#define FLAGS_COLUMN 4               /* of /proc/net/unix */
#define LISTENS "00010000"           /* SO_ACCEPTCON */

struct control {
	struct cluster_supervisor *s;
	struct control_events ev;
	void *arg;
	struct http_routes routes;
};

static void get_status(struct http_req *r)
{
	struct control *c = r->arg;
	AUTO_BUF struct buf out = BUF_INIT;
	supervisor_status(c->s, &out);
	http_reply_json(r, 200, &out);
}

static void post_down(struct http_req *r)
{
	struct control *c = r->arg;
	http_reply_json(r, 202, &(struct buf)BUF_INIT);
	c->ev.down(c->arg);
}

static void post_node(struct http_req *r, int (*act)(void *arg, const char *node, struct err *e))
{
	struct control *c = r->arg;
	struct err e = { 0 };
	if (act(c->arg, arena_str(&r->arena, r->params[0]), &e) != 0)
		http_reply_err(r, &e);
	else
		http_reply_json(r, 200, &(struct buf)BUF_INIT);
}

static void post_node_down(struct http_req *r) { post_node(r, ((struct control *)r->arg)->ev.node_down); }
static void post_node_up(struct http_req *r) { post_node(r, ((struct control *)r->arg)->ev.node_up); }

static const struct route control_routes[] = {
	{ GET,  "/status",          get_status,     NULL, 0, "State of every process" },
	{ POST, "/down",            post_down,      NULL, 0, "Stop the cluster" },
	{ POST, "/node/{name}/down", post_node_down, NULL, 0, "Kill one node" },
	{ POST, "/node/{name}/up",  post_node_up,   NULL, 0, "Start a node again" },
	ROUTE_END,
};

int control_listen(struct loop *l, const char *state_dir, struct cluster_supervisor *s, const struct control_events *ev, void *arg,
		   struct http_server **out, struct err *e)
{
	AUTO_FREE char *path = xasprintf("%s/" CONTROL_SOCKET, state_dir);
	struct sock_addr a;
	int rc = sock_addr_parse(&a, path, 0, e);
	if (rc != 0)
		return rc;
	struct control *c = xcalloc(1, sizeof(*c));    /* lives as long as the process */
	*c = (struct control){ .s = s, .ev = *ev, .arg = arg };
	http_routes_add(&c->routes, control_routes, c);
	return http_listen(l, &a, NULL, &c->routes, out, e);
}

/* ---- the client: one blocking request ---- */

static int read_answer(int fd, struct buf *in, struct err *e)
{
	if (read_whole(fd, in) == 0)
		return 0;
	if (errno == EFBIG)
		return err_set(e, E_TOOBIG, "the supervisor's answer is too large");
	if (errno == EAGAIN)
		return err_set(e, E_TIMEOUT, "the supervisor has not answered for %d seconds", TIMEOUT_S);
	return err_sys(e, "read the supervisor's answer");
}

void control_running(struct buf *out)
{
	char *line = NULL;
	size_t room = 0;
	FILE *f = fopen("/proc/net/unix", "re");
	while (f && getline(&line, &room, f) > 0) {       /* Num RefCount Protocol Flags Type St Inode Path */
		line[strcspn(line, "\n")] = '\0';
		struct str rest = str_of(line), word = { NULL, 0 };
		for (int i = 0; i < FLAGS_COLUMN; i++)
			word = str_cut(&rest, ' ');
		char *path = strchr(line, '/');
		if (!str_eq(word, STR(LISTENS)) || !path || !str_ends(str_of(path), STR("/" CONTROL_SOCKET)))
			continue;
		path[strlen(path) - strlen("/" CONTROL_SOCKET)] = '\0';
		AUTO_FREE char *config = xasprintf("%s/up.conf", path);
		if (access(config, F_OK) == 0)            /* skip other programs' sockets of that name */
			buf_printf(out, "%s\n", path);
	}
	free(line);
	if (f)
		(void)fclose(f);
}

int control_none(const char *state_dir, struct err *e)
{
	AUTO_BUF struct buf running = BUF_INIT;
	control_running(&running);
	struct str rest = buf_view(&running), dir = str_cut(&rest, '\n');
	if (running.len == 0 && access(INSTALLED_ROLES, F_OK) == 0)
		return err_set(e, E_NOTFOUND, "this machine is installed as a node of a cluster; `dcos-node services` shows what runs here");
	if (running.len == 0)
		return err_set(e, E_NOTFOUND, "no cluster runs from '%s'; start one with `dcos-node up`, or ask another cluster with `dcos status`", state_dir);
	return err_set(e, E_NOTFOUND,
		       "no cluster runs from '%s', but one runs from '" STR_FMT
		       "'%s; choose one with --state-dir",
		       state_dir, STR_ARG(dir), rest.len > 0 ? " and others" : "");
}

int control_request(const char *state_dir, enum http_method method, const char *path, char **out_body, struct err *e)
{
	AUTO_FREE char *sock_path = xasprintf("%s/" CONTROL_SOCKET, state_dir);
	AUTO_BUF struct buf in = { .max = ANSWER_BYTES_MAX };
	struct sock_addr a;
	int rc = sock_addr_parse(&a, sock_path, 0, e);
	if (rc != 0)
		return rc;
	AUTO_FD int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	struct timeval timeout = { .tv_sec = TIMEOUT_S };
	if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout)) != 0)
		return err_sys(e, "open a socket");
	if (connect(fd, &a.sa, a.len) != 0)
		return errno == EACCES ? err_set(e, E_DENIED,
						 "the cluster in '%s' belongs to another user; run "
						 "this as that user, or with sudo",
						 state_dir)
				       : control_none(state_dir, e);
	AUTO_FREE char *text = xasprintf("%s %s HTTP/1.1\r\nHost: control\r\nConnection: close\r\nContent-Length: 0\r\n\r\n",
					 http_method_name(method), path);
	if (file_write_all(fd, str_of(text)) != 0)
		return err_sys(e, "send a request to the supervisor");
	rc = read_answer(fd, &in, e);
	if (rc != 0)
		return rc;
	int status = 0;
	char *body = strstr(buf_cstr(&in), "\r\n\r\n");
	if (!body || sscanf((const char *)in.data, "HTTP/1.1 %d", &status) != 1)
		return err_set(e, E_CLOSED, "the supervisor exited before it answered");
	body += 4;
	if (status >= 300) {
		AUTO_JSON yyjson_doc *doc = yyjson_read(body, strlen(body), 0);
		return err_set(e, status == 404 ? E_NOTFOUND : E_IO, "%s",
			       json_str(doc ? yyjson_doc_get_root(doc) : NULL, "message",
					"the supervisor rejected the request"));
	}
	*out_body = xstrdup(body);
	return 0;
}
