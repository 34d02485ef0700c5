/* SPDX-License-Identifier: Apache-2.0 */
/* A master with damaged state moves it aside and fetches it from the other masters. */
#include "net/base/log.h"
#include "roles/master/quorum/quorum_int.h"
#include "roles/node/known_masters.h"
#include "store/disk.h"

#define MARK_FILE "differs"          /* in the store's directory; holds the reason */
#define REASON_MAX 1024

/* Count the masters in --masters other than this one. */
static size_t others_in_flags(struct master *m)
{
	struct sock_addr own, to;
	char text[SOCK_ADDR_TEXT], own_text[SOCK_ADDR_TEXT];
	struct err ignored;
	size_t others = 0;
	if (sock_addr_parse(&own, m->node.ip, m->config.rpc_port, &ignored) != 0)
		return 0;
	sock_addr_text(&own, own_text);
	for (size_t i = 0; i < node_master_count(&m->node); i++) {
		if (node_master_addr(&m->node, i, &to, &ignored) != 0)
			continue;
		sock_addr_text(&to, text);
		others += strcmp(text, own_text) != 0;
	}
	return others;
}

int quorum_forget(struct master *m, const char *dir, struct err *e)
{
	struct sock_addr addrs[KNOWN_MASTERS_MAX];
	struct err reason = *e;
	/* The file lists all masters including this one, possibly under an old address. */
	if (known_masters_file(&m->node, addrs) < 2 && others_in_flags(m) == 0)
		return reason.code;
	LOG(ERROR, "this master's state is damaged, it is moved aside and fetched from the other masters", "dir=%s damage=\"%s\"", dir,
	    reason.text);
	return store_forget(dir, e);
}

void quorum_start_over(struct quorum *q, const char *reason)
{
	AUTO_FREE char *dir = node_path(&q->m->node, "master");
	AUTO_FREE char *mark = xasprintf("%s/" MARK_FILE, dir);
	struct err e = { 0 };
	LOG(ERROR, "this master's state differs from the other masters'", "reason=\"%s\"", reason);
	if (disk_write_file(&disk_real, dir, mark, reason, strlen(reason), &e) != 0)
		exit(node_die("master", &e));
	(void)node_start_again(&q->m->node, q->m->argv, &e);
	exit(node_die("master", &e));
}

int quorum_check_mark(struct master *m, const char *dir, struct err *e)
{
	AUTO_FREE char *mark = xasprintf("%s/" MARK_FILE, dir);
	AUTO_BUF struct buf reason = { .max = REASON_MAX };
	struct err ignored;
	int rc = disk_read_file(&disk_real, mark, REASON_MAX, &reason, &ignored);
	if (rc == E_NOTFOUND)
		return 0;
	(void)err_set(e, E_CORRUPT, "%s", rc == 0 ? buf_cstr(&reason) : "it differs from the other masters'");
	return quorum_forget(m, dir, e);
}
