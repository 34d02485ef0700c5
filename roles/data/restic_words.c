/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/data/restic_words.h"

#include "net/base/str.h"

#define FROM_SSH "subprocess ssh: "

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
