/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Chooses the default upstreams, and reports when none works (roles/node/machine/outside_names.h).
 *
 * A round asks each upstream for a random name. Any answer but an error shows that the upstream
 * works. If the question arrives here instead, the upstream leads back to us, and is shunned until
 * it works. While no given upstream is left, the machine's name servers are used.
 * Rounds run at the start, after failures, after a change of resolv.conf, and every few minutes.
 */
#pragma once

#include "roles/dns/forward.h"
#include "roles/node/node.h"

struct upstream_watch;
/*
 * Borrows both. Call it when the forwarder has the given upstreams. If those `were_detected` and
 * not named by the operator, the machine's present name servers also stand in for silent ones.
 */
struct upstream_watch *upstream_watch_start(struct node *n, struct forwarder *f,
					    bool were_detected);
void upstream_watch_free(struct upstream_watch *w);
/* Whether a client asks for the name of a probe, which then must not be forwarded. w may be NULL. */
bool upstream_watch_catches(struct upstream_watch *w, const char *name);
