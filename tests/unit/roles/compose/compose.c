/* SPDX-License-Identifier: Apache-2.0 */
/* Compose files, from their text to their apps. Expected JSON is written with ' for ". */
#include <sys/stat.h>

#include "net/limits.h"
#include "net/yaml_dom.h"
#include "roles/compose/load/load.h"
#include "roles/compose/load/model.h"
#include "roles/compose/translate/translate.h"
#include "tests/lib/test.h"

/* `files` is names and texts in turn, relative to /p. */
static int fake_read(void *files, struct arena *a UNUSED, const char *path, struct str *out,
		     struct err *e)
{
	for (const char **f = files; *f; f += 2) {
		*out = str_of(f[1]);
		if (cstr_starts(path, "/p/") && cstr_eq(f[0], path + 3))
			return 0;
	}
	return err_set(e, E_NOTFOUND, "no %s", path);
}

static int fake_list(void *files, struct arena *a, const char *path, struct compose_entry **out,
		     struct err *e)
{
	*out = arena_new(a, struct compose_entry);
	**out = (struct compose_entry){ .path = "", .mode = S_IFREG | 0755, .mine = true };
	return fake_read(files, a, path, &(*out)->content, e);
}

#define LOAD(...)                                                                                  \
	AUTO_COMPOSE struct compose c;                                                             \
	const char *files[] = { "compose.yaml", __VA_ARGS__, NULL };                               \
	compose_init(&c, &(struct compose_disk){ fake_read, fake_list, files }, "/p");             \
	(void)compose_load(&c, &(struct compose_request){ 0 })
#define SERVICE(keys) "services:\n  a: {image: i, " keys "}\n"

static const char *at(const struct dom *t, const char *path)
{
	AUTO_BUF struct buf out = BUF_INIT;
	if (!dom_at(t, path))
		return "absent";
	dom_write_json(dom_at(t, path), &out);
	char *text = arena_strdup(t->arena, buf_cstr(&out));
	for (char *p = text; (p = strchr(p, '"'));)
		*p = '\'';
	return text;
}

static const struct dom *apps_beside(struct compose *c, const char *running)
{
	struct compose_target to = { .group = "/p" };
	EQ_INT(json_parse_in(&c->arena, str_of(running), &to.apps, NULL), 0);
	return c->failed ? NULL : dom_first(dom_find(compose_translate(c, &to), "apps"));
}

static void becomes(const char *file, const char *path, const char *part)
{
	LOAD(file, ".env", "PW=s3", "conf", "text");
	const struct dom *app = apps_beside(&c, "[]");
	HAS(app ? at(app, path) : at(c.notes, ""), part);
}

static void refused(const char *file, const char *part)
{
	LOAD(file);
	FALSE(apps_beside(&c, "[]"));
	HAS(at(c.notes, ""), part);
}

TEST(compose, the_url_of_a_package_replaces_a_variable)
{
	const char *file = SERVICE("environment: {URL: local}, x-dcos: {packages: {URL: db}}");
	becomes(file, "env.URL.secret", "'url-URL'");
	becomes(file, "secrets.url-URL.source", "/db-url'");
	refused(SERVICE("x-dcos: {packages: {URL: ../bank/db}}"), "URL names no package");
	refused(SERVICE("x-dcos: {packages: [db]}"), "db names no package");
}

TEST(compose, scalars_and_merge_keys_are_read_as_by_docker)
{
	LOAD("x-a: &a {A: 0, Z: z}\n" SERVICE(
		"environment: {A: yes, <<: *a, B: 1.10, C: 022, D: True, E: 22:22}"));
	EQ_STR(at(c.model, "services.a.environment"),
	       "{'A':'yes','B':'1.1','C':'18','D':'true','E':'22:22','Z':'z'}");
}

TEST(compose, variables_have_defaults_that_nest)
{
	const char *file = SERVICE("command: ['${E:-${U:-$V}}', '${E-x}', '${V:+y}', $$V, $1]");
	LOAD(file, ".env", "E=\nV=v");
	EQ_STR(at(c.model, "services.a.command"), "['v','','y','$V','$1']");
}

TEST(compose, files_from_windows_give_the_same_result)
{
	LOAD("\xef\xbb\xbfservices:\r\n  a:\r\n    image: i\r\n    env_file: .\\e\r\n", "e",
	     "\357\273\277export A=a#b #c\r\nB=\"$A\r\n\\t\"\r\nC='$A'\r\n");
	EQ_STR(at(c.model, "services.a.environment"), "{'A':'a#b','B':'a#b\\n\\t','C':'$A'}");
}

TEST(compose, an_override_merges_adds_replaces_and_resets)
{
	LOAD(SERVICE("environment: [A=1, B=1], command: x, dns: a, expose: [1], cap_add: [A], "
		     "volumes: [/a:/t]"),
	     "compose.override.yaml",
	     SERVICE("environment: {B: 2}, command: y, dns: [b, a], expose: !reset [], cap_add: "
		     "!override [B], volumes: [/b:/t]"));
	HAS(at(c.model, "services.a"),
	    "'environment':{'A':'1','B':'2'},'command':['y'],'dns':['a','b'],'cap_add':['B'],'"
	    "volumes':[{'type':'bind','source':'/b','target':'/t','bind':{}}]");
}

TEST(compose, extended_and_included_files_have_their_own_directory)
{
	const char *file = "include: [d/i.yaml]\n" SERVICE("extends: {file: d/i.yaml, service: b}");
	LOAD(file, "d/i.yaml",
	     "services: {b: {build: ., environment: [V]}, off: {image: i, profiles: [x]}}",
	     "d/.env", "V=v");
	EQ_STR(at(c.model, "services.a.build.context"), "'/p/d'");
	EQ_STR(at(c.model, "services.a.environment.V"), "null");
	EQ_STR(at(c.model, "services.b.environment.V"), "'v'");
	EQ_STR(at(c.model, "services.off"), "absent");
}

static void print_config(const char *file, struct buf *out)
{
	LOAD(file);
	FALSE(c.failed);
	yaml_dom_write(compose_model_printable(&c), out);
}

TEST(compose, what_config_prints_can_be_read_again)
{
	AUTO_BUF struct buf first = BUF_INIT, second = BUF_INIT;
	print_config(
		SERVICE("command: [$$A, 'a: b', '010', 'null', \"x\\ny\"], ports: ['1-2:3-4/udp']"),
		&first);
	print_config(buf_cstr(&first), &second);
	EQ_STR(buf_cstr(&second), buf_cstr(&first));
}

TEST(compose, faults_are_named_with_their_line)
{
	refused(SERVICE("prots: [80]"),
		"did you mean 'ports'?','level':'error','file':'compose.yaml','line':2");
	refused(SERVICE("pre_start: [{command: migrate}]"), "service_completed_successfully");
	refused(SERVICE("pull_refresh_after: 12h"), "as in every_12h");
	refused(SERVICE("build: {context: ., no_cache_filter: [deps]}"), "builds every stage anew");
	refused(SERVICE("") "jobs: {tidy: {image: i}}", "x-dcos.schedule");
	refused("services:\n\ta: {}", "indent with spaces");
	refused(SERVICE("image: j"), "in line 2 already");
	refused(SERVICE("user: '${U:?who}'"), "U is required: who");
	refused(SERVICE("user: '${U:?}'"), "store it with `dcos compose env set`");
	refused(SERVICE("depends_on: [a]"), "wait for each other");
	refused(SERVICE("extends: a"), "leads back");
	refused("include: [compose.yaml]", "leads back");
	refused(SERVICE("volumes: [data:/d]"), "'data' is not among the project's volumes");
	refused(SERVICE("volumes: ['C:\\d:/d']"), "drive of Windows");
	refused(SERVICE("networks: {default: {ipv4_address: 10.0.0.2}}"), "use the service's name");
	refused(SERVICE("") "  A: {image: i}", "both have the path /p/a");
}

TEST(compose, bombs_and_projects_over_the_limit_are_refused)
{
	AUTO_BUF struct buf bomb = BUF_INIT, many = BUF_INIT;
	buf_puts(&bomb, "x-0: &a0 [x]\n");
	for (int i = 1; i < 25; i++)
		buf_printf(&bomb, "x-%d: &a%d [*a%d, *a%d]\n", i, i, i - 1, i - 1);
	refused(buf_cstr(&bomb), "aliases expanded");

	buf_puts(&many, "services:\n");
	for (int i = 0; i < LIMIT_COMPOSE_SERVICES; i++)
		buf_printf(&many, "  s%d: {image: i}\n", i);
	becomes(buf_cstr(&many), "id", "/p/s0");
	buf_puts(&many, "  more: {image: i}\n");
	refused(buf_cstr(&many), "more than 200 services");
}

TEST(compose, values_of_variables_are_only_in_secrets)
{
	LOAD(SERVICE("env_file: .env, environment: [U=x$PW], command: x $PW, healthcheck: {test: x "
		     "$PW}, volumes: ['./.env:/e'], configs: [c]") "configs: {c: {content: $PW}}",
	     ".env", "PW=s3cret");
	struct dom *app = dom_copy(apps_beside(&c, "[]"));
	EQ_STR(at(app, "secrets.env-U.value"), "'xs3cret'");
	dom_remove(app, dom_find(app, "secrets"));
	FALSE(strstr(at(app, ""), "s3cret"));
}

TEST(compose, only_a_writer_stops_first)
{
	becomes(SERVICE("volumes: ['./conf:/c:ro']"), "upgradeStrategy.maximumOverCapacity", "1");
	becomes(SERVICE("volumes: ['./conf:/c']"), "upgradeStrategy.maximumOverCapacity", "0");
	becomes(SERVICE("volumes: [/d]"), "container.volumes", "'name':'/p/a.d','shared':false");
	becomes(SERVICE("volumes: [/d], deploy: {update_config: {order: start-first}}"),
		"upgradeStrategy.maximumOverCapacity", "1");
}

/* The label of a service with `keys`, whose running app has `image`. */
static bool rolls_back_despite_data(const char *keys, const char *image)
{
	AUTO_FREE char *file = xasprintf(SERVICE("volumes: [/d], %s"), keys);
	AUTO_FREE char *running = xasprintf(
		"[{\"id\": \"/p/a\", \"container\": {\"docker\": {\"image\": \"%s\"}}}]", image);
	LOAD(file);
	struct compose_target to = { .group = "/p", .replaces = true };
	struct dom *images = dom_new(&c.arena, DOM_MAP);
	dom_put_text(images, "i", "i");
	to.images = images;
	EQ_INT(json_parse_in(&c.arena, str_of(running), &to.apps, NULL), 0);
	const struct dom *app = dom_first(dom_find(compose_translate(&c, &to), "apps"));
	TRUE(app);
	return dom_at(app, "labels.DCOS_ROLLBACK_DESPITE_DATA") != NULL;
}

TEST(compose, own_code_is_rolled_back_despite_its_data_but_not_restarted_for_that)
{
	TRUE(rolls_back_despite_data("build: .", "older"));
	TRUE(rolls_back_despite_data("deploy: {update_config: {order: start-first}}", "older"));
	FALSE(rolls_back_despite_data("init: true", "older"));
	FALSE(rolls_back_despite_data("build: .", "i"));
}

TEST(compose, a_reader_sees_what_another_service_writes)
{
	becomes(SERVICE("volumes: ['./d/up:/u:ro']") "  b: {image: i, volumes: ['./d:/d']}",
		"container.volumes", "'name':'/p/local.d','shared':true},'subPath':'files/up'");
}

TEST(compose, a_directory_keeps_its_volume_when_a_mount_around_it_comes_or_goes)
{
	LOAD(SERVICE(
		"volumes: ['./d:/src', './e/db:/e']") "  b: {image: i, volumes: ['./d/db:/db']}");
	struct compose_target to = { .group = "/p" };
	EQ_INT(json_parse_in(&c.arena,
			     STR("[{\"name\":\"/p/local.d.db\"},{\"name\":\"/p/local.e\"}]"),
			     &to.volumes, NULL),
	       0);
	const struct dom *a = dom_first(dom_find(compose_translate(&c, &to), "apps"));
	HAS(at(a, "container.volumes"),
	    "'/src/db','mode':'RW','external':{'provider':'dcos','name':'/p/local.d.db'");
	HAS(at(a, "container.volumes"), "'/p/local.e','shared':true},'subPath':'files/db'");
	HAS(at(a->next, "container.volumes"), "'/p/local.d.db'");
}

TEST(compose, a_reader_of_a_host_path_runs_beside_its_writer)
{
	becomes(SERVICE("volumes: ['/srv:/s:ro']") "  b: {image: i, volumes: ['/srv/m:/m']}",
		"container.volumes", "'/p/project.node.host-path'");
}

static bool passes_beside(const char *file, const char *volume)
{
	LOAD(file, ".env", "HOME=/home/me");
	struct compose_target to = { .group = "/p", .several_nodes = true };
	EQ_INT(json_parse_in(&c.arena,
			     str_of(arena_printf(&c.arena, "[{\"name\":\"%s\"}]", volume)),
			     &to.volumes, NULL),
	       0);
	return compose_translate(&c, &to);
}

TEST(compose, the_node_of_a_host_path_is_never_guessed)
{
	FALSE(passes_beside(SERVICE("volumes: ['/srv:/s:ro']"), "/other"));
	TRUE(passes_beside(SERVICE("volumes: ['/srv:/s']"), "/p/project.node.host-path"));
	TRUE(passes_beside(SERVICE("volumes: ['/etc/localtime:/t:ro']"), "/other"));
	TRUE(passes_beside(SERVICE("volumes: ['/srv:/s'], deploy: {placement: {constraints: "
				   "[node.hostname == n]}}"),
			   "/other"));
}

TEST(compose, another_projects_directory_is_not_replaced_by_an_empty_one)
{
	FALSE(passes_beside(SERVICE("volumes: ['../shop/data:/d:ro']"), "/shop/local.data"));
	FALSE(passes_beside(SERVICE("volumes: ['../shop:/d']"), "/shop/local.data"));
	FALSE(passes_beside(SERVICE("volumes: ['~/media:/d']"), "/shop/home.media"));
	TRUE(passes_beside(SERVICE("volumes: ['../shop/conf:/d']"), "/shop/local.data"));
	TRUE(passes_beside(SERVICE("volumes: ['./data:/d']"), "/shop/local.data"));
}

TEST(compose, a_volume_with_a_name_belongs_to_no_project)
{
	becomes(SERVICE("volumes: [data:/d]") "volumes: {data: {name: rows}}", "container.volumes",
		"'name':'/rows'");
	refused(SERVICE("volumes: [aa:/a, AA:/b]") "volumes: {aa: , AA: }", "would both be /p/aa");
}

TEST(compose, a_service_does_not_lose_its_volume_unasked)
{
	LOAD(SERVICE("volumes: [new:/d]") "volumes: {new: }");
	FALSE(apps_beside(
		&c, "[{\"id\":\"/p/"
		    "a\",\"labels\":{\"DCOS_COMPOSE_PROJECT\":\"p\"},\"container\":{\"volumes\":[{"
		    "\"containerPath\":\"/d\",\"external\":{\"name\":\"/p/old\"}}]}}]"));
	HAS(at(c.notes, ""), "in /p/old, and would now get /p/new");
}

#define RUNNING(fields) "[{\"id\":\"/p/a\",\"labels\":{\"DCOS_COMPOSE_PROJECT\":\"p\"}," fields "}]"

TEST(compose, another_users_checkout_keeps_the_owner_of_written_files)
{
	const char *file = SERVICE("volumes: ['./f:/f']");
	LOAD(file, "f", "text");
	HAS(at(apps_beside(&c, RUNNING("\"files\":[{\"containerPath\":\"/f\",\"uid\":1000}]")),
	       "files"),
	    "'uid':1000");
}

TEST(compose, a_checkout_without_a_key_does_not_remove_it)
{
	LOAD(SERVICE("volumes: ['./d:/d']"));
	FALSE(apps_beside(
		&c, RUNNING("\"files\":[{\"containerPath\":\"/d\",\"entries\":[{\"path\":\"k\"}]}],"
			    "\"container\":{\"volumes\":[{\"containerPath\":\"/d/"
			    "k\",\"secret\":\"s\"}]}")));
	HAS(at(c.notes, ""), "would lose the secret file /d/k");
}

TEST(compose, a_directory_at_home_is_named_without_the_checkout)
{
	const char *file = SERVICE("volumes: ['~/rows:/d']");
	LOAD(file, ".env", "HOME=/home/me");
	HAS(at(apps_beside(&c, "[]"), "container.volumes"), "'/p/home.rows'");
}

TEST(compose, a_domain_from_a_flag_is_remembered)
{
	LOAD(SERVICE("x-dcos: file.example, expose: [8000]"));
	const struct dom *app = apps_beside(&c, "[{\"id\":\"/p/"
						"a\",\"labels\":{\"DCOS_COMPOSE_PROJECT\":\"p\","
						"\"DCOS_COMPOSE_DOMAINS\":\"flag.example\"}}]");
	EQ_STR(at(app, "labels.HAPROXY_0_VHOST"), "'flag.example'");
	EQ_STR(at(app, "container.portMappings"), "[{'containerPort':8000,'protocol':'tcp'}]");
}

TEST(compose, a_domain_that_a_flag_gives_to_another_service_leaves_the_first)
{
	LOAD("services: {a: {image: x, expose: [80]}, b: {image: x, expose: [81]}}");
	const char *running = "[{\"id\":\"/p/a\",\"labels\":{\"DCOS_COMPOSE_PROJECT\":\"p\","
			      "\"DCOS_COMPOSE_DOMAINS\":\"x.test:80,x.test/api,y.test\"}}]";
	struct compose_target to = { .group = "/p", .domains = "b=z.test:81,x.test:81" };
	EQ_INT(json_parse_in(&c.arena, str_of(running), &to.apps, NULL), 0);
	const struct dom *apps = dom_find(compose_translate(&c, &to), "apps");
	EQ_STR(at(apps->first, "labels.DCOS_COMPOSE_DOMAINS"), "'x.test/api,y.test'");
	EQ_STR(at(apps->last, "labels.HAPROXY_0_VHOST"), "'z.test,x.test'");
}

#define BUILT(keys) SERVICE("x-dcos: a.example, " keys)
#define RUNS_AT_81(image)                                                                          \
	"[{\"id\":\"/p/a\",\"container\":{\"docker\":{\"image\":\"" image "\"}},"                  \
	"\"labels\":{\"DCOS_COMPOSE_PROJECT\":\"p\",\"DCOS_COMPOSE_EXPOSE\":\"81\"}}]"

TEST(compose, a_domain_without_a_port_follows_the_dockerfile)
{
	static const struct {
		const char *dockerfile, *port, *note, *file, *running;
		bool keeps_80;
	} rows[] = {
		{ "FROM a\r\nEXPOSE 1\r\nFROM b\r\n expose 53/udp \\\r\n 443 2/tcp\r\n",
		  .port = "2" },
		{ "FROM --platform=x a AS b\nEXPOSE 1\nFROM c\nEXPOSE 2\nFROM b", .port = "1" },
		{ "FROM a AS b\nEXPOSE 1\nFROM c\nEXPOSE 2", "1",
		  .file = BUILT("build: {target: b}") },
		{ "FROM a\r\nEXPOSE \\ \r\n # not 2\r\n\r\n#\r\n 1\r\n", .port = "1" },
		{ "\xef\xbb\xbf"
		  "FROM a AS b\nEXPOSE 1\nFROM b",
		  .port = "1" },
		{ "FROM a\r\nEXPOSE 1\r\nCOPY <<E a\r\nfrom flask import b\r\nE\r\n", .port = "1" },
		{ "FROM a\nCOPY <<'A' <<-\"B\" /\nB\nA\nexpose 2\n\tB\nEXPOSE 1", .port = "1" },
		{ "FROM a\nRUN echo $((1 << 2))\nEXPOSE 1", .port = "1" },
		{ "FROM a\nEXPOSE 1\nCOPY <<E a\nlisten 80\nE", .port = "80" },
		{ "FROM a\nEXPOSE 81 80", .port = "80" },
		{ "FROM a\n# EXPOSE 1", "80", .note = "add 'expose: [PORT]'" },
		{ "FROM a\nEXPOSE 1 2", "refused", .note = "as in 'expose: [1]'" },
		{ "FROM a\nEXPOSE $PORT", "refused", .note = "as in 'expose: [PORT]'" },
		{ "FROM a\nEXPOSE 1", "2", .file = BUILT("build: ., expose: [2]") },
		{ "FROM a\nEXPOSE 1", "81", .running = RUNS_AT_81("built") },
		{ "FROM a\nEXPOSE 1", "1", .running = RUNS_AT_81("older") },
		/* These may have worked before EXPOSE counted. */
		{ "FROM a\nEXPOSE 1", "80", "add 'expose: [1]'", .keeps_80 = true },
		{ "FROM nginx:1\nEXPOSE 1", "80", .note = "add 'expose: [1]'" },
		{ "FROM a\nENV PORT=80\nEXPOSE $PORT", .port = "80" },
		{ "FROM a\nEXPOSE 1", "80", .file = BUILT("build: ., environment: [PORT=80]") },
	};
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		LOAD(rows[i].file ? rows[i].file : BUILT("build: ."), "Dockerfile",
		     rows[i].dockerfile);
		struct dom *images = dom_new(&c.arena, DOM_MAP);
		struct compose_target to = { .group = "/p", .images = images };
		if (rows[i].keeps_80)
			EQ_INT(json_parse_in(&c.arena, STR("{\"port\": \"80\"}"), &to.defaults,
					     NULL),
			       0);
		dom_put_text(images, "i", "built");
		if (rows[i].running)
			EQ_INT(json_parse_in(&c.arena, str_of(rows[i].running), &to.apps, NULL), 0);
		const struct dom *app = dom_first(dom_find(compose_translate(&c, &to), "apps"));
		const struct dom *mapping = dom_first(dom_at(app, "container.portMappings"));
		EQ_STR(app ? at(mapping, "containerPort") : "refused", rows[i].port);
		if (rows[i].note)
			HAS(at(c.notes, ""), rows[i].note);
	}
}

#define ROUTER(rule, more) SERVICE("labels: {traefik.http.routers.r.rule: '" rule "', " more "}")

TEST(compose, traefik_routers_become_sites_but_never_lose_their_protection)
{
	becomes(ROUTER("(Host(`a`) || Host(`b`)) && PathPrefix(`/x`)", ""), "labels",
		"'HAPROXY_0_PATH':'/"
		"x','HAPROXY_0_REDIRECT_TO_HTTPS':'true','HAPROXY_0_VHOST':'a,b'");
	becomes(ROUTER("Host(`a`)", "traefik.http.services.s.loadbalancer.server.port: 81"),
		"container.portMappings", "81");
	becomes(ROUTER("Host(`a`)",
		       "traefik.http.routers.r.middlewares: m@docker, "
		       "traefik.http.middlewares.m.ipAllowList.sourceRange: '10.0.0.0/8,::1'"),
		"labels", "ACL':'10.0.0.0/8 ::1'");
	becomes(ROUTER("Host(`a`)", "traefik.enable: false"), "labels.HAPROXY_0_VHOST", "absent");
	refused(ROUTER("Host(`a`) && ClientIP(`::1`)", ""), "follows only rules like");
	refused(ROUTER("Host(`a`)", "traefik.http.routers.r.middlewares: sso@file"), "'sso@file'");
	refused(ROUTER("Host(`a`)", "traefik.http.routers.r.entrypoints: vpn"),
		"may restrict access");
}

#define MIDDLEWARES(list, more)                                                                    \
	ROUTER("Host(`a`)", "traefik.http.routers.r.middlewares: '" list "', " more)
#define OPTION(name, value) "traefik.http.middlewares." name ": '" value "', "
#define SHA1_HASH           "{SHA}5en6G6MezRroT3XKqkdPOmY/BfQ="
#define REWRITE                                                                                    \
	OPTION("w.replacePathRegex.regex", "^/a/(.*)")                                             \
	OPTION("w.replacePathRegex.replacement", "/b/$$1")

TEST(compose, passwords_redirects_and_rewrites_of_traefik_are_followed_or_refused)
{
	becomes(MIDDLEWARES("m", OPTION("m.basicauth.users", "anna:" SHA1_HASH ", ben:" SHA1_HASH)
					 OPTION("m.basicauth.removeheader", "true")),
		"labels",
		"AUTH':'traefik:anna:" SHA1_HASH ",ben:" SHA1_HASH
		"','HAPROXY_0_DEFAULTS':'traefik','HAPROXY_0_GROUP':'external','HAPROXY_0_REDIRECT_"
		"TO_HTTPS':'true','HAPROXY_0_REQUEST_HEADERS':'-Authorization'");
	refused(MIDDLEWARES("m", OPTION("m.basicauth.users", "anna:$$apr1$$salt$$hash")),
		"htpasswd -nB");
	refused(MIDDLEWARES("m", OPTION("m.basicauth.usersfile", "/users")),
		"no equal of this basicauth.usersfile");
	refused(MIDDLEWARES("m", OPTION("m.basicauth.realm", "office")), "list 1 to 64 users");
	becomes(MIDDLEWARES("m", OPTION("m.redirectregex.regex", "^https://www.(.*)")
					 OPTION("m.redirectregex.replacement", "https://$${1}")
						 OPTION("m.redirectregex.permanent", "true")),
		"labels.HAPROXY_0_REDIRECT_REGEX", "'^https://www.(.*) https://${1} permanent'");
	refused(MIDDLEWARES("m", OPTION("m.redirectregex.regex", "(?i)a")
					 OPTION("m.redirectregex.replacement", "b")),
		"flags and look-around");
	becomes(MIDDLEWARES("w", REWRITE), "labels.HAPROXY_0_REWRITE_PATH", "'^/a/(.*) /b/$1'");
	refused(MIDDLEWARES("s,w", REWRITE OPTION("s.stripprefix.prefixes", "/a")),
		"has changed the path");
	refused(MIDDLEWARES("w,s", REWRITE OPTION("s.stripprefix.prefixes", "/a")),
		"change the path twice");
}

static void becomes_with(const char *defaults, const char *file, const char *path, const char *part)
{
	LOAD(file);
	struct compose_target to = { .group = "/p" };
	EQ_INT(json_parse_in(&c.arena, str_of(defaults), &to.defaults, NULL), 0);
	const struct dom *app = dom_first(dom_find(compose_translate(&c, &to), "apps"));
	HAS(app && path ? at(app, path) : at(c.notes, ""), part);
}

#define KEPT "{\"DEFAULTS\": \"marathon-lb\", \"BACKEND_TLS\": \"false\"}"

TEST(compose, a_project_gets_the_defaults_of_its_proxy_unless_it_has_its_own)
{
	const char *label = "labels.HAPROXY_0_DEFAULTS";
	becomes_with("{}", SERVICE("x-dcos: a.example"), label, "'caddy'");
	becomes_with("{}", ROUTER("Host(`a`)", ""), label, "'traefik'");
	becomes_with(KEPT, SERVICE("x-dcos: a.example"), label, "absent");
	becomes_with(KEPT, "x-dcos: {edge: {DEFAULTS: caddy}}\n" SERVICE("x-dcos: a.example"),
		     label, "'caddy'");
	becomes_with(KEPT, "x-dcos: {edge: {DEFAULTS: caddy}}\n" ROUTER("Host(`a`)", ""), label,
		     "'traefik'");
	becomes("x-dcos: {edge: {ACCESS_LOG: true}}\n" SERVICE(
			"x-dcos: {domain: a.example, edge: {ACCESS_LOG: false}}"),
		"labels.HAPROXY_0_ACCESS_LOG", "'false'");
}

#define PROXY(x_dcos) SERVICE("ports: ['80:80', '443:443'], x-dcos: " x_dcos)

TEST(compose, a_proxy_with_its_own_https_is_told_its_line)
{
	becomes_with("{}", PROXY("a.example"), NULL,
		     "'x-dcos: {domain: a.example, edge: {TLS_PASSTHROUGH: true}}'");
	becomes(PROXY("{domain: a.example, edge: {TLS_PASSTHROUGH: true}}"),
		"container.portMappings", "[{'containerPort':443,");
	becomes_with("{}", PROXY("'a.example:443'"), "labels.HAPROXY_0_BACKEND_TLS", "'true'");
	becomes_with(KEPT, PROXY("'a.example:443'"), "labels.HAPROXY_0_BACKEND_TLS", "absent");
}

TEST(compose, the_port_that_is_suggested_for_a_domain_is_not_that_of_ssh)
{
	becomes_with("{}", SERVICE("ports: ['3000:3000', '222:22'], x-dcos: a.example"), NULL,
		     "HOST:3000");
	becomes_with("{}", SERVICE("ports: ['222:22', '3000:3000'], x-dcos: a.example"), NULL,
		     "HOST:3000");
}

TEST(compose, the_advice_for_the_firewall_has_every_public_port)
{
	becomes_with(
		"{}",
		SERVICE("ports: ['3000:3000', '127.0.0.1:81:81', '222:22', '70-72:70-72/udp']"),
		NULL, "ufw allow 3000/tcp && ufw allow 222/tcp && ufw allow 70:72/udp");
}

TEST(compose, a_site_leaves_the_port_of_http3_to_others)
{
	becomes_with("{}", SERVICE("ports: ['80:80', '443:443/udp'], x-dcos: a.example"),
		     "container.portMappings", "{'containerPort':443,'protocol':'udp'}");
}

TEST(compose, a_host_name_outside_ascii_gets_a_hint)
{
	refused(SERVICE("x-dcos: m\xc3\xbcnchen.example"), "xn--");
	becomes_with("{}", ROUTER("Host(`m\xc3\xbcnchen.example`)", ""), "labels", "xn--");
}
