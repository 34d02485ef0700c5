/* SPDX-License-Identifier: Apache-2.0 */
/* Checks the machine (except networking) and the health of the node's roles. */
#include "roles/doctor/checks.h"

#include <dirent.h>
#include <errno.h>
#include <sched.h>
#include <stdio.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/sysinfo.h>
#include <sys/timex.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "net/base/file.h"
#include "net/base/log.h"
#include "net/base/time.h"
#include "net/json.h"
#include "net/tls/issue.h"
#include "roles/discovery/edge_aside.h"
#include "roles/mesos/capability.h"
#include "roles/node/log_reason.h"
#include "roles/node/identity/own_user.h"
#include "roles/node/presence.h"
#include "roles/node/machine/program_output.h"
#include "roles/node/machine/versions.h"
#include "roles/runtime/container/apparmor.h"
#include "roles/runtime/container/rights.h"

#define MEMORY_BYTES_MIN (512 * MIB)
#define MEMORY_LEFT_MIN (64 * MIB)
#define DESCRIPTORS_MIN 65536
#define SERVICES_TIMEOUT_US (20 * SEC)

/* ---- the machine ---- */

static void check_root(const struct node *n UNUSED, struct finding *f)
{
	if (geteuid() == 0)
		found(f, CHECK_OK, "", "runs as root");
	else
		found(f, CHECK_WARN, "use sudo for containers with images, virtual IPs and the usual ports", "runs as an ordinary user");
}

static void check_kernel(const struct node *n UNUSED, struct finding *f)
{
	struct utsname u;
	AUTO_FD int self = (int)syscall(SYS_pidfd_open, getpid(), 0);    /* net/loop/child.c needs it */
	bool too_old = self < 0 && errno == ENOSYS;
	if (uname(&u) != 0)
		found(f, CHECK_WARN, "compare it with the page on compatibility", "Linux of an unknown version");
	else if (too_old)
		found(f, CHECK_FAIL, "install Linux 5.3 or newer", "Linux %s lacks pidfd_open", u.release);
	else
		found(f, CHECK_OK, "", "Linux %s", u.release);
}

/* Returns the bytes of memory that are available without swapping. */
static int64_t memory_available(void)
{
	char text[4096];
	long long kib = 0;
	check_read("/proc/meminfo", text, sizeof(text));
	const char *at = strstr(text, "MemAvailable:");
	return at && sscanf(at, "MemAvailable: %lld", &kib) == 1 ? kib * KIB : 0;
}

static void check_memory(const struct node *n UNUSED, struct finding *f)
{
	struct sysinfo s;
	if (sysinfo(&s) != 0)
		return;
	int64_t total = (int64_t)s.totalram * s.mem_unit, left = memory_available();
	if (left < MEMORY_LEFT_MIN)
		found(f, CHECK_FAIL,
		      "find the largest processes with `ps aux --sort=-rss | head`; the kernel may "
		      "soon kill one",
		      "only %lld MB of %.1f GB are available", (long long)(left / MIB),
		      (double)total / 1e9);
	else
		found(f, total < MEMORY_BYTES_MIN ? CHECK_WARN : CHECK_OK,
		      "agents reserve 1 GB (half of the memory below 2 GB), so little is left for "
		      "tasks",
		      "%.1f GB, %.1f GB of it available", (double)total / 1e9, (double)left / 1e9);
}

static void check_disk(const struct node *n, struct finding *f)
{
	static const char work[] = "/var/lib/mesos";     /* images and sandboxes, often on a disk of its own */
	struct statvfs s, other;
	const char *dir = access(n->config->state_dir, F_OK) == 0 ? n->config->state_dir : "/";
	if (statvfs(dir, &s) == 0 && statvfs(work, &other) == 0 && other.f_blocks > 0 &&
	    (double)other.f_bavail / (double)other.f_blocks < (double)s.f_bavail / (double)s.f_blocks)
		dir = work;
	if (statvfs(dir, &s) != 0 || s.f_blocks == 0) {
		found(f, CHECK_WARN, "", "cannot read the file system statistics of '%s'", dir);
		return;
	}
	double part = (double)s.f_bavail / (double)s.f_blocks, inodes = s.f_files ? (double)s.f_favail / (double)s.f_files : 1;
	double free_gb = (double)s.f_bavail * (double)s.f_frsize / 1e9;
	found(f, (part < 0.02 && free_gb < 1) || inodes < 0.02 ? CHECK_FAIL : part < 0.1 || inodes < 0.1 ? CHECK_WARN : CHECK_OK,
	      "remove files; see `dcos-node help recovery-disk`",
	      "%.1f GB free at '%s' (%.0f %%), %.0f %% of the inodes", free_gb, dir, part * 100, inodes * 100);
}

static void check_clock(const struct node *n UNUSED, struct finding *f)
{
	struct timex t = { .modes = 0 };
	int state = adjtimex(&t);
	if (state == TIME_ERROR || (t.status & STA_UNSYNC))
		found(f, CHECK_WARN, "start chrony, ntpd or systemd-timesyncd: certificates and schedules depend on the clock",
		      "the clock is not synchronized");
	else
		found(f, CHECK_OK, "", "synchronized to within %.0f ms", (double)t.maxerror / 1000);
}

static void check_descriptors(const struct node *n UNUSED, struct finding *f)
{
	struct rlimit l;
	if (getrlimit(RLIMIT_NOFILE, &l) != 0)
		return;
	found(f, l.rlim_max < DESCRIPTORS_MIN ? CHECK_WARN : CHECK_OK,
	      "raise the limit (LimitNOFILE in the unit, or limits.conf): connections and tasks need descriptors",
	      "a process may open %llu files", (unsigned long long)l.rlim_max);
}

/* ---- containers ---- */

static void check_cgroups(const struct node *n UNUSED, struct finding *f)
{
	AUTO_FREE char *text = NULL;
	struct err e = { 0 };
	if (file_read("/proc/self/mounts", &text, &e) != 0) {
		found(f, CHECK_SKIP, "", "%s", e.text);
		return;
	}
	bool v1 = strstr(text, " cgroup rw") || strstr(text, "/memory cgroup ");
	bool v2 = strstr(text, " cgroup2 ") != NULL;
	if (!v1 && !v2)
		found(f, CHECK_FAIL, "mount them: mount -t cgroup2 none /sys/fs/cgroup", "no cgroups are mounted: containers cannot be limited");
	else
		found(f, CHECK_OK, "", "%s", v1 && v2 ? "version 1 and 2" : v1 ? "version 1" : "version 2");
}

static int try_overlay(void)
{
	return mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) != 0 || mount("none", "/tmp", "tmpfs", 0, NULL) != 0 ||
	       mkdir("/tmp/lower", 0755) != 0 || mkdir("/tmp/upper", 0755) != 0 || mkdir("/tmp/work", 0755) != 0 || mkdir("/tmp/all", 0755) != 0 ||
	       mount("none", "/tmp/all", "overlay", 0, "lowerdir=/tmp/lower,upperdir=/tmp/upper,workdir=/tmp/work") != 0 ? errno : 0;
}

static void check_overlay(const struct node *n UNUSED, struct finding *f)
{
	int why = check_apart(CLONE_NEWNS, try_overlay);
	if (why == 0)
		found(f, CHECK_OK, "", "containers share the layers of their images");
	else if (geteuid() != 0)
		found(f, CHECK_SKIP, "", "this check needs root");
	else
		found(f, CHECK_FAIL, "load the module: modprobe overlay", "overlayfs cannot be mounted (%s): images cannot run", strerror(why));
}

static int nothing(void) { return 0; }

/* Kernels restrict this only without CAP_SYS_ADMIN. AppArmor grants the namespace, and refuses the mount. */
static int try_as_builder(void)
{
	apparmor_enter_now();
	const bool works = rights_keep_only(CAPABILITIES_DOCKER) && unshare(CLONE_NEWUSER | CLONE_NEWNS) == 0 &&
			   mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) == 0;
	return works ? 0 : errno;
}

static const char *remedy_for_builder(void)
{
	char restricted[8];
	check_read("/proc/sys/kernel/apparmor_restrict_unprivileged_userns", restricted, sizeof(restricted));
	return restricted[0] == '1' ? "to build here, set the sysctl kernel.apparmor_restrict_unprivileged_userns=0"
				    : "to build here, set the sysctl kernel.unprivileged_userns_clone=1, or see the audit log";
}

static void check_users(const struct node *n UNUSED, struct finding *f)
{
	const int why = check_apart(CLONE_NEWUSER, nothing);
	const int why_builder = why == 0 && geteuid() == 0 ? check_apart(0, try_as_builder) : 0;
	if (why != 0)
		found(f, CHECK_WARN, "sysctl user.max_user_namespaces, kernel.unprivileged_userns_clone", "no user namespaces (%s)", strerror(why));
	else if (why_builder != 0 && apparmor_lacks_profile() && access(APPARMOR_PARSER, X_OK) == 0)
		found(f, CHECK_SKIP, "`dcos-node doctor --deploy` tries a build",
		      "builds need the AppArmor profile " APPARMOR_PROFILE ", which the first container loads");
	else if (why_builder != 0)
		found(f, CHECK_WARN, remedy_for_builder(), "only root may use user namespaces (%s): builds fail on this node", strerror(why_builder));
	else
		found(f, CHECK_OK, "", "user namespaces are available");
}

/* ---- this node ---- */

/* Reports a failure from `trouble`, which has the form "problem; remedy". */
static void found_trouble(struct finding *f, const char *who, const char *trouble)
{
	const char *remedy = strstr(trouble, "; ");
	found(f, CHECK_FAIL,
	      remedy ? remedy + 2
		     : "see its log: `dcos node log NODE --component ROLE`, or NAME.log in the state "
		       "directory",
	      "%s: %.*s", who, remedy ? (int)(remedy - trouble) : (int)strlen(trouble), trouble);
}

struct role_states { size_t alive, dead; struct buf names; struct presence troubled; };

static void count_role(void *arg, const struct presence *p)
{
	struct role_states *r = arg;
	r->alive += p->alive;
	r->dead += !p->alive;
	if (!p->alive)
		buf_printf(&r->names, "%s%s", r->names.len ? ", " : "", p->role);
	else if (p->trouble[0])
		r->troubled = *p;
}

/* Checks roles that are not installed as services: started by `dcos-node up` or by hand. */
static void check_present(const struct node *n, struct finding *f)
{
	struct role_states r = { .names = BUF_INIT };
	presence_each(n->config->state_dir, count_role, &r);
	if (r.dead > 0)
		found(f, CHECK_FAIL, "see their logs for the cause: NAME.log in the state directory",
		      "%zu serve, but not: %s", r.alive, buf_cstr(&r.names));
	else if (r.troubled.trouble[0])
		found_trouble(f, r.troubled.role, r.troubled.trouble);
	else if (r.alive == 0)
		found(f, CHECK_SKIP, "dcos-node up starts a cluster on this machine, dcos-node install sets it up for one",
		      "no role runs with the state directory '%s'", n->config->state_dir);
	else
		found(f, CHECK_OK, "", "%zu roles serve", r.alive);
	buf_fini(&r.names);
}

static void judge_services(yyjson_val *rows, struct finding *f)
{
	AUTO_BUF struct buf names = BUF_INIT;
	const char *trouble = "";
	yyjson_val *row;
	size_t i, max;
	yyjson_arr_foreach(rows, i, max, row) {
		const char *why = json_str(row, "trouble", "");
		if (!why[0] || (trouble[0] && strcmp(why, trouble) != 0))
			continue;                            /* report one problem: it often causes the others */
		trouble = why;
		buf_printf(&names, "%s%s", names.len ? ", " : "", json_str(row, "unit", ""));
	}
	if (trouble[0])
		found_trouble(f, buf_cstr(&names), trouble);
	else
		found(f, CHECK_OK, "", "%zu services run and do their work", yyjson_arr_size(rows));
}

/* Prefers `dcos-node services`, which also knows which roles should run, but needs root. */
static void check_roles(const struct node *n, struct finding *f)
{
	char *const argv[] = { (char *)"/proc/self/exe", (char *)"services", (char *)"--json", NULL };
	AUTO_BUF struct buf out = { .max = 64 * KIB };
	struct err e = { 0 };
	int status;
	if (geteuid() != 0 || access(OPT_DIR "/active/dcos-node", F_OK) != 0 || strcmp(n->config->state_dir, "/var/lib/dcos") != 0) {
		check_present(n, f);
		return;
	}
	if (program_output(argv, NULL, SERVICES_TIMEOUT_US, &out, &status, &e) != 0 || status != 0) {
		found(f, CHECK_FAIL, "dcos-node services start", "none of this machine's services runs");
		return;
	}
	AUTO_JSON yyjson_doc *doc = yyjson_read(buf_cstr(&out), out.len, 0);
	judge_services(yyjson_doc_get_root(doc), f);
}

/* Reads every log: a role in a crash loop is missing from the list of present roles. */
static void check_logs(const struct node *n, struct finding *f)
{
	struct log_reason why = { .fatal = false }, worst = { .fatal = false };
	char role[64] = "";
	DIR *d = opendir(n->config->state_dir);
	for (struct dirent *row; d && (row = readdir(d));) {
		struct str name = str_of(row->d_name);
		char one[64];
		if (!str_ends(name, STR(".log")) || !str_put(one, sizeof(one), str_head(name, name.len - 4)) ||
		    !log_reason_read(n->config->state_dir, one, &why) ||
		    !(why.fatal || (why.error[0] && !worst.fatal)))
			continue;
		worst = why;
		(void)str_put(role, sizeof(role), str_of(one));
	}
	if (d)
		(void)closedir(d);
	if (worst.fatal)
		found(f, CHECK_FAIL, "fix the cause; the role restarts automatically",
		      "'%s' does not start: %s", role, worst.text);
	else if (role[0])
		found(f, CHECK_WARN, "`dcos node log NODE --component ROLE` shows the preceding lines",
		      "%s: %s", role, worst.error);
	else
		found(f, CHECK_OK, "", "no recent errors");
}

struct crash_search { const char *state_dir; struct buf roles; };

static void note_crash(void *arg, const struct presence *p)
{
	struct crash_search *s = arg;
	struct log_reason why = { .crashed_unix_us = 0 };
	(void)log_reason_read(s->state_dir, p->role, &why);
	if (why.crashed_unix_us > time_unix_us() - HOUR)
		buf_printf(&s->roles, "%s%s", s->roles.len ? ", " : "", p->role);
}

/* A role that crashes is back within a second, so it nearly always counts as present. */
static void check_crashes(const struct node *n, struct finding *f)
{
	struct crash_search s = { n->config->state_dir, BUF_INIT };
	presence_each(s.state_dir, note_crash, &s);
	if (s.roles.len > 0)
		found(f, CHECK_WARN,
		      "`dcos explain NODE` says when; `dmesg` shows faults and kills for lack of memory",
		      "crashed or killed in the last hour: %s", buf_cstr(&s.roles));
	else
		found(f, CHECK_OK, "", "none in the last hour");
	buf_fini(&s.roles);
}

static bool any_leads(yyjson_val *members)
{
	yyjson_val *member;
	size_t i, n;
	yyjson_arr_foreach(members, i, n, member)
		if (cstr_eq(json_str(member, "state", ""), "leader"))
			return true;
	return false;
}

/* Reports the warnings of `dcos-node master members`: voters down, or an even number of voters. */
static void check_masters(const struct node *n, struct finding *f)
{
	AUTO_FREE char *state_dir = xasprintf("--state-dir=%s", n->config->state_dir);
	char *const argv[] = { (char *)"/proc/self/exe", (char *)"master", (char *)"members", (char *)"--json", state_dir, NULL };
	AUTO_BUF struct buf out = { .max = 64 * KIB };
	struct err e = { 0 };
	AUTO_FREE char *ca_key = node_path(n, "identity/ca.key");
	char note[128];
	int status;
	/* A master that has started without a leader is not ready, but it answers. */
	bool ready = check_serves(n, "master", note);
	bool listed = geteuid() == 0 && (ready || access(ca_key, F_OK) == 0) &&
		      program_output(argv, NULL, SERVICES_TIMEOUT_US, &out, &status, &e) == 0 &&
		      status == 0;
	if (!listed && !ready) {
		found(f, CHECK_SKIP, "", "no master runs on this node");
		return;
	}
	if (geteuid() != 0) {
		found(f, CHECK_SKIP, "", "only root can list the masters");
		return;
	}
	if (!listed) {
		found(f, CHECK_WARN, "run `dcos-node master members` to see the error",
		      "cannot get the list of masters from this master");
		return;
	}
	AUTO_JSON yyjson_doc *doc = yyjson_read(buf_cstr(&out), out.len, 0);
	yyjson_val *root = yyjson_doc_get_root(doc);
	const char *text = yyjson_get_str(yyjson_arr_get_first(json_at(root, "warnings")));
	if (!text) {
		found(f, CHECK_OK, "", "%zu, with a leader", yyjson_arr_size(json_at(root, "members")));
		return;
	}
	if (!any_leads(json_at(root, "members")) && edge_aside_is_ordered(EDGE_DIR, time_now_us())) {
		found(f, CHECK_FAIL, "repair the network between the servers; this server then comes back by itself",
		      "this server is cut off, and the cluster goes on without it");
		return;
	}
	size_t sentence = strcspn(text, ";");
	const char *remedy = text[sentence] ? text + sentence + 2 : "`dcos-node master members` shows them";
	found(f, any_leads(json_at(root, "members")) ? CHECK_WARN : CHECK_FAIL, remedy, "%.*s", (int)sentence, text);
}

static void check_certificate(const struct node *n, struct finding *f)
{
	AUTO_FREE char *path = node_path(n, "identity/cert.pem");
	AUTO_FREE char *text = NULL;
	char date[32];
	int64_t from_us, until_us, now_us = time_unix_us();
	struct err e = { 0 };
	if (access(path, R_OK) != 0) {
		found(f, CHECK_SKIP, "", "%s",
		      errno == EACCES
			      ? "only root may read it"
			      : "no certificate yet: this machine has not joined a cluster");
		return;
	}
	if (file_read(path, &text, &e) != 0 || issue_times(text, &from_us, &until_us, &e) != 0) {
		found(f, CHECK_FAIL,
		      "run `dcos-node uninstall --purge`, then install this machine again", "%s",
		      e.text);
		return;
	}
	time_iso(now_us < from_us ? from_us : until_us, date);
	date[10] = '\0';
	if (now_us < from_us)
		found(f, CHECK_FAIL, "set the clock; `date` shows its current time",
		      "not valid before %s: the clock of this machine is behind", date);
	else if (now_us > until_us)
		found(f, CHECK_FAIL, "`dcos-node install` renews it, if the clock is right: see `date`", "expired on %s", date);
	else
		found(f, until_us - now_us < 30 * DAY ? CHECK_WARN : CHECK_OK,
		      "`dcos-node install` renews it", "valid until %s", date);
}

/* Without clusters of its own, root's `dcos` asks the installed master. */
static void check_logins(const struct node *n, struct finding *f)
{
	char *const argv[] = { (char *)"env", (char *)"-i", (char *)"DCOS_DIR=" RUN_DIR "/no-clusters",
			       (char *)BIN_DIR "/dcos", (char *)"security", (char *)"status", NULL };
	AUTO_BUF struct buf mode = { .max = 4 * KIB };
	struct err e = { 0 };
	char note[128];
	int status;
	if (!cstr_eq(n->config->state_dir, "/var/lib/dcos") || !check_serves(n, "master", note) ||
	    program_output(argv, NULL, SERVICES_TIMEOUT_US, &mode, &status, &e) != 0 || status != 0)
		found(f, CHECK_SKIP, "", "this check needs root on an installed master");
	else if (str_ends(buf_view(&mode), STR("strict\n")))      /* notes may precede it */
		found(f, CHECK_OK, "", "every port needs a login");
	else
		found(f, CHECK_WARN, "`dcos security enable strict` closes them",
		      "whoever reaches port 8080, 5050 or 5051 can run commands as root, without a login");
}

static void check_own_users(const struct node *n, struct finding *f)
{
	AUTO_FREE char *mark = node_path(n, OWN_USERS_FILE);
	char value[INSTALLED_ADDRESS_MAX];
	if (!cstr_eq(n->config->state_dir, "/var/lib/dcos") || geteuid() != 0 || !installed_address("dns", value))
		found(f, CHECK_SKIP, "", "this check needs root on an installed machine");
	else if (installed_setting("log", "own-user", value, sizeof(value)))
		found(f, CHECK_OK, "", "as you have set them");
	else if (access(mark, F_OK) == 0)
		found(f, CHECK_OK, "", "dns, log and registry do not run as root");
	else
		found(f, CHECK_WARN, "dcos-node install --role-flag={dns,log,registry}.own-user=on",
		      "dns, log and registry run as root, and can read this machine's keys");
}

const struct check machine_checks[] = {
	/* group          what                  fn */
	{ "Machine",      "user",               check_root },
	{ "Machine",      "kernel",             check_kernel },
	{ "Machine",      "memory",             check_memory },
	{ "Machine",      "disk",               check_disk },
	{ "Machine",      "clock",              check_clock },
	{ "Machine",      "open files",         check_descriptors },
	{ "Containers",   "cgroups",            check_cgroups },
	{ "Containers",   "images",             check_overlay },
	{ "Containers",   "users",              check_users },
	{ .what = NULL },
};
const struct check confined_checks[] = {
	{ "Machine",      "kernel",             check_kernel },
	{ "Machine",      "memory",             check_memory },
	{ "Machine",      "disk",               check_disk },
	{ "This node",    "roles",              check_present },
	{ "This node",    "crashes",            check_crashes },
	{ "This node",    "masters",            check_masters },
	{ "This node",    "certificate",        check_certificate },
	{ "This node",    "logs",               check_logs },
	{ .what = NULL },
};
const struct check node_checks[] = {
	{ "This node",    "roles",              check_roles },
	{ "This node",    "logins",             check_logins },
	{ "This node",    "own users",          check_own_users },
	{ "This node",    "crashes",            check_crashes },
	{ "This node",    "masters",            check_masters },
	{ "This node",    "certificate",        check_certificate },
	{ "This node",    "logs",               check_logs },
	{ .what = NULL },
};
