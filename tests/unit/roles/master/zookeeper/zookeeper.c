/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The ZooKeeper protocol on a store of one member, over connections in memory. tests/data/zookeeper-frames.txt is a conversation with
 * the original: it is held again, and the answers have to be the same but for zxids, times and sessions.
 */
#include <stdarg.h>
#include <stdio.h>

#include "net/limits.h"
#include "roles/master/zookeeper/zookeeper_int.h"
#include "tests/lib/test.h"

/* ---- a master, and connections to it ---- */

static struct {
	struct loop *loop;
	struct store *store;
	struct zookeeper *zk;
	struct zookeeper_config config;
} master;

static void stop_when_leading(void *arg, bool leads)
{
	(void)arg;
	if (leads)
		loop_stop(master.loop);
}

static bool nobody_to_ask(void *ctx, struct zk_ask *a, uint32_t method, struct str payload, int64_t timeout_us)
{
	(void)ctx, (void)a, (void)method, (void)payload, (void)timeout_us;
	return false;
}

static void forget_nothing(void *ctx, struct zk_ask *a) { (void)ctx, (void)a; }

static void started(void)
{
	struct store_config c = { .dir = test_dir(), .address = "key" };
	struct err e = { 0 };
	master.config.tick_us = 2 * SEC;
	master.config.max_buffer_bytes = LIMIT_ZK_FRAME_BYTES;
	master.loop = loop_new();
	if (store_open(master.loop, &c, &master.store, &e) != 0)
		FAIL("%s", e.text);
	master.zk = zk_new(master.store, master.loop, &master.config, (struct zk_link){ NULL, nobody_to_ask, forget_nothing });
	if (store_start(master.store, &e) != 0)
		FAIL("%s", e.text);
	store_on_role(master.store, stop_when_leading, NULL);
	loop_run(master.loop);
	zookeeper_lead(master.zk, true);
}

static void ended(void)
{
	zookeeper_free(master.zk);
	store_close(master.store);
	loop_free(master.loop);
}

struct line {
	struct zk_client *server;        /* NULL: it has closed */
	struct buf out;
	size_t wanted;                   /* the loop stops when so much has come */
};

static struct buf *line_out(void *on) { return &((struct line *)on)->out; }
static size_t line_backlog(void *on) { return ((struct line *)on)->out.len; }
static void line_pause(void *on, bool paused) { (void)on, (void)paused; }

static void line_kick(void *on)
{
	const struct line *l = on;
	if (l->out.len >= l->wanted)
		loop_stop(master.loop);
}

static void line_close(void *on)
{
	((struct line *)on)->server = NULL;
	loop_stop(master.loop);
}

static const struct zk_wire line_fns = { line_out, line_kick, line_backlog, line_pause, line_close };

static void dial(struct line *l)
{
	struct sock_addr from;
	*l = (struct line){ .out = BUF_INIT };
	(void)sock_addr_parse(&from, "127.0.0.1", 1, NULL);
	l->server = zk_client_new(master.zk, &from, &line_fns, l);
}

static char waiting_for[64] = "an answer";

static void on_late(struct loop_timer *t)
{
	(void)t;
	FAIL("%s did not come within 5 seconds", waiting_for);
}

/* The next frame that comes; p NULL: the connection is closed. Valid until the next one is taken. */
static struct str hear(struct line *l)
{
	static struct buf frame = BUF_INIT;
	struct loop_timer late = { 0 };
	struct jute j = jute_of(buf_view(&l->out));
	loop_timer_start(master.loop, &late, 5 * SEC, on_late);
	l->wanted = 1;
	while (l->out.len == 0 && l->server)
		loop_run(master.loop);
	loop_timer_stop(&late);
	j = jute_of(buf_view(&l->out));
	if (l->out.len == 0)
		return (struct str){ NULL, 0 };
	size_t len = (size_t)jute_int(&j);
	TRUE(!j.bad && j.rest.len >= len);
	buf_reset(&frame);
	(void)buf_str(&frame, str_head(j.rest, len));
	buf_drop(&l->out, 4 + len);
	return buf_view(&frame);
}

static void say(struct line *l, struct str frame)
{
	AUTO_BUF struct buf b = BUF_INIT;
	size_t at = zk_begin_frame(&b);
	(void)buf_str(&b, frame);
	zk_end_frame(&b, at);
	if (l->server)
		EQ_INT(zk_client_data(l->server, buf_view(&b)), b.len);
}

static void hang_up(struct line *l)
{
	if (l->server)
		zk_client_free(l->server);
	buf_fini(&l->out);
}

/* ---- the conversation with the original ---- */

struct session {
	int64_t id;
	char password[ZK_PASSWORD];
};

/* What two answers of a type have in common: text that leaves out what differs from run to run. */
static void tell_stat(struct buf *out, struct jute *j)
{
	struct zk_stat s;
	zk_read_stat(j, &s);
	(void)buf_printf(out, " stat(%d %d %d %s %d %d %s)", s.version, s.cversion, s.aversion, s.owner ? "owned" : "-", s.length, s.children,
			 s.mzxid > s.czxid ? "changed" : "as made");
}

static void tell_buffer(struct buf *out, struct jute *j)
{
	struct str s = jute_buffer(j);
	(void)buf_putc(out, ' ');
	(void)(s.p ? buf_json_str(out, s) : buf_puts(out, "null"));
}

static int compare_strs(const void *a, const void *b) { return str_cmp(*(const struct str *)a, *(const struct str *)b); }

/* Names, or identities of two strings each: the original has them in no order. */
static void tell_names(struct buf *out, struct jute *j, int strings)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct str names[64];
	size_t n = jute_count(j, 4);
	TRUE(n <= ARRAY_LEN(names));
	for (size_t i = 0; i < n; i++) {
		names[i] = jute_buffer(j);
		struct str id = strings == 2 ? jute_buffer(j) : STR("");
		if (strings == 2)
			names[i] = str_of(arena_printf(&a, STR_FMT "=" STR_FMT, STR_ARG(names[i]), STR_ARG(id)));
	}
	qsort(names, n, sizeof(names[0]), compare_strs);
	for (size_t i = 0; i < n; i++)
		(void)buf_printf(out, " " STR_FMT, STR_ARG(names[i]));
}

static void tell_acl(struct buf *out, struct jute *j)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct zk_acls acl;
	zk_read_acls(j, &a, &acl);
	for (size_t i = 0; i < acl.count; i++)
		(void)buf_printf(out, " %d:" STR_FMT ":" STR_FMT, acl.rows[i].perms, STR_ARG(acl.rows[i].id.scheme), STR_ARG(acl.rows[i].id.id));
}

static void tell_record(struct buf *out, int type, struct jute *j);

/* Of nodes that were made only the path: 3.8.0 answers a create2 as a create there, 3.8.4 as itself. */
static void tell_results(struct buf *out, struct jute *j)
{
	AUTO_BUF struct buf ignored = BUF_INIT;
	for (struct zk_multi m; m = zk_read_multi(j), !j->bad && !m.done;) {
		bool made = m.type == ZK_CREATE || m.type == ZK_CREATE2;
		(void)buf_printf(out, " [%d %d", made ? ZK_CREATE : m.type, m.err);
		if (m.type == ZK_ERROR)
			(void)buf_printf(out, " %d", jute_int(j));
		else if (!made)
			tell_record(out, m.type, j);
		else
			tell_buffer(out, j);
		if (m.type == ZK_CREATE2)
			tell_stat(&ignored, j);
		(void)buf_putc(out, ']');
	}
}

/* Letters: S stat, B buffer, N names, I identities, A acl, M results. */
static const struct {
	int type;
	const char *fields;
} records[] = {
	{ ZK_CREATE, "B" }, { ZK_CREATE2, "BS" }, { ZK_CREATE_CONTAINER, "BS" }, { ZK_CREATE_TTL, "BS" }, { ZK_SET_DATA, "S" },
	{ ZK_SET_ACL, "S" }, { ZK_EXISTS, "S" }, { ZK_GET_DATA, "BS" }, { ZK_GET_ACL, "AS" }, { ZK_GET_CHILDREN, "N" },
	{ ZK_GET_CHILDREN2, "NS" }, { ZK_GET_EPHEMERALS, "N" }, { ZK_SYNC, "B" }, { ZK_MULTI, "M" }, { ZK_MULTI_READ, "M" },
	{ ZK_WHO_AM_I, "I" },
};

static void tell_record(struct buf *out, int type, struct jute *j)
{
	for (size_t i = 0; i < ARRAY_LEN(records); i++)
		for (const char *f = records[i].type == type ? records[i].fields : ""; *f; f++) {
			if (*f == 'S')
				tell_stat(out, j);
			else if (*f == 'B')
				tell_buffer(out, j);
			else if (*f == 'N' || *f == 'I')
				tell_names(out, j, *f == 'I' ? 2 : 1);
			else if (*f == 'A')
				tell_acl(out, j);
			else
				tell_results(out, j);
		}
}

static const char *told(struct buf *out, int type, struct str frame)
{
	struct jute j = jute_of(frame);
	buf_reset(out);
	(void)buf_printf(out, "xid %d", jute_int(&j));
	(void)jute_long(&j);
	int err = jute_int(&j);
	(void)buf_printf(out, " err %d", err);
	if (err == 0)
		tell_record(out, type, &j);
	TRUE(!j.bad);
	for (size_t i = 0; i < j.rest.len; i++)
		(void)buf_printf(out, " %02x", (uint8_t)j.rest.p[i]);
	return buf_cstr(out);
}

static struct str bytes_of(struct str hex, struct buf *out)
{
	AUTO_FREE char *text = str_dup(hex);
	buf_reset(out);
	uint8_t *room = buf_room(out, hex.len / 2 + 1);
	TRUE(hex_decode(text, room, hex.len / 2));
	buf_grew(out, hex.len / 2);
	return buf_view(out);
}

/* A hello with the session that was given last, if the recorded one had one. */
static void greet(struct line *l, struct str recorded, struct str answer, struct session *s)
{
	AUTO_BUF struct buf b = BUF_INIT;
	struct jute j = jute_of(recorded);
	int32_t protocol = jute_int(&j);
	(void)jute_long(&j);
	int32_t timeout = jute_int(&j);
	bool again = jute_long(&j) != 0;
	struct str password = jute_buffer(&j);
	bool wrong = again && str_starts(password, STR("wrong"));
	jute_put_int(&b, protocol);
	jute_put_long(&b, 0);
	jute_put_int(&b, timeout);
	jute_put_long(&b, again ? s->id : 0);
	jute_put_buffer(&b, again && !wrong ? str_n(s->password, ZK_PASSWORD) : password);
	(void)buf_str(&b, j.rest);
	hang_up(l);
	dial(l);
	say(l, buf_view(&b));
	struct str got = hear(l);
	EQ_INT(got.len, answer.len);
	struct jute mine = jute_of(got), theirs = jute_of(answer);
	EQ_INT(jute_int(&mine), jute_int(&theirs));
	EQ_INT(jute_int(&mine), jute_int(&theirs));              /* the timeout: 0 when it is refused */
	int64_t id = jute_long(&mine);
	EQ_INT(id == 0, jute_long(&theirs) == 0);
	if (id == 0)
		return;
	s->id = id;
	memcpy(s->password, jute_buffer(&mine).p, ZK_PASSWORD);
}

static void compare(struct line *l, const char *what, int type, const char *expected)
{
	AUTO_BUF struct buf mine = BUF_INIT;
	struct str got = hear(l);
	if (!got.p)
		FAIL("%s: the connection is closed", what);
	if (strcmp(told(&mine, type, got), expected) != 0)
		FAIL("%s is answered %s, by the original %s", what, buf_cstr(&mine), expected);
}

TEST(zookeeper, answers_as_the_original_did)
{
	AUTO_BUF struct buf request = BUF_INIT, answer = BUF_INIT, theirs = BUF_INIT;
	char events[8][256];                     /* they stand before the request whose answer they came before */
	struct line l;
	struct session s = { 0 };
	char row[65536];
	FILE *f = fopen("tests/data/zookeeper-frames.txt", "re");
	TRUE(f);
	started();
	dial(&l);
	int compared = 0, awaited = 0;
	while (fgets(row, sizeof(row), f)) {
		struct str rest = str_trim(str_head(str_of(row), strcspn(row, "\n")));
		if (rest.len == 0 || rest.p[0] == '#')
			continue;
		struct str name = str_cut(&rest, ' '), sent = str_cut(&rest, ' ');
		struct str recorded = str_eq(sent, STR("-")) ? STR("") : bytes_of(sent, &request);
		struct str expected = str_eq(rest, STR("-")) ? STR("") : bytes_of(rest, &answer);
		(void)snprintf(waiting_for, sizeof(waiting_for), "request %d, %.*s,", compared, (int)name.len, name.p);
		if (str_starts(name, STR("connect"))) {
			greet(&l, recorded, expected, &s);
			continue;
		}
		if (recorded.len == 0) {
			(void)str_put(events[awaited++], sizeof(events[0]), str_of(told(&theirs, ZK_NOTIFICATION, expected)));
			continue;
		}
		struct jute j = jute_of(recorded);
		(void)jute_int(&j);
		int type = jute_int(&j);
		say(&l, recorded);
		for (int i = 0; i < awaited; i++)
			compare(&l, "a watch", ZK_NOTIFICATION, events[i]);
		awaited = 0;
		compare(&l, waiting_for, type, told(&theirs, type, expected));
		compared++;
	}
	TRUE(compared > 40);
	(void)fclose(f);
	hang_up(&l);
	ended();
}

/* ---- one behaviour each ---- */

static void join(struct line *l, struct session *s)
{
	AUTO_BUF struct buf b = BUF_INIT;
	dial(l);
	jute_put_int(&b, 0);
	jute_put_long(&b, 0);
	jute_put_int(&b, 10000);
	jute_put_long(&b, s->id);
	jute_put_buffer(&b, str_n(s->password, ZK_PASSWORD));
	say(l, buf_view(&b));
	struct jute j = jute_of(hear(l));
	(void)jute_long(&j);                     /* protocol and timeout */
	s->id = jute_long(&j);
	memcpy(s->password, jute_buffer(&j).p, ZK_PASSWORD);
}

/* A request of `fields`, each a letter and its value: P path, D data, A "who", F V M int, W bool. */
static void ask(struct line *l, int32_t xid, int type, const char *fields, ...)
{
	AUTO_BUF struct buf b = BUF_INIT;
	va_list args;
	jute_put_int(&b, xid);
	jute_put_int(&b, type);
	va_start(args, fields);
	for (const char *f = fields; *f; f++) {
		if (*f == 'P' || *f == 'D') {
			jute_put_buffer(&b, str_of(va_arg(args, const char *)));
		} else if (*f == 'A') {
			struct str scheme = str_of(va_arg(args, const char *)), id = str_of(va_arg(args, const char *));
			zk_put_acls(&b, &(struct zk_acls){ &(struct zk_acl){ ZK_PERM_ALL, { scheme, id } }, 1 });
		} else if (*f == 'W') {
			jute_put_bool(&b, va_arg(args, int));
		} else {
			jute_put_int(&b, va_arg(args, int));
		}
	}
	va_end(args);
	say(l, buf_view(&b));
}

/* The error of the next answer; what follows it in *rest. */
static int heard(struct line *l, int32_t xid, struct jute *rest)
{
	struct str frame = hear(l);
	TRUE(frame.p);
	*rest = jute_of(frame);
	EQ_INT(jute_int(rest), xid);
	(void)jute_long(rest);
	return -jute_int(rest);
}

static void hears_event(struct line *l, int type, const char *path)
{
	struct jute j;
	EQ_INT(heard(l, ZK_XID_NOTIFICATION, &j), 0);
	EQ_INT(jute_int(&j), type);
	(void)jute_int(&j);
	EQ_STR(jute_buffer(&j), path);
}

static int create(struct line *l, const char *path, int flags, char made[128])
{
	struct jute j;
	ask(l, 7, ZK_CREATE, "PDAF", path, "", "world", "anyone", flags);
	int error = heard(l, 7, &j);
	if (error == 0)
		(void)str_put(made, 128, jute_buffer(&j));
	return error;
}

TEST(zookeeper, numbers_of_sequential_nodes_are_not_used_again)
{
	struct session s = { 0 };
	struct line l;
	struct jute j;
	char made[128];
	started();
	join(&l, &s);
	EQ_INT(create(&l, "/q", 0, made), 0);
	EQ_INT(create(&l, "/q/n-", ZK_SEQUENTIAL, made), 0);
	EQ_STR(made, "/q/n-0000000000");
	ask(&l, 8, ZK_DELETE, "PV", made, -1);
	EQ_INT(heard(&l, 8, &j), 0);
	EQ_INT(create(&l, "/q/n-", ZK_SEQUENTIAL, made), 0);
	EQ_STR(made, "/q/n-0000000001");
	hang_up(&l);
	ended();
}

TEST(zookeeper, a_recursive_watch_hears_of_all_below_and_stays)
{
	struct session writer = { 0 }, watcher = { 0 };
	struct line w, l;
	struct jute j;
	char made[128];
	started();
	join(&w, &writer);
	join(&l, &watcher);
	EQ_INT(create(&w, "/top", 0, made), 0);
	ask(&l, 1, ZK_ADD_WATCH, "PM", "/top", 1);
	EQ_INT(heard(&l, 1, &j), 0);
	EQ_INT(create(&w, "/top/a", 0, made), 0);
	EQ_INT(create(&w, "/top/a/b", 0, made), 0);
	EQ_INT(create(&w, "/topmost", 0, made), 0);
	ask(&w, 2, ZK_SET_DATA, "PDV", "/top/a/b", "x", -1);
	EQ_INT(heard(&w, 2, &j), 0);
	hears_event(&l, ZK_NODE_CREATED, "/top/a");
	hears_event(&l, ZK_NODE_CREATED, "/top/a/b");
	hears_event(&l, ZK_NODE_DATA_CHANGED, "/top/a/b");
	EQ_INT(l.out.len, 0);
	hang_up(&w);
	hang_up(&l);
	ended();
}

TEST(zookeeper, a_multi_that_fails_does_nothing_and_tells_nothing)
{
	struct session s = { 0 }, watcher = { 0 };
	struct line l, w;
	struct jute j;
	AUTO_BUF struct buf b = BUF_INIT;
	started();
	join(&l, &s);
	join(&w, &watcher);
	ask(&w, 1, ZK_EXISTS, "PW", "/one", true);
	EQ_INT(heard(&w, 1, &j), ZK_NO_NODE);
	jute_put_int(&b, 2);
	jute_put_int(&b, ZK_MULTI);
	zk_put_multi(&b, ZK_CREATE, false, -1);
	jute_put_buffer(&b, STR("/one"));
	jute_put_buffer(&b, STR(""));
	zk_put_acls(&b, &(struct zk_acls){ &(struct zk_acl){ ZK_PERM_ALL, { STR("world"), STR("anyone") } }, 1 });
	jute_put_int(&b, 0);
	zk_put_multi(&b, ZK_DELETE, false, -1);
	jute_put_buffer(&b, STR("/two"));
	jute_put_int(&b, -1);
	zk_put_multi(&b, -1, true, -1);
	say(&l, buf_view(&b));
	EQ_INT(heard(&l, 2, &j), 0);
	EQ_INT(zk_read_multi(&j).err, 0);
	EQ_INT(jute_int(&j), 0);
	EQ_INT(zk_read_multi(&j).err, -ZK_NO_NODE);
	ask(&l, 3, ZK_EXISTS, "PW", "/one", false);
	EQ_INT(heard(&l, 3, &j), ZK_NO_NODE);
	EQ_INT(w.out.len, 0);
	hang_up(&l);
	hang_up(&w);
	ended();
}

TEST(zookeeper, who_may_not_read_a_node_is_not_told_of_it)
{
	struct session s = { 0 }, other = { 0 };
	struct line l, spy;
	struct jute j;
	started();
	join(&l, &s);
	join(&spy, &other);
	ask(&l, -4, ZK_AUTH, "FPD", 0, "digest", "ann:secret");
	EQ_INT(heard(&l, -4, &j), 0);
	ask(&spy, 1, ZK_EXISTS, "PW", "/private", true);
	EQ_INT(heard(&spy, 1, &j), ZK_NO_NODE);
	ask(&l, 2, ZK_CREATE, "PDAF", "/private", "x", "auth", "", 0);
	EQ_INT(heard(&l, 2, &j), 0);
	ask(&spy, 3, ZK_GET_DATA, "PW", "/private", false);
	EQ_INT(heard(&spy, 3, &j), ZK_NO_AUTH);  /* and no event before it */
	ask(&spy, 4, ZK_SET_DATA, "PDV", "/private", "y", -1);
	EQ_INT(heard(&spy, 4, &j), ZK_NO_AUTH);
	hang_up(&l);
	hang_up(&spy);
	ended();
}

TEST(zookeeper, a_list_may_let_somebody_read_and_not_write)
{
	struct session s = { 0 };
	struct line l;
	struct jute j;
	AUTO_BUF struct buf b = BUF_INIT;
	started();
	join(&l, &s);
	jute_put_int(&b, 1);
	jute_put_int(&b, ZK_CREATE);
	jute_put_buffer(&b, STR("/board"));
	jute_put_buffer(&b, STR("x"));
	zk_put_acls(&b, &(struct zk_acls){ &(struct zk_acl){ ZK_READ, { STR("ip"), STR("127.0.0.0/8") } }, 1 });
	jute_put_int(&b, 0);
	say(&l, buf_view(&b));
	EQ_INT(heard(&l, 1, &j), 0);
	ask(&l, 2, ZK_GET_DATA, "PW", "/board", false);
	EQ_INT(heard(&l, 2, &j), 0);
	ask(&l, 3, ZK_SET_DATA, "PDV", "/board", "y", -1);
	EQ_INT(heard(&l, 3, &j), ZK_NO_AUTH);
	hang_up(&l);
	ended();
}

TEST(zookeeper, a_request_of_a_mebibyte_is_taken_and_one_more_byte_is_not)
{
	struct session s = { 0 };
	struct line l;
	struct jute j;
	uint32_t len = __builtin_bswap32(LIMIT_ZK_FRAME_BYTES + 1);
	char *data = xcalloc(LIMIT_ZK_FRAME_BYTES, 1);
	AUTO_BUF struct buf b = BUF_INIT;
	started();
	join(&l, &s);
	jute_put_int(&b, 1);
	jute_put_int(&b, ZK_SET_DATA);
	jute_put_buffer(&b, STR("/"));
	jute_put_buffer(&b, str_n(data, LIMIT_ZK_FRAME_BYTES - 8 - 5 - 4 - 4));
	jute_put_int(&b, -1);
	EQ_INT(b.len, LIMIT_ZK_FRAME_BYTES);
	say(&l, buf_view(&b));
	EQ_INT(heard(&l, 1, &j), 0);
	EQ_INT(zk_client_data(l.server, str_n((const char *)&len, sizeof(len))), 0);
	TRUE(!hear(&l).p);
	free(data);
	hang_up(&l);
	ended();
}

TEST(zookeeper, what_a_client_proves_itself_with_has_bounds)
{
	struct session s = { 0 };
	struct line l;
	struct jute j;
	char auth[LIMIT_ZK_AUTH_BYTES + 2];
	started();
	join(&l, &s);
	memset(auth, 'a', sizeof(auth));
	auth[LIMIT_ZK_AUTH_BYTES] = '\0';
	for (int i = 0; i < 1000; i++) {         /* the same again is no other identity */
		ask(&l, -4, ZK_AUTH, "FPD", 0, "digest", auth);
		EQ_INT(heard(&l, -4, &j), 0);
	}
	EQ_INT(l.server->ids.count, 2);
	auth[LIMIT_ZK_AUTH_BYTES] = 'a';
	auth[LIMIT_ZK_AUTH_BYTES + 1] = '\0';
	ask(&l, -4, ZK_AUTH, "FPD", 0, "digest", auth);
	EQ_INT(heard(&l, -4, &j), ZK_AUTH_FAILED);
	TRUE(!hear(&l).p);
	hang_up(&l);
	ended();
}
