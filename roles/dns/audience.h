/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Who may ask a master's name server at the node's own address (RFC 5358):
 *
 *                               the cluster's names   other names
 *   nodes, --clients            yes                   yes
 *   other private addresses     yes                   in a cluster without logins
 *   the internet                --transfer-to         no
 *
 * A cluster without safe defaults answers everybody, unless --clients is given.
 */
#pragma once

#include "roles/dns/dns.h"

enum audience { AUDIENCE_NOTHING, AUDIENCE_OUR_NAMES, AUDIENCE_ALL_NAMES };

enum audience audience_of(const struct dns_listener *l, const struct sock_addr *from);
int audience_check_flag(const char *clients, struct err *e); /* E_USAGE */
