/* SPDX-License-Identifier: Apache-2.0 */
/* Which features of a task need which permission below dcos:host. */
#include "net/protobuf/pb_json.h"
#include "roles/node/access/host_needs.h"
#include "tests/lib/test.h"

/* The cases quote with ' instead of ". */
#define TASK "{'name':'web','agent_id':{'value':'a'}," \
	     "'task_id':{'value':'shop_web.00000000-0000-0000-0000-000000000000'},%s}"
#define USER(name) "'command':{'user':'" name "'}"
#define SAFE USER("nobody") ","
#define DOCKER(more) "'container':{'type':'DOCKER','docker':{'image':'i'," more "}}"
#define PARAMETER(key, value) DOCKER("'parameters':[{'key':'" key "','value':'" value "'}]")
#define IMAGE(more) "'container':{'type':'MESOS'," \
		    "'mesos':{'image':{'type':'DOCKER','docker':{'name':'i'}}}," more "}"
#define PLAIN(more) SAFE "'container':{'type':'MESOS'," more "}"
#define VOLUME(from, to) "'volumes':[{'mode':'RO','host_path':'" from "','container_path':'" to "'}]"
#define FETCH(uri) "'command':{'user':'nobody','uris':[{'value':'" uri "'}]}"
#define LABEL(key, value) "'labels':{'labels':[{'key':'" key "','value':'" value "'}]}"
#define PORT(key, value) SAFE "'discovery':{'visibility':'FRAMEWORK'," \
		   "'ports':{'ports':[{'number':1," LABEL(key, value) "}]}}"
#define VIP(value) PORT("VIP_0", value)

static const char *needs_of(struct arena *a, const char *members)
{
	char *json = arena_printf(a, TASK, members);
	const char *all = "";
	mesos_v1_TaskInfo task;
	struct err e = { 0 };
	for (char *quote = json; (quote = strchr(quote, '\''));)
		*quote = '"';
	if (pb_json_parse(a, &mesos_v1_TaskInfo_json, json, strlen(json), &task, &e) != 0)
		FAIL("%s: %s", members, e.text);
	for (const struct host_need *n = host_needs(a, &task, HOST_APP); n; n = n->next)
		all = arena_printf(a, "%s%s", all, n->rid + strlen(PERMISSION_HOST));
	return all;
}

TEST(host_needs, each_feature_needs_its_permission_and_ordinary_tasks_none)
{
	static const struct { const char *task, *needs; } cases[] = {
		{ USER("nobody"),                                     "" },
		{ "'command':{}",                                     ":user:root" },
		{ USER(""),                                           ":user:root" },
		{ USER("alice"),                                      ":user:alice" },
		{ USER("0"),                                          ":user:0" },
		{ USER("nobody:root"),                                ":user" },
		{ USER("root") "," DOCKER("'privileged':false"),      "" },
		{ DOCKER("'privileged':true"),                        ":privileged" },
		{ PARAMETER("privileged", ""),                        ":privileged" },
		{ PARAMETER("cap-add", "SYS_ADMIN"),                  ":privileged" },
		{ PARAMETER("cap-add", "ALL"),                        ":privileged" },
		{ PARAMETER("cap-add", "NET_RAW"),                    ":privileged" },
		{ PARAMETER("cap-add", "CHOWN"),                      "" },
		{ PARAMETER("cap-drop", "ALL"),                       "" },
		{ PARAMETER("device", "/dev/sda"),                    ":privileged" },
		{ PARAMETER("security-opt", "seccomp=unconfined"),    ":privileged" },
		{ PARAMETER("security-opt", "no-new-privileges"),     "" },
		{ PARAMETER("pid", "host"),                           ":privileged" },
		{ PARAMETER("ipc", "host"),                           ":privileged" },
		{ PARAMETER("uts", "host"),                           ":privileged" },
		{ PARAMETER("userns", "host"),                        ":privileged" },
		{ PARAMETER("userns", "private"),                     "" },
		{ PARAMETER("sysctl", "net.ipv4.ip_forward=0"),       ":privileged" },
		{ PARAMETER("oom-score-adj", "-1000"),                ":privileged" },
		{ PARAMETER("oom-score-adj", "500"),                  "" },
		{ PARAMETER("cpu-shares", "262144"),                  ":privileged" },
		{ PARAMETER("blkio-weight", "1000"),                  ":privileged" },
		{ PARAMETER("ulimit", "memlock=-1"),                  "" },
		{ PARAMETER("ulimit", "rtprio=99"),                   ":privileged" },
		{ PARAMETER("ulimit", "nofile=1024"),                 "" },
		{ PARAMETER("unknown", "x"),                          ":privileged" },
		{ IMAGE("'linux_info':{'seccomp':{'unconfined':true}}"),   ":privileged" },
		{ IMAGE("'linux_info':{'seccomp':{'profile_name':'x'}}"),  ":privileged" },
		{ IMAGE("'linux_info':{'seccomp':{'unconfined':false}}"),  "" },
		{ PARAMETER("v", "/etc:/x"),                          ":files" },
		{ PARAMETER("volume", "name:/x"),                     ":files" },
		{ PARAMETER("mount", "type=bind,source=/,target=/x"), ":files" },
		{ PARAMETER("volume", "/x"),                          "" },
		{ IMAGE(VOLUME("/etc", "x")),                         ":files" },
		{ IMAGE(VOLUME("a/../..", "x")),                      ":files" },
		{ IMAGE(VOLUME("data", "/data")),                     "" },
		{ PLAIN(VOLUME("data", "/etc")),                      ":files" },
		{ PLAIN(VOLUME("data", "../etc")),                    ":files" },
		{ PLAIN(VOLUME("data", "etc")),                       "" },
		{ IMAGE("'volumes':[{'mode':'RW','container_path':'x',"
			"'source':{'docker_volume':{'name':'n'}}}]"), ":files" },
		{ FETCH("file:///etc/shadow"),                        ":files" },
		{ FETCH("/etc/shadow"),                               ":files" },
		{ FETCH("hdfs://a/b"),                                ":files" },
		{ FETCH("https://example.com/a"),                     "" },
		{ SAFE LABEL("HAPROXY_0_SSL_CERT", "/a.pem"),         ":files" },
		{ PORT("DCOS_LOG_COLLECTOR", "syslog"),               ":files" },
		{ VIP("1.2.3.4:80"),                                  ":names" },
		{ VIP("fd01:c::2:80"),                                ":names" },
		{ VIP("[2001:db8::1]:80"),                            ":names" },
		{ VIP("/shop/web:80"),                                "" },
		{ SAFE LABEL("VIP_PORT0", "tcp://1.2.3.4:80"),        ":names" },
		{ SAFE LABEL("DCOS_SERVICE_NAME", "kafka"),           ":names" },
		{ SAFE LABEL("DCOS_SERVICE_NAME", "shop/web"),        "" },
		{ SAFE LABEL("DCOS_COMMONS_API_VERSION", "v1"),       ":zookeeper" },
		{ "'container':{'type':'MESOS'," VOLUME("/", "x") "}", ":files:user:root" },
	};
	AUTO_ARENA struct arena a = ARENA_INIT;
	for (size_t i = 0; i < ARRAY_LEN(cases); i++)
		if (strcmp(needs_of(&a, cases[i].task), cases[i].needs) != 0)
			FAIL("%s needs '%s'", cases[i].task, needs_of(&a, cases[i].task));
}
