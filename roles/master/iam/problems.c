/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/iam/problems.h"

#include "net/linux/way.h"
#include "roles/master/iam/iam.h"
#include "roles/node/access/strangers.h"
#include "roles/node/machine/boot.h"
#include "roles/node/machine/public_ip.h"

#define ANYWHERE "192.0.2.1" /* unassigned, so it selects the default route */

static bool listens_in_public(const struct master *m, char out[SOCK_ADDR_TEXT])
{
	const struct master_config *c = &m->config;
	struct sock_addr anywhere;
	struct way way;
	(void)str_put(out, SOCK_ADDR_TEXT, str_of(m->node.ip));
	if (strangers_is_public(out) || (public_ip_read(&m->node, out) && strangers_is_public(out)))
		return true;
	if (!cstr_eq(c->adminrouter_ip, "0.0.0.0") ||
	    sock_addr_parse(&anywhere, ANYWHERE, 1, NULL) != 0 || !way_find(&anywhere, &way))
		return false;
	sock_addr_host(&way.source, out);
	return strangers_is_public(out);
}

/* Unlike an open cluster, a permissive one looks closed. */
void iam_find_problems(struct master *m, struct problem_list *l)
{
	iam_Mode mode = access_mode(iam_access(m->iam));
	bool installed = cstr_eq(m->config.common.state_dir, INSTALLED_STATE_DIR);
	char address[SOCK_ADDR_TEXT];
	if (mode == iam_Mode_DISABLED &&
	    !strangers_are_refused(access_strangers(iam_access(m->iam)), &m->node) &&
	    listens_in_public(m, address))
		(void)problems_add(l, PROBLEM_PORTS_PUBLIC, m->config.common.cluster,
				   "the cluster has no login and listens on the public address %s: "
				   "without a firewall, anybody can run commands as root",
				   address);
	if (mode == iam_Mode_DISABLED && installed) /* a local cluster is reached only locally */
		(void)problems_add(
			l, PROBLEM_PORTS_OPEN, m->config.common.cluster,
			"no port needs a login: whoever reaches one can run commands as root");
	if (mode == iam_Mode_PERMISSIVE)
		(void)problems_add(l, PROBLEM_PORTS_OPEN, m->config.common.cluster,
				   "only ports 80 and 443 need a login: whoever reaches port 8080, "
				   "5050 or 5051 can run commands as root");
}
