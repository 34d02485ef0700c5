/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/doctor/firewall.h"

#include "net/linux/firewall.h"
#include "roles/node/machine/versions.h"
#include "roles/node/rehearsal.h"
#include "roles/runtime/network/firewall_probe.h"

/* A private agent, or a master without an edge, may well keep ports 80 and 443 closed. */
static bool expects_visitors(void)
{
	char value[INSTALLED_ADDRESS_MAX];
	return !installed_address("dns", value) || access(CONF_DIR "/edge.conf", F_OK) == 0 ||
	       installed_setting("agent", "public", value, sizeof(value));
}

/* Only a warning: an operator may admit visitors through a CDN alone. */
static void check_firewall(const struct node *n, struct finding *f)
{
	const bool visitors = expects_visitors();
	struct firewall_verdict v;
	struct err e = { 0 };
	char chain[64] = "its rules";
	if (rehearsal_is_marked(n->config->state_dir)) {
		found(f, CHECK_SKIP, "", "a rehearsal closes the way out");
		return;
	}
	if (firewall_probe(visitors, &v, &e) != 0) {
		found(f, CHECK_SKIP, "", "%s", geteuid() != 0 ? "this check needs root" : e.text);
		return;
	}
	const char *blocked = firewall_probe_text(&v);
	if (!blocked) {
		found(f, CHECK_OK, "", "test connections pass: %sfrom a container to the internet",
		      visitors ? "to ports 80 and 443, and " : "");
		return;
	}
	(void)firewall_drops(v.visitors || v.to_machine ? FIREWALL_INPUT : FIREWALL_FORWARD, chain);
	found(f, CHECK_WARN,
	      "`dcos-node install --firewall` opens ufw or firewalld, and prints the commands for "
	      "iptables; for nft, see `dcos-node help firewall`, and without `install`, "
	      "`dcos-node help roles-single`",
	      "the firewall keeps %s; look at %s", blocked, chain);
}

const struct check firewall_checks[] = {
	{ "Networks", "firewall", check_firewall },
	{ .what = NULL },
};
