/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/doctor/cluster.h"

#include "net/json.h"
#include "roles/node/machine/program_output.h"
#include "roles/node/machine/versions.h"

#define TIMEOUT_US (10 * SEC)

/* Without settings, `dcos` asks this machine's master as root. Notes may precede its JSON. */
static yyjson_val *ask_master(struct arena *a)
{
	static char *const argv[] = { (EXECUTABLE), "cli", "status", "--json", NULL };
	static char *const envp[] = { "DCOS_DIR=/dev/null", NULL };
	AUTO_BUF struct buf out = BUF_INIT;
	struct err e = { 0 };
	yyjson_val *problems = NULL;
	int status;
	if (program_output(argv, envp, TIMEOUT_US, &out, &status, &e) == 0 && status == 0)
		(void)json_parse_in(a, str_of(strchr(buf_cstr(&out), '[')), &problems, &e);
	return problems;
}

/* Only a warning, since this machine may be sound. */
static void check_problems(const struct node *n UNUSED, struct finding *f)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	char ip[INSTALLED_ADDRESS_MAX];
	yyjson_val *problems = installed_address("master", ip) ? ask_master(&a) : NULL;
	yyjson_val *worst = yyjson_arr_get_first(problems);
	if (!problems)
		found(f, CHECK_SKIP, "", "not known here; `dcos status` lists them");
	else if (!worst)
		found(f, CHECK_OK, "", "none");
	else
		found(f, CHECK_WARN, "`dcos status` lists them with their remedies",
		      "%zu; the worst is %s: %s", yyjson_arr_size(problems),
		      json_str(worst, "object", ""), json_str(worst, "cause", ""));
}

const struct check cluster_checks[] = {
	{ "The cluster", "problems", check_problems },
	{ .what = NULL },
};
