/* SPDX-License-Identifier: Apache-2.0 */
/* Who has put the view into effect: subscribers, processes of the node, those that do not answer, that come and go. */
#include <signal.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include "proto/cluster.pb.h"
#include "store/view.h"
#include "tests/lib/net.h"

#define NAME dcos_ViewTable_VIEW_NAME

/* A node: its view, which follows the served one, and its process that applies it. */
struct node {
	struct view *view;
	struct rpc_peer *up;             /* NULL: not connected */
	struct view_applier applier;
	uint64_t asked;                  /* newest round; 0: never asked */
	bool hangs;
	const char *name;
};

static struct loop *loop;
static struct view *served;
static size_t waits_over, subscribers;

static struct view *open_view(const char *name)
{
	AUTO_FREE char *dir = xasprintf("%s/%s", test_dir(), name);
	struct view *v;
	struct err e;
	if (view_open(loop, dir, &v, &e) != 0)
		FAIL("%s", e.text);
	return v;
}

static void on_subscribe(struct rpc_peer *p, struct rpc_req *req, struct str payload)
{
	subscribers++;
	view_serve(served, p, req, payload);
}

static void on_applied(struct rpc_peer *p, struct rpc_req *req, struct str payload)
{
	(void)req;
	view_on_applied(served, p, payload);
}

static void on_delta(struct rpc_peer *p, struct rpc_req *req, struct str payload)
{
	(void)req;
	view_on_delta(((struct node *)rpc_peer_arg(p))->view, p, payload);
}

static void on_ask(struct rpc_peer *p, struct rpc_req *req, struct str payload)
{
	(void)req;
	view_on_ask(((struct node *)rpc_peer_arg(p))->view, p, payload);
}

static void on_closed(struct rpc_peer *p, const struct err *e)
{
	(void)e;
	subscribers--;
	view_serve_closed(served, p);
}

static const struct rpc_method server_methods[] = {
	{ dcos_Method_VIEW_SUBSCRIBE, "subscribe", on_subscribe, "rpc:view-read" }, { dcos_Method_VIEW_APPLIED, "applied", on_applied, "rpc:view-read" },
};
static const struct rpc_method node_methods[] = {
	{ dcos_Method_VIEW_DELTA, "delta", on_delta, "rpc:view-write" }, { dcos_Method_VIEW_ASK, "ask", on_ask, "rpc:view-write" },
};
static const struct rpc_handlers server_handlers = { .methods = server_methods, .count = 2, .closed = on_closed };
static const struct rpc_handlers node_handlers = { .methods = node_methods, .count = 2 };

static void on_asked(struct view_applier *a, uint64_t round)
{
	struct node *n = container_of(a, struct node, applier);
	n->asked = round;
	if (!n->hangs)
		view_applied(a, round);
}

static void node_connect(struct node *n)
{
	int fds[2];
	size_t before = subscribers;
	EQ_INT(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, fds), 0);
	(void)rpc_adopt(loop, fds[0], &server_handlers, NULL);
	n->up = rpc_adopt(loop, fds[1], &node_handlers, n);
	view_subscribe(n->view, n->up, false, n->name, "test");
	UNTIL(loop, subscribers == before + 1);
}

static void node_disconnect(struct node *n)
{
	size_t before = subscribers;
	view_serve_closed(n->view, n->up);
	rpc_peer_close(MOVE(n->up));
	UNTIL(loop, subscribers == before - 1);
}

static void node_start(struct node *n, const char *name)
{
	*n = (struct node){ .name = name, .view = open_view(name) };
	TRUE(view_try_lock(n->view));
	view_applier_start(n->view, &n->applier, name, on_asked);
	node_connect(n);
}

static void node_stop(struct node *n)
{
	view_applier_stop(&n->applier);
	if (n->up)
		node_disconnect(n);
	view_close(n->view);
}

static void on_over(struct view_wait *w)
{
	(void)w;
	waits_over++;
}

static struct view_wait the_wait;

/* Changes a row and waits until that is in effect, for up to three seconds; says how long it took. */
static int64_t wait_start_us;
static void begin_wait(const char *value)
{
	waits_over = 0;
	wait_start_us = time_now_us();
	view_put(served, NAME, STR("task"), str_of(value));
	view_wait_start(served, &the_wait, 3 * SEC, on_over);
}

static int64_t waited_us(void)
{
	UNTIL(loop, waits_over == 1);
	return time_now_us() - wait_start_us;
}

/* The time in which others may still come has passed. */
static bool settled;
static void on_settled(struct view_wait *w)
{
	(void)w;
	settled = true;
}

static void world_open(void)
{
	struct view_wait w;
	loop = loop_new();
	served = open_view("served");
	TRUE(view_try_lock(served));
	view_wait_start(served, &w, 3 * SEC, on_settled);
	settled = false;
	UNTIL(loop, settled);
	view_put(served, NAME, STR("task"), STR("first"));
	view_sweep(served, NAME);
}

static void world_close(void)
{
	view_close(served);
	loop_free(loop);
}

TEST(view_applied, with_nobody_there_it_is_in_effect_at_once)
{
	world_open();
	begin_wait("a");
	TRUE(waited_us() < 900 * MSEC);
	world_close();
}

TEST(view_applied, it_is_in_effect_when_every_node_has_applied_it)
{
	struct node a, b;
	world_open();
	node_start(&a, "a");
	node_start(&b, "b");
	begin_wait("a");
	(void)waited_us();
	TRUE(a.asked > 0 && b.asked > 0);
	b.hangs = true;
	begin_wait("b");
	uint64_t before = b.asked;
	UNTIL(loop, b.asked > before);
	EQ_INT(waits_over, 0);
	b.hangs = false;
	view_applied(&b.applier, b.asked);
	(void)waited_us();
	node_stop(&a);
	node_stop(&b);
	world_close();
}

TEST(view_applied, who_does_not_answer_is_waited_for_once)
{
	struct node a;
	world_open();
	node_start(&a, "a");
	begin_wait("a");
	(void)waited_us();
	a.hangs = true;
	begin_wait("b");
	TRUE(waited_us() >= 800 * MSEC);         /* the node answers for its process then */
	begin_wait("c");
	TRUE(waited_us() < 800 * MSEC);
	a.hangs = false;
	uint64_t before = a.asked;
	begin_wait("d");                         /* answers again: counts again */
	(void)waited_us();
	UNTIL(loop, a.asked > before);
	a.hangs = true;
	begin_wait("e");
	TRUE(waited_us() >= 800 * MSEC);
	node_stop(&a);
	world_close();
}

TEST(view_applied, a_node_that_was_cut_off_just_now_is_waited_for_until_it_is_back)
{
	struct node a;
	world_open();
	node_start(&a, "a");
	begin_wait("a");
	(void)waited_us();
	node_disconnect(&a);
	begin_wait("b");
	for (int i = 0; i < 5; i++)
		net_turn(loop);
	EQ_INT(waits_over, 0);
	node_connect(&a);
	TRUE(waited_us() < 900 * MSEC);
	node_disconnect(&a);
	begin_wait("c");                         /* … but not for long, and the next one not at all */
	TRUE(waited_us() >= 900 * MSEC);
	begin_wait("d");
	TRUE(waited_us() < 900 * MSEC);
	node_stop(&a);
	world_close();
}

TEST(view_applied, nothing_is_asked_when_nobody_waits)
{
	struct node a;
	world_open();
	node_start(&a, "a");
	view_put(served, NAME, STR("task"), STR("b"));
	for (int i = 0; i < 20; i++)
		net_turn(loop);
	EQ_INT(a.asked, 0);
	node_stop(&a);
	world_close();
}

TEST(view_applied, an_answer_to_a_question_that_was_never_asked_means_nothing)
{
	struct node a;
	world_open();
	node_start(&a, "a");
	a.hangs = true;
	begin_wait("a");
	UNTIL(loop, a.asked > 0);
	view_applied(&a.applier, a.asked + 100);
	for (int i = 0; i < 5; i++)
		net_turn(loop);
	EQ_INT(waits_over, 0);
	view_applied(&a.applier, a.asked);
	(void)waited_us();
	node_stop(&a);
	world_close();
}

/* ---- another process of the node ---- */

static void other_on_asked(struct view_applier *a, uint64_t round)
{
	view_applied(a, round);
	loop_stop(loop);                         /* once this turn is over, which sends the answer */
}

/* A process that maps the same view and applies it until it has been asked once, then ends with 7. */
static pid_t other_process(void)
{
	pid_t pid = fork();
	if (pid != 0)
		return pid;
	struct view_applier a;
	loop = loop_new();
	struct view *v = open_view("served");
	if (view_try_lock(v))
		_exit(1);
	view_applier_start(v, &a, "other", other_on_asked);
	loop_run(loop);
	_exit(7);
}

TEST(view_applied, another_process_of_the_node_is_asked_over_a_socket)
{
	int status;
	world_open();
	pid_t pid = other_process();
	do {
		begin_wait(waits_over ? "a" : "b");
		(void)waited_us();
	} while (waitpid(pid, &status, WNOHANG) == 0);
	TRUE(WIFEXITED(status));
	EQ_INT(WEXITSTATUS(status), 7);
	world_close();
}
