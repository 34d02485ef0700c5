/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Shared declarations of the dcos command. Each command is a table row and a function in cmd_*.c.
 */
#pragma once

#include "net/base/flag.h"
#include "net/http/http.h"
#include "net/json.h"
#include "roles/terminal/print.h"
#include "roles/terminal/table.h"

/*
 * The flags of all commands; each command's flag table selects some. A flag without help is an
 * alias of the previous one.
 */
struct cli_flags {
	bool json, quiet, all, completed, follow, force, inactive, scale, wipe, attached, long_form, wait, leader, list_components;
	bool yes, app, cli, config, render, package_versions, unavailable, insecure, decommission, no_plugin;
	bool interactive, tty, interactive_tty, no_stdin;
	int64_t max_count, interval_us, wait_us, steady_us;
	char *lines, *app_version, *host, *mesos_id, *component, *output, *app_id, *package_version, *options, *name, *agent_id;
	char *target_dir, *grace, *user, *username, *password, *password_file, *password_env;
	char *value, *file, *text_file, *store_id, *description, *public_key, *ca_certs, *cn, *key_algo;
	char *country, *state, *locality, *organization, *unit, *profile;    /* of a certificate */
	char *provider, *issuer, *base_url, *client_id, *client_secret;      /* of an identity provider */
	char *user_claim, *groups_claim, *create_users, *scopes;
	char *format, *group, *severity, *from, *to, *headers;                  /* of an alert receiver */
	char *alert_url, *heartbeat_url;     /* of `safeguards on` */
	bool calm;
	int64_t for_us;
	bool wide, try_now, if_lost;
	char *build_args, *stage, *builder;  /* of `image build` */
	char *contact;               /* for an ACME authority */
	bool strict;
	bool internal;               /* of a network */
	int64_t key_size;
	double cpu, mem, disk, gpu, images;  /* of a quota; negative: not given */
	bool stop_runs, failures, last;      /* of jobs */
	char *run_id, *env, *items;
	char *private_ip, *ssh_config, *ssh_options, *proxy_ip;
	char *log_filters;             /* FIELD:VALUE, one per line */
	bool only_masters, only_agents;
	bool master_proxy;
	bool prune, dry_run;         /* of apply */
	char *definitions;
	char *since, *until, *level, *field, *task;  /* of logs and metrics */
	char *index;                 /* list position of a package repository */
	bool replace;
	char *node, *backup, *backup_store, *passphrase_file, *cron, *history, *restic, *restic_env;       /* of volumes and backups */
	int64_t keep;
	char *at;
	bool next_batch, no_standby, failover, without_log;
	bool purge, pause, resume, move_volumes, abandon_volumes;
	char *image_dir, *registry_mirror, *insecure_registry;       /* of `image pull` */
	struct {
		char *files, *project, *directory, *env_files, *profiles, *group;
		char *domains, *scale, *pull, *entrypoint, *workdir, *status, *mounts, *ports;
		bool detach, build, no_build, no_cache, newer_base, no_deps, orphans, recreate, no_recreate;
		bool volumes, services, images, list_profiles, no_tty, no_prefix, no_colour, timestamps;
		bool service_ports, implied, code_only, with_variables;
		bool archive, stop, no_stream, renew, from_docker;
		char *signal, *protocol, *filter;
		char *expires, *allow;       /* of a deploy token */
		char *clone_of, *clone_domain, *clone_override;
		bool with_data, sealed, unsealed, previews;
		char *looks;         /* of Docker's output: accepted and unused */
		int64_t index;
		bool save_data, all_data, no_save_data, upgrade_postgres;
		int64_t before;
	} compose;
	struct {
		char *branch, *files, *forge, *token_file, *ca_file, *allow, *of, *inherit, *unset;
		int64_t poll_us, life_us, most, per_week;
		char *dockerfile, *context, *target, *pre_start, *databases, *stand_ins, *wait_for, *images;
		char *advice, *generate;
		bool retry;
	} git;
};

#define CLI_URLS_MAX 16
struct cli {
	struct loop *loop;
	struct cli_flags flags;
	char **args;             /* positional arguments */
	int argc;
	char *urls[CLI_URLS_MAX];/* masters, in the order to try; set by cli_url */
	size_t url_count;
	char *dir, *own_url;     /* cache directory (or NULL) and core.dcos_url */
	const char *command;     /* its words, such as "marathon app add"; or NULL */
	const char *service_path;/* requests below this path go to service_url instead */
	char *service_url;       /* marathon.url or job.url, if the command follows one; or NULL */
	bool urls_old;           /* the list of masters needs a refresh */
	char *authorization;     /* header line, sent only to this cluster; or NULL */
	bool logged_in;          /* login_by_variables has been tried */
	bool verify_chosen;      /* the user has said how to verify certificates */
	char *authority;         /* the cluster's CA, if this command has learned it; or NULL */
	int64_t timeout_us;      /* of one request; 0: three minutes */
	const char *content_type, *accept;   /* header lines; NULL: plain JSON */
	size_t body_len;         /* of a binary body; 0: NUL-terminated */
	int64_t wait_end_us;     /* set by client_begin_wait; else 0 */
	bool interrupted;        /* by Ctrl-C, after client_catch_interrupt */
	int exit_code;           /* returned if the command succeeds; default 0 */
	/* Optional: replaces the ids in a text that quotes no program by this command's names. */
	const char *(*reword)(void *reword_arg, const char *text);
	void *reword_arg;
	bool speaks_of_volumes; /* for `reword`: an operation on volumes is running */
};
/* The result lasts until the next call. */
static inline const char *cli_reword(const struct cli *c, const char *text)
{
	return c->reword ? c->reword(c->reword_arg, text) : text;
}

struct command {
	const char *words;       /* "marathon app add" */
	const char *args;        /* "[<file>]", as in the usage line */
	int args_min, args_max;
	const struct flag *flags;/* may be NULL */
	/* Returns 0, or an error that is printed (exit code 1). NULL: the row is a group. */
	int (*fn)(struct cli *c, struct err *e);
	const char *help;        /* one line */
};
/* As args_max: the arguments contain a command line, so our flags must precede them. */
#define ARGS_COMMAND INT32_MAX
#define CMD_END { .words = NULL }
extern const struct command alert_commands[], image_commands[], network_commands[], status_commands[];
extern const struct command app_commands[], apply_commands[], auth_commands[], cluster_commands[], completion_commands[], config_commands[],
	debug_commands[], diagnostics_commands[], doctor_commands[], domain_commands[], download_commands[],
	drain_commands[], reboot_commands[], node_cert_commands[],
	exec_commands[], explain_commands[], group_commands[], job_commands[], log_commands[], marathon_commands[],
	metrics_commands[], node_commands[], node_log_commands[], oidc_commands[], package_commands[], plot_commands[],
	pod_commands[], quota_commands[], search_commands[], secrets_commands[], security_commands[], service_commands[], signal_commands[],
	ssh_commands[], task_commands[], trace_commands[], backup_commands[], browse_commands[], volume_commands[];

extern const struct command compose_commands[], git_commands[], operation_commands[], package_password_commands[],
	prove_commands[], recover_commands[], upgrade_commands[];
/* Docker has a project's flags before the verb: `compose -f x up`. This puts the verb first. */
void compose_reorder_words(char **words, int count);

/* Iterates over all commands: returns the first for NULL, and NULL after the last. */
const struct command *cli_next(const struct command *row);
/* Returns the longest command that prefixes `words`, or NULL. *out_used is its word count. */
const struct command *cli_find(char *const *words, int count, int *out_used);

/* Whether the command is only for scripts: its name starts with "__". */
bool command_hidden(const struct command *row);

#define FLAG_AT(field) offsetof(struct cli_flags, field)
#define FLAG_JSON  { "json", FLAG_BOOL, FLAG_AT(json), "false", 0, 0, NULL, "print JSON" }, \
		   { "j", FLAG_BOOL, FLAG_AT(json), "false", 0, 0, NULL, NULL }
#define FLAG_QUIET { "quiet", FLAG_BOOL, FLAG_AT(quiet), "false", 0, 0, NULL, "print only the IDs" }, \
		   { "q", FLAG_BOOL, FLAG_AT(quiet), "false", 0, 0, NULL, NULL }
#define FLAG_FOLLOW { "follow", FLAG_BOOL, FLAG_AT(follow), "false", 0, 0, NULL, "keep printing new lines until Ctrl-C" }
#define FLAG_LINES  { "lines", FLAG_STRING, FLAG_AT(lines), NULL, 0, 0, NULL, "print the last N lines (default 10)" }
#define FLAG_YES    { "yes", FLAG_BOOL, FLAG_AT(yes), "false", 0, 0, NULL, "do not ask for confirmation" }, \
		    { "y", FLAG_BOOL, FLAG_AT(yes), "false", 0, 0, NULL, NULL }
#define FLAG_ALL       { "all", FLAG_BOOL, FLAG_AT(all), "false", 0, 0, NULL, "include completed tasks" }
#define FLAG_COMPLETED { "completed", FLAG_BOOL, FLAG_AT(completed), "false", 0, 0, NULL, "only completed tasks" }
#define FLAG_TIMEOUT { "timeout", FLAG_DURATION, FLAG_AT(wait_us), "0", 0, 365 * DAY, NULL, \
		       "with --wait: stop waiting and fail after this long; 0: never" }
#define FLAG_WAIT  { "wait", FLAG_BOOL, FLAG_AT(wait), "false", 0, 0, NULL, "wait for the deployment to finish and show its progress" }, \
		   FLAG_TIMEOUT, \
		   { "steady", FLAG_DURATION, FLAG_AT(steady_us), "2s", 0, HOUR, "DCOS_STEADY", \
		     "with --wait: uptime required without health checks (default 2s)" }
#define FLAGS_LOGIN \
	{ "username", FLAG_STRING, FLAG_AT(username), NULL, 0, 0, NULL, "user name; prompted for if omitted" }, \
	{ "password", FLAG_STRING, FLAG_AT(password), NULL, 0, 0, NULL, "password; visible to other local users, so prefer the prompt" }, \
	{ "password-env", FLAG_STRING, FLAG_AT(password_env), NULL, 0, 0, NULL, "environment variable that holds the password" }, \
	{ "password-file", FLAG_STRING, FLAG_AT(password_file), NULL, 0, 0, NULL, "file whose first line is the password" }
#define FLAG_PROVIDER \
	{ "provider", FLAG_STRING, FLAG_AT(provider), NULL, 0, 0, NULL, "login provider; `dcos auth list-providers` shows them" }
#define FLAG_FORCE { "force", FLAG_BOOL, FLAG_AT(force), "false", 0, 0, NULL, "override a running deployment" }

/*
 * Gets the attached cluster's URL, without a trailing slash: the master that answered last, or
 * initially core.dcos_url. E_NOTFOUND explains how to attach a cluster. Reads DCOS_URL,
 * DCOS_ACS_TOKEN, DCOS_USERNAME, DCOS_PASSWORD and DCOS_TIMEOUT.
 */
int cli_url(struct cli *c, const char **out, struct err *e);
void cli_use_url(struct cli *c, const char *url);             /* send requests only to this URL */
void cli_prefer_url(struct cli *c, size_t index);             /* try c->urls[index] first from now on */
/* Sets the masters' URLs and caches them for later commands. */
int cli_set_urls(struct cli *c, const char *const *urls, size_t count, struct err *e);
void cli_fini(struct cli *c);
/* Sets HTTP basic credentials for later requests; NULL clears them. Call after cli_url. */
void cli_be(struct cli *c, const char *principal, const char *secret);

/* Like cli_be, with a cluster token. */
void cli_be_token(struct cli *c, const char *token);

/*
 * Credentials (commands/auth.c): a cluster token, or principal and secret if only the Mesos masters
 * require authentication. All NULL if none is required.
 */
struct login {
	char *principal, *secret, *token;
};
/* Logs in and uses the token for later requests. The caller frees it. E_UNAUTHORIZED. */
int login_by_password(struct cli *c, const char *uid, const char *password, char **out_token, struct err *e);
/* Gets the password from one of the --password flags, DCOS_PASSWORD or a prompt. Caller frees. */
int login_secret(const struct cli *c, char **out, struct err *e);
void login_fini(struct login *l);
#define AUTO_LOGIN __attribute__((cleanup(login_fini)))
/* Logs in if required, using flags, the environment or a prompt. E_UNAUTHORIZED. */
int login_where_asked(struct cli *c, struct login *out, struct err *e);
const char *config_variable(const char *name);       /* NULL also if empty, as CI systems set a missing secret */
/*
 * Call after a 401. If DCOS_URL and the variables name a user and a password or key, logs in for
 * this command alone and returns 1. Returns 0 if they do not, or if that was tried already.
 */
int login_by_variables(struct cli *c, struct err *e);
int login_remember(const struct login *l, struct err *e);     /* saves to the attached cluster's settings */

/* Appends a file, or stdin if path is NULL, to `out`. E_TOOBIG beyond out->max. */
int cli_read_file(const char *path, struct buf *out, struct err *e);
/* Returns 1 for yes (or --yes) and 0 for no. E_USAGE if there is no user to ask. */
int cli_confirm(const struct cli *c, const char *question, struct err *e);
/* As cli_confirm, but `phrase` also means yes. */
int cli_confirm_or(const struct cli *c, const char *question, const char *phrase, struct err *e);
/* `task log` for matching tasks and `node log --leader`, also used by `service log`. */
int cli_task_log(struct cli *c, const char *filter, const char *file, struct err *e);
int cli_node_log(struct cli *c, struct err *e);
/*
 * Calls `found` for each log line containing `text`, oldest first. Honours --since, --until and
 * --lines.
 */
struct line_search {
	const char *text;
	void (*found)(void *arg, const char *node, yyjson_val *line);   /* line: time, task, message */
	void *arg;
};
int cli_search_tasks(struct cli *c, const struct line_search *s, struct err *e);
/* Prints events since --since for the app, job, task or node in args[0], or for the cluster. */
int cli_events(struct cli *c, struct err *e);

/* ---- blocking requests (client.c) ---- */
struct answer {
	int status;
	char *body;              /* heap, NUL-terminated */
	size_t len;
	yyjson_doc *doc;         /* NULL if the body is not JSON */
	char *deployment;        /* header Marathon-Deployment-Id, or NULL */
};
/*
 * If the cluster redirects to HTTPS, use that from now on and in the saved settings. Returns 1 if so,
 * 0 if there is no redirect, or an error. client_call does this by itself.
 */
int client_use_tls(struct cli *c, struct err *e);
void answer_fini(struct answer *a);
#define AUTO_ANSWER __attribute__((cleanup(answer_fini)))
yyjson_val *answer_json(const struct answer *a);       /* NULL if not JSON; the json_ helpers accept that */
/*
 * Sends a request, with failover: if a master is unreachable or has no leader, the next is tried,
 * for some seconds during an election. A request that may have taken effect is not resent.
 * `path` is a full URL, or starts with '/' and is relative to the cluster. A status of 400 or more
 * is an error with the server's message (E_NOTFOUND for 404), unless it is in `allow`
 * (0-terminated; may be NULL).
 */
#define ANY_STATUS (-1)          /* in `allow`: the caller judges the status */
int client_call(struct cli *c, enum http_method method, const char *path, const char *body, const int *allow, struct answer *out,
		struct err *e);
/* Returns above + "/" + id (percent-encoded, without a leading '/') + rest. Caller frees. */
char *client_path(const char *above, const char *id, const char *rest);
int client_get(struct cli *c, const char *path, struct answer *out, struct err *e);
/* For an answer that only a cluster from before the previous release gives. */
int client_refuse_old_cluster(struct err *e);
/* Streams a GET response of any size to a file. `path` is as for client_call. */
int client_download(struct cli *c, const char *path, const char *to, struct err *e);
/* Makes Ctrl-C set c->interrupted and end the current wait. */
void client_catch_interrupt(struct cli *c);
/* The same, and until end_us requests outlast a restart of the masters, even of the only one. */
void client_begin_wait(struct cli *c, int64_t end_us);
void client_pause(struct cli *c, int64_t delay_us);
/* Fetches the cluster's list of masters and caches it. */
int client_learn_masters(struct cli *c, struct err *e);

/* ---- streamed responses (streams.c): concurrent, and active during client_call too ---- */
struct client_stream {
	char *path;              /* as for client_call; heap, owned by the caller */
	const char *accept;      /* "Accept: …", or NULL */
	int64_t timeout_us;      /* until the response starts; 0: the default */
	const char *probe;       /* or NULL: a cheap path on the same node; see streams.c */
	void (*piece)(struct client_stream *s, struct str bytes);
	/* After a broken connection, returns the path (heap) to resume from, or NULL to end. */
	char *(*resume)(struct client_stream *s);
	void *arg;
	bool ended;              /* out: finished (err.code 0) or failed */
	struct err err;
};
struct client_streams;
struct client_streams *client_streams_new(struct cli *c);      /* also starts catching Ctrl-C */
void client_streams_free(struct client_streams *all);
void client_streams_add(struct client_streams *all, struct client_stream *stream);
void client_streams_drop(struct client_streams *all, struct client_stream *stream);
void client_streams_wake(struct client_streams *all);          /* ends the current or next client_streams_run */
/* Runs until a stream ends, client_streams_wake, Ctrl-C, or most_us have passed. */
void client_streams_run(struct client_streams *all, int64_t most_us);

/* ---- JSON (print_json.c) ---- */
void print_json(const yyjson_val *v);       /* pretty, newline, coloured on a terminal; NULL prints null */
void json_paint(struct str text, struct buf *out);    /* colours JSON text; pure */
/* Collects values from several documents into one JSON list. */
struct json_list {
	struct buf out;      /* caller calls buf_fini */
	size_t count;
};
#define JSON_LIST_INIT { .out = BUF_INIT }
void json_list_add(struct json_list *l, const yyjson_val *v);
void json_list_print(struct json_list *l);
