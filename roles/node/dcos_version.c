/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/node/dcos_version.h"

#include "gen/version.h"
#include "net/json.h"

void dcos_version_write(struct buf *out)
{
	struct jw w = jw_start(out);
	jw_obj(&w, NULL);
	jw_str(&w, "version", "1.13.0");            /* the DC/OS version that we are compatible with */
	jw_str(&w, "dcos-variant", "open");
	jw_str(&w, "dcos-image-commit", DCOS_NODE_VERSION);
	jw_str(&w, "bootstrap-id", DCOS_NODE_VERSION);
	jw_end(&w);
}

void dcos_version_get(struct http_req *r)
{
	AUTO_BUF struct buf out = BUF_INIT;
	dcos_version_write(&out);
	http_set_header(r, "Cache-Control", "no-cache");
	http_reply_json(r, 200, &out);
}
