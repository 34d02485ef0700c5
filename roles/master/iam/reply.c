/* SPDX-License-Identifier: Apache-2.0 */
/* IAM responses in DC/OS' format (bouncer 1.13): unknown objects yield 400, not 404. */
#include <stdarg.h>
#include <stdio.h>

#include "net/json.h"
#include "roles/master/iam/iam_int.h"

void iam_reply_json(struct http_req *r, int status, struct buf *json)
{
	http_set_header(r, "X-Content-Type-Options", "nosniff");
	http_set_header(r, "Cache-Control", "no-cache, no-store, must-revalidate");
	http_set_header(r, "Pragma", "no-cache");
	http_set_header(r, "Expires", "0");
	http_reply_json(r, status, json);
}

static void reply_fault(struct http_req *r, int status, const char *code, const char *text)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	jw_obj(&w, NULL);
	jw_str(&w, "title", http_status_text(status));
	jw_str(&w, "description", text);
	jw_str(&w, "code", code);
	jw_end(&w);
	iam_reply_json(r, status, &out);
}

void iam_reply_fault(struct http_req *r, int status, const char *code, const char *fmt, ...)
{
	struct err e;
	va_list ap;
	va_start(ap, fmt);
	(void)vsnprintf(e.text, sizeof(e.text), fmt, ap);
	va_end(ap);
	reply_fault(r, status, code, e.text);
}

void iam_reply_err(struct http_req *r, const struct err *e)
{
	const char *colon = strstr(e->text, ": ");
	bool coded = strncmp(e->text, "ERR_", 4) == 0 && colon;
	char code[64] = "ERR_UNKNOWN";
	if (coded)
		(void)str_put(code, sizeof(code), str_n(e->text, (size_t)(colon - e->text)));
	int status = e->code == E_NOTFOUND || e->code == E_INVALID ? 400 : err_http(e->code);
	reply_fault(r, status, code, coded ? colon + 2 : e->text);
}

void iam_done_created(struct http_req *r, void *arg UNUSED, const struct err *e)
{
	if (e->code != 0)
		iam_reply_err(r, e);
	else
		http_reply(r, 201, NULL, STR(""));
}

void iam_done_changed(struct http_req *r, void *arg UNUSED, const struct err *e)
{
	if (e->code != 0)
		iam_reply_err(r, e);
	else
		http_reply(r, 204, NULL, STR(""));
}

/* ---- the login page ---- */

extern const unsigned char login_html[];
extern const size_t login_html_len;

struct str login_page(void) { return str_n((const char *)login_html, login_html_len); }
