/* SPDX-License-Identifier: Apache-2.0 */
/* `dcos-node container`: manages local containers with Docker's commands and flags. */
#include <locale.h>
#include <signal.h>
#include <stdio.h>

#include "net/loop/loop.h"
#include "roles/runtime/cli/attend.h"
#include "roles/runtime/cli/container_cli.h"
#include "roles/node/node.h"
#include "roles/roles.h"
#include "roles/terminal/verb.h"

/* ---- run, start ---- */

struct attach_options {
	bool no_input, pass_on;
	const char *keys;
};
#define AT(field) offsetof(struct attach_options, field)
static const struct word attach_words[] = {               /* accepted for compatibility; no effect */
	{ "no-stdin",    '\0', WORD_ON,   AT(no_input), NULL },
	{ "sig-proxy",   '\0', WORD_ON,   AT(pass_on),  NULL },
	{ "detach-keys", '\0', WORD_TEXT, AT(keys),     NULL },
	WORD_END,
};
#undef AT

static int run(const struct local_dirs *dirs, int argc, char **argv, int *out_code, struct err *e)
{
	struct local_container c;
	bool detach;
	int rc = run_make(dirs, argc, argv, &c, &detach, e);
	*out_code = EXIT_NOT_MADE;
	if (rc == 0 && !detach) {
		*out_code = local_run(&c, e);
		rc = e->code;
	} else if (rc == 0 && (rc = local_start(&c, e)) == 0) {
		*out_code = 0;
		printf("%s\n", c.row.id);
	}
	local_free(&c);
	return rc;
}

static int create(const struct local_dirs *dirs, int argc, char **argv, int *out_code, struct err *e)
{
	struct local_container c;
	bool detach;
	int rc = run_make(dirs, argc, argv, &c, &detach, e);
	*out_code = rc == 0 ? 0 : EXIT_NOT_MADE;
	if (rc == 0)
		printf("%s\n", c.row.id);
	local_free(&c);
	return rc;
}

/* ---- attach, wait ---- */

/* Waits for the container to exit and sets *out_code to its exit code. */
static int wait_one(const struct local_dirs *dirs, const char *name, int *out_code, struct err *e)
{
	struct local_container c;
	int rc = local_find(dirs->containers, name, &c, e);
	if (rc != 0)
		return rc;
	AUTO_FREE char *id = xstrdup(c.row.id);
	int code = local_wait(&c);
	*out_code = code >= 0 ? code : c.row.exit_code;
	local_free(&c);
	if (code >= 0)
		return 0;
	rc = local_find(dirs->containers, id, &c, e);
	if (rc == E_NOTFOUND) {                  /* removed by --rm */
		*e = (struct err){ 0 };
		return 0;
	}
	*out_code = rc == 0 ? c.row.exit_code : *out_code;
	local_free(&c);
	return rc;
}

static int wait_all(const struct local_dirs *dirs, int argc, char **argv, int *out_code, struct err *e)
{
	int code = 0, rc = argc > 1 ? 0
				    : err_set(e, E_USAGE,
					      "missing container name; usage: dcos-node container "
					      "wait NAME...");
	for (int i = 1; i < argc && rc == 0; i++) {
		rc = wait_one(dirs, argv[i], &code, e);
		if (rc == 0)
			printf("%d\n", code);
	}
	*out_code = rc == 0 ? 0 : EXIT_NOT_MADE;
	return rc;
}

static int first_pid;                    /* target of forwarded signals; global for the handler */
static void pass_on(int signo) { (void)kill(first_pid, signo); }

/* Follows the output and forwards signals. Input is not connected: the monitor owns it. */
static int attach(const struct local_dirs *dirs, int argc, char **argv, int *out_code, struct err *e)
{
	struct local_container c;
	int at, rc = words_read(attach_words, &(struct attach_options){ 0 }, argc, argv, &at, e);
	*out_code = EXIT_NOT_MADE;
	if (rc == 0 && at != argc - 1)
		rc = err_set(e, E_USAGE, "expected one container name; usage: dcos-node container attach NAME");
	if (rc == 0)
		rc = local_find(dirs->containers, argv[at], &c, e);
	if (rc != 0)
		return rc;
	first_pid = local_program(&c);
	if (first_pid > 0) {
		(void)signal(SIGINT, pass_on);
		(void)signal(SIGTERM, pass_on);
		show_follow(&c);
		rc = wait_one(dirs, c.row.id, out_code, e);
	} else {
		rc = err_set(e, E_CONFLICT, "container '%s' is not running", c.row.name);
	}
	local_free(&c);
	return rc;
}

/* ---- commands that act on each named container ---- */

struct name_options {
	bool force, ignored;
	const char *seconds, *signal;
};
#define AT(field) offsetof(struct name_options, field)
static const struct word stop_words[] = {
	{ "signal", 's', WORD_TEXT, AT(signal),  "signal to send first (default: the container's)" },
	{ "time",   't', WORD_TEXT, AT(seconds), "seconds to wait before KILL (default: the container's)" },
	{ "timeout", '\0', WORD_TEXT, AT(seconds), NULL },
	WORD_END,
};
static const struct word kill_words[] = {
	{ "signal", 's', WORD_TEXT, AT(signal),  "signal to send (default: KILL)" },
	WORD_END,
};
static const struct word rm_words[] = {
	{ "force",  'f', WORD_ON,   AT(force),   "kill a running container before removing it" },
	{ "volumes", 'v', WORD_ON,  AT(ignored), NULL },         /* anonymous volumes are always removed */
	WORD_END,
};
#undef AT

static int start_one(const struct name_options *how UNUSED, struct local_container *c, struct err *e)
{
	return c->running ? 0 : local_start(c, e);
}

static int stop_by(typeof(local_stop) *stop, const struct name_options *how, struct local_container *c, struct err *e)
{
	uint64_t seconds = (uint64_t)(c->row.stop_us / SEC);
	int signo = how->signal ? word_signal(how->signal) : c->row.stop_signal;
	if (signo < 0 || (how->seconds && !str_u64(str_of(how->seconds), &seconds)))
		return err_set(e, E_USAGE,
			       "invalid --signal or --time (expected a signal such as TERM and a "
			       "number of seconds)");
	return stop(c, signo, (int64_t)MIN(seconds, (uint64_t)INT32_MAX) * SEC, e);
}

static int stop_one(const struct name_options *how, struct local_container *c, struct err *e)
{
	return stop_by(local_stop, how, c, e);
}

static int restart_one(const struct name_options *how, struct local_container *c, struct err *e)
{
	return stop_by(local_restart, how, c, e);
}

static int kill_one(const struct name_options *how, struct local_container *c, struct err *e)
{
	int signo = how->signal ? word_signal(how->signal) : SIGKILL;
	if (signo < 0)
		return err_set(e, E_USAGE,
			       "--signal: expected a signal such as TERM or 15, got '%s'",
			       how->signal);
	if (c->running && signo == SIGKILL)
		return local_stop(c, signo, 0, e);
	pid_t program = local_program(c);
	if (program == 0)
		return err_set(e, E_CONFLICT, "container '%s' is not running", c->row.name);
	return kill(program, signo) == 0 ? 0 : err_sys(e, "send the signal");
}

static int remove_one(const struct name_options *how, struct local_container *c, struct err *e)
{
	if (c->running && !how->force)
		return err_set(e, E_CONFLICT,
			       "container '%s' is running; stop it first, or use --force",
			       c->row.name);
	int rc = local_stop(c, SIGKILL, 0, e);
	return rc != 0 ? rc : local_remove(c, e);
}

/* ---- the verbs ---- */

static const struct container_verb {
	const char *name, *usage;
	const struct word *words;        /* may be NULL */
	/* exactly one of these handlers is set */
	int (*runs)(const struct local_dirs *dirs, int argc, char **argv, int *out_code, struct err *e);
	int (*shows)(const struct local_dirs *dirs, int argc, char **argv, struct err *e);
	int (*each)(const struct name_options *how, struct local_container *c, struct err *e);
	const char *help;
} verbs[] = {
	{ "run",     "[FLAGS] IMAGE [COMMAND...]", run_words,     run,             NULL,           NULL,        "create and run a container from an image" },
	{ "create",  "[FLAGS] IMAGE [COMMAND...]", run_words,     create,          NULL,           NULL,        "create a container without starting it" },
	{ "exec",    "[FLAGS] NAME COMMAND...",    exec_words,    local_exec,      NULL,           NULL,        "run a command in a running container" },
	{ "ps",      "[FLAGS]",                    list_words,    NULL,            show_list,      NULL,        "list containers" },
	{ "ls",      "[FLAGS]",                    list_words,    NULL,            show_list,      NULL,        "alias for ps" },
	{ "logs",    "[FLAGS] NAME",               log_words,     NULL,            show_log,       NULL,        "print a container's output" },
	{ "attach",  "NAME",                       attach_words,  attach,          NULL,           NULL,        "follow a container's output and forward signals" },
	{ "port",    "NAME [PORT[/udp]]",          NULL,          NULL,            show_ports,     NULL,        "list a container's published ports" },
	{ "top",     "NAME",                       NULL,          NULL,            show_processes, NULL,        "list a container's processes" },
	{ "stats",   "[FLAGS] [NAME...]",          stats_words,   NULL,            show_stats,     NULL,        "show the CPU and memory usage of containers" },
	{ "inspect", "[FLAGS] NAME...",            inspect_words, NULL,            show_inspect,   NULL,        "print details of containers as JSON" },
	{ "cp",      "NAME:PATH PATH",             NULL,          NULL,            local_copy,     NULL,        "copy files from a container (or into it: PATH NAME:PATH)" },
	{ "start",   "NAME...",                    NULL,          NULL,            NULL,           start_one,   "start stopped containers" },
	{ "stop",    "[FLAGS] NAME...",            stop_words,    NULL,            NULL,           stop_one,    "stop containers" },
	{ "restart", "[FLAGS] NAME...",            stop_words,    NULL,            NULL,           restart_one, "restart containers" },
	{ "kill",    "[FLAGS] NAME...",            kill_words,    NULL,            NULL,           kill_one,    "send a signal to containers" },
	{ "wait",    "NAME...",                    NULL,          wait_all,        NULL,           NULL,        "wait for containers to exit and print their exit codes" },
	{ "rm",      "[FLAGS] NAME...",            rm_words,      NULL,            NULL,           remove_one,  "remove stopped containers" },
};

static void help(const struct container_verb *v)
{
	AUTO_BUF struct buf out = BUF_INIT;
	if (v) {
		(void)buf_printf(&out, "usage: dcos-node container %s %s\n%s\n\n", v->name, v->usage, v->help);
		if (v->words)
			words_help(v->words, &out);
	} else {
		(void)buf_puts(&out, "usage: dcos-node container VERB ...\n"
				     "Manage containers on this machine without an agent or daemon. Each verb has --help.\n"
				     "\n");
		for (size_t i = 0; i < ARRAY_LEN(verbs); i++)
			(void)buf_printf(&out, "  %-8s %-28s %s\n", verbs[i].name, verbs[i].usage, verbs[i].help);
	}
	(void)fputs(buf_cstr(&out), stdout);
}

static int run_each(const struct container_verb *v, const struct local_dirs *dirs, int argc, char **argv, struct err *e)
{
	static const struct word none[] = { WORD_END };
	struct name_options how = { .force = false };
	int at, rc = words_read(v->words ? v->words : none, &how, argc, argv, &at, e);
	if (rc == 0 && at >= argc)
		rc = err_set(e, E_USAGE, "missing container name; usage: dcos-node container %s %s",
			     v->name, v->usage);
	for (; at < argc && rc == 0; at++) {
		struct local_container c;
		rc = local_find(dirs->containers, argv[at], &c, e);
		if (rc != 0)
			break;
		rc = v->each(&how, &c, e);
		local_free(&c);
		if (rc == 0)
			printf("%s\n", argv[at]);
	}
	return rc;
}

static const char *setting(const char *name, const char *otherwise)
{
	const char *given = getenv(name);
	return given && given[0] ? given : otherwise;
}

/* Re-executes from a sealed binary, because containers are forked from this process. */
static void seal(int argc, char **argv)
{
	AUTO_FREE char **all = xcalloc((size_t)argc + 2, sizeof(*all));
	memcpy(all + 1, argv, (size_t)argc * sizeof(*all));
	all[0] = "dcos-node";
	all[1] = "container";
	child_seal(all);
}

int container_main(int argc, char **argv)
{
	const struct local_dirs dirs = {
		.containers = setting("DCOS_CONTAINERS_DIR", "/var/lib/dcos/containers"),
		.volumes = setting("DCOS_VOLUMES_DIR", "/var/lib/dcos/volumes"),
	};
	struct err e = { 0 };
	const struct container_verb *v = verb_find(VERB_TABLE(verbs), argv[1]);
	int code = 0, rc;
	(void)setlocale(LC_CTYPE, "C.UTF-8");    /* for file names in images */
	const char *first = argc > (v ? 2 : 1) ? argv[v ? 2 : 1] : "";
	if (strcmp(first, "--help") == 0 || (!v && argc == 1)) {
		help(v);
		return 0;
	}
	if (v && !v->shows)
		seal(argc, argv);
	if (!v)
		rc = verb_unknown(VERB_TABLE(verbs), argv[1], &e);
	else if (v->runs)
		rc = v->runs(&dirs, argc - 1, argv + 1, &code, &e);
	else
		rc = v->shows ? v->shows(&dirs, argc - 1, argv + 1, &e) : run_each(v, &dirs, argc - 1, argv + 1, &e);
	if (rc != 0) {
		int exit_code = node_die("container", &e);
		return code ? code : exit_code;
	}
	return code;
}
