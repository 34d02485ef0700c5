/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/lb/admission.h"

#include <fcntl.h>

#include "net/base/file.h"
#include "net/base/log.h"
#include "net/base/map.h"
#include "net/base/parse.h"
#include "net/protobuf/pb_util.h"
#include "proto/cluster.pb.h"
#include "roles/node/machine/firewall_members.h"
#include "roles/node/machine/unconfined.h"

#define LINGER_US MINUTE
#define RETRY_US  (10 * SEC)
#define OUTPUT    INSTALLED_STATE_DIR "/firewall.out"

struct lb_admission {
	struct node *node;
	struct map rows;     /* table and key -> its address, owned */
	struct map admitted; /* addresses */
	struct child command;
	struct loop_timer linger, retry;
	bool rows_changed;
	bool is_behind; /* the firewall may differ from `admitted` */
	bool is_running;
};

static void apply(struct lb_admission *a);

static void on_retry(struct loop_timer *t)
{
	apply(container_of(t, struct lb_admission, retry));
}

static void fail(struct lb_admission *a, const char *why)
{
	LOG(ERROR, "cannot admit the cluster's members to the firewall", "error=\"%s\"", why);
	a->is_behind = true;
	loop_timer_start(a->node->loop, &a->retry, RETRY_US, on_retry);
}

static void on_applied(struct child *c, int wait_status)
{
	struct lb_admission *a = container_of(c, struct lb_admission, command);
	a->is_running = false;
	if (wait_status != 0)
		fail(a, "`dcos-node install firewall` failed; see " OUTPUT);
	else
		apply(a);
}

static void apply(struct lb_admission *a)
{
	static const char *const argv[] = { (EXECUTABLE), "install", "firewall", NULL };
	AUTO_BUF struct buf lines = BUF_INIT;
	struct err e = { 0 };
	if (!a->is_behind || a->is_running)
		return;
	map_each(&a->admitted, entry) {
		buf_printf(&lines, STR_FMT "\n", STR_ARG(str_n(entry->key, entry->key_len)));
	}
	AUTO_FD int output = open(OUTPUT, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	if (output < 0)
		(void)err_sys(&e, "open " OUTPUT);
	else if (file_write(FIREWALL_MEMBERS, 0600, buf_view(&lines), &e) == 0)
		(void)unconfined_start(a->node->loop, &a->command, argv, output, on_applied, &e);
	a->is_running = e.code == 0;
	a->is_behind = false;
	if (e.code != 0)
		fail(a, e.text);
}

static void admit_rows(struct lb_admission *a)
{
	map_each(&a->rows, entry) {
		a->is_behind |= !map_put_c(&a->admitted, entry->value, a);
	}
}

static void on_lingered(struct loop_timer *t)
{
	struct lb_admission *a = container_of(t, struct lb_admission, linger);
	const size_t before = map_count(&a->admitted);
	const bool was_behind = a->is_behind || a->rows_changed;
	map_clear(&a->admitted);
	admit_rows(a);
	a->is_behind = was_behind || map_count(&a->admitted) != before;
	apply(a);
}

struct lb_admission *admission_new(struct node *n)
{
	AUTO_FREE char *saved = NULL;
	struct lb_admission *a = xcalloc(1, sizeof(*a));
	a->node = n;
	a->rows_changed = true;
	(void)file_read(FIREWALL_MEMBERS, &saved, NULL);
	for (struct str rest = str_of(saved), one; parse_item(&rest, &one);)
		(void)map_put(&a->admitted, one, a);
	a->is_behind = !saved || saved[0]; /* a power cut may have lost their rules */
	return a;
}

void admission_free(struct lb_admission *a)
{
	if (!a)
		return;
	if (a->is_running)
		child_forget(&a->command);
	loop_timer_stop(&a->linger);
	loop_timer_stop(&a->retry);
	map_each(&a->rows, entry) {
		free(entry->value);
	}
	map_fini(&a->rows);
	map_fini(&a->admitted);
	free(a);
}

static const char *address_in(struct arena *arena, int table, struct str value)
{
	dcos_ViewMaster master;
	dcos_ViewAgent agent;
	if (table == dcos_ViewTable_VIEW_MASTER)
		return pb_read(arena, dcos_ViewMaster_fields, value, &master, NULL) == 0 ? master.ip
											 : NULL;
	return pb_read(arena, dcos_ViewAgent_fields, value, &agent, NULL) == 0 ? agent.ip : NULL;
}

void admission_put_row(struct lb_admission *a, int table, struct str key, struct str value)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	if (!a || (table != dcos_ViewTable_VIEW_MASTER && table != dcos_ViewTable_VIEW_AGENT))
		return;
	const struct str row = str_of(arena_printf(&arena, "%d " STR_FMT, table, STR_ARG(key)));
	const char *ip = value.p ? address_in(&arena, table, value) : NULL;
	AUTO_FREE char *before = map_remove(&a->rows, row);
	if (cstr_eq(ip, a->node->ip))
		ip = NULL;
	if (ip)
		(void)map_put(&a->rows, row, xstrdup(ip));
	a->rows_changed |= ip ? !cstr_eq(before, ip) : before != NULL;
}

void admission_settle(struct lb_admission *a)
{
	if (!a || !a->rows_changed)
		return;
	a->rows_changed = false;
	admit_rows(a);
	loop_timer_start(a->node->loop, &a->linger, LINGER_US, on_lingered);
	apply(a);
}
