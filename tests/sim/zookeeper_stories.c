/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Scripted ZooKeeper clients on a simulated cluster of three members, of which member 1 leads.
 * Each test sets up one race or partition that the random clients of zookeeper.c do not detect.
 */
#include "roles/master/zookeeper/zookeeper_int.h"
#include "tests/lib/test.h"
#include "tests/sim/sim.h"

#define TIMEOUT_MS 2000                  /* the longest session timeout that the members allow */
#define REPLY_US (5 * SEC)

/* ---- a client ---- */

struct session {
	int64_t id;                      /* 0: ask for a new session */
	char password[ZK_PASSWORD];
	int64_t zxid;                    /* the highest that the client has seen */
	bool read_only;                  /* the client accepts a read-only connection */
};

/* A connection without delay. It must outlive the simulation. */
struct conn {
	struct member *member;
	struct zk_client *server;        /* NULL: the member has closed the connection */
	struct session session;
	struct buf up, down;             /* freed when the connection closes */
	char frame[256];                 /* the last frame received */
};

static struct buf *conn_out(void *on) { return &((struct conn *)on)->down; }
static void conn_kick(void *on) { (void)on; }
static size_t conn_backlog(void *on) { return ((struct conn *)on)->down.len; }
static void conn_pause(void *on, bool paused) { (void)on, (void)paused; }

static void conn_close(void *on)
{
	struct conn *c = on;
	c->server = NULL;
	buf_fini(&c->up);
	buf_fini(&c->down);
}

static void accept_conn(void *arg)
{
	static const struct zk_wire wire = {
		conn_out, conn_kick, conn_backlog, conn_pause, conn_close,
	};
	struct conn *c = arg;
	struct sock_addr from;
	EQ_INT(sock_addr_parse(&from, "127.0.0.1", 1, NULL), 0);
	c->server = zk_client_new(c->member->service, &from, &wire, c);
}

static void deliver(void *arg)
{
	struct conn *c = arg;
	EQ_INT(zk_client_data(c->server, buf_view(&c->up)), c->up.len);
	buf_reset(&c->up);
}

static void send_frame(struct conn *c, const struct buf *frame)
{
	TRUE(c->server);
	jute_put_buffer(&c->up, buf_view(frame));
	sim_in_turn(c->member, deliver, c);
}

/* Runs the cluster until a frame arrives, the connection closes or `us` pass. True: a frame. */
static bool frame_arrives(struct conn *c, int64_t us)
{
	for (; us > 0 && c->server && c->down.len == 0; us -= MS)
		sim_run(c->member->sim, MS);
	return c->down.len > 0;
}

static struct jute receive_frame(struct conn *c)
{
	TRUE(frame_arrives(c, REPLY_US));
	struct jute j = jute_of(buf_view(&c->down));
	struct str frame = jute_buffer(&j);
	TRUE(!j.bad && frame.len <= sizeof(c->frame));
	memcpy(c->frame, frame.p, frame.len);
	buf_drop(&c->down, 4 + frame.len);
	return jute_of(str_n(c->frame, frame.len));
}

/* True: the member closes the connection and sends nothing before. */
static bool is_dropped(struct conn *c) { return !frame_arrives(c, REPLY_US) && !c->server; }

/* ---- requests ---- */

static void send_connect(struct conn *c, struct sim *s, int member, struct session session)
{
	AUTO_BUF struct buf b = BUF_INIT;
	*c = (struct conn){ .member = &s->members[member - 1], .session = session,
			    .up = BUF_INIT, .down = BUF_INIT };
	sim_in_turn(c->member, accept_conn, c);
	jute_put_int(&b, 0);                     /* protocolVersion */
	jute_put_long(&b, session.zxid);
	jute_put_int(&b, TIMEOUT_MS);
	jute_put_long(&b, session.id);
	jute_put_buffer(&b, str_n(session.password, ZK_PASSWORD));
	jute_put_bool(&b, session.read_only);
	send_frame(c, &b);
}

static void receive_session(struct conn *c)
{
	struct jute j = receive_frame(c);
	EQ_INT(jute_int(&j), 0);                 /* protocolVersion */
	EQ_INT(jute_int(&j), TIMEOUT_MS);
	c->session.id = jute_long(&j);
	struct str password = jute_buffer(&j);
	EQ_INT(password.len, ZK_PASSWORD);
	memcpy(c->session.password, password.p, ZK_PASSWORD);
}

static void open_session(struct conn *c, struct sim *s, int member, struct session session)
{
	send_connect(c, s, member, session);
	receive_session(c);
}

static void send_request(struct conn *c, int type, struct str record)
{
	AUTO_BUF struct buf b = BUF_INIT;
	jute_put_int(&b, type == ZK_PING ? ZK_XID_PING : 1);
	jute_put_int(&b, type);
	(void)buf_str(&b, record);
	send_frame(c, &b);
}

/* Returns the reply's error code. */
static int receive_reply(struct conn *c)
{
	struct jute j = receive_frame(c);
	TRUE(jute_int(&j) != ZK_XID_NOTIFICATION);
	int64_t zxid = jute_long(&j);
	c->session.zxid = MAX(c->session.zxid, zxid);
	return -jute_int(&j);
}

static void send_create(struct conn *c, const char *path, int flags)
{
	AUTO_BUF struct buf b = BUF_INIT;
	struct zk_acl anyone = { ZK_PERM_ALL, { STR("world"), STR("anyone") } };
	jute_put_buffer(&b, str_of(path));
	jute_put_buffer(&b, STR(""));
	zk_put_acls(&b, &(struct zk_acls){ &anyone, 1 });
	jute_put_int(&b, flags);
	send_request(c, ZK_CREATE, buf_view(&b));
}

static int create(struct conn *c, const char *path, int flags)
{
	send_create(c, path, flags);
	return receive_reply(c);
}

static int exists(struct conn *c, const char *path, bool watch)
{
	AUTO_BUF struct buf b = BUF_INIT;
	jute_put_buffer(&b, str_of(path));
	jute_put_bool(&b, watch);
	send_request(c, ZK_EXISTS, buf_view(&b));
	return receive_reply(c);
}

/* Changes the node until the leader has dropped the log entries that a lagging member needs. */
static void outrun_log(struct conn *c, const char *path)
{
	static const char data[4096];
	AUTO_BUF struct buf b = BUF_INIT;
	jute_put_buffer(&b, str_of(path));
	jute_put_buffer(&b, str_n(data, sizeof(data)));
	jute_put_int(&b, -1);                    /* any version */
	for (int i = 0; i < 100; i++) {
		send_request(c, ZK_SET_DATA, buf_view(&b));
		EQ_INT(receive_reply(c), 0);
	}
}

static void send_data_watch(struct conn *c, const char *path)
{
	AUTO_BUF struct buf b = BUF_INIT;
	jute_put_long(&b, c->session.zxid);
	jute_put_int(&b, 1);
	jute_put_buffer(&b, str_of(path));
	jute_put_int(&b, 0);                     /* existence watches */
	jute_put_int(&b, 0);                     /* child watches */
	send_request(c, ZK_SET_WATCHES, buf_view(&b));
}

static void receive_event(struct conn *c, int type, const char *path)
{
	struct jute j = receive_frame(c);
	EQ_INT(jute_int(&j), ZK_XID_NOTIFICATION);
	(void)jute_long(&j);                     /* zxid */
	EQ_INT(jute_int(&j), 0);
	EQ_INT(jute_int(&j), type);
	(void)jute_int(&j);                      /* connection state */
	EQ_STR(jute_buffer(&j), path);
}

/* ---- tests ---- */

static const struct session fresh;

static struct sim *cluster(void)
{
	struct sim *s = sim_new(&sim_zookeeper, 1, 3);
	TRUE(sim_run_until(s, sim_settled, 10 * SEC));
	TRUE(sim_leader(s) == &s->members[0]);
	return s;
}

/* The others may already have elected a leader that lets the session expire. */
SIM(zookeeper, a_leader_answers_no_ping_while_it_is_cut_off)
{
	struct sim *s = cluster();
	struct conn c;
	open_session(&c, s, 1, fresh);
	sim_isolate(s, 1);
	send_request(&c, ZK_PING, STR(""));
	FALSE(frame_arrives(&c, 50 * MS));
	TRUE(store_leads(c.member->store));
	FALSE(frame_arrives(&c, 500 * MS));
	sim_heal(s);
	EQ_INT(receive_reply(&c), 0);
	sim_free(s);
}

/* Member 2 forwards the write before it learns of the move, so only the log can reject it. */
SIM(zookeeper, a_write_on_the_old_connection_of_a_moved_session_is_not_applied)
{
	struct sim *s = cluster();
	struct conn old, moved;
	open_session(&old, s, 2, fresh);
	send_connect(&moved, s, 1, old.session);
	send_create(&old, "/late", 0);
	receive_session(&moved);
	TRUE(is_dropped(&old));
	EQ_INT(create(&moved, "/later", 0), 0);
	EQ_INT(exists(&moved, "/late", false), ZK_NO_NODE);
	sim_free(s);
}

/* A read-write connect goes through the log, which brings the member up to date. This does not. */
SIM(zookeeper, a_stale_member_refuses_a_read_only_client_that_has_seen_newer_data)
{
	struct sim *s = cluster();
	struct zookeeper *stale = s->members[2].service;
	struct zookeeper_config config = *stale->config;
	struct conn writer, ahead, newcomer;
	config.read_only = true;
	stale->config = &config;
	sim_isolate(s, 3);
	open_session(&writer, s, 1, (struct session){ .read_only = true });
	EQ_INT(create(&writer, "/new", 0), 0);
	sim_run(s, SEC);                         /* member 3 notices that it has no leader */

	send_connect(&ahead, s, 3, writer.session);
	TRUE(is_dropped(&ahead));
	open_session(&newcomer, s, 3, (struct session){ .read_only = true });
	EQ_INT(exists(&newcomer, "/new", false), ZK_NO_NODE);
	sim_free(s);
}

/* A snapshot carries no events. The client gets the missed one when it restores its watch. */
SIM(zookeeper, a_member_that_installs_a_snapshot_disconnects_its_watchers)
{
	struct sim *s = cluster();
	struct conn writer, watcher, again;
	open_session(&writer, s, 1, fresh);
	EQ_INT(create(&writer, "/node", 0), 0);
	open_session(&watcher, s, 3, fresh);
	EQ_INT(exists(&watcher, "/node", true), 0);
	uint64_t replaced = store_replaced(watcher.member->store);

	sim_isolate(s, 3);
	outrun_log(&writer, "/node");
	sim_heal(s);
	TRUE(sim_run_until(s, sim_settled, SEC));
	TRUE(store_replaced(watcher.member->store) > replaced);
	FALSE(frame_arrives(&watcher, 10 * MS));         /* too short for the session to expire */
	FALSE(watcher.server);

	open_session(&again, s, 3, watcher.session);
	send_data_watch(&again, "/node");
	receive_event(&again, ZK_NODE_DATA_CHANGED, "/node");
	sim_free(s);
}

/* A client that keeps reading sends no pings, so it does not notice the partition by itself. */
SIM(zookeeper, a_cut_off_member_drops_a_reading_client_before_its_session_expires)
{
	struct sim *s = cluster();
	struct conn holder, rival;
	open_session(&rival, s, 1, fresh);
	open_session(&holder, s, 3, fresh);
	EQ_INT(create(&holder, "/lock", ZK_EPHEMERAL), 0);
	sim_isolate(s, 3);
	while (create(&rival, "/lock", ZK_EPHEMERAL) != 0) {
		if (holder.server)
			send_request(&holder, ZK_WHO_AM_I, STR(""));     /* any local read */
		if (frame_arrives(&holder, MS))
			EQ_INT(receive_reply(&holder), 0);
		sim_run(s, 100 * MS);
	}
	FALSE(holder.server);
	sim_free(s);
}

SIM(zookeeper, a_session_that_expired_within_a_snapshot_loses_its_connection)
{
	struct sim *s = cluster();
	struct conn holder, rival;
	open_session(&rival, s, 1, fresh);
	open_session(&holder, s, 3, fresh);
	EQ_INT(create(&holder, "/lock", ZK_EPHEMERAL), 0);
	sim_isolate(s, 3);
	while (create(&rival, "/lock", ZK_EPHEMERAL) != 0)
		sim_run(s, 100 * MS);
	outrun_log(&rival, "/lock");
	sim_heal(s);
	TRUE(sim_run_until(s, sim_settled, SEC));
	sim_run(s, 10 * MS);
	FALSE(holder.server);
	sim_free(s);
}

TEST(zookeeper_sim, a_former_leader_confirms_no_pings)
{
	struct chaos_figures figures = { 0 };
	chaos_run(&sim_zookeeper, 4431, &figures);      /* a lock holder stays at a removed member while the lead is handed over */
	TRUE(figures.leaders > 1);
}
