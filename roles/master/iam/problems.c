/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/iam/problems.h"

#include "roles/master/iam/iam.h"

/* Unlike an open cluster, a permissive one looks closed. */
void iam_find_problems(struct master *m, struct problem_list *l)
{
	if (access_mode(iam_access(m->iam)) == iam_Mode_PERMISSIVE)
		(void)problems_add(l, PROBLEM_PORTS_OPEN, m->config.common.cluster,
				   "only ports 80 and 443 need a login: whoever reaches port 8080, "
				   "5050 or 5051 can run commands as root");
}
