/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Checks a machine before installation. Prints lines in DC/OS' format: "Checking …: PASS" or "FAIL
 * (reason and remedy)".
 */
#include "roles/install/preflight.h"

#include <errno.h>
#include <stdio.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>

#include "roles/discovery/netcheck.h"
#include "roles/install/ports.h"
#include "roles/install/scripts.h"

#define DISK_BYTES_MIN (200 * MIB)
#define VERSIONS_BYTES_MIN (20 * MIB)      /* the active version and the next */

static bool report(const char *what, bool ok, const char *why)
{
	printf("Checking %s: %s%s%s%s\n", what, ok ? "PASS" : "FAIL", ok ? "" : " (", ok ? "" : why, ok ? "" : ")");
	return !ok;
}

static bool check_ports(enum machine_kind k, const struct settings *s)
{
	struct err e = { 0 };
	bool ok = ports_check_free(s, 0, k, &e) == 0;
	return report("that the ports are free", ok, e.text);
}

static bool check_kernel(void)
{
	AUTO_FD int self = (int)syscall(SYS_pidfd_open, getpid(), 0);    /* net/loop/child.c needs it */
	return report("the kernel", self >= 0 || errno != ENOSYS,
		      "it lacks pidfd_open; install Linux 5.3 or newer");
}

/* Check each directory, because each may be on a separate disk. */
static bool check_disk(void)
{
	static const struct { const char *dir; int64_t bytes; } needs[] = {
		{ "/var/lib", DISK_BYTES_MIN }, { STATE_DIR, DISK_BYTES_MIN }, { "/var/lib/mesos", DISK_BYTES_MIN },
		{ "/opt", VERSIONS_BYTES_MIN }, { OPT_DIR, VERSIONS_BYTES_MIN },
	};
	struct statvfs fs;
	for (size_t i = 0; i < ARRAY_LEN(needs); i++) {
		if (statvfs(needs[i].dir, &fs) != 0)
			continue;                        /* will be created in its parent */
		double free_bytes = (double)fs.f_bavail * (double)fs.f_frsize;
		AUTO_FREE char *why = xasprintf("%s has %.0f MB free, %lld are needed", needs[i].dir, free_bytes / 1e6, (long long)(needs[i].bytes / 1000000));
		if (free_bytes < (double)needs[i].bytes)
			return report("free disk space", false, why);
	}
	return report("free disk space", true, "");
}

static bool check_ip_detect(const char *script)
{
	AUTO_FREE char *ip = NULL;
	struct err e = { 0 };
	bool ok = settings_detect_ip(script, &ip, &e) == 0;
	return report("the ip-detect script", ok, e.text);
}

static bool check_fault_domain(const char *script)
{
	AUTO_FREE char *json = NULL;
	struct err e = { 0 };
	bool ok = script_fault_domain(script, &json, &e) == 0;
	return report("the fault-domain-detect script", ok, e.text);
}

/*
 * Failures of `dcos-node netcheck` are only warnings: the node still runs, and apps may not need
 * the feature.
 */
static void warn_of_networks(void)
{
	struct node_config config = { .state_dir = "/var/lib/dcos" };
	struct node n = { .config = &config };
	for (const struct check *c = netchecks; c->what; c++) {
		struct finding f = { .verdict = CHECK_SKIP };
		c->fn(&n, &f);
		if (f.verdict == CHECK_FAIL)
			printf("Checking the networks' %s: WARNING (%s; %s)\n", c->what, f.detail, f.remedy);
	}
}

int preflight(enum machine_kind k, const struct settings *s)
{
	const char *domain = script_choose(s->fault_domain_detect, DETECT_FAULT_DOMAIN);
	enum machine_kind installed;
	int failed = report("that this user is root", geteuid() == 0, "use sudo");
	failed += check_kernel();
	failed += check_disk();
	if (s->ip_detect)
		failed += check_ip_detect(s->ip_detect);
	if (domain)
		failed += check_fault_domain(domain);
	warn_of_networks();
	failed += report("for an installation of DC/OS itself", !machine_has_original(), "uninstall it first");
	if (!machine_installed(&installed))      /* otherwise our own services hold the ports */
		failed += check_ports(k, s);
	return failed;
}
