/* SPDX-License-Identifier: Apache-2.0 */
/* What `dcos help` says of the rows of the command tables, and what completion makes of them. */
#include "roles/cli/complete.h"
#include "roles/cli/help.h"
#include "tests/lib/test.h"

static void says(size_t columns, int count, char **words, const char *want)
{
	AUTO_BUF struct buf out = BUF_INIT;
	TRUE(help_words(words, count, &out, columns));
	EQ_STR(buf_cstr(&out), want);
}
#define SAYS(columns, want, ...) says(columns, (int)ARRAY_LEN(((char *[]){ __VA_ARGS__ })), (char *[]){ __VA_ARGS__ }, want)

TEST(cli_help, a_command_has_its_usage_its_sentence_and_its_flags)
{
	SAYS(80, "Usage: dcos marathon app kill [flags] <app-id>\n\nKill an app's tasks; replaced unless --scale is given.\n\nFlags:\n"
	     "  --scale       also lower the number of instances\n  --host=VALUE  only tasks on this host\n"
	     "  --force       override a running deployment\n", "marathon", "app", "kill");
	SAYS(80, "Usage: dcos config validate\n\nCheck the configuration.\n", "config", "validate");
}

TEST(cli_help, a_group_lists_what_stands_below_it_in_order)
{
	SAYS(80, "Usage: dcos marathon debug <command>\n\nFind out why apps are waiting.\n\nCommands:\n"
	     "  details <app-id>  Show which of an app's requirements each agent meets\n"
	     "  list              List waiting apps and the offers they received\n"
	     "  summary <app-id>  Show an app's requirements and how many offers met them\n"
	     "\nRun `dcos help marathon debug <command>` for details.\n", "marathon", "debug");
}

TEST(cli_help, lines_fit_and_other_names_of_a_flag_stand_beside_it)
{
	SAYS(44, "Usage: dcos config show [<name>]\n\nShow settings of the attached cluster.\n", "config", "show");
	SAYS(36, "Usage: dcos service shutdown [flags] <framework-id>\n\nShut down a service and kill all its\ntasks.\n\nFlags:\n"
	     "  -y, --yes  do not ask for\n             confirmation\n", "service", "shutdown");
}

/* Help prints an alias beside the row above it, so both must set the same field. */
TEST(cli_help, an_alias_follows_the_flag_that_it_stands_for)
{
	AUTO_BUF struct buf wrong = BUF_INIT;
	for (const struct command *row = cli_next(NULL); row; row = cli_next(row))
		for (const struct flag *f = row->flags; f && f->name; f++)
			if (f != row->flags && !f->help && f->offset != f[-1].offset)
				buf_printf(&wrong, "%s: %s\n", row->words, f->name);
	EQ_STR(buf_cstr(&wrong), "");
}

TEST(cli_help, what_is_no_command_has_no_help)
{
	AUTO_BUF struct buf out = BUF_INIT;
	char *const nosuch[] = { "marathon", "nosuch" }, *const hidden[] = { "__complete" };
	FALSE(help_words(nosuch, 2, &out, 80));
	FALSE(help_words(hidden, 1, &out, 80));
}

TEST(cli_help, the_top_lists_groups_and_options_and_nothing_hidden)
{
	AUTO_BUF struct buf out = BUF_INIT;
	help_top(&out, 80);
	HAS(buf_cstr(&out), "\n  marathon     Manage apps, pods, groups and deployments\n");
	HAS(buf_cstr(&out), "\n  --version  Print the versions");
	TRUE(strstr(buf_cstr(&out), "__") == NULL);
	TRUE(strstr(buf_cstr(&out), "marathon app") == NULL);
}

TEST(cli_help, the_manual_page_has_every_command_and_no_bare_hyphen)
{
	AUTO_BUF struct buf out = BUF_INIT;
	help_man(&out);
	HAS(buf_cstr(&out), ".SS dcos marathon app add [flags] [<file|url>]\nCreate an app");
	HAS(buf_cstr(&out), ".B \\-j, \\-\\-json\n");
	TRUE(strstr(buf_cstr(&out), "__complete") == NULL);
}

static void placeholder_is(const char *args, int at, const char *want)
{
	EQ_STR(complete_placeholder(args, at), want);
}

TEST(cli_help, arguments_are_told_apart_by_their_place)
{
	placeholder_is("<app-id> [<instances>]", 0, "app-id");
	placeholder_is("<app-id> [<instances>]", 1, "instances");
	placeholder_is("<app-id> [<instances>]", 2, "");
	placeholder_is("<task-id>...", 3, "task-id");
	placeholder_is("<app-id> [<name=value>...]", 4, "name=value");
	placeholder_is("", 0, "");
}
