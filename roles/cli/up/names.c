/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The machine's name servers and its /etc/resolv.conf. The previous file is saved beside it and not
 * in the state directory, so any later cluster with the same address can restore it.
 */
#include <fcntl.h>
#include <stdio.h>

#include "net/base/file.h"
#include "roles/cli/up/up.h"
#include "roles/node/machine/resolv_conf.h"

static void add_servers(const struct plan *p, const char *path, struct buf *out)
{
	AUTO_FREE char *text = NULL;
	if (file_read(path, &text, NULL) == 0)
		plan_upstreams(str_of(text), p->nodes[0].ip4, out);
}

/*
 * systemd-resolved adopts the name server in our resolv.conf, so we must ask the servers behind its
 * stub. It then stops listing its fallback servers, so an empty list changes nothing.
 */
char *machine_upstreams(const struct plan *p, const char *given)
{
	AUTO_BUF struct buf own = BUF_INIT, all = BUF_INIT;
	const char *path = resolv_conf_machine_file(p->config->resolv_conf);
	add_servers(p, path, &own);
	if (own.len == 0 || !resolv_conf_is_needed(given))
		return NULL;
	buf_puts(&all, given ? given : "");
	add_servers(p, path, &all);
	return buf_take(&all);
}

/* Whether dcos-node has pointed the file at a name server other than this cluster's. */
static bool is_of_another(const struct plan *p)
{
	AUTO_FREE char *text = NULL;
	AUTO_FREE char *line = xasprintf("\nnameserver %s\n", p->nodes[0].ip);
	return resolv_conf_is_ours(RESOLV_CONF) && file_read(RESOLV_CONF, &text, NULL) == 0 && !strstr(text, line);
}

int resolv_conf_check(const struct plan *p, struct err *e)
{
	if (!p->config->isolate)
		return err_set(e, E_USAGE, "--resolv-conf needs root and --isolate");
	if (is_of_another(p))
		return err_set(e, E_CONFLICT, "--resolv-conf: " RESOLV_CONF " points to another cluster; stop that "
			       "one first. The previous file is " RESOLV_CONF RESOLV_CONF_BEFORE);
	if (resolv_conf_is_of_vpn(RESOLV_CONF))
		(void)fputs("warning: a VPN manages " RESOLV_CONF ", so this machine needs --upstream to resolve the cluster's names\n", stderr);
	return 0;
}

int resolv_conf_point(const struct plan *p, struct err *e)
{
	if (resolv_conf_is_ours(RESOLV_CONF))
		return 0;
	return resolv_conf_offer(RESOLV_CONF, p->nodes[0].ip, NULL, p->config->upstream, e);
}

int resolv_conf_restore_old(const struct plan *p, struct err *e)
{
	AUTO_FREE char *saved = xasprintf("%s/resolv.conf.before", p->config->state_dir);
	AUTO_FREE char *text = NULL;
	if (file_read(saved, &text, NULL) != 0)
		return 0;
	AUTO_FD int fd = open(RESOLV_CONF, O_WRONLY | O_TRUNC | O_CLOEXEC);
	if (fd < 0 || file_write_all(fd, str_of(text)) != 0)
		return err_sys(e, "write '%s'", RESOLV_CONF);
	(void)unlink(saved);
	return 0;
}

int resolv_conf_restore(const struct plan *p, struct err *e)
{
	if (is_of_another(p))
		return 0;
	int rc = p->config->resolv_conf || resolv_conf_is_ours(RESOLV_CONF) ? resolv_conf_give_back(RESOLV_CONF, e) : 0;
	return rc == 0 ? resolv_conf_restore_old(p, e) : rc;
}
