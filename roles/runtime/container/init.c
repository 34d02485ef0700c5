/* SPDX-License-Identifier: Apache-2.0 */
/*
 * After shed() there are no global variables, no errno and no value for the stack protector. So
 * what follows it calls only INLINE functions and never returns.
 */
#include "roles/runtime/container/init.h"

#include <elf.h>
#include <errno.h>
#include <signal.h>
#include <sys/auxv.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include "net/base/base.h"

#define INLINE      static inline __attribute__((always_inline))
#define IN_PAGE     ((uintptr_t)4095)
#define FRAME_BYTES 512 /* more than the locals of shed's callers */
#define SIGNALLED   128

extern const Elf64_Ehdr executable __asm__("__ehdr_start");

/* A system call whose fourth argument is 0. Returns -errno on failure. */
INLINE long call(long number, uintptr_t a, uintptr_t b, uintptr_t c)
{
	__asm__ volatile("xor %%r10d, %%r10d; syscall"
			 : "+a"(number)
			 : "D"(a), "S"(b), "d"(c)
			 : "rcx", "r10", "r11", "cc", "memory");
	return number;
}

[[noreturn]] INLINE void leave(int status)
{
	(void)call(SYS_exit_group, status, 0, 0);
	for (;;)
		(void)call(SYS_exit, status, 0, 0);
}

/* Unmaps the whole pages in a range. A refusal only costs memory. */
INLINE void unmap(uintptr_t from, uintptr_t to)
{
	from = (from + IN_PAGE) & ~IN_PAGE;
	to &= ~IN_PAGE;
	if (from < to)
		(void)call(SYS_munmap, from, to - from, 0);
}

/* The end of the executable's code and constants. */
static uintptr_t code_end(void)
{
	const Elf64_Phdr *segments = (const Elf64_Phdr *)getauxval(AT_PHDR);
	uintptr_t end = 0;
	for (size_t i = 0; i < executable.e_phnum; i++)
		if (segments[i].p_type == PT_LOAD && !(segments[i].p_flags & PF_W))
			end = segments[i].p_vaddr + segments[i].p_memsz;
	return (uintptr_t)&executable + end;
}

INLINE void shed(void)
{
	uintptr_t end = code_end(), frame = (uintptr_t)__builtin_frame_address(0);
	uintptr_t command_line = (uintptr_t)program_invocation_name;
	(void)call(SYS_close_range, STDERR_FILENO + 1, ~0U, 0); /* no exec will close them */
	/* A build with sanitizers needs its libraries; an emulator may put the stack anywhere. */
	if (getauxval(AT_BASE) != 0 || frame < end)
		return;
	unmap(0, (uintptr_t)&executable);
	unmap(end, frame - FRAME_BYTES);
	unmap(frame, command_line);
}

/* Returns the child's wait status. With 0, waits until no child is left. */
INLINE int reap_until(pid_t child)
{
	int status = 0;
	long ended;
	do
		ended = call(SYS_wait4, -1, (uintptr_t)&status, 0);
	while (ended != child && (ended > 0 || ended == -EINTR));
	return status;
}

[[noreturn]] void init_reap(pid_t program, int stop_signal)
{
	uint64_t pending = 0;
	shed();
	int status = reap_until(program);
	(void)call(SYS_rt_sigpending, (uintptr_t)&pending, sizeof(pending), 0);
	if (stop_signal > 0 && stop_signal < NSIG && (pending >> (stop_signal - 1) & 1))
		(void)reap_until(0);
	leave(WIFEXITED(status) ? WEXITSTATUS(status) : SIGNALLED + WTERMSIG(status));
}

static void init_on_term(int signo UNUSED)
{
	leave(0);
}

[[noreturn]] void init_hold(void)
{
	(void)signal(SIGTERM, init_on_term);
	(void)signal(SIGCHLD, SIG_IGN); /* the kernel reaps orphans */
	shed();
	for (;;)
		(void)call(SYS_pause, 0, 0, 0);
}
