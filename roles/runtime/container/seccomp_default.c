/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The built-in profile: the system calls that Docker 29 allows on x86-64, and the capabilities that
 * some of them need. Everything else is denied: keyrings, new mounts and namespaces, other
 * processes' memory, setting clocks, modules, and vsock and AF_ALG sockets.
 */
#include "roles/runtime/container/seccomp.h"

#include <errno.h>
#include <linux/personality.h>
#include <sched.h>
#include <sys/socket.h>

#include "roles/mesos/capability.h"

#define NEW_NAMESPACES (CLONE_NEWNS | CLONE_NEWCGROUP | CLONE_NEWUTS | CLONE_NEWIPC | CLONE_NEWUSER | CLONE_NEWPID | CLONE_NEWNET)
#define ALLOW(names_, ...) { .names = (names_), .action = SECCOMP_RET_ALLOW, __VA_ARGS__ }
#define WITH(name) .with = CAPABILITY(name)
#define IF(...) .arg_count = 1, .args = { { 0, __VA_ARGS__ } }

static const struct seccomp_rule rules[] = {
	ALLOW(
		"accept accept4 access adjtimex alarm bind brk cachestat capget capset chdir chmod chown chown32 clock_adjtime clock_adjtime64 "
		"clock_getres clock_getres_time64 clock_gettime clock_gettime64 clock_nanosleep clock_nanosleep_time64 close close_range connect "
		"copy_file_range creat dup dup2 dup3 epoll_create epoll_create1 epoll_ctl epoll_ctl_old epoll_pwait epoll_pwait2 epoll_wait "
		"epoll_wait_old eventfd eventfd2 execve execveat exit exit_group faccessat faccessat2 fadvise64 fadvise64_64 fallocate "
		"fanotify_mark fchdir fchmod fchmodat fchmodat2 fchown fchown32 fchownat fcntl fcntl64 fdatasync fgetxattr flistxattr flock fork "
		"fremovexattr fsetxattr fstat fstat64 fstatat64 fstatfs fstatfs64 fsync ftruncate ftruncate64 futex futex_requeue futex_time64 "
		"futex_wait futex_waitv futex_wake futimesat get_robust_list get_thread_area getcpu getcwd getdents getdents64 getegid getegid32 "
		"geteuid geteuid32 getgid getgid32 getgroups getgroups32 getitimer getpeername getpgid getpgrp getpid getppid getpriority "
		"getrandom getresgid getresgid32 getresuid getresuid32 getrlimit getrusage getsid getsockname getsockopt gettid gettimeofday "
		"getuid getuid32 getxattr getxattrat inotify_add_watch inotify_init inotify_init1 inotify_rm_watch io_cancel io_destroy "
		"io_getevents io_pgetevents io_pgetevents_time64 io_setup io_submit ioctl ioprio_get ioprio_set ipc kill landlock_add_rule "
		"landlock_create_ruleset landlock_restrict_self lchown lchown32 lgetxattr link linkat listen listmount listxattr listxattrat "
		"llistxattr _llseek lremovexattr lseek lsetxattr lstat lstat64 madvise map_shadow_stack membarrier memfd_create memfd_secret "
		"mincore mkdir mkdirat mknod mknodat mlock mlock2 mlockall mmap mmap2 mprotect mq_getsetattr mq_notify mq_open mq_timedreceive "
		"mq_timedreceive_time64 mq_timedsend mq_timedsend_time64 mq_unlink mremap mseal msgctl msgget msgrcv msgsnd msync munlock "
		"munlockall munmap name_to_handle_at nanosleep newfstatat _newselect open openat openat2 pause pidfd_open pidfd_send_signal pipe "
		"pipe2 pkey_alloc pkey_free pkey_mprotect poll ppoll ppoll_time64 prctl pread64 preadv preadv2 prlimit64 process_mrelease "
		"pselect6 pselect6_time64 pwrite64 pwritev pwritev2 read readahead readlink readlinkat readv recvfrom recvmmsg recvmmsg_time64 "
		"recvmsg remap_file_pages removexattr removexattrat rename renameat renameat2 restart_syscall rmdir rseq rt_sigaction "
		"rt_sigpending rt_sigprocmask rt_sigqueueinfo rt_sigreturn rt_sigsuspend rt_sigtimedwait rt_sigtimedwait_time64 rt_tgsigqueueinfo "
		"sched_get_priority_max sched_get_priority_min sched_getaffinity sched_getattr sched_getparam sched_getscheduler "
		"sched_rr_get_interval sched_rr_get_interval_time64 sched_setaffinity sched_setattr sched_setparam sched_setscheduler sched_yield "
		"seccomp select semctl semget semop semtimedop semtimedop_time64 sendfile sendfile64 sendmmsg sendmsg sendto set_robust_list "
		"set_thread_area set_tid_address setfsgid setfsgid32 setfsuid setfsuid32 setgid setgid32 setgroups setgroups32 setitimer setpgid "
		"setpriority setregid setregid32 setresgid setresgid32 setresuid setresuid32 setreuid setreuid32 setrlimit setsid setsockopt "
		"setuid setuid32 setxattr setxattrat shmat shmctl shmdt shmget shutdown sigaltstack signalfd signalfd4 sigprocmask sigreturn "
		"socketcall socketpair splice stat stat64 statfs statfs64 statmount statx symlink symlinkat sync sync_file_range syncfs sysinfo "
		"tee tgkill time timer_create timer_delete timer_getoverrun timer_gettime timer_gettime64 timer_settime timer_settime64 "
		"timerfd_create timerfd_gettime timerfd_gettime64 timerfd_settime timerfd_settime64 times tkill truncate truncate64 ugetrlimit "
		"umask uname unlink unlinkat uretprobe utime utimensat utimensat_time64 utimes vfork vmsplice wait4 waitid waitpid write writev"),
	ALLOW("arch_prctl modify_ldt process_vm_readv process_vm_writev ptrace"),
	ALLOW("socket",      IF(SECCOMP_LT, AF_ALG)),
	ALLOW("socket",      IF(SECCOMP_EQ, AF_NFC)),
	ALLOW("socket",      IF(SECCOMP_GT, AF_VSOCK)),
	ALLOW("personality", IF(SECCOMP_EQ, PER_LINUX)),
	ALLOW("personality", IF(SECCOMP_EQ, PER_LINUX32)),
	ALLOW("personality", IF(SECCOMP_EQ, UNAME26)),
	ALLOW("personality", IF(SECCOMP_EQ, PER_LINUX32 | UNAME26)),
	ALLOW("personality", IF(SECCOMP_EQ, 0xffffffff)),       /* query only */
	ALLOW("clone",       IF(SECCOMP_MASKED, 0, NEW_NAMESPACES), .without = CAPABILITY(SYS_ADMIN)),
	/* A filter cannot see clone3's flags, which are in memory. On ENOSYS, libc uses clone. */
	{ .names = "clone3", .action = SECCOMP_RET_ERRNO | ENOSYS, .without = CAPABILITY(SYS_ADMIN) },
	ALLOW("bpf clone clone3 fanotify_init fsconfig fsmount fsopen fspick lookup_dcookie lsm_get_self_attr lsm_list_modules "
	      "lsm_set_self_attr mount mount_setattr move_mount open_tree perf_event_open quotactl quotactl_fd setdomainname sethostname "
	      "setns syslog umount umount2 unshare", WITH(SYS_ADMIN)),
	/* A network namespace would open the packet filter's code, and buildah needs none. */
	ALLOW("clone unshare", IF(SECCOMP_MASKED, 0, CLONE_NEWNET | CLONE_NEWCGROUP), .with = SECCOMP_NESTS),
	ALLOW("fsconfig fsmount fsopen mount mount_setattr move_mount open_tree pivot_root sethostname umount umount2", .with = SECCOMP_NESTS),
	ALLOW("bpf", WITH(BPF)),
	ALLOW("open_by_handle_at", WITH(DAC_READ_SEARCH)),
	ALLOW("perf_event_open", WITH(PERFMON)),
	ALLOW("syslog", WITH(SYSLOG)),
	ALLOW("reboot", WITH(SYS_BOOT)),
	ALLOW("chroot", WITH(SYS_CHROOT)),
	ALLOW("delete_module finit_module init_module", WITH(SYS_MODULE)),
	ALLOW("get_mempolicy mbind set_mempolicy set_mempolicy_home_node", WITH(SYS_NICE)),
	ALLOW("acct", WITH(SYS_PACCT)),
	ALLOW("kcmp pidfd_getfd process_madvise", WITH(SYS_PTRACE)),
	ALLOW("ioperm iopl", WITH(SYS_RAWIO)),
	ALLOW("clock_settime clock_settime64 settimeofday stime", WITH(SYS_TIME)),
	ALLOW("vhangup", WITH(SYS_TTY_CONFIG)),
};

const struct seccomp_profile seccomp_default = {
	.otherwise = SECCOMP_RET_ERRNO | EPERM, .rules = rules, .rule_count = ARRAY_LEN(rules), .i386 = true,
};
