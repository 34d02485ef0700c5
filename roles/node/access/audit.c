/* SPDX-License-Identifier: Apache-2.0 */
/* See audit.h. DC/OS' documentation greps for "audit", the uid and "deny". User text is quoted and escaped. */
#include "roles/node/access/audit.h"

#include "net/base/log.h"

#define HELD_BYTES ((size_t)(16 * KIB))      /* more is logged at once */

static void flush(struct audit_log *log)
{
	if (log->lines.len > 0)
		log_write_many("audit", (const char *)log->lines.data, log->lines.len);
	buf_reset(&log->lines);
}

static void on_flush(struct loop_defer *d) { flush(container_of(d, struct audit_log, flush)); }

void audit_init(struct audit_log *log) { *log = (struct audit_log){ .lines = BUF_INIT }; }

void audit_fini(struct audit_log *log)
{
	loop_defer_cancel(&log->flush);
	flush(log);
	buf_fini(&log->lines);
}

/* Each request passes here, and buf_printf would take longer than the decision. */
void audit_request(struct audit_log *log, const struct http_req *r, const struct audit_line *line)
{
	struct buf *b = &log->lines;
	char from[SOCK_ADDR_TEXT];
	if (log_get_level() < LOG_INFO)
		return;
	sock_addr_host(&r->peer, from);
	buf_str(b, line->allowed ? STR("result=allow uid=") : STR("result=deny uid="));
	buf_json_cstr(b, line->uid ? line->uid : "anonymous");
	buf_str(b, STR(" action="));
	buf_json_cstr(b, http_method_name(r->head ? HEAD : r->method));
	buf_str(b, STR(" object="));
	buf_json_str(b, r->path);
	buf_str(b, STR(" rid="));
	buf_json_cstr(b, line->rid);
	buf_str(b, STR(" permission="));
	buf_puts(b, may_name(line->may));
	buf_str(b, STR(" authorizer="));
	buf_puts(b, line->authorizer);
	buf_str(b, STR(" srcip="));
	buf_puts(b, from);
	buf_str(b, STR(" reason="));
	buf_json_cstr(b, line->reason);
	buf_putc(b, '\n');
	if (b->len > HELD_BYTES)
		flush(log);
	else
		loop_defer(r->loop, &log->flush, on_flush);
}
