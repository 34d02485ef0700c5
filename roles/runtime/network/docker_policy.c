/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/runtime/network/docker_policy.h"

#include "net/linux/firewall.h"
#include "roles/discovery/overlay.h"
#include "roles/node/machine/forward_chain.h"
#include "roles/node/machine/versions.h"

#define MAPPED "RELATED,ESTABLISHED,DNAT"

static bool is_listed(const char *chain, const char *const match[FORWARD_MATCH_WORDS])
{
	AUTO_BUF struct buf line = BUF_INIT;
	buf_puts(&line, "-A FORWARD");
	for (size_t i = 0; i < FORWARD_MATCH_WORDS && match[i]; i++)
		buf_printf(&line, " %s", match[i]);
	buf_puts(&line, " -j ACCEPT");
	return strstr(chain, buf_cstr(&line));
}

/* Failures are left to the next container, which tries again. */
static void set_rules(const char *program, const char *bridge, bool admit)
{
	const char *const matches[][FORWARD_MATCH_WORDS] = {
		{ "-i", OVERLAY_DEVICE, "-o", bridge },
		{ "-i", OVERLAY_WG_DEVICE, "-o", bridge },
		{ "-o", bridge, "-m", "conntrack", "--ctstate", MAPPED },
		{ "-i", bridge },
	};
	AUTO_BUF struct buf said = BUF_INIT;
	if (!forward_chain_list(program, &said))
		return;
	const char *chain = buf_cstr(&said);
	if (admit && !strstr(chain, "-j DOCKER"))
		return;
	/* Once `install` has told ufw of the nodes, ufw alone says who reaches mapped ports. */
	bool ufw_decides = strstr(chain, "-j ufw") && access(FIREWALL_UNDO, F_OK) == 0;
	for (size_t i = 0; i < ARRAY_LEN(matches); i++) {
		bool wanted = admit && !(ufw_decides && cstr_eq(matches[i][5], MAPPED));
		if (wanted != is_listed(chain, matches[i]))
			(void)forward_chain_accept(program, wanted ? "-A" : "-D", matches[i]);
	}
}

void docker_policy_forget(const char *bridge)
{
	set_rules("iptables", bridge, false);
	set_rules("ip6tables", bridge, false);
}

void docker_policy_admit(const char *bridge, bool six)
{
	char chain[64];
	if (firewall_drops(FIREWALL_FORWARD, chain))
		set_rules("iptables", bridge, true);
	if (six)
		set_rules("ip6tables", bridge, true);
}
