/* SPDX-License-Identifier: Apache-2.0 */
/* What `dcos help` says of the rows of the command tables, and what completion makes of them. */
#include "roles/cli/complete.h"
#include "roles/cli/help.h"
#include "roles/cli/help_sections.h"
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

static const char *help_of(struct buf *out, const char *words)
{
	AUTO_FREE char *copy = xstrdup(words);
	char *list[4], *rest = copy;
	int count = 0;
	while (words[0] && rest)
		list[count++] = strsep(&rest, " ");
	if (count == 0)
		help_top(out, 100);
	else
		TRUE(help_words(list, count, out, 100));
	return buf_cstr(out);
}

static bool lists(const char *help, const char *name)
{
	static const char *const forms[][2] = { { "\n  ", " " }, { "\n  ", "," }, { ", ", "," }, { " ", "\n" }, { "--", " " }, { "--", "=" } };
	for (size_t i = 0; i < ARRAY_LEN(forms); i++) {
		AUTO_FREE char *entry = xasprintf("%s%s%s", forms[i][0], name, forms[i][1]);
		if (strstr(help, entry))
			return true;
	}
	return false;
}

TEST(cli_help, long_lists_begin_with_the_daily_work)
{
	AUTO_BUF struct buf top = BUF_INIT;
	AUTO_BUF struct buf compose = BUF_INIT;
	AUTO_BUF struct buf up = BUF_INIT;
	HAS(help_of(&top, ""), ".\n\nEvery day:\n  compose ");
	HAS(help_of(&compose, "compose"), ".\n\nEvery day:\n  up ");
	HAS(buf_cstr(&compose), "\nAs in Docker:\n  build, config, ");
	HAS(help_of(&up, "compose up"), ".\n\nEvery day:\n  -d, --detach ");
}

TEST(cli_help, sections_hide_no_command_and_no_flag)
{
	AUTO_BUF struct buf top = BUF_INIT;
	AUTO_BUF struct buf compose = BUF_INIT;
	AUTO_BUF struct buf up = BUF_INIT;
	AUTO_BUF struct buf missing = BUF_INIT;
	help_of(&top, "");
	help_of(&compose, "compose");
	help_of(&up, "compose up");
	for (const struct command *row = cli_next(NULL); row; row = cli_next(row)) {
		const bool is_compose = cstr_starts(row->words, "compose ");
		struct str rest = str_from(str_of(row->words), is_compose ? strlen("compose ") : 0);
		AUTO_FREE char *word = str_dup(str_cut(&rest, ' '));
		if (!command_hidden(row) && !lists(buf_cstr(is_compose ? &compose : &top), word))
			buf_printf(&missing, "%s\n", row->words);
		for (const struct flag *f = row->flags; cstr_eq(row->words, "compose up") && f->name; f++)
			if (f->help && !lists(buf_cstr(&up), f->name))
				buf_printf(&missing, "--%s\n", f->name);
	}
	EQ_STR(buf_cstr(&missing), "");
}

TEST(cli_help, sections_name_only_what_exists)
{
	const struct help_section *const tables[] = { help_command_sections, help_flag_sections };
	AUTO_BUF struct buf unknown = BUF_INIT;
	for (size_t i = 0; i < ARRAY_LEN(tables); i++)
		for (const struct help_section *section = tables[i]; section->of; section++) {
			AUTO_BUF struct buf help = BUF_INIT;
			help_of(&help, section->of);
			for (struct str rest = str_of(section->names); rest.p;) {
				AUTO_FREE char *name = str_dup(str_cut(&rest, ' '));
				if (!lists(buf_cstr(&help), name))
					buf_printf(&unknown, "%s: %s\n", section->of, name);
			}
		}
	EQ_STR(buf_cstr(&unknown), "");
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
