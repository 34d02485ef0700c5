/* SPDX-License-Identifier: Apache-2.0 */
/* Definitions of pods: what they become, and the texts of what is refused. */
#include "net/json.h"
#include "roles/master/marathon/definition/pod.h"
#include "tests/lib/test.h"

static struct arena arena = ARENA_INIT;      /* each test is a process of its own */
static const struct app_roles roles = { "slave_public", { "slave_public", "dev" }, false };

/* What is stored of it, or the 422 body. */
static char *read_pod(const char *json)
{
	AUTO_JSON yyjson_doc *doc = NULL;
	struct faults f = { .arena = &arena };
	struct buf out = BUF_INIT;
	struct err e = { 0 };
	yyjson_mut_doc *m = yyjson_mut_doc_new(NULL);
	if (json_parse(json, strlen(json), &doc, &e) != 0)
		FAIL("%s", e.text);
	yyjson_mut_val *pod = pod_read(m, yyjson_val_mut_copy(m, yyjson_doc_get_root(doc)), "/", &roles, &f);
	if (f.count > 0) {
		faults_write(&f, &out);
	} else {
		AUTO_FREE char *text = yyjson_mut_val_write(pod, 0, NULL);
		buf_puts(&out, text);
	}
	yyjson_mut_doc_free(m);
	char *answer = arena_strdup(&arena, buf_cstr(&out));
	buf_fini(&out);
	return answer;
}

/* A container's and a pod's definition with these members more. */
#define BOX(name, more) "{\"name\":\"" name "\",\"exec\":{\"command\":{\"shell\":\"a\"}}" more "}"
#define POD(boxes, more) "{\"id\":\"/p\",\"containers\":[" boxes "]" more "}"
#define HOST ",\"networks\":[{\"mode\":\"host\"}]"
#define NET ",\"networks\":[{\"mode\":\"container\",\"name\":\"blue\"}]"
#define BRIDGE ",\"networks\":[{\"mode\":\"container/bridge\"}]"
#define POINTS(list) ",\"endpoints\":[" list "]"

TEST(marathon_pod, what_is_refused_is_said_in_marathons_words_of_the_pods_members)
{
	static const struct { const char *pod, *path, *text; } rows[] = {
		{ "{\"id\":\"/p\"}", "/containers", "must not be empty" },
		{ POD(BOX("a", "") "," BOX("a", ""), ""), "/containers", "container names must be unique" },
		{ POD(BOX("A", ""), ""), "/containers(0)/name", "must fully match regular expression '^[a-z0-9]([-a-z0-9]*[a-z0-9])?$'" },
		{ POD("{\"name\":\"a\",\"exec\":{\"command\":{}}}", ""), "/containers(0)/exec/command", "either shell or argv must be given" },
		{ POD(BOX("a", POINTS("{\"name\":\"x\"}")) "," BOX("b", POINTS("{\"name\":\"x\"}")), ""), "/",
		  "endpoint names nust be unique across all containers" },
		{ POD(BOX("a", POINTS("{\"name\":\"x\",\"hostPort\":80}")) "," BOX("b", POINTS("{\"name\":\"y\",\"hostPort\":80}")), HOST), "/",
		  "host ports must be unique across all containers" },
		{ POD(BOX("a", POINTS("{\"name\":\"x\",\"containerPort\":80},{\"name\":\"y\",\"containerPort\":80}")), NET), "/",
		  "container ports must be unique across all containers" },
		{ POD(BOX("a", POINTS("{\"name\":\"x\",\"containerPort\":80}")), HOST), "/containers(0)/endpoints(0)/containerPort",
		  "is not allowed when using host-mode networking" },
		{ POD(BOX("a", POINTS("{\"name\":\"x\"}")), NET), "/containers(0)/endpoints(0)/containerPort",
		  "is required when using container-mode networking" },
		{ POD(BOX("a", POINTS("{\"name\":\"x\",\"protocol\":[\"tcp\",\"tcp\"]}")), ""), "/containers(0)/endpoints(0)/protocol",
		  "Duplicate protocols within the same endpoint are not allowed" },
		{ POD(BOX("a", ""), ",\"networks\":[{\"mode\":\"host\",\"name\":\"x\"}]"), "/networks(0)", "Host networks may not have names or labels" },
		{ POD(BOX("a", ",\"healthCheck\":{\"http\":{\"endpoint\":\"x\"}}"), ""), "/containers(0)/healthCheck", "contained in the container endpoints" },
		{ POD(BOX("a", ",\"healthCheck\":{}"), ""), "/containers(0)/healthCheck", "Only one of http, tcp, or command may be specified" },
		{ POD(BOX("a", ""), ",\"volumes\":[{\"name\":\"v\"}]"), "/volumes(0)", "volume must be referenced by at least one container" },
		{ POD(BOX("a", ",\"volumeMounts\":[{\"name\":\"v\",\"mountPath\":\"x\"}]"), ""), "/containers(0)/volumeMounts(0)",
		  "Referenced Volume in VolumeMount should exist" },
		{ POD(BOX("a", ""), ",\"scaling\":{\"kind\":\"other\"}"), "/scaling", "Not a fixed scaling policy" },
		{ POD(BOX("a", ""), ",\"scaling\":{\"instances\":-1}"), "/scaling/instances", "got -1, expected 0 or more" },
		{ POD(BOX("a", ",\"environment\":{\"A\":{\"secret\":\"s\"}}"), ""), "/containers(0)/environment/A/secret", "references an undefined secret" },
		{ POD(BOX("a", ",\"volumeMounts\":[{\"name\":\"v\",\"mountPath\":\"x\"}]"), ",\"volumes\":[{\"name\":\"v\",\"secret\":\"s\"}]"), "/volumes(0)",
		  "volume.secret must refer to an existing secret" },
		{ POD(BOX("a", ",\"image\":{\"id\":\"i\",\"pullConfig\":{\"secret\":\"s\"}}"), ""), "/containers(0)/image/pullConfig",
		  "pullConfig.secret must refer to an existing secret" },
		{ POD(BOX("a", ""), ",\"volumes\":[{\"name\":\"v\",\"persistent\":{\"size\":1,\"maxSize\":2}}]"), "/volumes(0)/persistent/maxSize",
		  "Only mount volumes can have maxSize" },
		{ POD(BOX("a", ""), ",\"scheduling\":{\"placement\":{\"constraints\":[{\"fieldName\":\"hostname\",\"operator\":\"NEAR\"}]}}"),
		  "/scheduling/placement/constraints(0)",
		  "operator must be one of the following UNIQUE, CLUSTER, GROUP_BY, LIKE, MAX_PER, UNLIKE or IS" },
	};
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		AUTO_JSON yyjson_doc *doc = NULL;
		struct err e;
		char *answer = read_pod(rows[i].pod);
		yyjson_val *row;
		size_t k, n, told = 0;
		EQ_INT(json_parse(answer, strlen(answer), &doc, &e), 0);
		yyjson_arr_foreach(yyjson_obj_get(yyjson_doc_get_root(doc), "details"), k, n, row)
			told += strcmp(json_str(row, "path", ""), rows[i].path) == 0 && strcmp(json_str(row, "errors.0", ""), rows[i].text) == 0;
		if (told != 1)
			FAIL("%s\nis answered\n%s", rows[i].pod, answer);
	}
}

TEST(marathon_pod, a_fault_is_told_once)
{
	EQ_STR(read_pod(POD(BOX("a", "") "," BOX("b", ""), ",\"networks\":[{\"mode\":\"host\"},{\"mode\":\"container\",\"name\":\"x\"}]")),
	       "{\"message\":\"Object is not valid\",\"details\":[{\"path\":\"/networks\",\"errors\":["
	       "\"Must specify either a single host network, single bridge network, or else 1-to-n container networks\"]}],\"explanation\":[\"/p: networks: "
	       "Must specify either a single host network, single bridge network, or else 1-to-n container networks\"]}");
}

TEST(marathon_pod, its_containers_are_apps_and_so_is_all_of_it)
{
	AUTO_JSON yyjson_doc *doc = NULL;
	struct err e;
	char *text = read_pod(POD(BOX("a", POINTS("{\"name\":\"x\",\"containerPort\":80}") ",\"resources\":{\"cpus\":0.5,\"mem\":64}") ","
				  BOX("b", POINTS("{\"name\":\"y\",\"protocol\":[\"tcp\",\"udp\"]}")), BRIDGE));
	EQ_INT(json_parse(text, strlen(text), &doc, &e), 0);
	yyjson_val *app = yyjson_doc_get_root(doc);
	EQ_INT(json_num(app, "cpus", 0) * 10 + 0.5, 16);            /* 0.1 of them the executor's */
	EQ_INT(json_num(app, "mem", 0), 224);
	EQ_INT(json_int(app, "container.portMappings.0.containerPort", -1), 80);
	EQ_INT(json_int(app, "container.portMappings.0.hostPort", -1), 0);
	EQ_STR(json_str(app, "container.portMappings.1.protocol", ""), "udp,tcp");
	EQ_STR(json_str(app, "members.1.name", ""), "b");
	EQ_STR(json_str(app, "members.1.app.cmd", ""), "a");
	EQ_STR(json_str(app, "members.1.app.container.portMappings.0.name", ""), "y");
	EQ_INT(json_int(app, "pod.containers.1.endpoints.0.hostPort", -1), 0);
}

TEST(marathon_pod, containers_inherit_its_seccomp_profile)
{
	char *pod = read_pod(POD(BOX("a", "") "," BOX("b", ",\"linuxInfo\":{\"seccomp\":{\"unconfined\":true}}"),
				 ",\"linuxInfo\":{\"seccomp\":{\"profileName\":\"p\"}}"));
	AUTO_JSON yyjson_doc *doc = yyjson_read(pod, strlen(pod), 0);
	yyjson_val *app = yyjson_doc_get_root(doc);
	EQ_STR(json_str(app, "members.0.app.container.linuxInfo.seccomp.profileName", ""), "p");
	TRUE(!json_at(app, "members.1.app.container.linuxInfo.seccomp.profileName"));
	EQ_STR(json_str(app, "pod.linuxInfo.seccomp.profileName", ""), "p");
}

TEST(marathon_pod, labels_of_ports_go_to_the_container_that_has_the_port)
{
#define FIRST BOX("a", POINTS("{\"name\":\"x\"},{\"name\":\"y\"}") ",\"labels\":{\"HAPROXY_0_PORT\":\"1\"}")
#define SECOND BOX("b", POINTS("{\"name\":\"z\"}"))
	char *pod = read_pod(POD(FIRST "," SECOND, ",\"labels\":{\"L\":\"1\",\"HAPROXY_GROUP\":\"g\",\"HAPROXY_1_VHOST\":\"v1\","
							   "\"HAPROXY_2_VHOST\":\"v2\",\"HAPROXY_3_VHOST\":\"v3\"}"));
	AUTO_JSON yyjson_doc *doc = yyjson_read(pod, strlen(pod), 0);
	AUTO_FREE char *a = yyjson_val_write(json_at(yyjson_doc_get_root(doc), "members.0.app.labels"), 0, NULL);
	AUTO_FREE char *b = yyjson_val_write(json_at(yyjson_doc_get_root(doc), "members.1.app.labels"), 0, NULL);
	EQ_STR(a, "{\"L\":\"1\",\"HAPROXY_GROUP\":\"g\",\"HAPROXY_1_VHOST\":\"v1\",\"HAPROXY_0_PORT\":\"1\"}");
	EQ_STR(b, "{\"L\":\"1\",\"HAPROXY_GROUP\":\"g\",\"HAPROXY_0_VHOST\":\"v2\"}");
}

TEST(marathon_pod, what_marathon_takes_is_taken)
{
	static const struct { const char *pod, *becomes; } rows[] = {
		{ POD(BOX("a", POINTS("{\"name\":\"x\",\"protocol\":[\"http\"]}")), ""), "\"protocol\":\"tcp\"" },
		{ POD(BOX("a", POINTS("{\"name\":\"x\",\"protocol\":[\"http\",\"UDP\",\"dns\"]}")), ""), "\"protocol\":\"udp,tcp\"" },
		{ POD(BOX("a", ""), ",\"networks\":[{}]"), "\"networks\":[{\"mode\":\"container\",\"name\":\"dcos\"}]" },
		{ POD(BOX("a", ",\"image\":{\"kind\":\"docker\",\"id\":\"i\"}"), ""), "\"kind\":\"DOCKER\"" },
		{ POD(BOX("a", ",\"environment\":{\"a.b\":\"1\"}"), ""), "\"env\":{\"a.b\":\"1\"}" },
		{ POD(BOX("a", ",\"linuxInfo\":{\"ipcInfo\":{\"mode\":\"PRIVATE\",\"shmSize\":16}}"), ""), "\"members\"" },
		{ POD(BOX("a", ""), ",\"linuxInfo\":{\"ipcInfo\":{\"mode\":\"SHARE_PARENT\"}}"), "\"members\"" },
		{ POD(BOX("a", ",\"artifacts\":[{\"uri\":\"/a b\"}]"), ""), "\"members\"" },
		{ POD(BOX("a", ""), ",\"labels\":{\"MARATHON_SINGLE_INSTANCE_APP\":\"true\"}"), "\"members\"" },
		{ POD("{\"name\":\"a\"}", ""), "\"members\"" },
		{ POD(BOX("a", ",\"user\":\"\""), ",\"user\":\"u\""), "\"user\":\"u\"}}]" },
	};
	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		HAS(read_pod(rows[i].pod), rows[i].becomes);
}
