/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Downloads a layer from other agents, and from the registry whatever they do not deliver. All
 * requests go through the pull's own agent (roles/agent/layer_share.h). The caller verifies the data.
 *
 * Agents know a layer only by hashes of its URL, so a pull finds it only in the repository whose
 * manifest and config it has just read with its own credentials. The topic is the hash of the URL.
 * A ticket also covers the holder's address and a random id, so it names one download at one agent.
 *
 *   claim the topic --> read what a holder has so far, again and again --> done
 *                         '--it fails or is too slow--> the next holder, and at last the registry
 *
 * If the last holder was too slow, the pull's later layers come from the registry too.
 */
#pragma once

#include "proto/jobs.pb.h"
#include "roles/runtime/image/registry.h"

#define PEER_GET_PATH "/dcos/layers/"
#define PEER_GET_MARK "from-peers" /* in the pull's directory, once a peer has sent data */

/* Zeroed storage of the caller. */
struct peer_get {
	const dcos_ImageJob *job;
	/* not started; bytes_max is the layer's size. Its callbacks run */
	struct registry_get *get;
	bool *too_slow; /* common to the layers of a pull */

	/* private */
	struct http_call *call;
	struct loop_timer pause, pace;
	struct str holders; /* those not yet tried, one per line */
	char *url;          /* of the layer at the present one */
	int64_t paced_bytes;
	bool caught_up; /* since then, it has read all that a holder had */
};
/* Also offers `file`, to which the layer is written. The current directory must be the pull's. */
void peer_get_start(struct peer_get *p, const char *file);
