/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/runtime/network/docker_policy.h"

#include "net/linux/firewall.h"
#include "roles/discovery/overlay.h"
#include "roles/node/machine/forward_chain.h"

static void admit(const char *program, const char *bridge)
{
	const char *const matches[][FORWARD_MATCH_WORDS] = {
		{ "-o", bridge, "-i", OVERLAY_DEVICE },
		{ "-o", bridge, "-i", OVERLAY_WG_DEVICE },
		{ "-o", bridge, "-m", "conntrack", "--ctstate", "RELATED,ESTABLISHED,DNAT" },
		{ "-i", bridge },
	};
	AUTO_FREE char *last = xasprintf("-A FORWARD -i %s -j ACCEPT", bridge);
	AUTO_BUF struct buf said = BUF_INIT;
	if (!forward_chain_list(program, &said))
		return;
	const char *chain = buf_cstr(&said);
	if (!strstr(chain, "-j DOCKER") || strstr(chain, last))
		return;
	for (size_t i = 0; i < ARRAY_LEN(matches); i++)
		if (!forward_chain_accept(program, "-A", matches[i]))
			return;                  /* the next container tries again */
}

void docker_policy_admit(const char *bridge, bool six)
{
	char chain[64];
	if (firewall_drops(FIREWALL_FORWARD, chain))
		admit("iptables", bridge);
	if (six)
		admit("ip6tables", bridge);
}
