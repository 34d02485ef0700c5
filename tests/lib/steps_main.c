/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The executable as it is, but each function named here says that it is about to run (the linker leads calls from other files to us).
 * When /run/die-at holds "ROLE FUNCTION PID", the first process of that role to come there kills process PID, or itself when that is 0, and the
 * file goes: so a test ends an agent, an executor, a container's first process or a helper between any two steps of any of them. See
 * tests/e2e/mesos/agent_steps.sh. A fourth word N waits for that process' Nth call. A fifth word is the number of another signal.
 */
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define DIE_AT "/run/die-at"

/* The first word after the program's name, as in `dcos-node executor …`. */
static const char *role(char text[static 256])
{
	int fd = open("/proc/self/cmdline", O_RDONLY | O_CLOEXEC);
	ssize_t n = fd >= 0 ? read(fd, text, 255) : 0;
	text[n > 0 ? n : 0] = '\0';
	if (fd >= 0)
		(void)close(fd);
	return text + (n > 0 ? strlen(text) + 1 : 0);
}

/* Also between fork and exec: system calls only. */
__attribute__((used)) void step_reached(const char *function)
{
	char wanted[128], words[256];
	int fd = open(DIE_AT, O_RDONLY | O_CLOEXEC);
	ssize_t n = fd >= 0 ? read(fd, wanted, sizeof(wanted) - 1) : 0;
	if (fd >= 0)
		(void)close(fd);
	wanted[n > 0 ? n : 0] = '\0';
	char *name = strchr(wanted, ' ');
	if (!name)
		return;
	*name++ = '\0';
	char *end = strchr(name, ' ');
	static long calls;
	int whom = end ? (int)strtol(end, &end, 10) : 0;
	long nth = end ? strtol(end, &end, 10) : 0;
	int other_signal = end ? (int)strtol(end, NULL, 10) : 0;
	name[strcspn(name, " \n")] = '\0';
	if (strcmp(name, function) == 0 && strcmp(wanted, role(words)) == 0 && ++calls >= nth && unlink(DIE_AT) == 0)
		(void)kill(whom > 0 ? whom : getpid(), other_signal > 0 ? other_signal : SIGKILL);
}

/* All that arguments come in is kept; the stack is aligned by an odd number of words. */
#define STEP(name) \
	__asm__(".text\n.globl __wrap_" #name "\n__wrap_" #name ":\n" \
		"push %rdi\npush %rsi\npush %rdx\npush %rcx\npush %r8\npush %r9\npush %rax\n" \
		"lea 1f(%rip), %rdi\ncall step_reached\n" \
		"pop %rax\npop %r9\npop %r8\npop %rcx\npop %rdx\npop %rsi\npop %rdi\n" \
		"jmp __real_" #name "\n1: .string \"" #name "\"\n")

/* One a line: the Makefile reads them too. */
STEP(cgroup_create);
STEP(cgroup_remove);
STEP(checkpoint_each);
STEP(checkpoint_write);
STEP(checkpoint_write_task);
STEP(child_start);
STEP(cni_plugin_run);
STEP(container_network);
STEP(container_run);
STEP(container_seed);
STEP(container_take_update);
STEP(destroy_start);
STEP(gc_later);
STEP(job_start);
STEP(leader_await);
STEP(leader_await_serving);
STEP(leader_order);
STEP(leader_reserve);
STEP(log_pump_finish);
STEP(log_pump_start);
STEP(mounts_image);
STEP(mounts_root);
STEP(netns_create);
STEP(netns_delete);
STEP(network_over);
STEP(network_recall);
STEP(network_recover);
STEP(remote_ask);
STEP(remote_open);
STEP(remote_relay);
STEP(rename);
STEP(sandbox_make);
STEP(supervisor_expect);
STEP(supervisor_launch);
STEP(tree_scan_pass);
STEP(updates_acknowledge);
STEP(updates_add);
