/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/page/paste.h"

#include "net/json_request.h"
#include "net/limits.h"
#include "roles/compose/translate/pasted.h"
#include "store/features.h"

struct paste {
	struct work work;
	struct http_req *req;
	yyjson_doc *body;
	struct buf answer;
};

static bool busy; /* one at a time: each may take a worker and LIMIT_COMPOSE_BYTES */

static void paste_work(struct work *w)
{
	struct paste *p = container_of(w, struct paste, work);
	compose_pasted(yyjson_doc_get_root(p->body), &p->answer);
}

static void paste_done(struct work *w)
{
	AUTO_FREE struct paste *p = container_of(w, struct paste, work);
	busy = false;
	yyjson_doc_free(p->body);
	if (w->cancelled)
		buf_fini(&p->answer);
	else
		http_reply_json(p->req, 200, &p->answer);
}

void paste_post(struct loop *loop, struct http_req *r)
{
	yyjson_doc *body = NULL;
	struct err e = { 0 };
	if (busy)
		(void)err_set(&e, E_BUSY, "another Compose file is being read; try again");
	if (busy || json_parse_request(r->body, &body, &e) != 0) {
		http_reply_err(r, &e);
		return;
	}
	struct paste *p = xcalloc(1, sizeof(*p));
	*p = (struct paste){ .req = r, .body = body, .answer = BUF_INIT };
	busy = true;
	work_submit(loop, &p->work, paste_work, paste_done);
}

void paste_get_limits(struct http_req *r)
{
	struct buf out = BUF_INIT;
	buf_printf(&out, "{\"bytes\":%d,\"releaseBytes\":%lld,\"services\":%d,\"featureLevel\":%u}",
		   LIMIT_YAML_BYTES, LIMIT_RELEASE_BYTES, LIMIT_COMPOSE_SERVICES, FEATURE_LEVEL);
	http_reply_json(r, 200, &out);
}
