/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/edge/args.h"

#include "net/base/str.h"

enum args_kind {
	ARGS_OURS,      /* renamed */
	ARGS_NOTHING,   /* has no effect here; dropped silently */
	ARGS_IGNORED,   /* unsupported; dropped with a warning */
};

static const struct args_row {
	const char *name, *alias;
	int values;                    /* -1: up to the next flag */
	enum args_kind kind;
	const char *ours;
} args_rows[] = {
	/* Marathon-LB                           values kind          ours */
	{ "sse",                         "poll",     0, ARGS_NOTHING, NULL },
	{ "event",                       NULL,       0, ARGS_NOTHING, NULL },
	{ "--edge",                      NULL,       0, ARGS_NOTHING, NULL },
	{ "--marathon",                  "-m",      -1, ARGS_NOTHING, NULL },
	{ "--sse",                       "-s",       0, ARGS_NOTHING, NULL },
	{ "--health-check",              "-H",       0, ARGS_NOTHING, NULL },
	{ "--haproxy-map",               NULL,       0, ARGS_NOTHING, NULL },
	{ "--skip-validation",           NULL,       0, ARGS_NOTHING, NULL },
	{ "--skip-config-cleanup",       NULL,       0, ARGS_NOTHING, NULL },
	{ "--max-reload-retries",        NULL,       1, ARGS_NOTHING, NULL },
	{ "--reload-interval",           NULL,       1, ARGS_NOTHING, NULL },
	{ "--archive-versions",          NULL,       1, ARGS_NOTHING, NULL },
	{ "--lru-cache-capacity",        NULL,       1, ARGS_NOTHING, NULL },
	{ "--max-backoff",               NULL,       1, ARGS_NOTHING, NULL },
	{ "--syslog-socket",             NULL,       1, ARGS_NOTHING, NULL },
	{ "--log-format",                NULL,       1, ARGS_NOTHING, NULL },
	{ "--auth-credentials",          NULL,       1, ARGS_NOTHING, NULL },
	{ "--dcos-auth-credentials",     NULL,      -1, ARGS_NOTHING, NULL },
	{ "--marathon-auth-credential-file", NULL,   1, ARGS_NOTHING, NULL },
	{ "--marathon-ca-cert",          NULL,       1, ARGS_NOTHING, NULL },
	{ "--dont-bind-http-https",      NULL,       0, ARGS_OURS,    "--no-bind-http-https" },
	{ "--strict-mode",               NULL,       0, ARGS_OURS,    "--strict-mode" },
	{ "--group-https-by-vhost",      NULL,       0, ARGS_IGNORED, NULL },
	{ "--haproxy-config",            NULL,       1, ARGS_IGNORED, NULL },
	{ "--command",                   "-c",       1, ARGS_IGNORED, NULL },
	{ "--dry",                       "-d",       0, ARGS_IGNORED, NULL },
	{ "--min-serv-port-ip-per-task", NULL,       1, ARGS_IGNORED, NULL },
	{ "--max-serv-port-ip-per-task", NULL,       1, ARGS_IGNORED, NULL },
};

static const struct args_row *row_of(const char *arg)
{
	for (size_t i = 0; i < ARRAY_LEN(args_rows); i++) {
		size_t n = strlen(args_rows[i].name);
		bool with_value = strncmp(arg, args_rows[i].name, n) == 0 && arg[n] == '=' && args_rows[i].values != 0;
		if (cstr_eq(arg, args_rows[i].name) || cstr_eq(arg, args_rows[i].alias) || with_value)
			return &args_rows[i];
	}
	return NULL;
}

/* Translate a log level of Python, such as "WARNING". */
static char *own_level(char *level)
{
	static char *const names[][2] = { { "warning", "warn" }, { "critical", "error" } };
	for (size_t i = 0; i < ARRAY_LEN(names); i++)
		if (str_ieq(str_of(level), str_of(names[i][0])))
			return names[i][1];
	return level;
}

bool edge_args_wanted(int argc, char **argv)
{
	for (int i = 1; i < argc; i++)
		if (strcmp(argv[i], "--edge") == 0)
			return true;
	return argc > 1 && (strcmp(argv[1], "sse") == 0 || strcmp(argv[1], "poll") == 0);
}

char **edge_args_own(struct arena *a, int argc, char **argv, int *out_argc, void (*ignored)(const char *flag))
{
	char **out = arena_array(a, char *, argc + 1);
	int n = 0;
	for (int i = 0; i < argc; i++) {
		/* a group may have the name of a mode, such as "event" */
		const struct args_row *row = i > 0 && !cstr_eq(argv[i - 1], "--group") ? row_of(argv[i]) : NULL;
		if (!row) {
			bool level = i > 0 && cstr_eq(argv[i - 1], "--log-level");
			out[n++] = level ? own_level(argv[i]) : argv[i];
			continue;
		}
		if (row->kind == ARGS_OURS)
			out[n++] = arena_strdup(a, row->ours);
		if (row->kind == ARGS_IGNORED)
			ignored(argv[i]);
		if (row->values > 0 && !strchr(argv[i], '='))
			i += row->values;
		while (row->values < 0 && i + 1 < argc && argv[i + 1][0] != '-')
			i++;
	}
	*out_argc = n;
	return out;
}
