/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/iam/problems.h"

#include "roles/master/iam/iam.h"
#include "roles/master/iam/table.h"
#include "roles/node/access/exposure.h"
#include "roles/node/by_hand.h"
#include "roles/node/machine/boot.h"

/* `install` and --security open a new cluster on request, and `security disable` stores the mode. */
static bool is_open_on_request(struct master *m, bool installed)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_TXN struct kv_txn *txn = NULL;
	struct err e = { 0 };
	iam_Settings settings;
	return installed || m->config.only || cstr_eq(m->config.security, "disabled") ||
	       store_read(m->store, &txn, &e) != 0 ||
	       iam_get_settings(txn, &a, &settings, &e) != 0 || settings.has_mode;
}

/* Unlike an open cluster, a permissive one looks closed. */
void iam_find_problems(struct master *m, struct problem_list *l)
{
	iam_Mode mode = access_mode(iam_access(m->iam));
	bool installed =
		cstr_eq(m->config.common.state_dir, INSTALLED_STATE_DIR) && !by_hand_is_started();
	AUTO_FREE char *exposed = exposure_describe(iam_access(m->iam));
	if (exposed && !problems_find(l, PROBLEM_PORTS_PUBLIC, m->config.common.cluster))
		(void)problems_add(l, PROBLEM_PORTS_PUBLIC, m->config.common.cluster, "%s",
				   exposed);
	if (mode == iam_Mode_DISABLED && !is_open_on_request(m, installed))
		(void)problems_add(l, PROBLEM_LOGIN_UNDECIDED, m->config.common.cluster,
				   "no port needs a login: every private address can run commands "
				   "as root");
	if (mode == iam_Mode_DISABLED && installed) /* a local cluster is reached only locally */
		(void)problems_add(
			l, PROBLEM_PORTS_OPEN, m->config.common.cluster,
			"no port needs a login: whoever reaches one can run commands as root");
	if (mode == iam_Mode_PERMISSIVE)
		(void)problems_add(l, PROBLEM_PORTS_OPEN, m->config.common.cluster,
				   "only ports 80 and 443 need a login: whoever reaches port 8080, "
				   "5050 or 5051 can run commands as root");
}
