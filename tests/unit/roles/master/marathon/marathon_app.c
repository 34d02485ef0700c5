/* SPDX-License-Identifier: Apache-2.0 */
/* Definitions of apps: canonical form, old forms, defaults, updates, and the texts of what is refused. */
#include "net/base/arena.h"
#include "net/json.h"
#include "net/limits.h"
#include "roles/master/marathon/definition/app.h"
#include "roles/master/marathon/definition/ids.h"
#include "roles/master/marathon/definition/like.h"
#include "tests/lib/test.h"

static struct app_roles roles = { "slave_public", { "slave_public", "dev" }, false };

static char warning[512];      /* the first of the last app */

/*
 * What an app becomes, or the 422 body; lives as long as the test's process. `stored`: NULL for a POST, else the canonical form
 * that `text` updates.
 */
static char *normalise(const char *text, const char *stored)
{
	static char *answers[16];
	static size_t count;
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_JSON yyjson_doc *doc = NULL;
	AUTO_JSON yyjson_doc *old = NULL;
	struct faults f = { .arena = &a };
	struct buf out = BUF_INIT;
	struct err e = { 0 };
	yyjson_mut_doc *m = yyjson_mut_doc_new(NULL);
	char **answer = &answers[count++ % ARRAY_LEN(answers)];
	if (json_parse(text, strlen(text), &doc, &e) != 0)
		FAIL("%s", e.text);
	yyjson_mut_val *in = yyjson_val_mut_copy(m, yyjson_doc_get_root(doc));
	json_keep_last(in, NULL, NULL);
	yyjson_mut_val *app = app_read(m, in, "/", &f);
	if (app && stored) {
		EQ_INT(json_parse(stored, strlen(stored), &old, &e), 0);
		app = app_merge(m, yyjson_val_mut_copy(m, yyjson_doc_get_root(old)), app);
	}
	if (app)
		app = app_complete(m, app, &roles, &f);
	if (app && !f.types)
		app_check(app, &roles, &f);
	free(*answer);
	(void)str_put(warning, sizeof(warning), str_of(f.warning_count > 0 ? f.warnings[0] : ""));
	if (f.count > 0) {
		faults_write(&f, &out);
		*answer = buf_take(&out);
	} else {
		*answer = yyjson_mut_val_write(app, 0, NULL);
	}
	yyjson_mut_doc_free(m);
	return *answer;
}

TEST(marathon_app, workshop_service_gets_its_canonical_form)
{
	EQ_STR(normalise("{\"id\":\"/sise\",\"instances\":1,\"cpus\":0.1,\"mem\":32,\"container\":{\"type\":\"DOCKER\",\"docker\":{"
			 "\"image\":\"mhausenblas/simpleservice:0.3.0\",\"network\":\"HOST\",\"forcePullImage\":true}},"
			 "\"portDefinitions\":[{\"labels\":{\"VIP_0\":\"/sise:80\"}}]}", NULL),
	       "{\"id\":\"/sise\",\"backoffFactor\":1.15,\"backoffSeconds\":1,\"container\":{\"type\":\"DOCKER\",\"docker\":{"
	       "\"forcePullImage\":true,\"image\":\"mhausenblas/simpleservice:0.3.0\",\"parameters\":[],\"privileged\":false},"
	       "\"volumes\":[]},\"cpus\":0.1,\"disk\":0,\"executor\":\"\",\"gpus\":0,\"instances\":1,"
	       "\"killSelection\":\"YOUNGEST_FIRST\",\"labels\":{},\"maxLaunchDelaySeconds\":300,\"mem\":32,"
	       "\"networks\":[{\"mode\":\"host\"}],\"portDefinitions\":[{\"labels\":{\"VIP_0\":\"/sise:80\"},\"port\":0,"
	       "\"protocol\":\"tcp\"}],\"requirePorts\":false,\"role\":\"slave_public\",\"unreachableStrategy\":{\"expungeAfterSeconds\":0,"
	       "\"inactiveAfterSeconds\":0},\"upgradeStrategy\":{\"maximumOverCapacity\":1,\"minimumHealthCapacity\":1}}");
}

TEST(marathon_app, canonical_form_is_its_own_canonical_form)
{
	char *once = normalise("{\"id\":\"a/b/\",\"cmd\":\"sleep 1\",\"ports\":[0,8080],\"labels\":{\"x\":\"y\"},\"env\":{\"A\":\"1\"},"
			       "\"constraints\":[[\"hostname\",\"UNIQUE\"]],\"healthChecks\":[{\"path\":\"/\"}],\"mem\":1.5,"
			       "\"unreachableStrategy\":\"disabled\",\"dependencies\":[\"../db\"]}", NULL);
	HAS(once, "\"id\":\"/a/b\"");
	HAS(once, "\"dependencies\":[\"/a/db\"]");
	HAS(once, "\"portDefinitions\":[{\"labels\":{},\"port\":0,\"protocol\":\"tcp\"},{\"labels\":{},\"port\":8080,\"protocol\":\"tcp\"}]");
	HAS(once, "\"portIndex\":0");
	EQ_STR(normalise(once, NULL), once);
}

TEST(marathon_app, an_empty_role_is_none)
{
	HAS(normalise("{\"id\":\"x\",\"cmd\":\"a\",\"role\":\"\"}", NULL), "\"role\":\"slave_public\"");
}

TEST(marathon_app, app_without_ports_gets_one_named_default)
{
	HAS(normalise("{\"id\":\"x\",\"cmd\":\"a\"}", NULL), "\"portDefinitions\":[{\"labels\":{},\"name\":\"default\",\"port\":0,\"protocol\":\"tcp\"}]");
	HAS(normalise("{\"id\":\"x\",\"cmd\":\"a\",\"ports\":[]}", NULL), "\"portDefinitions\":[]");
}

TEST(marathon_app, bad_values_are_all_named_with_marathons_texts)
{
	EQ_STR(normalise("{\"id\":\"/x\",\"cmd\":\"a\",\"args\":[\"b\"],\"cpus\":-3,\"instances\":-3,\"upgradeStrategy\":{\"maximumOverCapacity\":1.2}}", NULL),
	       "{\"message\":\"Object is not valid\",\"details\":["
	       "{\"path\":\"/cpus\",\"errors\":[\"got -3.0, expected 0.0 or more\"]},"
	       "{\"path\":\"/instances\",\"errors\":[\"got -3, expected 0 or more\"]},"
	       "{\"path\":\"/upgradeStrategy/maximumOverCapacity\",\"errors\":[\"got 1.2, expected between 0.0 and 1.0\"]},"
	       "{\"path\":\"/\",\"errors\":[\"AppDefinition must either contain one of 'cmd' or 'args', and/or a 'container'.\"]}],"
	       "\"explanation\":[\"/x: cpus: got -3.0, expected 0.0 or more\",\"/x: instances: got -3, expected 0 or more\","
	       "\"/x: upgradeStrategy.maximumOverCapacity: got 1.2, expected between 0.0 and 1.0\","
	       "\"/x: AppDefinition must either contain one of 'cmd' or 'args', and/or a 'container'.\"]}");
}

TEST(marathon_app, wrong_types_are_invalid_json)
{
	EQ_STR(normalise("{\"id\":7,\"cmd\":\"a\",\"instances\":1.5,\"env\":[]}", NULL),
	       "{\"message\":\"Invalid JSON\",\"details\":[{\"path\":\"/id\",\"errors\":[\"error.expected.jsstring\"]},"
	       "{\"path\":\"/env\",\"errors\":[\"error.expected.jsobject\"]},{\"path\":\"/instances\",\"errors\":[\"error.expected.int\"]}],"
	       "\"explanation\":[\"id: must be text, in quotes\",\"env: must be an object, {…}\",\"instances: must be a whole number\"]}");
	HAS(normalise("{\"cmd\":\"a\"}", NULL), "{\"path\":\"/id\",\"errors\":[\"error.path.missing\"]}");
	HAS(normalise("{\"id\":\"x\",\"container\":{\"docker\":{}}}", NULL), "{\"path\":\"/container/docker/image\",\"errors\":[\"error.path.missing\"]}");
}

TEST(marathon_app, ids_are_checked_segment_by_segment)
{
	static const char *const good[] = { "/app", "/hy-phenated", "/9numbered", "/dot.ted", "/deep/ly/nes/ted", "/trailing/", "/./not.point.less" };
	static const char *const bad[] = { "/app!", "/asd asd", "/app-", "/nest./ted", "/nest/-ted", "/.../asd", "/", "/A", "/x/restart" };
	AUTO_ARENA struct arena a = ARENA_INIT;
	for (size_t i = 0; i < ARRAY_LEN(good); i++)
		if (path_fault(path_resolve(&a, "/", good[i])))
			FAIL("%s is refused", good[i]);
	for (size_t i = 0; i < ARRAY_LEN(bad); i++)
		if (!path_fault(path_resolve(&a, "/", bad[i])))
			FAIL("%s is taken", bad[i]);
	EQ_STR(path_resolve(&a, "/a/b", "../c"), "/a/c");
	EQ_STR(path_resolve(&a, "/", "../../x"), "/x");
	EQ_STR(path_hostname(&a, "/a/b/c"), "c.b.a");
	EQ_STR(path_safe(&a, "/a/b/c"), "a_b_c");
}

TEST(marathon_app, dots_in_an_id_lead_somewhere)
{
	HAS(normalise("{\"id\":\"/./not.point.less\",\"cmd\":\"a\"}", NULL), "\"id\":\"/not.point.less\"");
	HAS(normalise("{\"id\":\"/test/.\",\"cmd\":\"a\"}", NULL), "reserved keywords");
	HAS(normalise("{\"id\":\"/a/..\",\"cmd\":\"a\"}", NULL), "reserved keywords");
	HAS(normalise("{\"id\":\"/../someid\",\"cmd\":\"a\"}", NULL), "must not lead above the root");
	HAS(normalise("{\"id\":\"/restart/app\",\"cmd\":\"a\"}", NULL), "\"id\":\"/restart/app\"");      /* reserved at the end only */
}

TEST(marathon_app, a_single_instance_is_one_and_is_replaced_before_the_next_starts)
{
#define SINGLE(more) "{\"id\":\"x\",\"cmd\":\"a\",\"labels\":{\"MARATHON_SINGLE_INSTANCE_APP\":\"true\"}" more "}"
	HAS(normalise(SINGLE(",\"instances\":2"), NULL), "got 2, expected 1 or less");
	HAS(normalise(SINGLE(",\"upgradeStrategy\":{\"minimumHealthCapacity\":0.5,\"maximumOverCapacity\":0}"), NULL), "got 0.5, expected 0.0");
	HAS(normalise(SINGLE(",\"upgradeStrategy\":{\"minimumHealthCapacity\":0,\"maximumOverCapacity\":1}"), NULL), "got 1.0, expected 0.0");
	HAS(normalise(SINGLE(",\"instances\":0"), NULL), "\"instances\":0");
}

TEST(marathon_app, instances_with_volumes_of_their_own_behind_one_address_are_warned_of)
{
#define VOLUME(more) "{\"id\":\"x\",\"cmd\":\"a\",\"container\":{\"type\":\"MESOS\",\"volumes\":[" \
		     "{\"containerPath\":\"d\",\"mode\":\"RW\",\"persistent\":{\"size\":1}}]}," more "}"
	(void)normalise(VOLUME("\"instances\":2,\"portDefinitions\":[{\"port\":0,\"labels\":{\"VIP_0\":\"/db:1\"}}]"), NULL);
	HAS(warning, "each of the 2 instances has persistent volumes of its own, and /db:1 routes to any of them");
	(void)normalise(VOLUME("\"portDefinitions\":[{\"port\":0,\"labels\":{\"VIP_0\":\"/db:1\"}}]"), NULL);
	EQ_STR(warning, "");
	(void)normalise(VOLUME("\"instances\":2"), NULL);
	EQ_STR(warning, "");
}

TEST(marathon_app, old_and_new_container_forms_become_the_same)
{
	char *old = normalise("{\"id\":\"x\",\"container\":{\"docker\":{\"image\":\"i\",\"network\":\"HOST\"}},\"uris\":[]}", NULL);
	char *new = normalise("{\"id\":\"x\",\"container\":{\"type\":\"DOCKER\",\"docker\":{\"image\":\"i\"}},\"networks\":[{\"mode\":\"host\"}]}", NULL);
	EQ_STR(old, new);
}

TEST(marathon_app, networks_of_containers_in_old_and_new_words)
{
	char *old = normalise("{\"id\":\"x\",\"container\":{\"docker\":{\"image\":\"i\",\"network\":\"BRIDGE\","
			      "\"portMappings\":[{\"containerPort\":80}]}}}", NULL);
	char *new = normalise("{\"id\":\"x\",\"container\":{\"docker\":{\"image\":\"i\"},\"portMappings\":[{\"containerPort\":80,\"hostPort\":0}]},"
			      "\"networks\":[{\"mode\":\"container/bridge\"}]}", NULL);
	EQ_STR(old, new);
	HAS(normalise("{\"id\":\"x\",\"cmd\":\"a\",\"ipAddress\":{\"networkName\":\"dcos\"}}", NULL), "\"networks\":[{\"mode\":\"container\",\"name\":\"dcos\"}]");
	HAS(normalise("{\"id\":\"x\",\"cmd\":\"a\",\"networks\":[{\"mode\":\"container\",\"name\":\"a\"}],\"container\":{\"type\":\"MESOS\","
		      "\"portMappings\":[{\"networkNames\":[\"b\"]}]}}", NULL),
	    "{\"path\":\"/container/portMappings(0)/networkNames(0)\",\"errors\":[\"is not one of (a)\"]}");
}

TEST(marathon_app, what_cannot_be_run_is_refused_with_a_sentence)
{
	HAS(normalise("{\"id\":\"x\",\"cmd\":\"a\",\"check\":{\"http\":{\"scheme\":\"ftp\"}}}", NULL), "got ftp, expected one of: [HTTP, HTTPS]");
}

#define EXTERNAL(more) \
	"{\"id\":\"x\",\"cmd\":\"a\",\"container\":{\"type\":\"MESOS\",\"volumes\":[{\"containerPath\":\"d\",\"mode\":\"RW\",\"external\":{" more "}}]}"

TEST(marathon_app, an_external_volume_names_its_driver_and_has_one_user)
{
	const char *app = normalise(EXTERNAL("\"name\":\"v\",\"provider\":\"dvdi\",\"options\":{\"dvdi/driver\":\"rexray\"}") "}", NULL);
	HAS(app, "\"external\":{\"name\":\"v\",\"options\":{\"dvdi/driver\":\"rexray\"},\"provider\":\"dvdi\"}");
	HAS(app, "\"upgradeStrategy\":{\"maximumOverCapacity\":0,\"minimumHealthCapacity\":0.5}");
	HAS(normalise(EXTERNAL("\"name\":\"v\",\"provider\":\"dvdi\"") "}", NULL), "not defined");
	HAS(normalise(EXTERNAL("\"name\":\"v\",\"provider\":\"ceph\",\"options\":{\"ceph/x\":{}}") "}", NULL), "must be text");
	HAS(normalise(EXTERNAL("\"name\":\"v\",\"provider\":\"ceph\"") ",\"instances\":2}", NULL), "Number of instances is limited to 1");
	HAS(normalise(EXTERNAL("\"name\":\"v\",\"provider\":\"ceph\",\"shared\":true") ",\"instances\":2}", NULL), "\"instances\":2");
	HAS(normalise(EXTERNAL("\"name\":\"nas:/x\",\"provider\":\"nfs\"") ",\"instances\":2}", NULL), "\"instances\":2");
}

#define PORT_LABELS(labels) "{\"id\":\"x\",\"cmd\":\"a\",\"portDefinitions\":[{\"labels\":{" labels "}}]}"

TEST(marathon_app, invalid_values_of_a_ports_vip_labels_are_told)
{
	(void)normalise(PORT_LABELS("\"VIP_0\":\"/x\""), NULL);
	HAS(warning, "label VIP_0 of port 0 has no effect: '/x' is not a name or address with a port");
	(void)normalise(PORT_LABELS("\"VIP_WEIGHT\":\"200\""), NULL);
	HAS(warning, "'200' is not a whole number from 0 to 100");
	(void)normalise(PORT_LABELS("\"VIP_BALANCE\":\"roundrobin\""), NULL);
	HAS(warning, "is not random, source or leastconn");
	(void)normalise(PORT_LABELS("\"VIP_0\":\"fd01:c::2:80\",\"VIP_WEIGHT\":\"0\",\"VIP_LOCALITY\":\"zone\""), NULL);
	EQ_STR(warning, "");
}

TEST(marathon_app, labels_for_virtual_ips_that_change_nothing_are_told)
{
	(void)normalise("{\"id\":\"x\",\"cmd\":\"a\",\"labels\":{\"VIP_0\":\"/x:80\"}}", NULL);
	EQ_STR(warning, "label VIP_0 has no effect on an app: it belongs to a port, among the labels of its portDefinitions");
	(void)normalise("{\"id\":\"x\",\"cmd\":\"a\",\"portDefinitions\":[{\"port\":0}],\"labels\":{\"vip_port1\":\"tcp://1.2.3.4:80\"}}", NULL);
	EQ_STR(warning, "label vip_port1 has no effect: there is no port 1, the app has 1");
	(void)normalise("{\"id\":\"x\",\"cmd\":\"a\",\"portDefinitions\":[{\"port\":0}],\"labels\":{\"vip_port0\":\"tcp://1.2.3.4:80\"}}", NULL);
	EQ_STR(warning, "");
}

#define SECRETS "{\"id\":\"x\",\"cmd\":\"a\",\"secrets\":{\"s\":{\"source\":\"x/s\"}},"
TEST(marathon_app, what_names_a_secret_names_one_of_the_app)
{
	HAS(normalise(SECRETS "\"env\":{\"A\":{\"secret\":\"t\"}}}", NULL),
	    "{\"path\":\"/env/A/secret\",\"errors\":[\"references an undefined secret\"]}");
	HAS(normalise(SECRETS "\"container\":{\"type\":\"MESOS\",\"volumes\":[{\"containerPath\":\"p\",\"secret\":\"t\"}]}}", NULL),
	    "{\"path\":\"/container/volumes(0)\",\"errors\":[\"volume.secret must refer to an existing secret\"]}");
	HAS(normalise(SECRETS "\"container\":{\"type\":\"MESOS\",\"docker\":{\"image\":\"i\",\"pullConfig\":{\"secret\":\"t\"}}}}", NULL),
	    "{\"path\":\"/container/docker/pullConfig\",\"errors\":[\"pullConfig.secret must refer to an existing secret\"]}");
	HAS(normalise(SECRETS "\"container\":{\"docker\":{\"image\":\"i\",\"pullConfig\":{\"secret\":\"s\"}}}}", NULL),
	    "\"pullConfig\":{\"secret\":\"s\"}");
	HAS(normalise("{\"id\":\"x\",\"cmd\":\"a\",\"secrets\":{\"s\":{\"source\":\"\"}}}", NULL), "must not be empty");
	HAS(normalise(SECRETS "\"env\":{\"A\":{\"secret\":\"s\"}},\"container\":{\"type\":\"MESOS\",\"docker\":{\"image\":\"i\","
		      "\"pullConfig\":{\"secret\":\"s\"}},\"volumes\":[{\"containerPath\":\"p\",\"secret\":\"s\"}]}}", NULL),
	    "\"volumes\":[{\"containerPath\":\"p\",\"secret\":\"s\"}]");
}

TEST(marathon_app, uris_become_fetch_and_only_archives_are_extracted)
{
	HAS(normalise("{\"id\":\"x\",\"cmd\":\"a\",\"uris\":[\"http://h/f.tgz\",\"file:///etc/g\"]}", NULL),
	    "\"fetch\":[{\"cache\":false,\"executable\":false,\"extract\":true,\"uri\":\"http://h/f.tgz\"},"
	    "{\"cache\":false,\"executable\":false,\"extract\":false,\"uri\":\"file:///etc/g\"}]");
	HAS(normalise("{\"id\":\"x\",\"cmd\":\"a\",\"uris\":[\"http://h/f.zip?sig=1\"]}", NULL),
	    "\"extract\":true");
	HAS(normalise("{\"id\":\"x\",\"cmd\":\"a\",\"uris\":[\"http://h/f.sh?sig=1\"]}", NULL),
	    "\"extract\":false");
	HAS(normalise("{\"id\":\"x\",\"cmd\":\"a\",\"uris\":[\"/f\"],\"fetch\":[{\"uri\":\"/g\"}]}", NULL), "may not be set in conjunction with fetch");
	HAS(normalise("{\"id\":\"x\",\"cmd\":\"a\",\"fetch\":[{\"uri\":\"http://h/a b\"}]}", NULL), "URI has invalid syntax.");
}

TEST(marathon_app, health_checks_get_a_port_and_are_checked)
{
	HAS(normalise("{\"id\":\"x\",\"cmd\":\"a\",\"healthChecks\":[{\"path\":\"/up\"}]}", NULL),
	    "\"healthChecks\":[{\"gracePeriodSeconds\":300,\"intervalSeconds\":60,\"ipProtocol\":\"IPv4\",\"maxConsecutiveFailures\":3,\"path\":\"/up\","
	    "\"portIndex\":0,\"protocol\":\"HTTP\",\"timeoutSeconds\":20}]");
	HAS(normalise("{\"id\":\"x\",\"cmd\":\"a\",\"healthChecks\":[{\"portIndex\":1}]}", NULL), "Health check port indices must address an element");
	HAS(normalise("{\"id\":\"x\",\"cmd\":\"a\",\"healthChecks\":[{\"protocol\":\"COMMAND\"}]}", NULL), "\"/healthChecks(0)/command\"");
	HAS(normalise("{\"id\":\"x\",\"cmd\":\"a\",\"healthChecks\":[{\"protocol\":\"MESOS_TCP\"},{\"protocol\":\"MESOS_HTTP\"}]}", NULL),
	    "AppDefinition can contain at most one Mesos health check");
	HAS(normalise("{\"id\":\"x\",\"cmd\":\"a\",\"healthChecks\":[{\"ipProtocol\":\"IPv6\"}]}", NULL), "IPv6 can only be used");
}

TEST(marathon_app, readiness_needs_a_named_port_and_a_short_timeout)
{
	HAS(normalise("{\"id\":\"x\",\"cmd\":\"a\",\"readinessChecks\":[{}]}", NULL), "No port definition reference for portName http-api");
	HAS(normalise("{\"id\":\"x\",\"cmd\":\"a\",\"portDefinitions\":[{\"name\":\"http-api\"}],\"readinessChecks\":[{\"timeoutSeconds\":30}]}", NULL),
	    "got 30, expected less than 30");
	HAS(normalise("{\"id\":\"x\",\"cmd\":\"a\",\"portDefinitions\":[{\"name\":\"http-api\"}],\"readinessChecks\":[{}]}", NULL),
	    "\"httpStatusCodesForReady\":[200]");
	HAS(normalise("{\"id\":\"x\",\"cmd\":\"a\",\"check\":{\"tcp\":{},\"http\":{}}}", NULL), "Only one of http, tcp, or command may be specified");
}

TEST(marathon_app, constraints_are_checked)
{
	HAS(normalise("{\"id\":\"x\",\"cmd\":\"a\",\"constraints\":[[\"hostname\"]]}", NULL), "Each constraint must have either 2 or 3 fields");
	HAS(normalise("{\"id\":\"x\",\"cmd\":\"a\",\"constraints\":[[\"hostname\",\"NEAR\"]]}", NULL), "operator must be one of the following");
	HAS(normalise("{\"id\":\"x\",\"cmd\":\"a\",\"constraints\":[[\"hostname\",\"LIKE\",\"a(\"]]}", NULL), "is not a valid regular expression");
	HAS(normalise("{\"id\":\"x\",\"cmd\":\"a\",\"constraints\":[[\"hostname\",\"LIKE\",\"((a{200}){200}){200}\"]]}", NULL),
	    "is not a valid regular expression");
	HAS(normalise("{\"id\":\"x\",\"cmd\":\"a\",\"constraints\":[[\"hostname\",\"LIKE\",\"10\\\\.0\\\\.(1|2)\\\\..*\"]]}", NULL), "\"LIKE\"");
}

TEST(marathon_app, a_role_is_one_of_those_its_group_allows)
{
	HAS(normalise("{\"id\":\"x\",\"cmd\":\"a\",\"role\":\"prod\"}", NULL), "\"/role\",\"errors\":[\"got prod, expected one of: [slave_public, dev]\"");
	HAS(normalise("{\"id\":\"x\",\"cmd\":\"a\",\"acceptedResourceRoles\":[\"dev\"]}", NULL), "acceptedResourceRoles can only contain * and slave_public");
	HAS(normalise("{\"id\":\"x\",\"cmd\":\"a\",\"role\":\"dev\",\"acceptedResourceRoles\":[\"*\",\"dev\"]}", NULL), "\"role\":\"dev\"");
	HAS(normalise("{\"role\":\"dev\"}", normalise("{\"id\":\"x\",\"cmd\":\"a\",\"acceptedResourceRoles\":[\"slave_public\"]}", NULL)),
	    "acceptedResourceRoles can only contain * and dev");
}

/* What a change of `before` by the members `more` is answered. */
static char *resident_update(const char *more)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_JSON yyjson_doc *before = NULL;
	AUTO_JSON yyjson_doc *after = NULL;
	struct faults f = { .arena = &a };
	struct buf out = BUF_INIT;
	yyjson_mut_doc *m = yyjson_mut_doc_new(NULL);
	char *stored = normalise("{\"id\":\"x\",\"cmd\":\"a\",\"container\":{\"type\":\"MESOS\",\"volumes\":[{\"containerPath\":\"d\",\"mode\":\"RW\","
				 "\"persistent\":{\"size\":1}}]}}", NULL);
	char *changed = normalise(more, stored);
	EQ_INT(json_parse(stored, strlen(stored), &before, NULL) + json_parse(changed, strlen(changed), &after, NULL), 0);
	app_check_resident_update(yyjson_val_mut_copy(m, yyjson_doc_get_root(before)), yyjson_val_mut_copy(m, yyjson_doc_get_root(after)), &roles, &f);
	faults_write(&f, &out);
	yyjson_mut_doc_free(m);
	return buf_take(&out);
}

TEST(marathon_app, a_resident_app_changes_its_role_by_force_only)
{
	AUTO_FREE char *refused = resident_update("{\"role\":\"dev\"}");
	HAS(refused, "continue to run under the previous role, slave_public. Only new instances will be allocated with the new role, dev.");
	roles.force = true;
	AUTO_FREE char *forced = resident_update("{\"role\":\"dev\"}");
	HAS(forced, "\"details\":[]");
}

TEST(marathon_app, a_resident_app_keeps_its_persistent_volumes_and_changes_all_else)
{
#define VOLUMES(size, more) "{\"container\":{\"type\":\"MESOS\",\"volumes\":[{\"containerPath\":\"d\",\"mode\":\"RW\"," \
	"\"persistent\":{\"size\":" size "}}" more "]}}"
	AUTO_FREE char *another = resident_update(VOLUMES("1", ",{\"containerPath\":\"/h\",\"hostPath\":\"/h\",\"mode\":\"RO\"}"));
	AUTO_FREE char *larger = resident_update(VOLUMES("2", ""));
	AUTO_FREE char *more = resident_update("{\"cpus\":2,\"mem\":64,\"portDefinitions\":[{\"port\":0},{\"port\":0}]}");
	AUTO_FREE char *second = resident_update(VOLUMES("1", ",{\"containerPath\":\"e\",\"mode\":\"RW\",\"persistent\":{\"size\":1}}"));
	AUTO_FREE char *none = resident_update("{\"container\":{\"type\":\"MESOS\",\"volumes\":[]}}");
	HAS(another, "\"details\":[]");
	HAS(larger, "\"details\":[]");
	HAS(more, "\"details\":[]");
	HAS(second, "Persistent volumes can not be changed!");
	HAS(none, "Persistent volumes can not be changed!");
}

TEST(marathon_app, update_replaces_what_it_names_and_keeps_the_rest)
{
	char *stored = normalise("{\"id\":\"x\",\"cmd\":\"a\",\"env\":{\"A\":\"1\",\"B\":\"2\"},\"labels\":{\"l\":\"v\"}}", NULL);
	char *updated = normalise("{\"instances\":3,\"env\":{\"C\":\"3\"},\"cpus\":null}", stored);
	HAS(updated, "\"instances\":3");
	HAS(updated, "\"env\":{\"C\":\"3\"}");
	HAS(updated, "\"labels\":{\"l\":\"v\"}");
	HAS(updated, "\"cmd\":\"a\"");
	EQ_STR(normalise("{}", stored), stored);
	HAS(normalise("{\"args\":[\"b\"]}", stored), "\"args\":[\"b\"]");
	TRUE(!strstr(normalise("{\"env\":{}}", stored), "\"env\""));
}

TEST(marathon_app, an_empty_cmd_or_args_clears_only_itself)
{
	char *stored = normalise("{\"id\":\"x\",\"cmd\":\"a\",\"container\":{\"docker\":{\"image\":\"i\"}}}", NULL);
	EQ_STR(normalise("{\"args\":[]}", stored), stored);
	TRUE(!strstr(normalise("{\"cmd\":\"\"}", stored), "\"cmd\""));
	TRUE(!strstr(normalise("{\"cmd\":\"\",\"container\":{\"docker\":{\"image\":\"j\"}}}", stored), "\"cmd\""));
	stored = normalise("{\"id\":\"x\",\"args\":[\"b\"]}", NULL);
	EQ_STR(normalise("{\"cmd\":\"\"}", stored), stored);
	HAS(normalise("{\"id\":\"x\",\"args\":[]}", NULL), "must either contain one of");
}

TEST(marathon_app, a_health_command_without_its_protocol_is_warned_of)
{
	(void)normalise("{\"id\":\"x\",\"cmd\":\"a\",\"healthChecks\":[{\"command\":{\"value\":\"true\"}}]}", NULL);
	HAS(warning, "healthChecks[0].command has no effect with the protocol HTTP");
}

/* A Docker app with these members in docker, container and around them. */
#define DOCKER(docker, container, more) "{\"id\":\"x\",\"container\":{\"docker\":{\"image\":\"i\"" docker "}" container "}" more "}"
#define CMD(more) "{\"id\":\"x\",\"cmd\":\"a\"" more "}"

TEST(marathon_app, what_marathon_takes_is_taken)
{
	static const struct { const char *app, *becomes; } rows[] = {
		/* Exports of Marathon ≤ 1.4 have their ports twice, DC/OS' tutorials the other network's. */
		{ CMD(",\"ports\":[80,0],\"portDefinitions\":[{\"port\":80,\"name\":\"w\"},{\"port\":0}]"), "\"name\":\"w\",\"port\":80" },
		{ DOCKER(",\"network\":\"BRIDGE\",\"portMappings\":[{\"containerPort\":80}]", "", ",\"ports\":[10001]"), "\"containerPort\":80" },
		{ DOCKER(",\"network\":\"BRIDGE\"", "", ",\"portDefinitions\":[{\"port\":1},{\"port\":2}]"), "\"name\":\"default\",\"protocol\":\"tcp\",\"servicePort\":0},{" },
		{ DOCKER("", ",\"portMappings\":[{\"containerPort\":80}]", ",\"networks\":[{\"mode\":\"host\"}]"), "\"portDefinitions\":[{" },
		{ DOCKER(",\"network\":\"HOST\"", "", ",\"networks\":[],\"portDefinitions\":[]"), "\"portDefinitions\":[]" },
		/* Networks without a name */
		{ CMD(",\"networks\":[{\"mode\":\"container\"}]"), "\"networks\":[{\"mode\":\"container\",\"name\":\"dcos\"}]" },
		{ DOCKER(",\"network\":\"USER\"", "", ""), "\"name\":\"dcos\"" },
		/* Names of variables */
		{ CMD(",\"env\":{\"spring.profiles.active\":\"p\",\"some-key\":\"1\",\"1st\":\"2\"}"), "\"spring.profiles.active\":\"p\"" },
		/* Letter case */
		{ DOCKER(",\"network\":\"bridge\",\"portMappings\":[{\"protocol\":\"TCP\"}]", ",\"type\":\"docker\"", ""), "\"protocol\":\"tcp\"" },
		{ CMD(",\"constraints\":[[\"hostname\",\"unique\"],[\"rack\",\"Group_By\",\"2\"]]"), "[\"rack\",\"GROUP_BY\",\"2\"]" },
		{ CMD(",\"healthChecks\":[{\"protocol\":\"mesos_http\"}],\"killSelection\":\"oldest_first\""), "\"protocol\":\"MESOS_HTTP\"" },
		/* Keys given twice */
		{ CMD(",\"cmd\":\"b\",\"env\":{\"A\":\"1\",\"A\":\"2\"}"), "\"cmd\":\"b\"" },
		{ CMD(",\"env\":{\"A\":\"1\",\"B\":\"\",\"C\":\"\",\"D\":\"\",\"E\":\"\",\"F\":\"\",\"G\":\"\",\"H\":\"\",\"A\":\"2\"}"), "\"H\":\"\",\"A\":\"2\"}" },
		/* What user interfaces leave behind */
		{ DOCKER("", "", ",\"cmd\":\"\",\"args\":[\"a\"]"), "\"args\":[\"a\"]" },
		{ CMD(",\"args\":[]"), "\"cmd\":\"a\"" },
		{ CMD(",\"instances\":3,\"labels\":{\"MARATHON_SINGLE_INSTANCE_APP\":\"false\"}"), "\"instances\":3" },
		{ CMD(",\"labels\":{\"MARATHON_SINGLE_INSTANCE_APP\":\"true\"}"), "\"maximumOverCapacity\":0,\"minimumHealthCapacity\":0" },
		/* Several commands as checks, Java's regular expressions */
		{ CMD(",\"healthChecks\":[{\"protocol\":\"COMMAND\",\"command\":{\"value\":\"a\"}},{\"protocol\":\"COMMAND\",\"command\":{\"value\":\"b\"}}]"), "\"value\":\"b\"" },
		{ CMD(",\"constraints\":[[\"hostname\",\"LIKE\",\"node-\\\\d+?(?:\\\\.a|b)\"]]"), "\"LIKE\"" },
		/* Docker's parameters that change nothing */
		{ DOCKER(",\"parameters\":[{\"key\":\"restart\",\"value\":\"always\"},{\"key\":\"name\",\"value\":\"n\"}]", "", ""), "\"key\":\"restart\"" },
	};
	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		HAS(normalise(rows[i].app, NULL), rows[i].becomes);
}

TEST(marathon_app, what_marathon_takes_and_has_no_use_here_is_taken_with_a_warning)
{
#define PARAMETER(text) DOCKER(",\"parameters\":[" text "]", "", "")
#define WITH_VOLUME(text) DOCKER("", ",\"volumes\":[{\"containerPath\":\"d\",\"mode\":\"RW\"," text "}]", "")
	static const struct { const char *app, *warns; } rows[] = {
		{ PARAMETER("{\"key\":\"volumes-from\",\"value\":\"a\"}"),
		  "will fail to start: docker parameter 'volumes-from' is not supported" },
		{ PARAMETER("{\"key\":\"lxc-conf\",\"value\":\"a\"}"),
		  "will fail to start: docker parameter 'lxc-conf' is not known" },
		{ PARAMETER("{\"key\":\"ulimit\",\"value\":\"a\"}"),
		  "will fail to start: docker parameter 'ulimit' expects" },
		{ WITH_VOLUME("\"external\":{\"provider\":\"csi\",\"name\":\"v\",\"options\":{\"pluginName\":\"p\","
			      "\"capability\":{\"accessType\":\"mount\",\"mountFlags\":[\"a\"]}}}"),
		  "will fail to start: agents have no CSI plugins" },
		{ WITH_VOLUME("\"external\":{\"provider\":\"dvdi\",\"name\":\"v\",\"options\":{\"dvdi/driver\":\"nfs\"}}"),
		  "will fail to start: an NFS volume is named SERVER:/PATH" },
		{ WITH_VOLUME("\"external\":{\"provider\":\"dvdi\",\"name\":\"v\",\"options\":{\"dvdi/driver\":\"d\",\"a/b\":\"1\"}}"),
		  "option a/b has no effect" },
		{ DOCKER("", ",\"linuxInfo\":{\"ipcInfo\":{\"mode\":\"PRIVATE\"}}", ""),
		  "linuxInfo has no effect with the type DOCKER" },
		{ CMD(",\"container\":{\"type\":\"MESOS\",\"linuxInfo\":{\"ipcInfo\":{\"mode\":\"SHARE_PARENT\"}}}"),
		  "SHARE_PARENT has no effect" },
		{ CMD(",\"storeUrls\":[\"http://h/a\"]"),
		  "storeUrls has no effect" },
		{ WITH_VOLUME("\"hostPath\":\"\",\"persistent\":{\"size\":1}"), "" },
		{ WITH_VOLUME("\"hostPath\":\"/a\",\"persistent\":{},\"secret\":\"\""), "" },
		{ CMD(",\"uris\":[\"\",\"\"],\"user\":\"\""), "" },
		{ CMD(",\"constraints\":[[\"a\",\"LIKE\",\"\"],[\"a\",\"IS\"]]"), "" },
		{ CMD(",\"healthChecks\":[{\"protocol\":\"COMMAND\",\"command\":{\"value\":\"\"}}]"), "" },
	};
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		const char *got = normalise(rows[i].app, NULL);
		HAS(got, "\"backoffFactor\"");
		TRUE(!strstr(got, "\"user\"") && !strstr(got, "\"fetch\""));
		HAS(warning, rows[i].warns);
	}
}

TEST(marathon_app, what_marathon_refuses_of_networks_is_refused)
{
#define MESOS(docker) CMD(",\"container\":{\"type\":\"MESOS\",\"docker\":{\"image\":\"i\"" docker "}}")
	static const struct { const char *app, *says; } rows[] = {
		{ MESOS(",\"parameters\":[],\"portMappings\":null"), "\"image\":\"i\"" },
		{ CMD(",\"fetch\":[{\"uri\":\"/a\",\"outputFile\":\"b\"}]"), "\"destPath\":\"b\"" },
		{ CMD(",\"ipAddress\":{},\"ports\":[0]"), "cannot specify both an IP address and port" },
		{ CMD(",\"ipAddress\":{},\"portDefinitions\":[{}]"), "cannot specify both an IP address and port" },
		{ CMD(",\"ipAddress\":{\"discovery\":{\"ports\":[{\"number\":80,\"name\":\"w\"}]}},\"ports\":[]"), "\"containerPort\":80" },
		{ DOCKER(",\"network\":\"USER\"", "", ",\"ipAddress\":{\"discovery\":{\"ports\":[]}}"), "\"mode\":\"container\"" },
	};
	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		HAS(normalise(rows[i].app, NULL), rows[i].says);
}

#define DISK ",\"container\":{\"type\":\"MESOS\",\"volumes\":[{\"containerPath\":\"d\",\"mode\":\"RW\",\"persistent\":{\"size\":1}}]}"

#define NAMED_PORT "{\"ports\":[{\"number\":80,\"name\":\"w\"}]}"

TEST(marathon_app, what_the_first_release_took_is_taken_although_marathon_refuses_it)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	static const struct { const char *app, *becomes, *warns; } rows[] = {
		{ MESOS(",\"network\":\"BRIDGE\""), "\"mode\":\"container/bridge\"", "" },
		{ MESOS(",\"network\":\"BRIDGE\",\"portMappings\":[{\"containerPort\":80}]"),
		  "\"containerPort\":80", "" },
		{ MESOS(",\"parameters\":[{\"key\":\"label\",\"value\":\"a=b\"}]"), "\"a=b\"",
		  "parameters have no effect" },
		{ DOCKER(",\"network\":\"USER\"", "", ",\"ipAddress\":{\"discovery\":" NAMED_PORT "}"),
		  "\"mode\":\"container\"", "discovery has no effect" },
		{ CMD(DISK ",\"upgradeStrategy\":{\"maximumOverCapacity\":1}"), "\"persistent\"",
		  "maximumOverCapacity has no effect" },
		{ CMD(",\"networks\":[{\"name\":\"My.Net\"}]"), "\"name\":\"My.Net\"", "" },
		{ CMD(",\"dependencies\":[\"/Old_DB\"]"), "[\"/Old_DB\"]", "" },
		{ CMD(",\"fetch\":[{\"uri\":\"/a\",\"destPath\":\"\"}]"), "\"uri\":\"/a\"", "" },
		{ CMD(",\"check\":{\"http\":{\"path\":\"\"}}"), "\"path\":\"\"", "" },
		{ CMD(",\"constraints\":[[\"a\",\"LIKE\",\"n[[:digit:]x]+\"]]"), "[:digit:]", "" },
	};
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		const char *got = normalise(rows[i].app, NULL);
		HAS(got, "\"backoffFactor\"");
		HAS(got, rows[i].becomes);
		HAS(warning, rows[i].warns);
	}
	/* A signed URL has a long query. */
	HAS(normalise(arena_printf(&a, CMD(",\"uris\":[\"http://h/f?%02000d\"]"), 0), NULL),
	    "\"uri\":\"http://h/f?000");
}

TEST(marathon_app, a_volume_for_a_place_of_an_image_is_a_directory_and_a_mount_of_it)
{
	const char *got = normalise("{\"id\":\"/db\",\"container\":{\"type\":\"MESOS\",\"docker\":{\"image\":\"postgres\"},\"volumes\":["
				    "{\"containerPath\":\"/var/lib/db/\",\"mode\":\"RW\",\"persistent\":{\"size\":100}}]}}", NULL);
	HAS(got, "{\"containerPath\":\"var-lib-db\",\"mode\":\"RW\",\"persistent\":{");
	HAS(got, "{\"containerPath\":\"/var/lib/db/\",\"hostPath\":\"var-lib-db\",\"mode\":\"RW\"}");
}

TEST(marathon_app, limits_are_numbers_or_unlimited)
{
	HAS(normalise("{\"id\":\"/a\",\"cmd\":\"x\",\"mem\":32,\"resourceLimits\":{\"mem\":64,\"cpus\":\"unlimited\"}}", NULL),
	    "\"resourceLimits\":{\"cpus\":\"unlimited\",\"mem\":64}");
}

TEST(marathon_app, residency_follows_from_volumes)
{
	TRUE(!strstr(normalise(CMD(",\"residency\":{\"taskLostBehavior\":\"WAIT_FOREVER\"}"), NULL), "residency"));
	HAS(normalise(CMD(",\"residency\":{}"), NULL), "\"maximumOverCapacity\":1");
	HAS(normalise(CMD(DISK), NULL), "\"unreachableStrategy\":\"disabled\"");
}

/* What our expressions take and Java refuses, or understands in another way; each was compared with java.util.regex. */
TEST(marathon_app, patterns_that_java_reads_otherwise_are_refused)
{
	static const char *const bad[] = { "a{", "{1}", "a{x}", "a?{2}", "a|{2}", "({2})", "[[:alpha:][b]]", "[a[b]]", "[a-z&&b]", "(?P<n>a)" };
	static const char *const good[] = { "a{2}", "a{2,}b", "(ab){1,2}", "[]a]", "[^]a&]", "a\\{", "[\\[a]", "[{}]", "(?<n>a)", "a}" };
	struct err e;
	for (size_t i = 0; i < ARRAY_LEN(bad); i++)
		if (like_check(bad[i], &e) == 0)
			FAIL("%s", bad[i]);
	for (size_t i = 0; i < ARRAY_LEN(good); i++)
		if (like_check(good[i], &e) != 0)
			FAIL("%s: %s", good[i], e.text);
}

TEST(marathon_app, different_ports_in_both_members_are_refused)
{
	HAS(normalise(CMD(",\"ports\":[80],\"portDefinitions\":[{\"port\":81}]"), NULL), "cannot specify both ports and port definitions");
	HAS(normalise(CMD(",\"ports\":[80],\"portDefinitions\":[{\"port\":80},{\"port\":0}]"), NULL), "cannot specify both ports and port definitions");
}

TEST(marathon_app, unknown_members_are_named_with_the_nearest_known)
{
	static const struct { const char *more, *says; } rows[] = {
		{ ",\"instance\":3", "instance is not a known field and was ignored; did you mean instances?" },
		{ ",\"healthcheck\":[]", "healthcheck is not a known field and was ignored; did you mean healthChecks?" },
		{ ",\"image\":\"i\"", "image is not a known field and was ignored; did you mean container.docker.image?" },
		{ ",\"portDefinitions\":[{},{\"prot\":1}]", "portDefinitions[1].prot is not a known field and was ignored; did you mean port?" },
		{ ",\"something\":1", "something is not a known field and was ignored" },
		{ ",\"//\":\"why\",\"_comment\":1,\"tasksRunning\":1,\"version\":\"\",\"uris\":[]", "" },
	};
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		AUTO_FREE char *app = xasprintf(CMD("%s"), rows[i].more);
		(void)normalise(app, NULL);
		EQ_STR(warning, rows[i].says);
	}
	(void)normalise(DOCKER(",\"parameters\":[{\"key\":\"name\",\"value\":\"n\"}]", "", ""), NULL);
	EQ_STR(warning, "docker parameter 'name' has no effect: containers are named after their tasks");
	(void)normalise(DOCKER(",\"parameters\":[{\"key\":\"userns\",\"value\":\"private\"},{\"key\":\"cap-add\",\"value\":\"NET_ADMIN\"}]", "", ""), NULL);
	HAS(warning, "its tasks will fail to start: userns=private");
}

TEST(marathon_app, long_lists_are_refused_at_once)
{
	AUTO_BUF struct buf app = BUF_INIT;
	buf_puts(&app, "{\"id\":\"x\",\"cmd\":\"a\",\"ports\":[");
	for (int i = 0; i < LIMIT_APP_ELEMENTS; i++)
		buf_puts(&app, "0,");
	size_t len = app.len;
	app.len--;
	buf_puts(&app, "]}");
	HAS(normalise(buf_cstr(&app), NULL), "\"id\":\"/x\"");
	app.len = len - 1;
	buf_puts(&app, ",0]}");
	HAS(normalise(buf_cstr(&app), NULL), "/x: ports: must not have more than 10000 elements");
}

TEST(marathon_app, uuids_of_one_moment_differ_and_are_version_1)
{
	struct rnd r;
	struct uuid1 u;
	char a[37], b[37];
	rnd_seed(&r, 1);
	uuid1_init(&u, &r);
	uuid1_next(&u, 1475229600000000, a);
	uuid1_next(&u, 1475229600000000, b);
	TRUE(strcmp(a, b) != 0);
	EQ_INT(strlen(a), 36);
	EQ_INT(a[14], '1');
}

TEST(marathon_app, a_definition_that_needs_too_much_memory_is_refused_with_the_limit)
{
	struct arena a;
	struct faults f = { .arena = &a };
	AUTO_BUF struct buf out = BUF_INIT;
	arena_init(&a, MIB);
	yyjson_mut_doc *m = yyjson_mut_doc_new(NULL);
	yyjson_mut_val *app = yyjson_mut_obj(m);
	(void)yyjson_mut_obj_add_str(m, app, "id", "/x");
	(void)arena_alloc(&a, 2 * MIB);
	TRUE(!app_read(m, app, "/", &f));
	faults_write(&f, &out);
	HAS(buf_cstr(&out), "needs more memory than the 1 MiB that a request may use");
	yyjson_mut_doc_free(m);
	arena_fini(&a);
}
