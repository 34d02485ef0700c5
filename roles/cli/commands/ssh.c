/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `dcos node ssh`: opens a shell on a node. Nodes of a local cluster have no SSH server, so there
 * it starts a shell in the node's network namespace and state directory.
 */
#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <stdio.h>

#include "roles/cli/commands/node_find.h"

#define ARGS_MAX 64

/* Joins the arguments from index `from` into a command line (heap), or returns NULL. */
static char *command_line(const struct cli *c, int from)
{
	AUTO_BUF struct buf line = BUF_INIT;
	for (int i = from; i < c->argc; i++)
		buf_printf(&line, "%s%s", i > from ? " " : "", c->args[i]);
	return line.len > 0 ? buf_take(&line) : NULL;
}

static int run_here(const struct machine *m, const char *command, struct err *e)
{
	const char *own = getenv("SHELL"), *shell = own && !command ? own : "/bin/sh";
	AUTO_FD int fd = open(m->netns, O_RDONLY | O_CLOEXEC);
	if (fd < 0 && errno != ENOENT)          /* without isolation there is no namespace */
		return err_sys(e, "open '%s' (are you root?)", m->netns);
	if (fd >= 0 && setns(fd, CLONE_NEWNET) != 0)
		return err_sys(e, "enter the network of %s (are you root?)", m->ip);
	if (chdir(m->dir) != 0)
		return err_sys(e, "change to directory '%s'", m->dir);
	if (!command)
		(void)fprintf(stderr,
			      "Starting a shell in the network and state directory of %s; type "
			      "`exit` to leave.\n",
			      m->ip);
	(void)execl(shell, shell, command ? "-c" : (char *)NULL, command, (char *)NULL);
	return err_sys(e, "run '%s'", shell);
}

/* Returns the jump host, "[user@]host" (heap), or NULL. */
static char *jump_of(const struct cli *c)
{
	struct str host = str_of(c->flags.proxy_ip);
	if (c->flags.master_proxy) {
		host = str_of(c->urls[0]);
		host = str_from(host, (size_t)(str_find(host, '/') + 2));              /* skip "http://" */
		host = str_head(host, strcspn(host.p, host.p[0] == '[' ? "]" : ":/"));
		if (host.len > 0 && host.p[0] == '[')
			host = str_from(host, 1);
	}
	if (host.len == 0)
		return NULL;
	return xasprintf("%s%s" STR_FMT, c->flags.user ? c->flags.user : "", c->flags.user ? "@" : "", STR_ARG(host));
}

/* Appends a quoted word to a ProxyCommand, in which ssh expands '%'. */
static void add_word(struct buf *out, struct str word)
{
	buf_puts(out, " '");
	for (size_t i = 0; i < word.len; i++) {
		if (word.p[i] == '\'' || word.p[i] == '%')
			buf_puts(out, word.p[i] == '%' ? "%%" : "'\\''");
		else
			buf_putc(out, word.p[i]);
	}
	buf_putc(out, '\'');
}

/* As in DC/OS, --option also applies to the jump host, which `ssh -J` would not give it to. */
static char *proxy_option(const struct cli *c, const char *jump)
{
	AUTO_BUF struct buf out = BUF_INIT;
	buf_puts(&out, "-oProxyCommand=ssh -W '[%h]:%p'");
	if (c->flags.ssh_config) {
		buf_puts(&out, " -F");
		add_word(&out, str_of(c->flags.ssh_config));
	}
	for (struct str rest = str_of(c->flags.ssh_options); rest.p && rest.len > 0;) {
		buf_puts(&out, " -o");
		add_word(&out, str_cut(&rest, '\n'));
	}
	AUTO_FREE char *url = xasprintf("ssh://%s", jump);       /* allows HOST:PORT, like -J */
	add_word(&out, str_of(url));
	return buf_take(&out);
}

static int run_ssh(const struct cli *c, const struct machine *m, char *command, struct err *e)
{
	char *argv[ARGS_MAX] = { "ssh", "-A" };
	size_t n = 2;
	if (!command || isatty(STDIN_FILENO))
		argv[n++] = "-t";
	if (c->flags.user) {
		argv[n++] = "-l";
		argv[n++] = c->flags.user;
	}
	if (c->flags.ssh_config) {
		argv[n++] = "-F";
		argv[n++] = c->flags.ssh_config;
	}
	AUTO_FREE char *jump = jump_of(c);
	AUTO_FREE char *proxy = jump && c->flags.ssh_options ? proxy_option(c, jump) : NULL;
	if (proxy) {
		argv[n++] = proxy;
	} else if (jump) {
		argv[n++] = "-J";
		argv[n++] = jump;
	}
	for (char *at = c->flags.ssh_options; at && n + 5 < ARGS_MAX;) {
		char *end = strchr(at, '\n');
		argv[n++] = "-o";
		argv[n++] = at;
		if (end)
			*end++ = '\0';
		at = end;
	}
	argv[n++] = m->ip;
	argv[n++] = command;
	(void)execvp("ssh", argv);
	return err_sys(e, "run ssh (is it installed?)");
}

static int cmd_ssh(struct cli *c, struct err *e)
{
	AUTO_MACHINE struct machine m = { .ip = NULL };
	const char *node = c->flags.leader ? "leader" : c->flags.mesos_id ? c->flags.mesos_id : c->flags.private_ip;
	int words = node ? 0 : 1;
	if (!node && c->argc == 0)
		return err_set(e, E_USAGE,
			       "no node given: use dcos node ssh <node> [<command>]; `dcos node` "
			       "lists the nodes");
	int rc = machine_find(c, node ? node : c->args[0], &m, e);
	if (rc != 0)
		return rc;
	AUTO_FREE char *command = command_line(c, words);
	return m.dir ? run_here(&m, command, e) : run_ssh(c, &m, command, e);
}

static const struct flag ssh_flags[] = {
	{ "leader", FLAG_BOOL, FLAG_AT(leader), "false", 0, 0, NULL, "connect to the leading master" },
	{ "master", FLAG_BOOL, FLAG_AT(leader), "false", 0, 0, NULL, NULL },
	{ "mesos-id", FLAG_STRING, FLAG_AT(mesos_id), NULL, 0, 0, NULL, "connect to the agent with this ID" },
	{ "private-ip", FLAG_STRING, FLAG_AT(private_ip), NULL, 0, 0, NULL, "connect to the node with this address" },
	{ "user", FLAG_STRING, FLAG_AT(user), NULL, 0, 0, NULL, "log in as this user" },
	{ "option", FLAG_LIST, FLAG_AT(ssh_options), NULL, 0, 0, NULL, "ssh option NAME=VALUE (repeat)" },
	{ "master-proxy", FLAG_BOOL, FLAG_AT(master_proxy), "false", 0, 0, NULL, "use the cluster's master as a jump host" },
	{ "proxy-ip", FLAG_STRING, FLAG_AT(proxy_ip), NULL, 0, 0, NULL, "use this machine as a jump host" },
	{ "config-file", FLAG_STRING, FLAG_AT(ssh_config), NULL, 0, 0, NULL, "ssh configuration file" },
	FLAG_END,
};
const struct command ssh_commands[] = {
	/* words      args                     min max            flags      fn       help */
	{ "node ssh", "[<node>] [<command>]", 0,  ARGS_COMMAND,  ssh_flags, cmd_ssh, "Open a shell on a node, or run one command there" },
	CMD_END,
};
