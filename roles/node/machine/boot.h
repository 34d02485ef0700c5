/* SPDX-License-Identifier: Apache-2.0 */
/* Reboots this machine for the leading master. */
#pragma once

#include "net/rpc.h"
#include "roles/node/machine/versions.h"
#include "roles/node/node.h"

#define BOOT_ID_MAX 80

int boot_read_id(char out[BOOT_ID_MAX], struct err *e);

/*
 * Appends a reboot.Machine, and starts a reboot if its boot is `to_end`, so a repeated request is
 * harmless. E_UNSUPPORTED: the role does not own its machine, as in a cluster of `up`, or the
 * reboot that an earlier call started has failed. E_BUSY: ask again.
 */
int boot_ask(struct node *n, struct str to_end, struct buf *out, struct err *e);
void boot_serve(struct node *n, struct rpc_req *req, struct str payload); /* MACHINE_BOOT */

/* The roles were started with --all-roles, and nothing starts them at boot. */
#define FOREGROUND_MARK CONF_DIR "/all-roles"
