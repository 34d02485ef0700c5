/* SPDX-License-Identifier: Apache-2.0 */
/* Serves the leader's requests about volumes and backup stores (volume.Ask). */
#pragma once

#include "net/rpc.h"

void volume_asks_serve(struct rpc_peer *p, struct rpc_req *req, struct str payload);
