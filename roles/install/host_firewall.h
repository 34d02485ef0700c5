/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Opens ufw or firewalld for the cluster by their own commands, so that the rules survive reloads and
 * reboots, and the operator sees them there. Rules that the operator already has are left alone.
 */
#pragma once

#include "roles/install/settings.h"

/* Whether an earlier installation has taken care of the firewall. */
bool host_firewall_is_managed(void);
/* Whether the firewall lets everybody reach mapped ports, as firewalld does. */
bool host_firewall_passes_host_ports(void);
/* Add the missing rules and remove ours that are no longer needed. With --no-firewall, print them. */
int host_firewall_open(const struct settings *s, enum machine_kind k, struct err *e);
/* The same where the firewall is ours already. It needs no machine_lock. E_IO if a rule is still missing. */
int host_firewall_renew(const struct settings *s, enum machine_kind k, struct err *e);
/* Test the ways in and out with connections. If one is blocked, print rules that open it. */
void host_firewall_test(const struct settings *s, enum machine_kind k);
/* Remove our rules. Prints the commands that fail. */
void host_firewall_close(void);
