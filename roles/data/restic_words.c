/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/data/restic_words.h"

#include "net/base/str.h"

#define FROM_SSH "subprocess ssh: "

char *restic_words_address(struct arena *a, const char *repository, const char *name)
{
	struct str start = str_of(repository);
	const char *separator = "/";
	while (name[0] == '.' && str_ends(start, STR("/")))
		start.len--;
	if (name[0] == '.' || str_ends(start, STR("/")) || str_ends(start, STR(":")))
		separator = "";
	else if (cstr_starts(repository, "b2:") && !strchr(repository + strlen("b2:"), ':'))
		separator = ":"; /* b2:BUCKET:PATH */
	return arena_printf(a, STR_FMT "%s%s", STR_ARG(start), separator, name);
}

static struct str first_line(const char *text)
{
	return str_n(text, strcspn(text, "\r\n"));
}

int restic_words_explain(const char *verb, const char *said, struct err *e)
{
	const char *fatal = strstr(said, "Fatal: "), *ssh = NULL;
	const struct str verdict = first_line(fatal ? fatal : said);
	for (const char *p = said; (p = strstr(p, FROM_SSH));)
		ssh = p += strlen(FROM_SSH);
	if (!ssh)
		return err_set(e, E_IO, "`restic %s` failed: " STR_FMT, verb, STR_ARG(verdict));
	const struct str cause = first_line(ssh);
	return err_set(e, E_IO, "`restic %s` failed: ssh says \"" STR_FMT "\"; " STR_FMT, verb,
		       STR_ARG(cause), STR_ARG(verdict));
}
