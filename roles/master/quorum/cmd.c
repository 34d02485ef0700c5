/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `dcos-node master VERB`: inspects and changes the set of masters; run as root on any master. All
 * verbs except recover call a running master over the cluster RPC, with the identity in
 * --state-dir. Changes go to the leader, which is looked up first.
 */
#include "roles/master/quorum/quorum_int.h"

#include <errno.h>
#include <stdio.h>

#include "net/base/log.h"
#include "net/base/time.h"
#include "net/json.h"
#include "proto/tokens.pb.h"
#include "roles/node/known_masters.h"
#include "roles/node/identity/clone.h"
#include "roles/node/identity/removed.h"
#include "roles/node/machine/versions.h"
#include "roles/node/masters/master_choice.h"
#include "roles/node/state_dir.h"
#include "roles/terminal/verb.h"
#include "store/disk.h"

#define STATE_TABLES_MAX 64

struct cmd_config {
	struct node_config common;       /* must be first; only state_dir is used */
	char *master;
	bool json, yes, check, agents;
	int64_t expires_us;
};

struct master_session {
	struct cmd_config config;
	struct node node;
	struct master_client caller;
};

#define AT(field) offsetof(struct cmd_config, field)
#define ROW_STATE  { "state-dir", FLAG_STRING, AT(common.state_dir), "/var/lib/dcos", 0, 0, "DCOS_STATE_DIR", "state directory of the master on this machine" }
#define ROW_MASTER { "master", FLAG_STRING, AT(master), NULL, 0, 0, NULL, "master to ask, IP[:PORT] (default: the known masters)" }
#define ROW_YES    { "yes", FLAG_BOOL, AT(yes), "false", 0, 0, NULL, "do not ask for confirmation" }

static const struct flag members_flags[] = {
	ROW_STATE, ROW_MASTER, { "json", FLAG_BOOL, AT(json), "false", 0, 0, NULL, "print JSON" }, FLAG_END,
};
static const struct flag change_flags[] = { ROW_STATE, ROW_MASTER, ROW_YES, FLAG_END };
static const struct flag token_flags[] = {
	ROW_STATE, ROW_MASTER,
	{ "agents", FLAG_BOOL, AT(agents), "false", 0, 0, NULL, "for any number of agents instead" },
	{ "expires", FLAG_DURATION, AT(expires_us), "1days", MINUTE, 366 * DAY, NULL, "how long the token is valid" }, FLAG_END,
};
static const struct flag recover_flags[] = {
	ROW_STATE, ROW_YES,
	{ "check", FLAG_BOOL, AT(check), "false", 0, 0, NULL, "only check that the other masters have no leader" }, FLAG_END,
};

/* ---- calls ---- */

static int call_name(struct master_session *s, uint32_t method, const char *name, struct err *e)
{
	AUTO_BUF struct buf b = BUF_INIT;
	dcos_MasterName in = { .name = (char *)name };
	int rc = pb_write(dcos_MasterName_fields, &in, &b, e);
	return rc == 0 ? master_call_leader(&s->caller, method, buf_view(&b), e) : rc;
}

static bool has_leader(const dcos_MasterMembers *all)
{
	for (size_t i = 0; i < all->members_count; i++)
		if (all->members[i].leads)
			return true;
	return false;
}

/* One master may be cut off from a leader that the others follow, so prefer the view of one that has a leader. */
static int read_any_view(struct master_session *s, struct arena *a, dcos_MasterMembers *out, struct err *e)
{
	struct sock_addr all[KNOWN_MASTERS_MAX], first;
	if (master_call_any(&s->caller, dcos_Method_MASTER_MEMBERS, STR(""), &first, e) != 0 ||
	    pb_read(a, dcos_MasterMembers_fields, buf_view(&s->caller.reply), out, e) != 0)
		return e->code;
	size_t count = s->config.master ? 0 : known_masters_file(&s->node, all), next = 0;
	while (next < count && !known_masters_same(&all[next++], &first))
		continue;                        /* these have not answered */
	for (; next < count && !has_leader(out); next++) {
		dcos_MasterMembers other;
		struct err ignored;
		if (master_call_at(&s->caller, &all[next], dcos_Method_MASTER_MEMBERS, STR(""), &ignored) == 0 &&
		    pb_read(a, dcos_MasterMembers_fields, buf_view(&s->caller.reply), &other, &ignored) == 0 && has_leader(&other))
			*out = other;
	}
	return 0;
}

static int read_members(struct master_session *s, struct arena *a, dcos_MasterMembers *out, struct err *e)
{
	struct sock_addr at;
	struct err first = { 0 };
	int rc = master_call_find_leader(&s->caller, &at, &first);
	rc = rc == 0 ? master_call_at(&s->caller, &at, dcos_Method_MASTER_MEMBERS, STR(""), &first) : rc;
	if (rc != 0)
		return read_any_view(s, a, out, e);
	return pb_read(a, dcos_MasterMembers_fields, buf_view(&s->caller.reply), out, e);
}

/* ---- confirmation ---- */

static int confirm(struct master_session *s, const char *question, struct err *e)
{
	char line[16] = "";
	if (s->config.yes)
		return 0;
	if (!isatty(STDIN_FILENO))
		return err_set(e, E_USAGE, "%s Confirm with --yes", question);
	printf("%s [yes/no] ", question);
	(void)fflush(stdout);
	if (fgets(line, sizeof(line), stdin) && strcmp(line, "yes\n") == 0)
		return 0;
	return err_set(e, E_DENIED, "nothing was changed");
}

/* ---- verbs ---- */

static int cmd_members(struct master_session *s, int argc, char **argv, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf out = BUF_INIT;
	AUTO_BUF struct buf warnings = BUF_INIT;
	dcos_MasterMembers all = { 0 };
	(void)argc;
	(void)argv;
	int rc = read_members(s, &a, &all, e);
	if (rc != 0)
		return rc;
	if (s->config.json)
		text_members_json(&all, &out);
	else
		text_members(&all, &out);
	(void)fputs(buf_cstr(&out), stdout);
	text_warnings(&all, &warnings);
	for (struct str rest = buf_view(&warnings); rest.p && rest.len > 0 && !s->config.json;) {
		struct str line = str_cut(&rest, '\n');
		(void)fprintf(stderr, "warning: " STR_FMT "\n", STR_ARG(line));
	}
	return 0;
}

static const dcos_MasterMember *find_member(const dcos_MasterMembers *all, const char *name, const char *fingerprint)
{
	uint64_t id = 0;
	bool number = name && str_u64(str_of(name), &id);
	for (size_t i = 0; i < all->members_count; i++) {
		const dcos_MasterMember *m = &all->members[i];
		if (fingerprint ? cstr_eq(m->fingerprint, fingerprint) : cstr_eq(m->name, name) || (number && m->id == id))
			return m;
	}
	return NULL;
}

/* Remove a master, transferring leadership first if it is the leader. */
static int take_out(struct master_session *s, const dcos_MasterMember *m, struct err *e)
{
	AUTO_FREE char *what = m->name ? xstrdup(m->name) : xasprintf("%llu", (unsigned long long)m->id);
	if (m->leads) {
		printf("%s leads: handing the lead to another master first\n", what);
		int rc = master_call_leader(&s->caller, dcos_Method_MASTER_TRANSFER, STR(""), e);
		if (rc != 0 && rc != E_NOTFOUND)     /* the only voter hands over as part of its removal */
			return err_wrap(e, "transfer leadership");
	}
	int rc = call_name(s, dcos_Method_MASTER_REMOVE, what, e);
	if (rc != 0)
		return err_wrap(e, "remove %s", what);
	printf("%s is no longer a master of this cluster.\n", what);
	return 0;
}

static int cmd_remove(struct master_session *s, int argc, char **argv, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	dcos_MasterMembers all = { 0 };
	(void)argc;
	int rc = read_members(s, &a, &all, e);
	if (rc != 0)
		return rc;
	const dcos_MasterMember *m = find_member(&all, argv[0], NULL);
	if (!m)
		return err_set(e, E_NOTFOUND, "there is no master '%s'; `dcos-node master members` lists them", argv[0]);
	AUTO_FREE char *question = xasprintf("Remove master %s (%s)? It can come back only with a new token and an empty state directory.",
					     m->name ? m->name : argv[0], m->ip && m->ip[0] ? m->ip : "no address");
	rc = confirm(s, question, e);
	return rc == 0 ? take_out(s, m, e) : rc;
}

static bool lacks_address(const char *ip)
{
	struct sock_addr a;
	AUTO_FD int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	return ip && sock_addr_parse(&a, ip, 0, NULL) == 0 && bind(fd, &a.sa, sizeof(struct sockaddr_in)) != 0 &&
	       errno == EADDRNOTAVAIL;
}

/* Whether the member with this machine's key is another machine. */
static bool is_elsewhere(const struct master_session *s, const dcos_MasterMember *m)
{
	AUTO_FREE char *dir = node_path(&s->node, "master");
	bool answers = m->connected && m->has_heard_us && m->heard_us < SEC;
	return clone_check(s->config.common.state_dir, NULL) != 0 || (answers && !store_is_running(dir));
}

static int cmd_leave(struct master_session *s, int argc, char **argv, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	dcos_MasterMembers all = { 0 };
	(void)argc;
	(void)argv;
	int rc = read_members(s, &a, &all, e);
	if (rc != 0)
		return rc;
	const dcos_MasterMember *m = find_member(&all, NULL, s->node.identity.fingerprint);
	if (!m) {                                /* already removed, perhaps by an interrupted `leave` */
		printf("The master of this machine is not one of the cluster's any more.\n");
		return 0;
	}
	if (is_elsewhere(s, m)) {
		printf("This machine is a copy of %s, " CLONE_ORIGINAL_STAYS ".\n", m->ip);
		return 0;
	}
	/* The original may only be rebooting. A master that is not installed may be in another network namespace. */
	if (cstr_eq(s->config.common.state_dir, INSTALLED_STATE_DIR) && lacks_address(m->ip)) {
		printf("This machine lacks the address %s, so it may be a copy of that machine, " CLONE_ORIGINAL_STAYS ".\n"
		       "If that machine is gone, run `dcos-node master remove %llu` on another master.\n", m->ip,
		       (unsigned long long)m->id);
		return 0;
	}
	rc = confirm(s, "Take the master of this machine out of the cluster?", e);
	if (rc == 0)
		rc = take_out(s, m, e);
	if (rc == 0)
		printf("Stop its process now. %s/identity and %s/master can be deleted.\n",
		       s->config.common.state_dir, s->config.common.state_dir);
	return rc;
}

static int cmd_transfer(struct master_session *s, int argc, char **argv, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	dcos_MasterName out = { 0 };
	int rc = argc > 0 ? call_name(s, dcos_Method_MASTER_TRANSFER, argv[0], e)
			  : master_call_leader(&s->caller, dcos_Method_MASTER_TRANSFER, STR(""), e);
	if (rc == 0)
		rc = pb_read(&a, dcos_MasterName_fields, buf_view(&s->caller.reply), &out, e);
	if (rc == 0)
		printf("%s leads.\n", out.name && out.name[0] ? out.name : "Another master");
	return rc;
}

/* ---- join tokens ---- */

static int call_tokens(struct master_session *s, struct arena *a, const tokens_Request *in, tokens_Reply *out, struct err *e)
{
	AUTO_BUF struct buf b = BUF_INIT;
	int rc = pb_write(tokens_Request_fields, in, &b, e);
	if (rc == 0)
		rc = master_call_leader(&s->caller, dcos_Method_MASTER_TOKEN, buf_view(&b), e);
	return rc == 0 ? pb_read(a, tokens_Reply_fields, buf_view(&s->caller.reply), out, e) : rc;
}

static int cmd_token(struct master_session *s, int argc UNUSED, char **argv UNUSED, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct cmd_config *c = &s->config;
	tokens_Request in = { .has_expires_us = !c->agents, .expires_us = c->expires_us,
			      .has_agents_expires_us = c->agents, .agents_expires_us = c->expires_us };
	tokens_Reply out;
	int rc = call_tokens(s, &a, &in, &out, e);
	if (rc == 0)
		printf("%s\n", out.token ? out.token : "");
	return rc;
}

static void print_tokens(const tokens_Reply *all, bool as_json)
{
	AUTO_BUF struct buf json = BUF_INIT, table = BUF_INIT;
	struct jw w = jw_start(&json);
	jw_arr(&w, NULL);
	buf_printf(&table, "%-14s%-8s%s", "ID", "ADMITS", "EXPIRES");
	for (size_t i = 0; i < all->rows_count; i++) {
		const tokens_Row *t = &all->rows[i];
		const char *admits = t->for_master ? "master" : "agents";
		char expires[32] = "never";
		jw_obj(&w, NULL);
		jw_str(&w, "id", t->id);
		jw_str(&w, "admits", admits);
		if (t->has_expires_unix_us) {
			time_iso(t->expires_unix_us, expires);
			jw_str(&w, "expires", expires);
		}
		jw_end(&w);
		buf_printf(&table, "\n%-14s%-8s%s", t->id, admits, expires);
	}
	jw_end(&w);
	printf("%s\n", buf_cstr(as_json ? &json : &table));
}

static int cmd_tokens(struct master_session *s, int argc UNUSED, char **argv UNUSED, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	tokens_Reply out;
	int rc = call_tokens(s, &a, &(tokens_Request){ .has_list = true, .list = true }, &out, e);
	if (rc == 0)
		print_tokens(&out, s->config.json);
	return rc;
}

static int cmd_revoke(struct master_session *s, int argc UNUSED, char **argv, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	tokens_Reply out;
	int rc = call_tokens(s, &a, &(tokens_Request){ .revoke = argv[0] }, &out, e);
	if (rc == 0)
		printf("The token admits no more machines. Those that have joined stay.\n");
	return rc;
}

/* ---- recover ---- */

static int write_lost(struct master_session *s, const struct store_facts *f, struct err *e)
{
	AUTO_FREE char *path = node_path(&s->node, RECOVERED_FILE);
	AUTO_BUF struct buf lost = BUF_INIT;
	for (size_t i = 0; i < f->member_count; i++)
		if (f->members[i].id != f->member_id)
			buf_printf(&lost, "%s\n", f->members[i].address);
	return lost.len == 0 ? 0 : disk_write_file(&disk_real, s->config.common.state_dir, path, lost.data, lost.len, e);
}

/* List the tables of all subsystems. */
static void list_tables(const struct kv_table *out[STATE_TABLES_MAX])
{
	size_t n = 0;
	for (const struct kv_table *const *const *list = master_tables; *list; list++)
		for (size_t j = 0; (*list)[j]; j++) {
			assert(n + 1 < STATE_TABLES_MAX);
			out[n++] = (*list)[j];
		}
	out[n] = NULL;
}

/*
 * Ask the other masters for their leader. Returns its name or address (caller frees), or NULL if
 * none replies or they have no leader.
 */
static char *ask_others(struct master_session *s)
{
	struct sock_addr all[KNOWN_MASTERS_MAX];
	size_t count = known_masters_file(&s->node, all);
	for (size_t i = 0; i < count; i++) {
		AUTO_ARENA struct arena a = ARENA_INIT;
		dcos_MasterMembers in = { 0 };
		struct err ignored;
		const dcos_MasterMember *leader = NULL;
		bool other = false;
		if (master_call_at(&s->caller, &all[i], dcos_Method_MASTER_MEMBERS, STR(""), &ignored) != 0 ||
		    pb_read(&a, dcos_MasterMembers_fields, buf_view(&s->caller.reply), &in, &ignored) != 0)
			continue;
		for (size_t j = 0; j < in.members_count; j++) {
			other |= in.members[j].self && !cstr_eq(in.members[j].fingerprint, s->node.identity.fingerprint);
			leader = in.members[j].leads ? &in.members[j] : leader;
		}
		if (other && leader)
			return xstrdup(leader->name && leader->name[0] ? leader->name : leader->ip ? leader->ip : "another master");
	}
	return NULL;
}

/* Refuse recovery if the other masters have a leader, and thus a majority. */
static int check_lost(struct master_session *s, struct err *e)
{
	AUTO_FREE char *excluded = node_path(&s->node, MASTER_EXCLUDED_FILE);
	AUTO_FREE char *leader = ask_others(s);
	if (!leader)
		return 0;
	if (access(excluded, F_OK) != 0)
		return err_set(e, E_CONFLICT, "%s leads with a majority: nothing is to be recovered", leader);
	return err_set(e, E_CONFLICT,
		       "%s leads with a majority: nothing is to be recovered. This machine was "
		       "removed from the cluster; `dcos-node install token master` on %s prints "
		       "the command to rejoin. To replace the cluster's state with this machine's "
		       "instead, first run `dcos-node services stop` on all other masters",
		       leader, leader);
}

static int cmd_recover(struct master_session *s, int argc, char **argv, struct err *e)
{
	int lost = check_lost(s, e);
	if (lost != 0 || s->config.check)
		return lost;
	AUTO_FREE char *dir = node_path(&s->node, "master");
	AUTO_FREE char *excluded = node_path(&s->node, MASTER_EXCLUDED_FILE);
	const struct kv_table *tables[STATE_TABLES_MAX];
	struct store_facts *before = xcalloc(1, sizeof(*before)), *after = xcalloc(1, sizeof(*after));
	(void)argc;
	(void)argv;
	list_tables(tables);
	int rc = store_inspect(s->node.loop, dir, tables, before, e);
	if (rc == 0) {
		printf("Member %llu of cluster %s: %zu members, its log ends with entry %llu of term %llu.\n",
		       (unsigned long long)before->member_id, before->cluster_id, before->member_count,
		       (unsigned long long)before->last_index, (unsigned long long)before->last_term);
		printf("It becomes a separate cluster with the contents of this log. Writes that other masters committed after entry "
		       "%llu\n"
		       "are lost. Run `dcos-node master recover` without --yes on each survivor and choose the one with the highest\n"
		       "last entry. The other masters must never run again with their old state: they would form a second cluster.\n",
		       (unsigned long long)before->last_index);
		rc = confirm(s, "Make this master the only one?", e);
	}
	if (rc == 0)
		rc = write_lost(s, before, e);
	if (rc == 0)
		rc = store_recover(s->node.loop, dir, s->node.identity.fingerprint, tables, after, e);
	if (rc == 0 && unlink(excluded) != 0 && errno != ENOENT)
		rc = err_sys(e, "remove '%s'", excluded);
	if (rc == 0)
		printf("Done: once this master runs, it leads alone from entry %llu on. Then add "
		       "masters with `dcos-node master token`.\n",
		       (unsigned long long)after->last_index);
	free(before);
	free(after);
	return rc;
}

/* ---- dispatch ---- */

static const struct master_verb {
	const char *name, *args;
	int args_min, args_max;
	const struct flag *flags;
	int (*fn)(struct master_session *s, int argc, char **argv, struct err *e);
	const char *help;
} verbs[] = {
	/* verb        args        min max flags          fn            help */
	{ "members",   "",         0,  0,  members_flags, cmd_members,  "list the masters with leader, lag and problems" },
	{ "token",     "",         0,  0,  token_flags,   cmd_token,    "print a token that lets one more master join" },
	{ "tokens",    "",         0,  0,  members_flags, cmd_tokens,   "list the join tokens that are valid" },
	{ "revoke",    "ID",       1,  1,  change_flags,  cmd_revoke,   "revoke a join token" },
	{ "transfer",  "[NAME]",   0,  1,  change_flags,  cmd_transfer, "transfer leadership to NAME, or to the best candidate" },
	{ "remove",    "NAME|ID",  1,  1,  change_flags,  cmd_remove,   "remove a master, dead or alive" },
	{ "leave",     "",         0,  0,  change_flags,  cmd_leave,    "remove this machine's master" },
	{ "recover",   "",         0,  0,  recover_flags, cmd_recover,  "make this stopped master the only one after losing the rest" },
};

static int load_identity(struct master_session *s, struct err *e)
{
	if (!identity_exists(&s->node))
		return err_set(e, E_NOTFOUND, "no master has run with state directory '%s'; give the right one with --state-dir, or run "
			       "this on a master", s->config.common.state_dir);
	int rc = identity_master(&s->node, e);
	return rc == 0 ? 0 : err_wrap(e, "read this master's identity (are you root?)");
}

static int run(const struct master_verb *v, int argc, char **argv, struct err *e)
{
	const struct flag *const tables[] = { v->flags, NULL };
	struct master_session *s = xcalloc(1, sizeof(*s));
	int argi = 0;
	log_set_level(LOG_ERROR);
	s->node.config = &s->config.common;
	int rc = flag_parse(tables, &s->config, argc, argv, true, &argi, e);
	if (rc == 0 && (argc - argi < v->args_min || argc - argi > v->args_max))
		rc = err_set(e, E_USAGE,
			     "usage: dcos-node master %s %s [FLAG…]; see `dcos-node master %s "
			     "--help`",
			     v->name, v->args, v->name);
	if (rc == 0) {
		state_dir_find(&s->config.common.state_dir);
		rc = load_identity(s, e);
	}
	if (rc == 0) {
		master_choice_init(&s->caller, &s->node, s->config.master);
		rc = v->fn(s, argc - argi, argv + argi, e);
		master_client_fini(&s->caller);
		loop_free(s->node.loop);
	}
	identity_fini(&s->node.identity);
	flag_free(tables, &s->config);
	free(s);
	return rc;
}

static int help(const struct master_verb *v)
{
	const struct flag *const tables[] = { v->flags, NULL };
	AUTO_BUF struct buf out = BUF_INIT;
	buf_printf(&out, "Usage: dcos-node master %s %s%s[FLAG…]\n\n%s.\n\n", v->name, v->args, v->args[0] ? " " : "", v->help);
	flag_help(tables, &out);
	(void)fputs(buf_cstr(&out), stdout);
	return 0;
}

void quorum_command_help(struct buf *out)
{
	buf_puts(out, "Commands, as root on a master (each has --help):\n");
	for (size_t i = 0; i < ARRAY_LEN(verbs); i++)
		buf_printf(out, "  dcos-node master %-9s%-9s %s\n", verbs[i].name, verbs[i].args, verbs[i].help);
}

bool quorum_command(int argc, char **argv, int *exit_code)
{
	const struct master_verb *v = verb_find(VERB_TABLE(verbs), argv[1]);
	struct err e = { 0 };
	if (argc < 2 || argv[1][0] == '-')
		return false;
	*exit_code = 0;
	if (!v) {
		(void)verb_unknown(VERB_TABLE(verbs), argv[1], &e);
		*exit_code = node_die("master", &e);
	} else if (verb_asks_help(argc, argv)) {
		*exit_code = help(v);
	} else if (run(v, argc - 2, argv + 2, &e) != 0) {
		(void)fprintf(stderr, "dcos-node master %s: %s\n", v->name, e.text);
		*exit_code = err_exit(e.code);
	}
	return true;
}
