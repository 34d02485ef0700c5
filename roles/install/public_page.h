/* SPDX-License-Identifier: Apache-2.0 */
/* public_ip_address of config.yaml: the address at which people reach the cluster's page. */
#pragma once

#include "roles/install/site.h"

#define PUBLIC_PAGE_WARNING "Warning: the page does not answer at " /* begins a line */

/* Returns NULL if the key is missing, or names an address of master_list. */
const char *public_page_address(const struct site *s);
/*
 * Return the flags of `install` that make the master `h` of a new cluster answer there, each after
 * a space. A cluster without logins gets none: its page must stay private.
 */
const char *public_page_flags(struct arena *a, const struct site *s, const struct site_host *h);
/*
 * Visit the page as a client would, and print a warning if that fails. It is no error, because a
 * provider's firewall may admit the operator's office but not this machine.
 */
void public_page_try(const struct site *s);
