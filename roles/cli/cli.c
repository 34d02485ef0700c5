/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Entry point of the dcos command: finds the command, parses its flags and runs it. As in DC/OS'
 * CLI, the exit code is 0 for success and 1 for a failure or usage error.
 */
#include "roles/cli/cli.h"

#include <signal.h>
#include <stdio.h>

#include "gen/version.h"
#include "net/base/closest.h"
#include "net/base/log.h"
#include "roles/cli/config.h"
#include "roles/cli/foreign_words.h"
#include "roles/cli/help.h"
#include "roles/cli/plugin.h"
#include "roles/cli/reference.h"
#include "roles/terminal/term.h"
#include "roles/roles.h"

static const struct command *const groups[] = {
	app_commands, apply_commands, auth_commands, cluster_commands, completion_commands, config_commands, debug_commands, download_commands,
	diagnostics_commands, doctor_commands, domain_commands, drain_commands, reboot_commands, node_cert_commands,
	exec_commands, explain_commands, group_commands, job_commands, log_commands, marathon_commands, metrics_commands,
	node_commands, node_log_commands, oidc_commands, package_commands, plot_commands, plugin_commands, pod_commands, quota_commands, search_commands,
	secrets_commands, ssh_commands, security_commands, service_commands, signal_commands, task_commands, trace_commands,
	alert_commands, compose_commands, image_commands, network_commands, status_commands, backup_commands, browse_commands,
	prove_commands, recover_commands, volume_commands,
	operation_commands, package_password_commands, upgrade_commands,
	git_commands,
};

#define COLUMNS_DEFAULT 100              /* help width without a terminal */
#define COLUMNS_LEAST 60
#define COLUMNS_MOST 120
#define VERSION_TIMEOUT_US (3 * SEC)     /* short: `dcos --version` is run when troubleshooting */

const struct command *cli_next(const struct command *row)
{
	if (!row)
		return groups[0];
	if (row[1].words)
		return row + 1;
	for (size_t g = 0; g + 1 < ARRAY_LEN(groups); g++) {
		const struct command *last = groups[g];
		while (last[1].words)
			last++;
		if (last == row)
			return groups[g + 1];
	}
	return NULL;
}

/* Returns the row's word count if the command line starts with its words, else 0. */
static int matches(const struct command *row, char *const *words, int count)
{
	struct str rest = str_of(row->words);
	int n = 0;
	while (rest.p && rest.len > 0) {
		struct str word = str_cut(&rest, ' ');
		if (n >= count || !str_eq_c(word, words[n]))
			return 0;
		n++;
	}
	return n;
}

const struct command *cli_find(char *const *words, int count, int *out_used)
{
	const struct command *best = NULL;
	*out_used = 0;
	for (const struct command *row = cli_next(NULL); row; row = cli_next(row)) {
		int used = matches(row, words, count);
		if (used <= *out_used)
			continue;
		best = row;
		*out_used = used;
	}
	return best;
}

bool command_hidden(const struct command *row) { return cstr_starts(row->words, "__"); }

/* Returns the width for help text. */
static size_t columns_of(int fd)
{
	size_t columns = term_columns(fd);
	return columns == 0 ? COLUMNS_DEFAULT : MIN(MAX(columns, (size_t)COLUMNS_LEAST), (size_t)COLUMNS_MOST);
}

/* Whether `text` contains all the words, in order. */
static bool holds_words(const char *text, char *const *words, int count)
{
	int found = 0;
	for (struct str rest = str_of(text); rest.p && found < count;)
		found += str_eq_c(str_cut(&rest, ' '), words[found]);
	return found == count;
}

/*
 * Suggests a command when a word was omitted: `dcos app list`, `dcos marathon list`. Prefers the
 * shortest match, then the one for apps. Returns NULL if there is none.
 */
static const char *with_left_out(char *const *words, int count)
{
	const char *best = NULL;
	size_t least = SIZE_MAX;
	for (const struct command *row = cli_next(NULL); row; row = cli_next(row)) {
		size_t spaces = 0;
		for (const char *c = row->words; *c; c++)
			spaces += *c == ' ';
		if (command_hidden(row) || !holds_words(row->words, words, count) || spaces > least)
			continue;
		if (spaces < least || strstr(row->words, " app "))
			best = row->words;
		else if (!best || !strstr(best, " app "))
			best = NULL;
		least = spaces;
	}
	return best;
}

/* Suggests a command for a synonym (`package remove`), or NULL. group: "package " or "". */
static const char *with_other_word(const char *group, const char *word)
{
	static const struct { const char *theirs, *ours; } words[] = {
		{ "upgrade", "update" }, { "remove", "uninstall" }, { "delete", "uninstall" }, { "delete", "remove" }, { "rm", "uninstall" },
		{ "rm", "remove" },      { "ls", "list" },          { "create", "add" },       { "logs", "log" },
	};
	for (size_t i = 0; i < ARRAY_LEN(words); i++) {
		AUTO_FREE char *meant = xasprintf("%s%s", group, words[i].ours);
		for (const struct command *row = cli_next(NULL); row && cstr_eq(words[i].theirs, word); row = cli_next(row))
			if (cstr_eq(row->words, meant) && row->fn)
				return row->words;
	}
	return NULL;
}

/* Reports an unknown command in the group named by the first `known` words. */
static int unknown(char *const *words, int known, const char *command)
{
	AUTO_BUF struct buf before = BUF_INIT;
	for (int i = 0; i < known; i++)
		buf_printf(&before, "%s ", words[i]);
	const char *whole = with_other_word(buf_cstr(&before), command);
	if (!whole)
		whole = foreign_words_meant(words);
	if (!whole && words[known] == command && words[known + 1])
		whole = with_left_out(words, known + 2);
	if (!whole && words[known] == command)
		whole = with_left_out(words, known + 1);
	if (whole) {
		(void)fprintf(stderr, "Error: unknown command %s, did you mean `dcos %s`?\n", command, whole);
		return 1;
	}
	char next[64];
	struct closest near = { .to = str_of(command) };
	const char *begin = buf_cstr(&before);
	AUTO_FREE char *best = NULL;
	for (const struct command *row = cli_next(NULL); row; row = cli_next(row)) {
		struct str rest = str_of(row->words);
		if (!cstr_starts(row->words, begin) || command_hidden(row))
			continue;
		rest = str_from(rest, strlen(begin));
		if (!str_put(next, sizeof(next), str_cut(&rest, ' ')))
			continue;
		near.word = best;
		closest_try(&near, next);
		if (near.word == next) {
			free(best);
			best = xstrdup(next);
		}
	}
	AUTO_BUF struct buf pages = BUF_INIT;
	struct manual_page page;
	if (known == 0 && manual_find(&pages, str_of(command), &page))
		(void)fprintf(stderr,
			      "Error: unknown command %s; `dcos help %s` shows the manual "
			      "page\n",
			      command, command);
	else if (best)
		(void)fprintf(stderr, "Error: unknown command %s, did you mean `dcos %s%s`?\n", command, begin, best);
	else
		(void)fprintf(stderr, "Error: unknown command %s; `dcos help%s%.*s` lists them\n", command, known > 0 ? " " : "",
			      (int)MAX(strlen(begin), 1ul) - 1, begin);
	return 1;
}

/* Returns how many words name a command or group, at most count - 1. */
static int known_words(char *const *words, int count)
{
	int used;
	(void)cli_find(words, count, &used);
	return MIN(used, count - 1);
}

static int help_for(FILE *to, char *const *words, int count)
{
	AUTO_BUF struct buf out = BUF_INIT;
	size_t columns = columns_of(fileno(to));
	if (count == 0) {
		help_top(&out, columns);
	} else if (!help_words(words, count, &out, columns)) {
		int known = known_words(words, count);
		return unknown(words, known, words[known]);
	}
	(void)fputs(buf_cstr(&out), to);
	return to == stdout ? 0 : 1;
}

/* `dcos help WORDS…`, also for a page of the manual. A plugin prints its own help: it is run with --help. */
static int help_command(struct cli *c, char *const *words, int count)
{
	static char flag[] = "--help";
	struct err e = { 0 };
	int used;
	if (count == 0 || cli_find(words, count, &used))
		return help_for(stdout, words, count);
	AUTO_FREE char **asked = xcalloc((size_t)count + 1, sizeof(char *));
	for (int i = 0; i <= count; i++)
		asked[i] = i < count ? words[i] : flag;
	if (plugin_exec(c, asked, count + 1, &e) != E_NOTFOUND) {
		(void)fprintf(stderr, "%s\n", e.text);
		return 1;
	}
	AUTO_BUF struct buf pages = BUF_INIT;
	struct manual_page page;
	AUTO_FREE char *plural = xasprintf("%ss", words[0]);
	if (count == 1 && (manual_find(&pages, str_of(words[0]), &page) ||
			   manual_find(&pages, str_of(plural), &page))) {
		reference_print(&page, false);
		return 0;
	}
	const int status = help_for(stdout, words, count);
	buf_reset(&pages);
	if (count == 1 && status != 0)
		manual_print_mentions(manual_read(&pages), words[0]);
	return status;
}

static int print_version(struct cli *c)
{
	AUTO_ANSWER struct answer a = { 0 };
	struct err e = { 0 };
	const char *url;
	printf("dcoscli.version=%s\n", DCOS_NODE_VERSION);
	if (cli_url(c, &url, &e) != 0)
		return 0;      /* no cluster is attached */
	c->timeout_us = VERSION_TIMEOUT_US;
	(void)client_get(c, "/dcos-metadata/dcos-version.json", &a, &e);    /* on failure, print N/A */
	yyjson_val *root = answer_json(&a);
	printf("dcos.version=%s\n", json_str(root, "version", "N/A"));
	printf("dcos.variant=%s\n", json_str(root, "dcos-variant", "N/A"));
	printf("dcos.commit=%s\n", json_str(root, "dcos-image-commit", "N/A"));
	printf("dcos.bootstrap-id=%s\n", json_str(root, "bootstrap-id", "N/A"));
	return 0;
}

static bool asks_help(char *const *words, int count)
{
	for (int i = 0; i < count; i++)
		if (strcmp(words[i], "--help") == 0 || strcmp(words[i], "-h") == 0)
			return true;
	return false;
}

/* Whether the row has subcommands, as `dcos task` has `dcos task log`. */
static bool is_group(const struct command *row)
{
	size_t len = strlen(row->words);
	for (const struct command *other = cli_next(NULL); other; other = cli_next(other))
		if (cstr_starts(other->words, row->words) && other->words[len] == ' ')
			return true;
	return false;
}

/* Prints the usage of a row that got too few or too many arguments. */
static void explain_arguments(const struct cli *c, const struct command *row, char **words, int used)
{
	bool surplus = c->argc > row->args_max;
	if (surplus && is_group(row)) {
		(void)unknown(words, used, c->args[0]);
		return;
	}
	(void)help_for(stderr, words, used);
	if (surplus)
		(void)fprintf(stderr, "\nUnexpected argument '%s'; put quotes around a text with spaces, or run the command once for each.\n",
			      c->args[row->args_max]);
}

/* Parses the flags and runs the row, which is named by the first `used` words. */
static int run(struct cli *c, const struct command *row, char **words, int used, int count)
{
	static const struct flag none[] = { FLAG_END };
	const struct flag *const tables[] = { row->flags ? row->flags : none, NULL };
	struct err e = { 0 };
	int argi = 0;
	/* Hidden commands receive a user's command line as arguments: do not parse its flags. */
	int rc = command_hidden(row) ? 0 : flag_parse(tables, &c->flags, count - used, words + used, row->args_max != ARGS_COMMAND, &argi, &e);
	const char *advice = rc != 0 ? foreign_words_flag_advice(row->words, words + used) : NULL;
	c->args = words + used + argi;
	c->argc = count - used - argi;
	if (rc == 0 && (c->argc < row->args_min || c->argc > row->args_max)) {
		explain_arguments(c, row, words, used);
		rc = E_USAGE;
		e.text[0] = '\0';
	}
	c->command = row->words;
	if (rc == 0)
		rc = row->fn(c, &e);
	if (rc != 0 && e.text[0]) {
		(void)fflush(stdout);                    /* in a shared pipe, the error comes last */
		(void)fprintf(stderr, "%s\n", e.text);
	}
	if (advice)
		(void)fprintf(stderr, "In place of Docker's flag: %s.\n", advice);
	flag_free(tables, &c->flags);
	return rc == 0 ? c->exit_code : 1;
}

/*
 * Consumes global options and returns their number, or -1 if one is unknown. *out_other receives an
 * option that is not a log level.
 */
static int take_options(char *const *words, int count, const char **out_other)
{
	int n = 0;
	log_set_level(LOG_ERROR);
	for (; n < count && words[n][0] == '-'; n++) {
		const struct global_option *o = global_options;
		const char *word = strcmp(words[n], "-h") == 0 ? "--help" : words[n];
		while (o->word && strcmp(o->word, word) != 0)
			o++;
		if (!o->word)
			return -1;
		if (o->level < 0)
			*out_other = o->word;
		else
			log_set_level((enum log_level)o->level);
	}
	return n;
}

/* Prints the JSON schema of a section's settings. */
static void print_schema(const char *section)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	size_t len = strlen(section);
	jw_obj(&w, NULL);
	jw_str(&w, "$schema", "http://json-schema.org/schema#");
	jw_str(&w, "type", "object");
	jw_obj(&w, "properties");
	for (size_t i = 0; config_key(i); i++) {
		if (!cstr_starts(config_key(i), section) || config_key(i)[len] != '.')
			continue;
		jw_obj(&w, config_key(i) + len + 1);
		jw_str(&w, "type", "string");
		jw_end(&w);
	}
	jw_end(&w);
	jw_bool(&w, "additionalProperties", false);
	jw_end(&w);
	puts(buf_cstr(&out));
}

/* Handles --info, --config-schema and --version, as every command of the 1.8 CLI does. */
static bool tells_itself(const struct command *row, const char *word)
{
	if (strchr(row->words, ' ') || !word)
		return false;
	if (strcmp(word, "--info") == 0)
		printf("%s\n", row->help);
	else if (strcmp(word, "--config-schema") == 0)
		print_schema(row->words);
	else if (strcmp(word, "--version") == 0 && strcmp(row->words, "security") == 0)
		puts("1.13.0");              /* scripts parse this number of DC/OS' enterprise CLI */
	else if (strcmp(word, "--version") == 0)
		printf("dcos-%s version %s\n", row->words, DCOS_NODE_VERSION);
	else
		return false;
	return true;
}

/* Older scripts write `node diagnostics --list`, `--status` and `--cancel` for these commands. */
static void drop_old_dashes(char **words, int count)
{
	if (count > 2 && cstr_eq(words[0], "node") && cstr_eq(words[1], "diagnostics") &&
	    (cstr_eq(words[2], "--list") || cstr_eq(words[2], "--status") ||
	     cstr_eq(words[2], "--cancel")))
		words[2] += 2;
}

static int dispatch(struct cli *c, int count, char **words)
{
	struct err e = { 0 };
	const char *other = NULL;
	int skip = take_options(words, count, &other), used;
	if (skip < 0) {
		(void)fprintf(stderr, "Error: unknown flag %s; `dcos help` lists the options\n", words[0]);
		return 1;
	}
	words += skip;
	count -= skip;
	if (cstr_eq(other, "--version"))
		return print_version(c);
	if (other || count == 0)
		return help_for(stdout, words, 0);
	if (strcmp(words[0], "help") == 0)
		return help_command(c, words + 1, count - 1);
	drop_old_dashes(words, count);
	compose_reorder_words(words, count);
	const struct command *row = cli_find(words, count, &used);
	if (!row && plugin_exec(c, words, count, &e) == E_NOTFOUND)
		return unknown(words, 0, words[0]);
	if (!row) {
		(void)fprintf(stderr, "%s\n", e.text);
		return 1;
	}
	if (tells_itself(row, used < count ? words[used] : NULL))
		return 0;
	if ((!row->fn && used == count) || (asks_help(words, row->args_max == ARGS_COMMAND ? MIN(used + 1, count) : count) && !command_hidden(row)))
		return help_for(stdout, words, used);
	return row->fn ? run(c, row, words, used, count) : unknown(words, used, words[used]);
}

int cli_main(int argc, char **argv)
{
	struct cli c = { 0 };
	(void)signal(SIGPIPE, SIG_IGN);
	c.loop = loop_new();
	int code = dispatch(&c, argc - 1, argv + 1);
	if (fflush(stdout) != 0)
		code = 1;
	loop_free(c.loop);
	cli_fini(&c);
	return code;
}
