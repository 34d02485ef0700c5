/* SPDX-License-Identifier: Apache-2.0 */
/* Asks the user to confirm a command that removes or stops something. */
#include <stdio.h>

#include "roles/cli/cli.h"

int cli_confirm(const struct cli *c, const char *question, struct err *e)
{
	return cli_confirm_or(c, question, "yes", e);
}

int cli_confirm_or(const struct cli *c, const char *question, const char *phrase, struct err *e)
{
	char line[256];
	if (c->flags.yes)
		return 1;
	for (;;) {
		printf("%s [yes/no] ", question);
		(void)fflush(stdout);
		if (!fgets(line, sizeof(line), stdin))
			return err_set(e, E_USAGE, "\nNo answer on stdin; use --yes to continue without asking.");
		struct str word = str_of(line);
		while (word.len > 0 && (word.p[word.len - 1] == '\n' || word.p[word.len - 1] == '\r'))
			word.len--;
		word = str_trim(word);
		if (str_ieq(word, STR("y")) || str_ieq(word, STR("yes")))
			return 1;
		if (str_ieq(word, STR("n")) || str_ieq(word, STR("no")))
			return 0;
		if (str_eq_c(word, phrase))
			return 1;
		printf("'" STR_FMT "' is not a valid response.\n", STR_ARG(word));
	}
}
