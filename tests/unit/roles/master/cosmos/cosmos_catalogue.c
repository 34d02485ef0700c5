/* SPDX-License-Identifier: Apache-2.0 */
/* Packages: finding and searching, the built-in ones, becoming an app and being read back from its labels; media types. */
#include "net/base/base64.h"
#include "net/limits.h"
#include "roles/master/cosmos/download.h"
#include "roles/master/cosmos/media.h"
#include "roles/master/cosmos/render.h"
#include "tests/lib/test.h"

static struct catalogue load(const char *text)
{
	struct catalogue c;
	struct err e = { 0 };
	if (catalogue_load(&c, str_of(text), &e) != 0)
		FAIL("%s", e.text);
	return c;
}

static struct catalogue built_in(void)
{
	AUTO_BUF struct buf text = BUF_INIT;
	struct catalogue c;
	struct err e = { 0 };
	catalogue_text(&text);
	if (catalogue_load(&c, buf_view(&text), &e) != 0)
		FAIL("%s", e.text);
	return c;
}

#define TWO \
	"{\"packages\":[{\"name\":\"b\",\"version\":\"1\",\"releaseVersion\":1,\"description\":\"Older one\",\"tags\":[\"Queue\"]}," \
	"{\"name\":\"b\",\"version\":\"2\",\"releaseVersion\":10,\"description\":\"Newer one\",\"tags\":[\"Queue\"]}," \
	"{\"name\":\"a\",\"version\":\"1\",\"releaseVersion\":0,\"description\":\"x\"}]}"

TEST(cosmos_catalogue, an_unrelated_package_of_the_same_name_is_no_newer_version)
{
	struct catalogue c = load(TWO);
	struct catalogue own = load("{\"packages\":[{\"name\":\"b\",\"version\":\"7\","
		"\"releaseVersion\":0,\"description\":\"x\",\"maintainer\":\"me\"}]}");
	yyjson_val *older = catalogue_find(&c, "b", "1")->definition;
	for (size_t i = 0; i < c.count; i++)
		c.rows[i].source = "http://theirs";
	EQ_STR(catalogue_newer(&c, older, "http://moved")->version, "2");
	EQ_STR(catalogue_newer(&c, own.rows[0].definition, "http://theirs")->version, "2");
	TRUE(catalogue_newer(&c, own.rows[0].definition, "http://mine") == NULL);
	TRUE(catalogue_newer(&c, NULL, NULL) == NULL);
	catalogue_fini(&c);
	catalogue_fini(&own);
}

TEST(cosmos_catalogue, the_newest_version_is_found_unless_another_is_named)
{
	struct catalogue c = load(TWO);
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	EQ_STR(catalogue_find(&c, "b", NULL)->version, "2");
	EQ_STR(catalogue_find(&c, "b", "1")->version, "1");
	TRUE(catalogue_find(&c, "b", "3") == NULL);
	TRUE(catalogue_find(&c, "c", NULL) == NULL);
	catalogue_versions(&c, "b", &w, NULL, false);
	EQ_STR(buf_cstr(&out), "{\"2\":\"10\",\"1\":\"1\"}");
	catalogue_fini(&c);
}

TEST(cosmos_catalogue, a_word_is_searched_everywhere_a_pattern_fits_a_whole_text)
{
	struct catalogue c = load(TWO);
	const struct package *p = catalogue_find(&c, "b", NULL);
	TRUE(package_matches(p, ""));
	TRUE(package_matches(p, "QUE"));
	TRUE(package_matches(p, "ewer"));
	FALSE(package_matches(p, "kafka"));
	TRUE(package_matches(p, "*one"));
	TRUE(package_matches(p, "Qu*e*"));
	TRUE(package_matches(p, "*"));
	FALSE(package_matches(p, "qu*"));
	FALSE(package_matches(p, "*ewe"));
	FALSE(package_matches(p, "[b]*x"));
	catalogue_fini(&c);
}

TEST(cosmos_catalogue, packages_that_cannot_be_used_are_refused_by_name)
{
	struct catalogue c;
	struct err e;
	EQ_INT(catalogue_load(&c, STR("{\"packages\":[{\"name\":\"x\"}]}"), &e), E_INVALID);
	HAS(e.text, "package 'x' lacks");
	EQ_INT(catalogue_load(&c, STR("{\"packages\":[{\"name\":\"x\",\"version\":\"1\",\"releaseVersion\":0,\"description\":\"\","
				      "\"marathon\":{\"v2AppMustacheTemplate\":\"?\"}}]}"), &e), E_INVALID);
	HAS(e.text, "not base64");
	EQ_INT(catalogue_load(&c, STR("{"), &e), E_MALFORMED);
	EQ_INT(catalogue_load(&c, STR("{\"packages\":7}"), &e), E_INVALID);
}

TEST(cosmos_catalogue, a_quoted_release_becomes_a_number)
{
	struct catalogue c = load("{\"packages\":[{\"name\":\"b\",\"version\":\"1\","
				  "\"releaseVersion\":\"100\",\"description\":\"x\"}]}");
	EQ_INT(c.rows[0].release, 100);
	EQ_INT(json_int(c.rows[0].definition, "releaseVersion", -1), 100);
	catalogue_fini(&c);
}

TEST(cosmos_catalogue, repositories_are_merged_in_their_order)
{
	struct catalogue first = load("{\"packages\":[{\"name\":\"b\",\"version\":\"1\",\"releaseVersion\":0,\"description\":\"mine\"}]}");
	struct catalogue second = load(TWO), all;
	const struct catalogue *const parts[] = { &first, &second };
	first.source = "http://first";
	catalogue_merge(&all, parts, 2);
	EQ_INT(all.count, 3);
	EQ_STR(catalogue_find(&all, "b", NULL)->version, "1");           /* the first repository wins over newer releases */
	EQ_STR(json_str(catalogue_find(&all, "b", "1")->definition, "description", ""), "mine");
	EQ_STR(catalogue_find(&all, "b", "1")->source, "http://first");
	EQ_STR(catalogue_find(&all, "b", "2")->version, "2");
	TRUE(catalogue_find(&all, "a", NULL) != NULL);
	catalogue_fini(&all);
	catalogue_fini(&first);
	catalogue_fini(&second);
}

TEST(cosmos_catalogue, built_in_packages_render_with_their_defaults)
{
	struct catalogue c = built_in();
	TRUE(c.count > 0);
	for (size_t i = 0; i < c.count; i++) {
		struct render_wish wish = { .package = &c.rows[i] };
		struct option_faults faults = { .arena = &c.arena };
		yyjson_mut_val *app;
		struct err e = { 0 };
		const char *unknown = options_unknown_keyword(yyjson_obj_get(c.rows[i].definition, "config"));
		if (unknown)
			FAIL("%s: its schema has the unknown keyword %s", c.rows[i].name, unknown);
		if (render_app(json_new_in(&c.arena), &wish, &faults, &app, &e) != COSMOS_OK)
			FAIL("%s: %s", c.rows[i].name, e.text);
	}
	catalogue_fini(&c);
}

static yyjson_val *parse(struct arena *a, const char *text)
{
	yyjson_val *v = NULL;
	struct err e = { 0 };
	if (json_parse_in(a, str_of(text), &v, &e) != 0)
		FAIL("%s", e.text);
	return v;
}

/* The app that a package becomes with those options. */
static yyjson_val *app_of(struct catalogue *c, const struct package *p, const char *options, const char *app_id)
{
	struct render_wish wish = { .package = p, .options = parse(&c->arena, options), .app_id = app_id };
	struct option_faults faults = { .arena = &c->arena };
	yyjson_alc memory = json_memory(&c->arena);
	yyjson_mut_val *app;
	struct err e = { 0 };
	if (render_app(json_new_in(&c->arena), &wish, &faults, &app, &e) != COSMOS_OK)
		FAIL("%s: %s", p->name, e.text);
	return yyjson_doc_get_root(yyjson_mut_val_imut_copy(app, &memory));
}

static yyjson_val *marathon_lb(struct catalogue *c, const char *options, const char *app_id)
{
	return app_of(c, catalogue_find(c, "marathon-lb", NULL), options, app_id);
}

TEST(cosmos_catalogue, an_option_replaces_the_image_of_each_newest_package)
{
	struct catalogue c = built_in();
	for (const struct package *p = c.rows; p < c.rows + c.count; p++) {
		const char *own = json_str(p->definition, "resource.assets.container.docker.image", NULL);
		if (!own || p != catalogue_find(&c, p->name, NULL))
			continue;
		const char *options = arena_printf(&c.arena, "{\"%s\":{\"image\":\"own/x:1\"}}", p->name);
		EQ_STR(json_str(app_of(&c, p, "{}", NULL), "container.docker.image", ""), own);
		EQ_STR(json_str(app_of(&c, p, options, NULL), "container.docker.image", ""), "own/x:1");
	}
	catalogue_fini(&c);
}

/* Killing a database while it recovers or upgrades its files makes it begin again, for ever. */
TEST(cosmos_catalogue, a_database_gets_an_hour_to_open_its_files)
{
	static const char *const names[] = { "postgresql", "mysql", "redis", "prometheus", "gitea", "seaweedfs",
					     "nats", "victorialogs", "buildbot", "spark" };
	struct catalogue c = built_in();
	for (size_t i = 0; i < ARRAY_LEN(names); i++) {
		yyjson_val *app = app_of(&c, catalogue_find(&c, names[i], NULL), "{}", NULL);
		EQ_INT(json_int(yyjson_arr_get_first(json_at(app, "healthChecks")), "gracePeriodSeconds", 0), 3600);
	}
	catalogue_fini(&c);
}

TEST(cosmos_catalogue, a_worker_finds_its_master_in_its_own_group)
{
	struct catalogue c = built_in();
	yyjson_val *app = app_of(&c, catalogue_find(&c, "spark-worker", NULL), "{}", "/team/shop/workers");
	EQ_STR(json_str(app, "secrets.master.source", ""), "team/shop/spark-url");
	EQ_STR(json_str(app, "networks.0.name", ""), "/team/shop/default");
	HAS(json_str(app, "files.0.text", ""), "#!/bin/bash\n");
	catalogue_fini(&c);
}

TEST(cosmos_catalogue, labels_without_quotes_become_text)
{
	struct catalogue c = load(TWO);
	struct package p = c.rows[0];
	p.template = STR("{\"id\":\"a\",\"labels\":{\"port\":80,\"sticky\":true}}");
	yyjson_val *app = app_of(&c, &p, "{}", NULL);
	EQ_STR(json_str(app, "labels.port", ""), "80");
	EQ_STR(json_str(app, "labels.sticky", ""), "true");
	catalogue_fini(&c);
}

TEST(cosmos_catalogue, the_last_of_repeated_members_counts)
{
	struct catalogue c = load(TWO);
	struct package p = c.rows[0];
	p.template = STR("{\"id\":\"a\",\"labels\":{\"a\":\"1\"},\"labels\":{\"b\":\"2\"}}");
	yyjson_val *app = app_of(&c, &p, "{}", NULL);
	EQ_STR(json_str(app, "labels.a", ""), "");
	EQ_STR(json_str(app, "labels.b", ""), "2");
	catalogue_fini(&c);
}

TEST(cosmos_catalogue, definitions_of_many_apps_leave_room_for_the_response)
{
	struct catalogue c = built_in();
	AUTO_ARENA struct arena a = { .max = 2 * MIB };
	yyjson_val *labels = json_at(marathon_lb(&c, "{}", NULL), "labels");
	struct origin origin;
	for (int i = 0; i < 200; i++)
		TRUE(origin_read(&a, labels, &origin));
	FALSE(arena_full(&a));
	catalogue_fini(&c);
}

/* Two instances would not share their data. Only the members of NATS replicate theirs. */
TEST(cosmos_catalogue, built_in_packages_with_a_volume_have_one_instance)
{
	struct catalogue c = built_in();
	size_t volumes = 0;
	for (size_t i = 0; i < c.count; i++) {
		yyjson_val *app = app_of(&c, &c.rows[i], "{}", NULL);
		if (!json_at(app, "container.volumes.0.persistent") || cstr_eq(c.rows[i].name, "nats"))
			continue;
		app = app_of(&c, &c.rows[i], "{\"service\":{\"labels\":{\"team\":\"a\"}}}", NULL);
		EQ_STR(json_str(app, "labels.MARATHON_SINGLE_INSTANCE_APP", ""), "true");
		EQ_STR(json_str(app, "labels.team", ""), "a");
		volumes++;
	}
	EQ_INT(volumes, 31);
	catalogue_fini(&c);
}

TEST(cosmos_catalogue, marathon_lb_takes_the_ports_of_the_original_on_a_public_agent)
{
	struct catalogue c = built_in();
	yyjson_val *app = marathon_lb(&c, "{}", NULL), *ports = json_at(app, "ports");
	EQ_STR(json_str(app, "acceptedResourceRoles.0", NULL), "slave_public");
	EQ_INT(yyjson_arr_size(ports), 105);
	EQ_INT(json_int(app, "ports.0", 0), 80);
	EQ_INT(json_int(app, "ports.2", 0), 9090);
	EQ_INT(json_int(app, "ports.104", 0), 10100);
	EQ_INT(json_int(app, "healthChecks.0.portIndex", -1), 2);
	EQ_STR(json_str(app, "args.0", NULL), "--group");
	catalogue_fini(&c);
}

TEST(cosmos_catalogue, marathon_lb_without_virtual_hosts_leaves_their_ports_alone)
{
	struct catalogue c = built_in();
	yyjson_val *app = marathon_lb(&c, "{\"marathon-lb\":{\"bind-http-https\":false,\"ssl-cert\":\"A\\nB\",\"role\":\"\"}}",
				      "/edge/inner");
	EQ_STR(json_str(app, "id", NULL), "/edge/inner");
	EQ_INT(json_int(app, "ports.0", 0), 9090);
	EQ_INT(json_int(app, "healthChecks.0.portIndex", -1), 0);
	EQ_STR(json_str(app, "args.0", NULL), "--dont-bind-http-https");
	EQ_STR(json_str(app, "env.HAPROXY_SSL_CERT", NULL), "A\nB");
	TRUE(json_at(app, "acceptedResourceRoles") == NULL);
	catalogue_fini(&c);
}

TEST(cosmos_catalogue, marathon_lb_takes_its_certificates_from_a_secret)
{
	struct catalogue c = built_in();
	yyjson_val *app = marathon_lb(&c, "{\"marathon-lb\":{\"ssl-cert-secret\":\"edge/pem\"}}", NULL);
	EQ_STR(json_str(app, "secrets.certificates.source", NULL), "edge/pem");
	EQ_STR(json_str(app, "container.volumes.0.secret", NULL), "certificates");
	EQ_STR(json_str(app, "args.1", NULL), json_str(app, "container.volumes.0.containerPath", "none"));
	catalogue_fini(&c);
}

/* Virtual address of the redis that becomes of those options. */
static const char *redis_vip(struct catalogue *c, const char *options, const char *app_id)
{
	struct render_wish wish = { .package = catalogue_find(c, "redis", NULL), .options = parse(&c->arena, options), .app_id = app_id };
	struct option_faults faults = { .arena = &c->arena };
	yyjson_alc memory = json_memory(&c->arena);
	yyjson_mut_val *app;
	struct err e = { 0 };
	if (render_app(json_new_in(&c->arena), &wish, &faults, &app, &e) != COSMOS_OK)
		FAIL("%s", e.text);
	return json_str(yyjson_doc_get_root(yyjson_mut_val_imut_copy(app, &memory)), "container.portMappings.0.labels.VIP_0", NULL);
}

TEST(cosmos_catalogue, an_option_named_address_keeps_its_value)
{
	struct catalogue c = load("{\"packages\":[{\"name\":\"a\",\"version\":\"1\","
		"\"releaseVersion\":0,\"description\":\"x\",\"config\":{\"properties\":{\"service\":"
		"{\"properties\":{\"name\":{\"default\":\"a\"},\"address\":{\"default\":\"own\"}}}}}}]}");
	struct option_faults faults = { .arena = &c.arena };
	struct render_wish wish = { .package = &c.rows[0] };
	yyjson_mut_val *app;
	struct err e;
	c.rows[0].template = STR("{\"cmd\":\"{{service.address}}\"}");
	EQ_INT(render_app(json_new_in(&c.arena), &wish, &faults, &app, &e), COSMOS_OK);
	EQ_STR(yyjson_mut_get_str(yyjson_mut_obj_get(app, "cmd")), "own");
	catalogue_fini(&c);
}

TEST(cosmos_catalogue, an_app_of_another_id_has_another_address)
{
	struct catalogue c = built_in();
	EQ_STR(redis_vip(&c, "{}", NULL), "/redis:6379");
	EQ_STR(redis_vip(&c, "{}", "/team/redis"), "/team/redis:6379");
	EQ_STR(redis_vip(&c, "{\"service\":{\"name\":\"/second\"}}", NULL), "/second:6379");
	EQ_STR(redis_vip(&c, "{\"service\":{\"vip\":\"cache\"}}", "/second"), "/cache:6379");
	catalogue_fini(&c);
}

TEST(cosmos_catalogue, an_update_notes_which_version_it_replaces)
{
#define LABELS "\"DCOS_PACKAGE_VERSION\":\"2\",\"DCOS_PACKAGE_OPTIONS\":\"o\",\"DCOS_PACKAGE_DEFINITION\":\"d\""
	static const struct { const char *old, *previous; } rows[] = {
		{ "{\"version\":\"T3\",\"labels\":{\"DCOS_PACKAGE_VERSION\":\"1\"}}", "T3" },
		{ "{\"version\":\"T3\",\"labels\":{" LABELS "}}", NULL },
		{ "{\"version\":\"T3\",\"labels\":{" LABELS ",\"DCOS_PACKAGE_PREVIOUS\":\"T1\"}}", "T1" },
	};
	AUTO_ARENA struct arena a = ARENA_INIT;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		yyjson_mut_doc *doc = json_new_in(&a);
		yyjson_mut_val *labels = yyjson_val_mut_copy(doc, parse(&a, "{" LABELS "}"));
		origin_follow(doc, labels, parse(&a, rows[i].old));
		const char *previous = yyjson_mut_get_str(yyjson_mut_obj_get(labels, "DCOS_PACKAGE_PREVIOUS"));
		EQ_STR(previous ? previous : "none", rows[i].previous ? rows[i].previous : "none");
	}
}

TEST(cosmos_catalogue, the_labels_of_an_app_give_its_package_back)
{
	struct catalogue c = built_in();
	struct origin o;
	yyjson_val *app = marathon_lb(&c, "{\"marathon-lb\":{\"cpus\":0.5}}", NULL);
	TRUE(origin_read(&c.arena, json_at(app, "labels"), &o));
	EQ_STR(o.name, "marathon-lb");
	EQ_STR(json_str(o.definition, "description", NULL),
	       json_str(catalogue_find(&c, "marathon-lb", NULL)->definition, "description", ""));
	NEAR(json_num(json_at(o.options, "marathon-lb"), "cpus", 0), 0.5, 1e-9);
	catalogue_fini(&c);
}

TEST(cosmos_catalogue, labels_that_anybody_wrote_do_no_harm)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct origin o;
	FALSE(origin_read(&a, parse(&a, "{\"X\":\"y\"}"), &o));
	TRUE(origin_read(
		&a, parse(&a, "{\"DCOS_PACKAGE_NAME\":\"n\",\"DCOS_PACKAGE_DEFINITION\":\"!\",\"DCOS_PACKAGE_OPTIONS\":\"e30\"}"),
		&o));
	TRUE(o.definition == NULL);
	TRUE(yyjson_is_obj(o.options));
}

/* ---- media types ---- */

TEST(cosmos_media, requests_are_of_version_1_in_any_spelling)
{
	static const char name[] = "package.search";
	TRUE(media_is_request(STR("application/vnd.dcos.package.search-request+json;charset=utf-8;version=v1"), name));
	TRUE(media_is_request(STR("Application/vnd.dcos.package.search-request+JSON; VERSION=V1 ; charset=UTF-8"), name));
	TRUE(media_is_request(STR("application/vnd.dcos.package.search-request+json;version=v1"), name));
	FALSE(media_is_request(STR("application/vnd.dcos.package.search-request+json;charset=utf-8;version=v2"), name));
	FALSE(media_is_request(STR("application/vnd.dcos.package.search-request+json;charset=utf-8"), name));
	FALSE(media_is_request(STR("application/vnd.dcos.package.search-request+json;charset=latin1;version=v1"), name));
	FALSE(media_is_request(STR("application/vnd.dcos.package.searching-request+json;version=v1"), name));
	FALSE(media_is_request(STR("application/json"), name));
	FALSE(media_is_request(str_n(NULL, 0), name));
}

TEST(cosmos_media, the_newest_version_that_is_accepted_answers)
{
	static const char name[] = "package.install";
	const unsigned both = 1u << 1 | 1u << 2;
#define TYPE(v) "application/vnd.dcos.package.install-response+json;charset=utf-8;version=v" v
	EQ_INT(media_accepted(STR(TYPE("1")), name, both), 1);
	EQ_INT(media_accepted(STR(TYPE("1") ", " TYPE("2")), name, both), 2);
	EQ_INT(media_accepted(STR(TYPE("3")), name, both), 0);
	EQ_INT(media_accepted(STR(TYPE("2")), name, 1u << 1), 0);
	EQ_INT(media_accepted(STR(TYPE("99999999999")), name, both), 0);
	EQ_INT(media_accepted(STR("text/html, */*;q=0.8"), name, both), 2);
	EQ_INT(media_accepted(STR("text/html"), name, both), 0);
	EQ_INT(media_accepted(str_n(NULL, 0), name, both), 0);
}

TEST(cosmos_catalogue, masters_show_their_login_only_for_files_that_were_loaded)
{
#define LOADED "http://registry.component.thisdcos.directory:5000/v2/dcos/packages/blobs/sha256:"
#define DIGEST "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
	TRUE(download_is_loaded(LOADED DIGEST));
	TRUE(download_is_loaded(LOADED DIGEST "?/icon.png"));
	FALSE(download_is_loaded(LOADED));
	FALSE(download_is_loaded(LOADED DIGEST "/../../../../shop/web/tags/list"));
	FALSE(download_is_loaded(LOADED "../" DIGEST));
	FALSE(download_is_loaded("http://registry.component.thisdcos.directory:5001/v2/dcos/packages/blobs/sha256:" DIGEST));
	FALSE(download_is_loaded("http://registry.component.thisdcos.directory:5000/v2/shop/web/blobs/sha256:" DIGEST));
	FALSE(download_is_loaded("http://example.com/" LOADED DIGEST));
}

/* `dcos status` advises the newest version, whichever is installed. */
TEST(cosmos_catalogue, the_newest_built_in_version_upgrades_from_all_others)
{
	struct catalogue c = built_in();
	for (const struct package *p = c.rows; p < c.rows + c.count; p++) {
		const struct package *newest = catalogue_find(&c, p->name, NULL);
		bool listed = p == newest;
		yyjson_val *from;
		size_t i, n;
		yyjson_arr_foreach(json_at(newest->definition, "upgradesFrom"), i, n, from)
			listed |= cstr_eq(yyjson_get_str(from), p->version);
		if (!listed)
			FAIL("%s %s does not upgrade from %s", p->name, newest->version, p->version);
	}
	catalogue_fini(&c);
}
