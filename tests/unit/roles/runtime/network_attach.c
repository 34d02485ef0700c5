/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A container gets a network of its own and loses it, in a small machine of each test's own. Takes root. What is there afterwards is
 * counted: links, mounts, files, rules.
 */
#include <arpa/inet.h>
#include <dirent.h>
#include <net/if.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "net/base/rnd.h"
#include "net/linux/netlink.h"
#include "roles/runtime/network/attach.h"
#include "roles/runtime/network/rules.h"
#include "tests/lib/test.h"

static struct arena a = ARENA_INIT;
static struct err e;
static char *ids[] = { "3f2a-1" };
static mesos_v1_NetworkInfo_PortMapping port = { .host_port = 8080, .container_port = 80, .protocol = "tcp" };
static mesos_v1_NetworkInfo wanted = { .name = "mesos-bridge", .port_mappings = &port, .port_mappings_count = 1 };

static void ok(int rc)
{
	if (rc != 0)
		FAIL("%s", e.text);
}

/* false: the test cannot run here. */
static bool begin(void)
{
	if (geteuid() != 0 || unshare(CLONE_NEWNET | CLONE_NEWNS) == -1) {
		(void)printf("skipped: it takes root to make a network namespace\n");
		return false;
	}
	EQ_INT(mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL), 0);
	ok(nl_link_up("lo", &e));
	return true;
}

static int act(dcos_NetworkAction action, struct buf *out)
{
	dcos_NetworkJob job = { .has_action = true, .action = action, .containers = ids, .containers_count = 1, .dir = (char *)test_dir(),
				.wanted = &wanted, .wanted_count = 1 };
	return network_do(&job, out, &e);
}

static size_t files_in(const char *name, const char *beginning)
{
	char *path = arena_printf(&a, "%s/%s", test_dir(), name);
	DIR *d = opendir(path);
	struct dirent *entry;
	size_t n = 0;
	while (d && (entry = readdir(d)))
		n += entry->d_name[0] != '.' && cstr_starts(entry->d_name, beginning);
	if (d)
		(void)closedir(d);
	return n;
}

static size_t links(void)
{
	struct if_nameindex *all = if_nameindex();
	size_t n = 0;
	for (; all && all[n].if_index; n++)
		;
	if_freenameindex(all);
	return n;
}

static void nothing_is_left(void)
{
	size_t ports = 99;
	ok(rules_count_ports("3f2a-1/eth0", &ports, &e));
	EQ_INT(ports, 0);
	EQ_INT(files_in(NETWORK_RECORDS, ""), 0);
	EQ_INT(files_in(NETWORK_NAMESPACES, ""), 0);
	EQ_INT(files_in(NETWORK_POOLS "/mesos-bridge", "172"), 0);
	TRUE(links() <= 2);              /* lo, and the bridge */
}

TEST(network_attach, a_container_gets_a_network_and_loses_it)
{
	struct buf out = BUF_INIT, more = BUF_INIT;
	dcos_ContainerNetwork n;
	size_t ports;
	if (!begin())
		return;
	ok(act(dcos_NetworkAction_NETWORK_ATTACH, &out));
	ok(pb_read(&a, dcos_ContainerNetwork_fields, buf_view(&out), &n, &e));
	EQ_INT(n.attachments_count, 1);
	EQ_STR(n.attachments[0].info->ip_addresses[0].ip_address, "172.31.254.2");
	EQ_INT(links(), 3);
	ok(rules_count_ports("3f2a-1/eth0", &ports, &e));
	EQ_INT(ports, 1);
	ok(act(dcos_NetworkAction_NETWORK_KEEP, &more));
	ok(rules_ports("3f2a-1/eth0", 0, 0, NULL, 0, &e));            /* somebody else sweeps them away … */
	ok(act(dcos_NetworkAction_NETWORK_KEEP, &more));           /* … and they are made again */
	ok(rules_count_ports("3f2a-1/eth0", &ports, &e));
	EQ_INT(ports, 1);
	ok(act(dcos_NetworkAction_NETWORK_DETACH, &more));
	nothing_is_left();
	ok(act(dcos_NetworkAction_NETWORK_DETACH, &more));
	buf_fini(&out);
}

TEST(network_attach, a_network_that_nobody_configured_is_named)
{
	struct buf out = BUF_INIT;
	if (!begin())
		return;
	wanted.name = "dcos";
	TRUE(act(dcos_NetworkAction_NETWORK_ATTACH, &out) != 0);
	HAS(e.text, "this agent has no network 'dcos'");
	nothing_is_left();
}

static int lists_no_other_link(void *arg UNUSED, struct err *why UNUSED) { return (int)links() - 1; }

TEST(network_attach, a_container_may_speak_with_itself_only)
{
	struct buf out = BUF_INIT;
	dcos_NetworkJob job = { .has_action = true, .action = dcos_NetworkAction_NETWORK_ATTACH, .containers = ids, .containers_count = 1,
				.dir = (char *)test_dir() };
	if (!begin())
		return;
	ok(network_do(&job, &out, &e));
	EQ_INT(netns_run(arena_printf(&a, "%s/" NETWORK_NAMESPACES "/%s", test_dir(), ids[0]), lists_no_other_link, NULL, &e), 0);
	ok(act(dcos_NetworkAction_NETWORK_DETACH, &out));
	nothing_is_left();
}

/* The process that does it is killed at any instant, as with its agent; who comes next undoes what is there. */
TEST(network_attach, killed_at_any_instant_it_leaves_nothing_that_cannot_be_undone)
{
	uint64_t seed = test_seed();
	struct rnd r;
	size_t begun = 0;
	if (!begin())
		return;
	rnd_seed(&r, seed);
	for (size_t i = 0; i < test_rounds(60); i++) {
		struct buf out = BUF_INIT;
		pid_t pid = fork();
		if (pid == 0)
			_exit(act(dcos_NetworkAction_NETWORK_ATTACH, &out) == 0 ? 0 : 1);
		(void)usleep((useconds_t)rnd_below(&r, 12000));
		(void)kill(pid, SIGKILL);
		EQ_INT(waitpid(pid, NULL, 0), pid);
		begun += files_in(NETWORK_RECORDS, "");
		ok(act(dcos_NetworkAction_NETWORK_DETACH, &out));
		nothing_is_left();
	}
	TRUE(begun > 0);
}
