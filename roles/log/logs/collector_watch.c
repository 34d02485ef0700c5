/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/log/logs/collector_watch.h"

#include "net/base/log.h"
#include "net/protobuf/pb_util.h"
#include "roles/log/log_int.h"
#include "roles/log/logs/log_forward.h"
#include "roles/mesos/task.h"
#include "roles/mesos/view_labels.h"

/* A search reads all rows, so a large cluster searches less often. */
#define PAUSE_US         (500 * MSEC)
#define PAUSE_US_PER_ROW MSEC

struct collector_watch {
	struct logs *lg; /* borrowed */
	struct view_watch watch;
	struct loop_timer timer;
	int64_t rows; /* that the last search has read */
	char *url;    /* of lg->forward; NULL: there is no collector */
};

struct collector_search {
	int64_t rows;
	char *url;
};

static bool takes_syslog(const dcos_ViewPort *p)
{
	for (size_t i = 0; i < p->labels_count; i++)
		if (cstr_eq(p->labels[i].key, VIEW_LABEL_LOG_COLLECTOR))
			return cstr_eq(p->labels[i].value, "syslog");
	return false;
}

/* Only apps and pods count: Marathon has checked that their users may read all logs. */
static bool collector_on_row(void *arg, struct str key UNUSED, struct str value)
{
	struct collector_search *s = arg;
	AUTO_ARENA struct arena a = ARENA_INIT;
	dcos_ViewName task;
	s->rows++;
	if (!memmem(value.p, value.len, VIEW_LABEL_LOG_COLLECTOR,
		    strlen(VIEW_LABEL_LOG_COLLECTOR)) ||
	    pb_read(&a, dcos_ViewName_fields, value, &task, NULL) != 0 ||
	    !cstr_eq(task.framework, "marathon") || !task_takes_connections(&task))
		return true;
	for (size_t i = 0; i < task.ports_count && !s->url; i++) {
		const dcos_ViewPort *p = &task.ports[i];
		if (takes_syslog(p) && task_ip(&task, p))
			s->url = xasprintf("syslog://%s:%u", task_ip(&task, p), p->number);
	}
	return !s->url;
}

static void collector_on_timer(struct loop_timer *t)
{
	struct collector_watch *w = container_of(t, struct collector_watch, timer);
	AUTO_TXN struct kv_txn *txn = NULL;
	struct collector_search s = { .url = NULL };
	struct err e = { 0 };
	/* A rehearsal's view may name the collector of production. */
	if (w->lg->node.rehearsal || view_begin(w->lg->node.view, &txn, NULL) != 0)
		return;
	(void)view_each(txn, dcos_ViewTable_VIEW_NAME, collector_on_row, &s, NULL); /* finds none */
	AUTO_FREE char *before = w->url;
	w->url = s.url;
	w->rows = s.rows;
	if (before == w->url || cstr_eq(before, w->url))
		return;

	LOG(INFO, "the collector of logs has changed", "to=%s", w->url ? w->url : "none");
	log_forward_stop(w->lg->forward);
	if (log_forward_start(w->lg, w->url, &w->lg->forward, &e) != 0)
		LOG(WARN, "logs are not forwarded", "reason=\"%s\"", e.text);
}

static void collector_on_view(struct view_watch *watch)
{
	struct collector_watch *w = container_of(watch, struct collector_watch, watch);
	if (!loop_timer_active(&w->timer))
		loop_timer_start(w->lg->node.loop, &w->timer, PAUSE_US + w->rows * PAUSE_US_PER_ROW,
				 collector_on_timer);
}

struct collector_watch *collector_watch_new(struct logs *lg)
{
	struct collector_watch *w = xcalloc(1, sizeof(*w));
	w->lg = lg;
	view_watch(lg->node.view, &w->watch, collector_on_view);
	collector_on_view(&w->watch);
	return w;
}

void collector_watch_free(struct collector_watch *w)
{
	if (!w)
		return;
	view_watch_stop(&w->watch);
	loop_timer_stop(&w->timer);
	free(w->url);
	free(w);
}
