/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/port_forward.h"

#include <stdio.h>

#include "net/http/tunnel.h"
#include "net/stream.h"
#include "roles/cli/client_int.h"

struct port_forward {
	struct cli *cli;
	int listen_fd;
	const char *path;
};

/* A local connection, until its tunnel stands. */
struct forward_opening {
	struct cli *cli;
	int fd;
	struct buf refusal;
};

static void opening_on_head(struct http_call *call, const struct http_answer *a)
{
	static const struct stream_events until_joined = { 0 };
	struct forward_opening *o = http_call_arg(call);
	if (a->status != 101)
		return;
	struct stream *local = stream_accepted(o->cli->loop, o->fd, NULL, &until_joined, NULL);
	http_tunnel_start(NULL, local, http_call_take_stream(call));
	free(o);
}

static void opening_on_body(struct http_call *call, struct str piece)
{
	struct forward_opening *o = http_call_arg(call);
	buf_str(&o->refusal, piece);
}

static void opening_on_refused(struct http_call *call, const struct http_answer *a,
			       const struct err *failure)
{
	struct forward_opening *o = http_call_arg(call);
	struct err e = *failure;
	if (e.code == 0)
		(void)client_explain(a->status, buf_cstr(&o->refusal), &e);
	(void)fprintf(stderr, "%s\n", e.text);
	if (e.code == E_NOTFOUND) { /* the task has ended */
		o->cli->exit_code = 1;
		loop_stop(o->cli->loop);
	}
	(void)close(o->fd);
	buf_fini(&o->refusal);
	free(o);
}

static void forward_on_client(struct loop_fd *watch, int events UNUSED)
{
	static const struct http_call_events opening = { .head = opening_on_head,
							 .body = opening_on_body,
							 .done = opening_on_refused };
	const struct port_forward *f = loop_fd_arg(watch);
	int fd = accept4(f->listen_fd, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
	if (fd < 0)
		return;
	struct forward_opening *o = xmalloc(sizeof(*o));
	*o = (struct forward_opening){ .cli = f->cli, .fd = fd, .refusal = BUF_INIT };
	AUTO_FREE char *url = xasprintf("%s%s", f->cli->urls[0], f->path);
	const char *const headers[] = { "Connection: Upgrade", "Upgrade: tcp",
					f->cli->authorization, NULL };
	struct http_call_spec spec = {
		.method = GET, .url = url, .headers = headers, .streaming = true
	};
	(void)http_call_start(f->cli->loop, &spec, &opening, o);
}

/* As the program knows it: the container's port where one is mapped. 0: it has none. */
static uint64_t first_port(yyjson_val *task)
{
	static const char *const places[] = {
		"container.docker.port_mappings.0.container_port",
		"container.network_infos.0.port_mappings.0.container_port",
		"discovery.ports.ports.0.number",
	};
	int64_t port = 0;
	for (size_t i = 0; i < ARRAY_LEN(places) && port == 0; i++)
		port = json_int(task, places[i], 0);
	return (uint64_t)port;
}

static bool read_port(struct str text, uint64_t fallback, uint64_t *out)
{
	*out = fallback;
	return text.len == 0 || (str_u64(text, out) && *out <= UINT16_MAX);
}

static int read_ports(yyjson_val *task, const char *text, uint64_t *out_local, uint64_t *out_remote,
		      struct err *e)
{
	struct str remote = str_of(text ? text : ""), local = str_cut(&remote, ':');
	if (!read_port(remote.p ? remote : local, first_port(task), out_remote) ||
	    !read_port(local, remote.p ? 0 : *out_remote, out_local))
		return err_set(e, E_USAGE, "'%s' is not a port; write PORT or LOCAL:PORT", text);
	return *out_remote != 0 ? 0 : err_set(e, E_USAGE, "the task declares no port; name one");
}

static int listen_locally(uint64_t port, struct sock_addr *out, int *out_fd, struct err *e)
{
	if (sock_addr_parse(out, "127.0.0.1", (uint16_t)port, e) == 0 &&
	    sock_listen(out, SOCK_STREAM, out_fd, e) == 0)
		return sock_local_addr(*out_fd, out, e);
	struct err cause = *e;
	return err_set(e, cause.code, "%s; choose another one with LOCAL:PORT", cause.text);
}

int port_forward_run(struct cli *c, const struct task_ref *task, const char *ports, struct err *e)
{
	AUTO_ANSWER struct answer allowed = { 0 };
	AUTO_FD int fd = -1;
	struct sock_addr here;
	uint64_t local = 0, remote = 0;
	yyjson_val *container = cli_task_container(task);
	const char *parent = json_str(container, "parent.value", "");
	if (!container)
		return err_set(e, E_NOTFOUND, "task %s has not started; try again", task->id);
	if (read_ports(task->task, ports, &local, &remote, e) != 0)
		return e->code;
	AUTO_FREE char *path =
		xasprintf("/slave/%s/forward/%s%s%s/%u", task->agent_id, parent,
			  parent[0] ? "." : "", json_str(container, "value", ""), (unsigned)remote);
	if (client_get(c, path, &allowed, e) != 0 || listen_locally(local, &here, &fd, e) != 0)
		return e->code;

	printf("Forwarding 127.0.0.1:%u to port %u of %s; Ctrl-C ends it\n", sock_addr_port(&here),
	       (unsigned)remote, task->id);
	(void)fflush(stdout);
	struct port_forward f = { .cli = c, .listen_fd = fd, .path = path };
	struct loop_fd *watch = loop_fd_new(c->loop, fd, LOOP_READ, forward_on_client, &f);
	while (c->exit_code == 0)
		loop_run(c->loop);
	loop_fd_free(watch);
	return 0;
}
