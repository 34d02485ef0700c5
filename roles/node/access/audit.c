/* SPDX-License-Identifier: Apache-2.0 */
/* See audit.h. DC/OS' documentation greps for "audit", the uid and "deny". User text is quoted and escaped. */
#include "roles/node/access/audit.h"

#include "net/base/log.h"

#define HELD_BYTES ((size_t)(16 * KIB))      /* more is logged at once */
#define TEXT_BYTES 700                       /* two of them leave room in a line of the log */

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

/* Cuts a long text, which would push the later fields, such as srcip, off the line. */
static void put_text(struct buf *b, struct str text)
{
	size_t start = b->len, whole = text.len;
	buf_json_str(b, text);
	while (b->len - start > TEXT_BYTES) {
		b->len = start;
		text.len = MIN(text.len * 3 / 4, (size_t)TEXT_BYTES);
		buf_json_str(b, text);
	}
	if (text.len < whole)
		buf_str(b, STR("..."));
}

/* Each request passes here, and buf_printf would take longer than the decision. */
void audit_write(struct audit_log *log, struct loop *l, const struct audit_line *line)
{
	struct buf *b = &log->lines;
	struct str from = str_of(line->from);
	ssize_t colon = str_rfind(from, ':');
	if (log_get_level() < LOG_INFO)
		return;
	buf_str(b, line->allowed ? STR("result=allow uid=") : STR("result=deny uid="));
	buf_json_cstr(b, line->uid ? line->uid : "anonymous");
	buf_str(b, STR(" action="));
	buf_json_cstr(b, line->action);
	buf_str(b, STR(" object="));
	put_text(b, line->object);
	buf_str(b, STR(" rid="));
	if (line->rid)
		put_text(b, str_of(line->rid));
	else
		buf_puts(b, "null");
	buf_str(b, STR(" permission="));
	buf_puts(b, may_name(line->may));
	buf_str(b, STR(" authorizer="));
	buf_puts(b, line->authorizer);
	buf_str(b, STR(" srcip="));
	buf_str(b, colon < 0 ? from : str_head(from, (size_t)colon));
	buf_str(b, STR(" srcport="));
	buf_str(b, colon < 0 ? STR("0") : str_from(from, (size_t)colon + 1));
	buf_str(b, STR(" reason="));
	buf_json_cstr(b, line->reason);
	buf_putc(b, '\n');
	if (b->len > HELD_BYTES)
		flush(log);
	else
		loop_defer(l, &log->flush, on_flush);
}
