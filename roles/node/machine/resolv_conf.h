/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Points /etc/resolv.conf at our name server while that is running. The previous file or symlink is
 * saved beside it and restored later. Programs such as dhclient or NetworkManager may still
 * overwrite the file; their version then becomes the saved one.
 *
 * A VPN's file is never replaced. Its client would take our name server for the machine's, and
 * forget the real one.
 */
#pragma once

#include "net/base/buf.h"
#include "net/base/err.h"

#define RESOLV_CONF "/etc/resolv.conf"
#define RESOLVED_STUB "127.0.0.53"                         /* systemd-resolved */
#define RESOLVED_CONF "/run/systemd/resolve/resolv.conf"   /* the servers behind it */
#define RESOLV_CONF_BEFORE ".before-dcos"      /* suffix of the saved file */

/*
 * Generate our file: `servers` (one per line) plus the other settings of `before`. The domains of
 * `search` replace those of `before`; NULL keeps them. Pure.
 */
void resolv_conf_text(struct str before, const char *servers, const char *search, struct buf *out);
/* Whether the machine's name servers are needed: no line of `upstreams` (may be NULL) is without a ZONE=. */
bool resolv_conf_is_needed(const char *upstreams);
/* Whether we wrote the file. */
bool resolv_conf_is_ours(const char *path);
/* Whether the file names a name server of a VPN. */
bool resolv_conf_is_of_vpn(const char *path);
/* Append the name servers that this machine would use without us, one per line. */
void resolv_conf_machine_servers(struct buf *out);
int resolv_conf_take(const char *path, const char *servers, const char *search, struct err *e);
/* Restore the saved file. Succeeds if there is nothing to restore. */
int resolv_conf_give_back(const char *path, struct err *e);
