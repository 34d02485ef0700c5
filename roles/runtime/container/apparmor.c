/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/runtime/container/apparmor.h"

#include <fcntl.h>
#include <sys/mman.h>

#include "net/base/file.h"
#include "net/base/log.h"
#include "net/base/spawn.h"

#define ATTRIBUTES "/proc/self/attr/apparmor/"

/* With `file`, programs inherit the profile. The rule `all` and the unconfined mode would not do. */
#define PROFILE(further_rules)                                                                     \
	"profile " APPARMOR_PROFILE " flags=(attach_disconnected,mediate_deleted) {\n"             \
	"  file, capability, network, unix, dbus, signal, ptrace,\n"                               \
	"  mount, remount, umount, pivot_root, change_profile,\n" further_rules "}\n"

/* A parser refuses rules that it does not know, so the newest dialect comes first. */
static const char *const dialects[] = {
	"abi <abi/4.0>,\n" PROFILE("  userns, mqueue, io_uring,\n"),
	PROFILE("  userns, mqueue,\n"),
	PROFILE("  mqueue,\n"),
	PROFILE(""),
};

/* Programs such as BusyBox and VS Code pass on a profile in the unconfined mode. */
static bool is_unconfined(void)
{
	char label[256] = "";
	AUTO_FD int fd = open(ATTRIBUTES "current", O_RDONLY | O_CLOEXEC);
	return fd >= 0 && read(fd, label, sizeof(label) - 1) > 0 &&
	       (cstr_eq(label, "unconfined\n") || strstr(label, " (unconfined)\n"));
}

static bool ask_kernel(const char *attribute, const char *command)
{
	AUTO_FD int fd = open(attribute, O_WRONLY | O_CLOEXEC);
	return fd >= 0 && file_write_all(fd, str_of(command)) == 0;
}

static bool run_parser(const char *profile)
{
	static const char *const argv[] = { "apparmor_parser", "--replace", "--skip-cache", NULL };
	AUTO_FD int text = memfd_create("profile", MFD_CLOEXEC);
	const struct spawn_spec spec = { .path = APPARMOR_PARSER,
					 .argv = argv,
					 .fds = { text, SPAWN_NULL, SPAWN_NULL } };
	return text >= 0 && file_write_all(text, str_of(profile)) == 0 &&
	       lseek(text, 0, SEEK_SET) == 0 && spawn_run(spec, NULL) == 0;
}

bool apparmor_lacks_profile(void)
{
	return is_unconfined() &&
	       !ask_kernel(ATTRIBUTES "current", "permprofile " APPARMOR_PROFILE);
}

void apparmor_load(void)
{
	/* A host without the parser has loaded no profiles. */
	if (access(APPARMOR_PARSER, X_OK) != 0 || !apparmor_lacks_profile())
		return;
	for (size_t i = 0; i < ARRAY_LEN(dialects); i++)
		if (run_parser(dialects[i]))
			return;
	LOG(WARN, "cannot load an AppArmor profile, so the host's profiles apply in containers",
	    "profile=%s", APPARMOR_PROFILE);
}

void apparmor_enter_at_exec(void)
{
	if (is_unconfined()) /* without the profile, the container still runs */
		(void)ask_kernel(ATTRIBUTES "exec", "exec " APPARMOR_PROFILE);
}

void apparmor_enter_now(void)
{
	if (is_unconfined())
		(void)ask_kernel(ATTRIBUTES "current", "changeprofile " APPARMOR_PROFILE);
}
