/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/up/iptables.h"

#include <unistd.h>

#include "net/base/file.h"
#include "net/base/log.h"
#include "net/linux/firewall.h"
#include "roles/node/machine/forward_chain.h"

enum rule { BETWEEN_NODES, FROM_NODES, REPLIES_TO_NODES, RULES };

static bool change(const char *action, enum rule rule, const char *bridge)
{
	const char *const matches[RULES][FORWARD_MATCH_WORDS] = {
		[BETWEEN_NODES] = { "-i", bridge, "-o", bridge },
		[FROM_NODES] = { "-i", bridge },
		[REPLIES_TO_NODES] = { "-o", bridge, "-m", "conntrack", "--ctstate", "RELATED,ESTABLISHED" },
	};
	return forward_chain_accept("iptables", action, matches[rule]);
}

void iptables_admit(const char *bridge, bool uplink, const char *record)
{
	char chain[64];
	struct err ignored;
	iptables_withdraw(bridge, record);
	if (!firewall_drops(FIREWALL_FORWARD, chain))
		return;
	enum rule wanted = uplink ? RULES : FROM_NODES, added = 0;
	bool of_iptables = cstr_eq(chain, "chain FORWARD of table filter") || cstr_eq(chain, "chain FORWARD of iptables");
	while (of_iptables && added < wanted && change("-A", added, bridge))
		added++;
	if (added > 0)
		(void)file_write_text(record, 0644, (char[]){ (char)('0' + added), '\0' }, &ignored);
	if (added < wanted)
		LOG(WARN, "nodes may reach neither each other nor other networks: let the firewall forward the bridge's packets",
		    "firewall=\"%s\" bridge=%s", chain, bridge);
}

void iptables_withdraw(const char *bridge, const char *record)
{
	AUTO_FREE char *added = NULL;
	struct err ignored;
	if (file_read(record, &added, &ignored) != 0)
		return;
	for (enum rule r = 0; r < RULES && (int)r < added[0] - '0'; r++)
		(void)change("-D", r, bridge);
	(void)unlink(record);
}
