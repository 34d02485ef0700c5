/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Confines the apps, pods and jobs of a tenant (roles/node/access/tenant.h): defaults put them into
 * its network, and whatever leads further needs a permission. A definition keeps what it has, so
 * making a group a tenant changes nothing that runs. Other Compose projects get a
 * narrow reach by default too, which they may widen.
 */
#pragma once

#include "roles/master/marathon/definition/spec.h"
#include "roles/node/access/access.h"

struct confine_request {
	const struct access_door *door;
	struct http_req *req;
	const char *path;          /* of the app or pod, or of a job's run; may be NULL */
	const struct spec *before; /* NULL: it is new */
	bool reaches_all;          /* by a default of its Compose project */
};

/*
 * Fill in networks and limits before the definition is completed. `whole` has the labels, `run` the
 * networks; they differ only for a job. Either may be NULL or malformed.
 */
void confine_definition(const struct confine_request *c, yyjson_mut_doc *doc, yyjson_mut_val *whole,
			yyjson_mut_val *run);
/* Whether the sender may give s its networks and memory limit. False: the request is answered. */
bool confine_permits(const struct confine_request *c, const struct spec *s, const char *shown_id);
/* The same for a definition that the sender removes and adds again, which then gets limits. */
bool confine_permits_anew(const struct confine_request *c, const struct spec *s,
			  const char *shown_id);
/* How the networks of a stored definition lead out of its tenant, or NULL. */
const char *confine_fault(yyjson_val *run);
