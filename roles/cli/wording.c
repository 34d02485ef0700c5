/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/wording.h"

#include "roles/cli/names.h"
#include "roles/mesos/causes.h"

enum words cli_words(const struct cli *c)
{
	return c->reword && !names_are_ids() ? WORDS_OF_COMPOSE : WORDS_OF_DCOS;
}

/* The map is empty: a cause names only the app that holds a port, which may be of any project. */
const struct dom *cli_names(const struct cli *c, struct arena *a)
{
	return cli_words(c) == WORDS_OF_COMPOSE ? dom_new(a, DOM_MAP) : NULL;
}

const char *cli_cause(const struct cli *c, struct arena *a, yyjson_val *app, const char *otherwise)
{
	const char *cause = causes_failing_or_waiting(a, app, cli_names(c, a));
	return cause ? cause : otherwise;
}
