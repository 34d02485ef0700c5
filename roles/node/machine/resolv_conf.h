/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Points /etc/resolv.conf at our name server while that is running. The previous file or symlink is
 * saved beside it and restored later. Programs such as dhclient or NetworkManager may still
 * overwrite the file; their version then becomes the saved one.
 */
#pragma once

#include "net/base/buf.h"
#include "net/base/err.h"

#define RESOLV_CONF "/etc/resolv.conf"
#define RESOLVED_STUB "127.0.0.53"                         /* systemd-resolved */
#define RESOLVED_CONF "/run/systemd/resolve/resolv.conf"   /* the servers behind it */
#define RESOLV_CONF_BEFORE ".before-dcos"      /* suffix of the saved file */
#define RESOLV_CONF_WATCHER RESOLV_CONF ".vpn-dcos"        /* names a VPN that was recognised by its behaviour */

/*
 * Generate our file: `servers` (one per line) plus the other settings of `before`. The domains of
 * `search` replace those of `before`; NULL keeps them. Pure.
 */
void resolv_conf_text(struct str before, const char *servers, const char *search, struct buf *out);
/* Whether the machine's name servers are needed: no line of `upstreams` (may be NULL) is without a ZONE=. */
bool resolv_conf_is_needed(const char *upstreams);
/* Whether we wrote the file. */
bool resolv_conf_is_ours(const char *path);
/* Whether the file was written by a VPN client that watches it. */
bool resolv_conf_is_of_vpn(const char *path);
/* The file with the name servers that this machine would use without us. */
const char *resolv_conf_machine_file(bool will_be_taken);
/* Append the name servers that this machine would use without us, one per line. */
void resolv_conf_machine_servers(struct buf *out);
int resolv_conf_take(const char *path, const char *servers, const char *search, struct err *e);
/*
 * Like resolv_conf_take, but replaces a VPN's file only once, which makes the VPN forward to us.
 * If our `upstreams` (NULL: the machine's) include the VPN, that would be a loop, so the file stays.
 * Blocks for a few seconds if the file names an unknown server on this machine.
 */
int resolv_conf_offer(const char *path, const char *servers, const char *search, const char *upstreams, struct err *e);
/* Restore the saved file. Succeeds if there is nothing to restore. */
int resolv_conf_give_back(const char *path, struct err *e);
