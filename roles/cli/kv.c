/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `dcos-node kv VERB`: a shell client of the key-value service, using the identity of the node in
 * --state-dir. Changes carry a client ID and serial number, so they apply exactly once across
 * failovers. A watch resumes at another master. Each verb is a row of the table below.
 *
 *   watch:        request --event--> print --event…-- connection lost --> resume from last revision
 *   other verbs:  request --answer--> print; a list requests its next page --> end
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>

#include "net/base/log.h"
#include "net/base/read_whole.h"
#include "net/limits.h"
#include "net/protobuf/pb_json.h"
#include "net/protobuf/pb_util.h"
#include "roles/node/masters/kv_client.h"
#include "roles/terminal/keyval_show.h"
#include "roles/node/known_masters.h"
#include "roles/node/state_dir.h"
#include "roles/roles.h"
#include "roles/terminal/print.h"
#include "roles/terminal/verb.h"

#define QUIET_US (25 * SEC)              /* watches get a heartbeat every 10 s */
#define EXIT_NOT_SO 3                    /* the key is missing, or a comparison failed */

struct kv_config {
	struct node_config common;       /* first: state_dir and masters */
	bool json, local, recurse, values, if_absent;
	int64_t timeout_us, ttl_us, if_revision, limit, since, count;
	char *after;
};

struct verb;
struct kv_run {
	struct kv_config config;
	struct node node;
	const struct verb *verb;
	char **args;
	int argc;
	struct tls_ctx *tls;
	struct sock_addr masters[KNOWN_MASTERS_MAX];
	size_t master_count, first;
	struct kv_client *client;
	struct arena arena;              /* holds the request */
	keyval_Call call;
	keyval_List list;
	keyval_Change change;
	keyval_Op op;
	struct err err;
	bool over;
	int exit_code;
	/* watch */
	uint64_t since;
	bool since_known, heard;         /* heard: this connection delivered an event */
	int64_t left;                    /* changes left until --count is reached */
	struct loop_timer quiet;
};

struct verb {
	const char *name, *words;
	int args_min, args_max;
	const struct flag *flags;
	int (*ask)(struct kv_run *r, struct err *e);                        /* fills r->call; NULL: watch */
	int (*show)(struct kv_run *r, const keyval_Answer *a, struct err *e);
	const char *help;
};

#define AT(field) offsetof(struct kv_config, field)
#define ROWS_COMMON \
	{ "state-dir", FLAG_STRING, AT(common.state_dir), "/var/lib/dcos", 0, 0, "DCOS_STATE_DIR", "state directory of the local node whose identity is used" }, \
	{ "masters", FLAG_LIST, AT(common.masters), NULL, 0, 0, "DCOS_MASTERS", "a master as HOST[:PORT] (repeat); default: the node's masters" }, \
	{ "timeout", FLAG_DURATION, AT(timeout_us), "10secs", MSEC, MINUTE, NULL, "how long to wait for a master to answer" }, \
	{ "json", FLAG_BOOL, AT(json), "false", 0, 0, NULL, "print answers as JSON, one per line" }
#define ROW_LOCAL { "local", FLAG_BOOL, AT(local), "false", 0, 0, NULL, "read from any master's local copy, which may be stale" }
#define ROW_IF_REVISION \
	{ "if-revision", FLAG_INT, AT(if_revision), NULL, 1, INT64_MAX, NULL, "only if the key is at this revision" }

static const struct flag get_flags[] = { ROWS_COMMON, ROW_LOCAL, FLAG_END };
static const struct flag put_flags[] = {
	ROWS_COMMON, ROW_IF_REVISION,
	{ "if-absent", FLAG_BOOL, AT(if_absent), "false", 0, 0, NULL, "only if the key does not exist" },
	{ "ttl", FLAG_DURATION, AT(ttl_us), NULL, LIMIT_KV_TTL_MIN_US, LIMIT_KV_TTL_MAX_US, NULL, "delete the key this long after the last put" },
	FLAG_END,
};
static const struct flag delete_flags[] = { ROWS_COMMON, ROW_IF_REVISION, FLAG_END };
static const struct flag list_flags[] = {
	ROWS_COMMON, ROW_LOCAL,
	{ "recurse", FLAG_BOOL, AT(recurse), "false", 0, 0, NULL, "list all keys recursively" },
	{ "values", FLAG_BOOL, AT(values), "false", 0, 0, NULL, "also print the values" },
	{ "limit", FLAG_INT, AT(limit), NULL, 1, LIMIT_KV_LIST, NULL, "stop after this many entries" },
	{ "after", FLAG_STRING, AT(after), NULL, 0, 0, NULL, "start after this key" },
	FLAG_END,
};
static const struct flag watch_flags[] = {
	ROWS_COMMON,
	{ "since", FLAG_INT, AT(since), "-1", -1, INT64_MAX, NULL, "changes after this revision; -1: from now on" },
	{ "count", FLAG_INT, AT(count), NULL, 1, INT64_MAX, NULL, "exit after this many changes; a revision is never split" },
	FLAG_END,
};
static const struct flag call_flags[] = { ROWS_COMMON, FLAG_END };

/* ---- output ---- */

static void print_json(const struct pb_json_type *type, const void *msg)
{
	AUTO_BUF struct buf out = BUF_INIT;
	if (pb_json_write(&out, type, msg) == 0)
		printf("%s\n", buf_cstr(&out));
}

static void show_texts(struct kv_run *r, const keyval_Answer *a)
{
	for (size_t i = 0; i < a->items_count; i++)
		keyval_show_text(&r->arena, &a->items[i]);
}

static void print_bytes(struct str bytes) { (void)fwrite(bytes.p, 1, bytes.len, stdout); }

static int not_so(struct kv_run *r, struct err *e, const char *text)
{
	r->exit_code = EXIT_NOT_SO;
	return err_set(e, E_CONFLICT, "%s", text);
}

static int check_done(struct kv_run *r, const keyval_Answer *a, struct err *e)
{
	if (!a->changed || a->changed->before_count < r->call.change->ops_count)
		return err_set(e, E_MALFORMED, "the master's answer is incomplete");
	return a->changed->done ? 0 : not_so(r, e, keyval_show_refusal(&r->arena, r->call.change, a->changed));
}

/* ---- verbs: building requests and printing answers ---- */

static int ask_get(struct kv_run *r, struct err *e)
{
	(void)e;
	r->call.get = r->args[0];
	return 0;
}

static int no_key(struct kv_run *r, struct err *e)
{
	return not_so(r, e, arena_printf(&r->arena, "the key '%s' does not exist", r->args[0]));
}

static int show_get(struct kv_run *r, const keyval_Answer *a, struct err *e)
{
	if (a->items_count == 0)
		return no_key(r, e);
	if (!r->config.json) {
		print_bytes(pb_bytes_view(a->items[0].value));
		return 0;
	}
	show_texts(r, a);
	print_json(&keyval_Item_json, &a->items[0]);
	return 0;
}

static int ask_change(struct kv_run *r, keyval_OpKind kind)
{
	r->op = (keyval_Op){ .has_kind = true, .kind = kind, .key = r->args[0],
			     .has_if_revision = r->config.if_absent || r->config.if_revision > 0,
			     .if_revision = (uint64_t)r->config.if_revision };
	r->change = (keyval_Change){ .ops = &r->op, .ops_count = 1 };
	r->call.change = &r->change;
	return 0;
}

/* path "-" or NULL: standard input. */
static int read_input(struct kv_run *r, const char *path, size_t max, struct str *out, struct err *e)
{
	AUTO_BUF struct buf b = { .max = max + 1 };
	AUTO_FD int fd = -1;
	bool from_file = path && strcmp(path, "-") != 0;
	const char *name = from_file ? path : "standard input";
	if (from_file && (fd = open(path, O_RDONLY | O_CLOEXEC)) < 0)
		return err_sys(e, "open '%s'", path);
	int rc = read_whole(from_file ? fd : STDIN_FILENO, &b);
	if (rc != 0 && errno == EFBIG)
		return err_set(e, E_TOOBIG, "'%s' is over the limit of %zu bytes", name, max);
	if (rc != 0)
		return err_sys(e, "read '%s'", name);
	*out = str_n(arena_str(&r->arena, buf_view(&b)), b.len);
	return 0;
}

static int ask_put(struct kv_run *r, struct err *e)
{
	struct str value = str_of(r->argc > 1 ? r->args[1] : NULL);
	if (r->config.if_absent && r->config.if_revision > 0)
		return err_set(e, E_USAGE, "--if-absent and --if-revision cannot be combined");
	if (r->argc < 2 || strcmp(r->args[1], "-") == 0) {
		int rc = read_input(r, NULL, LIMIT_KV_VALUE_BYTES, &value, e);
		if (rc != 0)
			return rc;
	}
	(void)ask_change(r, keyval_OpKind_PUT);
	r->op.value = pb_bytes_put(&r->arena, value);
	r->op.has_ttl_us = r->config.ttl_us > 0;
	r->op.ttl_us = r->config.ttl_us;
	return 0;
}

static int ask_delete(struct kv_run *r, struct err *e)
{
	(void)e;
	return ask_change(r, keyval_OpKind_DELETE);
}

static int show_change(struct kv_run *r, const keyval_Answer *a, struct err *e)
{
	int rc = check_done(r, a, e);
	if (rc == 0 && r->op.kind == keyval_OpKind_DELETE && a->changed->before[0] == 0)
		rc = no_key(r, e);
	if (rc == 0 && r->config.json)
		print_json(&keyval_Answer_json, a);
	else if (rc == 0)
		printf("%llu\n", (unsigned long long)a->changed->revision);
	return rc;
}

static int ask_list(struct kv_run *r, struct err *e)
{
	(void)e;
	r->list = (keyval_List){ .prefix = r->argc > 0 ? r->args[0] : NULL, .after = r->config.after, .has_recurse = true,
				 .recurse = r->config.recurse, .has_values = true, .values = r->config.values,
				 .has_limit = r->config.limit > 0, .limit = (uint32_t)r->config.limit };
	r->call.list = &r->list;
	return 0;
}

static void start_call(struct kv_run *r);

static void print_item(const keyval_Item *item, bool values)
{
	struct str value = pb_bytes_view(item->value);
	if (!values)
		printf("%s\n", item->key);
	else if (str_is_text(value) && str_find(value, '\n') < 0)
		printf("%s\t" STR_FMT "\n", item->key, STR_ARG(value));
	else
		printf("%s\t(%zu bytes)\n", item->key, value.len);
}

static int show_list(struct kv_run *r, const keyval_Answer *a, struct err *e)
{
	if (!r->config.json) {
		/* Merge the two sorted lists. */
		for (size_t i = 0, d = 0; i < a->items_count || d < a->directories_count;)
			if (d == a->directories_count || (i < a->items_count && strcmp(a->items[i].key, a->directories[d]) < 0))
				print_item(&a->items[i++], r->config.values);
			else
				printf("%s\n", a->directories[d++]);
	} else {
		show_texts(r, a);
		print_json(&keyval_Answer_json, a);
	}
	r->list.after = r->config.limit == 0 && a->next ? arena_strdup(&r->arena, a->next) : NULL;
	(void)e;
	return 0;
}

static int ask_call(struct kv_run *r, struct err *e)
{
	struct str text;
	int rc = read_input(r, r->argc > 0 ? r->args[0] : NULL, LIMIT_OP_BYTES + LIMIT_OP_BYTES / 2, &text, e);
	return rc == 0 ? pb_json_parse(&r->arena, &keyval_Call_json, text.p, text.len, &r->call, e) : rc;
}

static int show_call(struct kv_run *r, const keyval_Answer *a, struct err *e)
{
	show_texts(r, a);
	print_json(&keyval_Answer_json, a);
	return r->call.change ? check_done(r, a, e) : 0;
}

/* ---- running ---- */

static void end(struct kv_run *r, const struct err *e)
{
	r->err = *e;
	r->over = true;
	loop_stop(r->node.loop);
}

static void on_answer(void *arg, const keyval_Answer *a, const struct err *failure, bool unknown)
{
	struct kv_run *r = arg;
	struct err e = *failure;
	r->list.after = NULL;
	if (e.code == 0)
		(void)r->verb->show(r, a, &e);
	else if (unknown && r->call.change)
		(void)err_set(&e, e.code, "%.400s; the change may or may not be applied", failure->text);
	if (e.code == 0 && r->list.after)
		start_call(r);
	else
		end(r, &e);
}

static void start_call(struct kv_run *r) { kv_client_call(r->client, &r->call, r->config.timeout_us, on_answer, r); }

static void on_events(void *arg, const keyval_Events *ev);

static struct kv_client *new_client(struct kv_run *r)
{
	return kv_client_new(&(struct kv_client_config){ .loop = r->node.loop, .tls = r->tls, .masters = r->masters,
							 .count = r->master_count, .first = r->first++, .events = on_events, .arg = r });
}

static void on_watch_ended(void *arg, const struct err *e);

static void start_watch(struct kv_run *r)
{
	keyval_Watch w = { .prefix = r->argc > 0 ? r->args[0] : NULL, .has_since = r->since_known, .since = r->since };
	r->heard = false;
	kv_client_watch(r->client, &w, r->config.timeout_us, on_watch_ended, r);
}

/* Reconnects after a broken connection. Exits if the watch was refused or never connected. */
static void on_watch_ended(void *arg, const struct err *e)
{
	struct kv_run *r = arg;
	if (r->heard)
		start_watch(r);
	else
		end(r, e);
}

/* No heartbeat arrived: reconnect to the next master. */
static void on_quiet(struct loop_timer *t)
{
	struct kv_run *r = container_of(t, struct kv_run, quiet);
	kv_client_free(r->client);
	r->client = new_client(r);
	start_watch(r);
}

static void print_change(struct kv_run *r, uint64_t revision, const keyval_Event *change)
{
	printf("%llu %s %s", (unsigned long long)revision, change->kind == keyval_OpKind_PUT ? "PUT" : "DELETE", change->item->key);
	if (change->kind == keyval_OpKind_PUT) {
		keyval_show_text(&r->arena, change->item);
		if (change->item->text)
			printf(" %s", change->item->text);
		else
			printf(" (%zu bytes)", pb_bytes_view(change->item->value).len);
	}
	printf("\n");
}

static void on_events(void *arg, const keyval_Events *ev)
{
	struct kv_run *r = arg;
	if (r->over)
		return;                  /* more events in the same loop iteration */
	r->heard = true;
	loop_timer_start_lazy(r->node.loop, &r->quiet, QUIET_US, on_quiet);
	if (ev->error)
		return;                  /* the connection is about to close */
	for (size_t i = 0; i < ev->changes_count; i++) {
		if (!ev->changes[i].item)
			continue;
		if (!r->config.json)
			print_change(r, ev->revision, &ev->changes[i]);
		keyval_show_text(&r->arena, ev->changes[i].item);
	}
	if (ev->changes_count > 0 && r->config.json)
		print_json(&keyval_Events_json, ev);
	arena_fini(&r->arena);
	arena_init(&r->arena, ARENA_MAX_DEFAULT);
	r->since = MAX(r->since, ev->revision);
	r->since_known = true;
	if (ev->changes_count == 0)
		return;
	r->left -= (int64_t)ev->changes_count;
	if (fflush(stdout) != 0 || (r->config.count > 0 && r->left <= 0))
		end(r, &(struct err){ 0 });
}

static int find_masters(struct kv_run *r, struct err *e)
{
	r->master_count = known_masters_read(&r->node, r->masters);
	if (r->master_count > 0)
		return 0;
	r->master_count = 1;
	return sock_addr_parse(&r->masters[0], "127.0.0.1", RPC_PORT_MASTER, e);
}

static int go(struct kv_run *r, struct err *e)
{
	state_dir_find(&r->config.common.state_dir);
	int rc = find_masters(r, e);
	if (rc == 0)
		rc = kv_client_identity(&r->node, &r->tls, e);
	if (rc == 0 && r->verb->ask)
		rc = r->verb->ask(r, e);
	if (rc != 0)
		return rc;
	r->call.has_local = r->config.local;
	r->call.local = r->config.local;
	if (r->call.change && !r->call.has_client) {
		r->call.has_client = r->call.has_serial = true;
		rnd_bytes(&r->call.client, sizeof(r->call.client));
		r->call.serial = 1;
	}
	r->since_known = r->config.since >= 0;
	r->since = r->since_known ? (uint64_t)r->config.since : 0;
	r->left = r->config.count;
	r->node.loop = loop_new();
	r->client = new_client(r);
	if (r->verb->ask)
		start_call(r);
	else
		start_watch(r);
	loop_run(r->node.loop);
	kv_client_free(r->client);
	loop_timer_stop(&r->quiet);
	loop_free(r->node.loop);
	*e = r->err;
	return e->code;
}

/* ---- the table ---- */

static const struct verb verbs[] = {
	/* verb      words            min max flags         ask         show         help */
	{ "get",     "KEY",           1,  1,  get_flags,    ask_get,    show_get,    "print a value unchanged" },
	{ "put",     "KEY [VALUE|-]", 1,  2,  put_flags,    ask_put,    show_change, "set a value (default: stdin) and print its revision" },
	{ "delete",  "KEY",           1,  1,  delete_flags, ask_delete, show_change, "delete a key and print the revision of the deletion" },
	{ "list",    "[PREFIX]",      0,  1,  list_flags,   ask_list,   show_list,   "print keys and directories, one per line" },
	{ "watch",   "[PREFIX]",      0,  1,  watch_flags,  NULL,       NULL,        "print changes as they happen: REVISION PUT|DELETE KEY VALUE" },
	{ "call",    "[FILE|-]",      0,  1,  call_flags,   ask_call,   show_call,   "send a keyval.Call in JSON, to change several keys at once" },
};

static int help_all(FILE *out)
{
	(void)fputs("Usage: dcos-node kv VERB [FLAG…] [WORD…]\n\n"
		    "Keys and values in the cluster's replicated state, for configuration, locks and elections.\n\n", out);
	for (size_t i = 0; i < ARRAY_LEN(verbs); i++)
		(void)fprintf(out, "  %-7s%-15s %s\n", verbs[i].name, verbs[i].words, verbs[i].help);
	(void)fprintf(out, "\nEach verb takes --help.\nExit codes: 0 success, 1 failure, 2 usage error, %d missing key or failed comparison.\n",
		      EXIT_NOT_SO);
	return out == stdout ? 0 : err_exit(E_USAGE);
}

static int help_one(const struct verb *v)
{
	const struct flag *const tables[] = { v->flags, NULL };
	AUTO_BUF struct buf out = BUF_INIT;
	flag_help(tables, &out);
	printf("Usage: dcos-node kv %s [FLAG…] %s\n\n%s.\n\n%s", v->name, v->words, v->help, buf_cstr(&out));
	return 0;
}

static int run_verb(const struct verb *v, int argc, char **argv)
{
	const struct flag *const tables[] = { v->flags, NULL };
	struct kv_run *r = xcalloc(1, sizeof(*r));
	struct err e = { 0 };
	int argi = 0;
	log_set_level(LOG_ERROR);
	r->verb = v;
	r->node.config = &r->config.common;
	arena_init(&r->arena, ARENA_MAX_DEFAULT);
	int rc = flag_parse(tables, &r->config, argc, argv, true, &argi, &e);
	r->args = argv + argi;
	r->argc = argc - argi;
	if (rc == 0 && (r->argc < v->args_min || r->argc > v->args_max))
		rc = err_set(&e, E_USAGE, "usage: dcos-node kv %s [FLAG…] %s; see --help", v->name, v->words);
	if (rc == 0)
		rc = go(r, &e);
	if (fflush(stdout) != 0 && rc == 0)
		rc = err_sys(&e, "write to standard output");
	if (rc != 0)
		(void)fprintf(stderr, "dcos-node kv %s: %s\n", v->name, e.text);
	int code = rc == 0 ? 0 : r->exit_code ? r->exit_code : err_exit(rc);
	tls_ctx_free(r->tls);
	arena_fini(&r->arena);
	flag_free(tables, &r->config);
	free(r);
	return code;
}

int kv_main(int argc, char **argv)
{
	const struct verb *v = verb_find(VERB_TABLE(verbs), argv[1]);
	struct err e = { 0 };
	if (verb_asks_help(argc, argv))
		return v ? help_one(v) : help_all(stdout);
	if (!v && argc > 1) {
		(void)verb_unknown(VERB_TABLE(verbs), argv[1], &e);
		return node_die("kv", &e);
	}
	return v ? run_verb(v, argc - 2, argv + 2) : help_all(stderr);
}
