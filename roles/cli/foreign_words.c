/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/foreign_words.h"

#include "net/base/base.h"
#include "net/base/str.h"

/* clang-format off */
static const struct {
	const char *first, *second; /* second NULL: any, or none */
	const char *ours;
} rows[] = {
	{ "build",    NULL,    "image build" },
	{ "compose",  "pull",  "compose up -d --pull always" },
	{ "compose",  "push",  "compose build" },
	{ "cordon",   NULL,    "node deactivate" },
	{ "cp",       NULL,    "task download" },
	{ "deploy",   NULL,    "apply" },
	{ "describe", NULL,    "explain" },
	{ "events",   NULL,    "explain --since 1h" },
	{ "get",      "nodes", "node list" },
	{ "get",      "pods",  "task --wide" },
	{ "get",      NULL,    "marathon app list --wide" },
	{ "inspect",  NULL,    "marathon app show" },
	{ "logs",     NULL,    "task log" },
	{ "ps",       NULL,    "task --wide" },
	{ "push",     NULL,    "image build" },
	{ "rollback", NULL,    "marathon app rollback" },
	{ "rollout",  NULL,    "marathon deployment history" },
	{ "scale",    NULL,    "marathon app update APP instances=N" },
	{ "secret",   NULL,    "security secrets" },
	{ "stats",    NULL,    "task metrics summary" },
	{ "uncordon", NULL,    "node reactivate" },
};

#define BY_RUN   "`dcos compose run SERVICE` waits for a service and returns its status"
#define BY_LOGS  "use -d, and then `dcos compose logs -f SERVICE...`"
#define BY_FILE  "set it in the service, as by a second -f file"
#define BY_PRUNE "agents remove unused images by themselves"
static const struct {
	const char *command, *flag, *advice;
} flags[] = {
	{ "compose build", "--ssh",                        BY_FILE },
	{ "compose down",  "--rmi",                        BY_PRUNE },
	{ "compose exec",  "--privileged",                 BY_FILE },
	{ "compose run",   "--cap-add",                    BY_FILE },
	{ "compose run",   "--cap-drop",                   BY_FILE },
	{ "compose run",   "--env-from-file",              BY_FILE },
	{ "compose run",   "--name",                       "with -d it prints the id of its app" },
	{ "compose up",    "--abort-on-container-exit",    BY_RUN },
	{ "compose up",    "--abort-on-container-failure", BY_RUN },
	{ "compose up",    "--attach",                     BY_LOGS },
	{ "compose up",    "--exit-code-from",             BY_RUN },
	{ "compose up",    "--no-attach",                  BY_LOGS },
	{ "compose up",    "--no-start",                   "use --dry-run, or --scale SERVICE=0" },
	{ "compose up",    "--watch",                      "run `up` again after a change" },
};
/* clang-format on */

const char *foreign_words_flag_advice(const char *command, char *const *words)
{
	for (; *words; words++) {
		struct str value = str_of(*words), name = str_cut(&value, '=');
		for (size_t i = 0; i < ARRAY_LEN(flags); i++)
			if (cstr_eq(command, flags[i].command) && str_eq_c(name, flags[i].flag))
				return flags[i].advice;
	}
	return NULL;
}

const char *foreign_words_meant(char *const *words)
{
	while (cstr_eq(*words, "marathon") || cstr_eq(*words, "app") || cstr_eq(*words, "service"))
		words++;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		if (cstr_eq(words[0], rows[i].first) &&
		    (!rows[i].second || cstr_eq(words[1], rows[i].second)))
			return rows[i].ours;
	return NULL;
}
