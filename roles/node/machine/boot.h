/* SPDX-License-Identifier: Apache-2.0 */
/* Reboots this machine for the leading master. */
#pragma once

#include "net/rpc.h"
#include "roles/node/node.h"

#define BOOT_ID_MAX 80

/*
 * Gets the id of this boot, and starts a reboot if it equals `to_end`, so a repeated request is
 * harmless. E_UNSUPPORTED: the role does not own its machine, as in a cluster of `up`, or the
 * reboot that an earlier call started has failed.
 */
int boot_ask(struct node *n, struct str to_end, char out_id[BOOT_ID_MAX], struct err *e);
void boot_serve(struct node *n, struct rpc_req *req, struct str payload); /* MACHINE_BOOT */
