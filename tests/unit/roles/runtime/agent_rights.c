/* SPDX-License-Identifier: Apache-2.0 */
/* Who a container's program is, and what it may do: users, capabilities, filters of system calls, put into effect on this very process. */
#include <errno.h>
#include <sched.h>
#include <stdio.h>
#include <sys/personality.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/syscall.h>

#include "net/protobuf/pb_util.h"
#include "roles/runtime/container/rights.h"
#include "roles/runtime/runtime.h"
#include "roles/mesos/capability.h"
#include "tests/lib/test.h"

/* ---- users ---- */

static const char passwd[] = "root:x:0:0:root:/root:/bin/sh\nbin:x:2:3::/bin:\nbroken\n"
	"77:x:0:0::/evil:\nhuge:x:4294967296:0::/:\nuser:x:1000:1001::/home/user:/bin/sh";
static const char group[] = "root:x:0:\nbin:x:3:\nwheel:x:10:root,user\naudio:x:29: user \n55:x:0:\nuser:x:1001:";

static int find(const char *text, struct who *out, struct err *e) { return who_find(str_of(passwd), str_of(group), text, out, e); }

TEST(agent_who, is_found_by_name_or_id_with_all_groups_or_the_one_that_is_named)
{
	static const struct { const char *text; uid_t uid; gid_t gid; size_t groups; const char *home; } rows[] = {
		{ NULL,         0,    0,    1, "/root" },
		{ "root",       0,    0,    1, "/root" },
		{ "user",       1000, 1001, 2, "/home/user" },
		{ "1000",       1000, 1001, 2, "/home/user" },
		{ "user:bin",   1000, 3,    0, "/home/user" },
		{ "user:",      1000, 1001, 2, "/home/user" },
		{ "4000",       4000, 0,    0, "/" },
		{ "4000:4001",  4000, 4001, 0, "/" },
		{ "2147483647", INT32_MAX, 0, 0, "/" },
	};
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct who who;
		struct err e = { 0 };
		EQ_INT(find(rows[i].text, &who, &e), 0);
		EQ_INT(who.uid, rows[i].uid);
		EQ_INT(who.gid, rows[i].gid);
		EQ_INT(who.group_count, rows[i].groups);
		EQ_STR((const char *)who.home, rows[i].home);
	}
}

TEST(agent_who, a_number_is_never_a_name_and_never_wraps_around)
{
	static const char *const bad[] = { "-1", "+0x0", "4294967295", "4294967296", "18446744073709551616",
					 "user:-1", "user:4294967295", "nobody", "user:none", "huge" };
	struct who who;
	struct err e = { 0 };
	EQ_INT(find("77", &who, &e), 0);         /* the image calls its root so (CVE-2016-3697) */
	EQ_INT(who.uid, 77);
	EQ_INT(find("user:55", &who, &e), 0);
	EQ_INT(who.gid, 55);
	for (size_t i = 0; i < ARRAY_LEN(bad); i++)
		if (find(bad[i], &who, &e) != E_INVALID)
			FAIL("'%s' became %u:%u", bad[i], who.uid, who.gid);
}

TEST(agent_who, an_image_without_files_has_root_and_numbers)
{
	struct who who;
	struct err e = { 0 };
	EQ_INT(who_find(STR(""), STR(""), "root", &who, &e), 0);
	EQ_INT(who.uid, 0);
	EQ_INT(who_find(STR(""), STR(""), "10:11", &who, &e), 0);
	EQ_INT(who_add_group(STR(""), "8", &who, &e), 0);
	EQ_INT(who_add_group(STR(""), "8", &who, &e), 0);
	EQ_INT(who.group_count, 1);
	EQ_INT(who.gid, 11);
	EQ_INT(who_find(STR(""), STR(""), "user", &who, &e), E_INVALID);
}

/* ---- filters ---- */

static pb_bytes_array_t *program(struct arena *a, const struct seccomp_profile *p, uint64_t capabilities)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct err e = { 0 };
	if (seccomp_compile(p, capabilities, &out, &e) != 0)
		FAIL("%s", e.text);
	TRUE(out.len > 0 && out.len % 8 == 0);
	return pb_bytes_put(a, buf_view(&out));
}

static void filter(const struct seccomp_profile *p, uint64_t capabilities)
{
	static struct arena a = ARENA_INIT;
	struct err e = { 0 };
	dcos_ContainerRights r = { .no_new_privileges = true, .seccomp = program(&a, p, capabilities) };
	if (rights_filter(&r, &e) != 0)
		FAIL("%s", e.text);
}

/* What a call that changes nothing comes to: 0 or errno. */
static int outcome(long rc) { return rc < 0 ? errno : 0; }

TEST(agent_seccomp, the_built_in_profile_is_dockers)
{
	filter(&seccomp_default, CAPABILITIES_DOCKER);
	EQ_INT(prctl(PR_GET_SECCOMP, 0, 0, 0, 0), SECCOMP_MODE_FILTER);
	EQ_INT(outcome(unshare(CLONE_NEWUSER)), EPERM);
	EQ_INT(outcome(syscall(SYS_clone, CLONE_NEWUSER | CLONE_NEWPID, NULL, NULL, NULL, 0)), EPERM);
	EQ_INT(outcome(syscall(SYS_clone3, NULL, 0)), ENOSYS);
	EQ_INT(outcome(syscall(SYS_keyctl, 0, 0)), EPERM);
	EQ_INT(outcome(syscall(SYS_io_uring_setup, 0, NULL)), EPERM);
	EQ_INT(outcome(syscall(467)), ENOSYS);                   /* younger than the profile */
	EQ_INT(outcome(syscall(4000)), ENOSYS);
	EQ_INT(outcome(socket(AF_ALG, SOCK_SEQPACKET, 0)), EPERM);
	EQ_INT(outcome(socket(AF_VSOCK, SOCK_STREAM, 0)), EPERM);
	EQ_INT(outcome(socket(AF_UNIX, SOCK_STREAM, 0)), 0);
	EQ_INT(outcome(personality(0xffffffff)), 0);
	EQ_INT(outcome(personality(ADDR_NO_RANDOMIZE)), EPERM);
	EQ_INT(outcome(syscall(SYS_chroot, "/nowhere")), ENOENT);
}

TEST(agent_seccomp, capabilities_open_the_calls_that_need_them)
{
	filter(&seccomp_default, CAPABILITY(SYS_ADMIN));
	EQ_INT(outcome(unshare(0)), 0);
	EQ_INT(outcome(syscall(SYS_clone3, NULL, 0)), EINVAL);
	EQ_INT(outcome(syscall(SYS_chroot, "/nowhere")), EPERM);
}

/* The profiles below leave getppid alone: LeakSanitizer needs it at exit. */
static struct seccomp_profile parse(struct arena *a, const char *json)
{
	struct seccomp_profile p;
	struct err e = { 0 };
	if (seccomp_parse(a, str_of(json), &p, &e) != 0)
		FAIL("%s", e.text);
	return p;
}

TEST(agent_seccomp, a_profile_in_dockers_format)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct seccomp_profile p = parse(&a,
		"{\"defaultAction\": \"SCMP_ACT_ALLOW\", \"syscalls\": ["
		"{\"names\": [\"getegid\", \"no_such_call\"], \"action\": \"SCMP_ACT_ERRNO\", \"errnoRet\": 5},"
		"{\"name\": \"getpgid\", \"action\": \"SCMP_ACT_ERRNO\", \"args\": [{\"index\": 0, \"value\": 7, \"op\": \"SCMP_CMP_EQ\"}]},"
		"{\"names\": [\"getpid\"], \"action\": \"SCMP_ACT_ERRNO\", \"includes\": {\"caps\": [\"CAP_SYS_ADMIN\"]}},"
		"{\"names\": [\"getpid\"], \"action\": \"SCMP_ACT_ERRNO\", \"includes\": {\"arches\": [\"arm64\"]}}]}");
	filter(&p, CAPABILITIES_DOCKER);
	EQ_INT(outcome(syscall(SYS_getegid)), 5);
	EQ_INT(outcome(syscall(SYS_getpgid, 7)), EPERM);
	EQ_INT(outcome(syscall(SYS_getpgid, 0)), 0);
	EQ_INT(outcome(syscall(SYS_getpid)), 0);
}

TEST(agent_seccomp, arguments_are_compared_with_all_their_bits)
{
	static const struct { const char *op; uint64_t value, two; uint64_t yes, no; } rows[] = {
		{ "EQ", 1ull << 40, 0, 1ull << 40, 0 }, { "NE", 1ull << 40, 0, 0, 1ull << 40 }, { "NE", 5, 0, (1ull << 40) + 5, 5 },
		{ "GT", 5ull << 32, 0, (5ull << 32) + 1, 5ull << 32 }, { "GE", 5ull << 32, 0, 5ull << 32, (5ull << 32) - 1 },
		{ "LT", 5ull << 32, 0, (5ull << 32) - 1, 5ull << 32 }, { "LE", 5ull << 32, 0, 5ull << 32, (5ull << 32) + 1 },
		{ "GT", 5, 0, 1ull << 40, 5 }, { "LT", 5, 0, 4, 1ull << 40 }, { "MASKED_EQ", 0xff00000000, 0x1100000000, 0x1155555555, 0x1255555555 },
	};
	AUTO_ARENA struct arena a = ARENA_INIT;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		/* Rows pile up on this process: each has an argument of its own and an error of its own. */
		struct seccomp_profile p = parse(&a, arena_printf(&a, "{\"defaultAction\": \"SCMP_ACT_ALLOW\", \"syscalls\": [{\"names\": [\"getegid\"], "
			"\"action\": \"SCMP_ACT_ERRNO\", \"errnoRet\": %zu, \"args\": [{\"index\": 0, \"value\": %zu, \"op\": \"SCMP_CMP_EQ\"}, "
			"{\"index\": 1, \"value\": %llu, \"valueTwo\": %llu, \"op\": \"SCMP_CMP_%s\"}]}]}", 100 + i, i,
			(unsigned long long)rows[i].value, (unsigned long long)rows[i].two, rows[i].op));
		filter(&p, 0);
		if (outcome(syscall(SYS_getegid, i, rows[i].yes)) != (int)(100 + i) || outcome(syscall(SYS_getegid, i, rows[i].no)) != 0)
			FAIL("row %zu: %s", i, rows[i].op);
	}
}

TEST(agent_seccomp, a_profile_with_hundreds_of_conditions_has_far_jumps)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf text = BUF_INIT;
	buf_puts(&text, "{\"defaultAction\": \"SCMP_ACT_ALLOW\", \"syscalls\": [");
	for (int i = 0; i < 200; i++)
		buf_printf(&text, "%s{\"names\": [\"%s\"], \"action\": \"SCMP_ACT_ERRNO\", \"errnoRet\": %d, \"args\": [{\"index\": 2, \"value\": %d, "
			   "\"op\": \"SCMP_CMP_EQ\"}]}", i ? "," : "", i % 2 ? "getegid" : "getpgid", i + 1, i);
	buf_puts(&text, "]}");
	struct seccomp_profile p = parse(&a, buf_cstr(&text));
	filter(&p, 0);
	for (int i = 0; i < 200; i++)
		EQ_INT(outcome(syscall(i % 2 ? SYS_getegid : SYS_getpgid, 0, 0, i)), i + 1);
	EQ_INT(outcome(syscall(SYS_getegid, 0, 0, 200)), 0);
	EQ_INT(outcome(syscall(SYS_getpid, 0, 0, 0)), 0);
}

TEST(agent_seccomp, broken_profiles_are_refused)
{
	static const char *const bad[] = {
		"{", "{}", "{\"defaultAction\": \"SCMP_ACT_NOTIFY\"}", "{\"defaultAction\": \"SCMP_ACT_ALLOW\", \"syscalls\": [{\"names\": [\"read\"]}]}",
		"{\"defaultAction\": \"SCMP_ACT_ALLOW\", \"syscalls\": [{\"names\": [\"read\"], \"action\": \"SCMP_ACT_KILL\", "
			"\"args\": [{\"index\": 6, \"op\": \"SCMP_CMP_EQ\"}]}]}",
	};
	AUTO_ARENA struct arena a = ARENA_INIT;
	for (size_t i = 0; i < ARRAY_LEN(bad); i++) {
		struct seccomp_profile p;
		struct err e = { 0 };
		if (seccomp_parse(&a, str_of(bad[i]), &p, &e) == 0)
			FAIL("taken: %s", bad[i]);
	}
}

/* ---- all together ---- */

static uint64_t status(const char *key)
{
	char line[256];
	unsigned long long v = ~0ull;
	FILE *f = fopen("/proc/self/status", "r");
	while (f && fgets(line, sizeof(line), f))
		if (strncmp(line, key, strlen(key)) == 0)
			(void)sscanf(line + strlen(key), ": %llx", &v);
	(void)fclose(f);
	return v;
}

TEST(agent_rights, of_a_user_are_the_ambient_ones_and_nothing_else_is_inheritable)
{
	struct err e = { 0 };
	struct who who = { .uid = 1234, .gid = 5, .groups = { 7 }, .group_count = 1 };
	dcos_ContainerRlimit files = { .resource = RLIMIT_NOFILE, .soft = 100, .hard = 200 };
	dcos_ContainerRights r = { .has_bounding = true, .bounding = CAPABILITY(KILL) | CAPABILITY(CHOWN), .ambient = CAPABILITY(KILL),
				   .rlimits = &files, .rlimits_count = 1 };
	struct rlimit now;
	if (geteuid() != 0)
		return;
	if (rights_limits(&r, &e) != 0 || rights_become(&r, &who, &e) != 0)
		FAIL("%s", e.text);
	EQ_INT(geteuid(), 1234);
	EQ_INT(status("CapBnd"), r.bounding);
	EQ_INT(status("CapInh"), r.ambient);
	EQ_INT(status("CapAmb"), r.ambient);
	EQ_INT(getrlimit(RLIMIT_NOFILE, &now), 0);
	EQ_INT(now.rlim_max, 200);
}

TEST(agent_rights, of_root_end_at_the_bounding_set)
{
	struct err e = { 0 };
	struct who who = { .uid = 0 };
	dcos_ContainerRights r = { .has_bounding = true, .bounding = CAPABILITIES_DOCKER, .ambient = CAPABILITY(KILL) };
	if (geteuid() != 0)
		return;
	EQ_INT(rights_become(&r, &who, &e), 0);
	EQ_INT(status("CapBnd"), CAPABILITIES_DOCKER);
	EQ_INT(status("CapInh"), 0);
}

/* ---- what a task asks for ---- */

struct ask {
	struct arena arena;
	struct runtime_host host;
	mesos_v1_TaskInfo task;
	mesos_v1_ContainerInfo c;
	mesos_v1_ContainerInfo_DockerInfo docker;
	mesos_v1_LinuxInfo linux_info;
	mesos_v1_Parameter parameters[4];
	struct image image;
	const struct image *with;                /* NULL: the host's root */
	dcos_ContainerSpec spec;
	struct err e;
};

static void ask_init(struct ask *q)
{
	*q = (struct ask){ .arena = ARENA_INIT, .host.users_fd = -1 };
	q->task.container = &q->c;
	q->c.linux_info = &q->linux_info;
	q->c.docker = &q->docker;
	q->docker.parameters = q->parameters;
	q->with = &q->image;
	q->spec.cgroup = "/c";
	q->spec.layers_count = 1;
	q->spec.user = "root";
}

static int ask(struct ask *q)
{
	struct docker_run run;
	const struct image *image = q->with;
	q->e = (struct err){ 0 };
	int rc = runtime_read(&q->arena, &q->c, &image, &run, &q->e);
	return rc != 0 ? rc : runtime_build(&q->host, &q->arena, &q->task, image, &run, &(struct runtime_tenancy){ 0 }, &q->spec, &q->e);
}

/* With this parameter alone. */
static int ask_for(struct ask *q, const char *key, const char *value)
{
	q->parameters[0] = (mesos_v1_Parameter){ (char *)key, (char *)value };
	q->docker.parameters_count = 1;
	return ask(q);
}

TEST(agent_runtime, an_image_has_dockers_rights_and_the_hosts_root_its_agents)
{
	static struct ask q;
	ask_init(&q);
	EQ_INT(ask(&q), 0);
	EQ_INT(q.spec.rights->bounding, CAPABILITIES_DOCKER);
	TRUE(q.spec.rights->seccomp);
	q.spec.privileged = true;
	EQ_INT(ask(&q), 0);
	FALSE(q.spec.rights->has_bounding);
	FALSE(q.spec.rights->seccomp);
	q.spec.privileged = false;
	q.with = NULL;
	EQ_INT(ask(&q), 0);
	FALSE(q.spec.rights->has_bounding);
	FALSE(q.spec.rights->seccomp);
}

TEST(agent_runtime, an_image_without_layers_does_not_get_the_hosts_root)
{
	static struct ask q;
	ask_init(&q);
	q.spec.layers_count = 0;
	EQ_INT(ask(&q), E_INVALID);
}

TEST(agent_runtime, capabilities_of_mesos)
{
	mesos_v1_CapabilityInfo_Capability one[] = { mesos_v1_CapabilityInfo_Capability_KILL };
	mesos_v1_CapabilityInfo_Capability two[] = { mesos_v1_CapabilityInfo_Capability_KILL, mesos_v1_CapabilityInfo_Capability_NET_RAW };
	mesos_v1_CapabilityInfo small = { 1, one }, large = { 2, two };
	static struct ask q;
	ask_init(&q);
	q.linux_info.effective_capabilities = &small;
	EQ_INT(ask(&q), 0);
	EQ_INT(q.spec.rights->bounding, CAPABILITY(KILL));
	EQ_INT(q.spec.rights->ambient, CAPABILITY(KILL));
	q.linux_info.bounding_capabilities = &large;
	EQ_INT(ask(&q), 0);
	EQ_INT(q.spec.rights->bounding, CAPABILITY(KILL) | CAPABILITY(NET_RAW));
	q.linux_info.effective_capabilities = &large;
	q.linux_info.bounding_capabilities = &small;
	EQ_INT(ask(&q), E_INVALID);
}

TEST(agent_runtime, resource_limits_have_both_values_or_none)
{
	mesos_v1_RLimitInfo_RLimit row = { .has_type = true, .type = mesos_v1_RLimitInfo_RLimit_Type_RLMT_CORE };
	mesos_v1_RLimitInfo info = { 1, &row };
	static struct ask q;
	ask_init(&q);
	q.c.rlimit_info = &info;
	EQ_INT(ask(&q), 0);
	TRUE(q.spec.rights->rlimits[0].hard == RLIM_INFINITY);
	row.has_soft = true;
	EQ_INT(ask(&q), E_INVALID);
	row.has_hard = true;
	row.soft = 2;
	row.hard = 1;
	EQ_INT(ask(&q), E_INVALID);
	row.hard = 3;
	EQ_INT(ask(&q), 0);
	EQ_INT(q.spec.rights->rlimits[0].resource, RLIMIT_CORE);
}

TEST(agent_runtime, profiles_are_named_and_stand_in_their_directory)
{
	static struct ask q;
	mesos_v1_SeccompInfo info = { .profile_name = "../x" };
	ask_init(&q);
	q.linux_info.seccomp = &info;
	EQ_INT(ask(&q), E_INVALID);
	q.host.seccomp_dir = (char *)test_dir();
	EQ_INT(ask(&q), E_INVALID);
	info.profile_name = "none.json";
	EQ_INT(ask(&q), E_NOTFOUND);
	info = (mesos_v1_SeccompInfo){ .has_unconfined = true, .unconfined = true };
	EQ_INT(ask(&q), 0);
	FALSE(q.spec.rights->seccomp);
}

TEST(agent_runtime, capabilities_of_docker)
{
	static struct ask q;
	ask_init(&q);
	EQ_INT(ask_for(&q, "cap-add", "kill"), 0);
	EQ_INT(q.spec.rights->bounding, CAPABILITIES_DOCKER);
	EQ_INT(ask_for(&q, "cap-drop", "CAP_NET_RAW"), 0);
	EQ_INT(q.spec.rights->bounding, CAPABILITIES_DOCKER & ~CAPABILITY(NET_RAW));
	EQ_INT(ask_for(&q, "cap-drop", "ALL"), 0);
	EQ_INT(q.spec.rights->bounding, 0);
	q.parameters[1] = (mesos_v1_Parameter){ "cap-add", "KILL" };
	q.docker.parameters_count = 2;
	EQ_INT(ask(&q), 0);
	EQ_INT(q.spec.rights->bounding, CAPABILITY(KILL));
	EQ_INT(ask_for(&q, "cap-add", "FLY"), E_INVALID);
}

TEST(agent_runtime, docker_parameters_change_what_the_task_finds)
{
	static char *env[] = { "A=1", "B=2" };
	static struct ask q;
	ask_init(&q);
	q.spec.env = env;
	q.spec.env_count = 2;
	EQ_INT(ask_for(&q, "env", "B=3=4"), 0);
	EQ_INT(q.spec.env_count, 2);
	EQ_STR((const char *)q.spec.env[1], "B=3=4");
	EQ_INT(ask_for(&q, "e", "C="), 0);
	EQ_INT(q.spec.env_count, 3);
	EQ_INT(ask_for(&q, "volume", "/tmp:/in:ro,z"), 0);
	EQ_STR((const char *)q.spec.mounts[0].target, "/in");
	TRUE(q.spec.mounts[0].read_only);
	EQ_INT(ask_for(&q, "stop-signal", "SIGQUIT"), 0);
	EQ_INT(q.spec.stop_signal, 3);
	EQ_INT(ask_for(&q, "device", "/dev/null:/dev/other:r"), 0);
	EQ_STR((const char *)q.spec.devices[0].path, "/dev/other");
	EQ_INT(q.spec.devices[0].number, 0x103);
	EQ_INT(ask_for(&q, "device", "/tmp"), E_INVALID);
	EQ_INT(ask_for(&q, "security-opt", "no-new-privileges"), 0);
	TRUE(q.spec.rights->no_new_privileges);
	EQ_INT(ask_for(&q, "security-opt", "seccomp=unconfined"), 0);
	FALSE(q.spec.rights->seccomp);
}

TEST(docker_run, values_are_read_as_docker_reads_them)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct docker_run r;
	struct err e = { 0 };
	docker_run_init(&r);
#define TAKE(key, value) do { if (docker_run_read(&r, &a, (key), (value), &e) != 0) FAIL("%s", e.text); } while (0)
	TAKE("shm-size", "64M");
	EQ_INT(r.shm_bytes, 64 * MIB);
	TAKE("shm-size", "1.5gb");
	EQ_INT(r.shm_bytes, 3 * GIB / 2);
	TAKE("shm-size", "100b");
	EQ_INT(r.shm_bytes, 100);
	TAKE("memory-swap", "-1");
	EQ_INT(r.swap_bytes, -1);
	TAKE("ulimit", "nofile=10:20");
	TAKE("ulimit", "core=-1");
	EQ_INT(r.rlimits[0].hard, 20);
	TRUE(r.rlimits[1].soft == RLIM_INFINITY && r.rlimits[1].hard == RLIM_INFINITY);
	TAKE("tmpfs", "/run:size=1m,mode=0700,exec,ro");
	EQ_INT(r.tmpfs[0].size_bytes, MIB);
	EQ_INT(r.tmpfs[0].mode, 0700);
	TRUE(r.tmpfs[0].exec && r.tmpfs[0].read_only);
	TAKE("volume", "data:/in");
	TAKE("mount", "type=bind,source=/a,target=/b,readonly");
	TRUE(r.volumes[0].fill && !r.volumes[1].fill && r.volumes[1].read_only);
	TAKE("volume", "/own");
	EQ_STR((const char *)r.own_dirs.rows[0], "/own");
	TAKE("pid", "host");
	EQ_INT(r.host_namespaces, CLONE_NEWPID);
	TAKE("add-host", "db:10.0.0.1");
	TAKE("add-host", "six:fe80::1");
	EQ_STR((const char *)r.hosts.rows[1], "fe80::1 six");
	TAKE("device-read-bps", "/dev/sda:1mb");
	EQ_STR((const char *)r.io[0].what, "read-bps");
	EQ_INT(r.io[0].rate, MIB);
	TAKE("read-only", "");
	TRUE(r.read_only);
	TAKE("label", "MESOS_TASK_ID=x");
#undef TAKE
}

TEST(docker_run, what_has_no_meaning_is_refused_by_name)
{
	static const struct { const char *key, *value, *says; } rows[] = {
		{ "env-file", "/etc/environment", "use the app's env" },
		{ "volumes-from", "x", "'volumes-from' is not supported" }, { "nonsense", "", "'nonsense' is not known" },
		{ "ulimit", "nofile=20:10", "'ulimit' expects" }, { "ulimit", "x=1", "'ulimit'" }, { "ulimit", "nofile", "'ulimit'" },
		{ "tmpfs", "run", "volume 'run'" }, { "tmpfs", "/a:suid", "'suid' is unknown" }, { "tmpfs", "/../a", "'..'" },
		{ "volume", "/a:/", "cannot be mounted" }, { "volume", "./a:/b", "'volume' expects an absolute path" }, { "pid", "container:x", "'pid'" }, { "device", "/dev/a:/b:x", "'device'" },
		{ "sysctl", "kernel.core_pattern=|/x", "'sysctl'" }, { "sysctl", "net/../kernel/x=1", "'sysctl'" },
		{ "shm-size", "much", "'shm-size'" }, { "shm-size", "-1", "'shm-size'" }, { "pids-limit", "1e9", "'pids-limit'" },
		{ "env", "NAME", "'env'" }, { "add-host", "a b:1.2.3.4", "'add-host'" }, { "add-host", "a:1.2.3.4\n5.6.7.8 b", "'add-host'" },
		{ "security-opt", "apparmor=mine", "'security-opt'" }, { "dns", "1.1.1.1\nx", "'dns'" },
	};
	AUTO_ARENA struct arena a = ARENA_INIT;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct docker_run r;
		struct err e = { 0 };
		docker_run_init(&r);
		if (docker_run_read(&r, &a, rows[i].key, rows[i].value, &e) == 0)
			FAIL("taken: %s=%s", rows[i].key, rows[i].value);
		HAS(e.text, rows[i].says);
	}
}

TEST(docker_run, what_changes_nothing_is_taken_and_says_why)
{
	static const char *const rows[] = { "cpus", "log-driver", "m", "memory", "name", "net", "network-alias", "restart", "t" };
	AUTO_ARENA struct arena a = ARENA_INIT;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct docker_run r;
		struct err e = { 0 };
		docker_run_init(&r);
		if (docker_run_read(&r, &a, rows[i], "x", &e) != 0)
			FAIL("%s", e.text);
		if (!docker_run_ignored(rows[i]))
			FAIL("no reason for %s", rows[i]);
	}
	TRUE(!docker_run_ignored("label") && !docker_run_ignored("ulimit") && !docker_run_ignored("nonsense"));
}
