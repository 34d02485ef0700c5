/* SPDX-License-Identifier: Apache-2.0 */
/* Registries: names, challenges and credentials. */
#include "roles/runtime/image/image.h"
#include "roles/runtime/image/registry.h"
#include "tests/lib/test.h"

#define DIGEST "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"

static const char *parts(struct arena *a, const char *name)
{
	struct registry_ref r;
	struct err e = { 0 };
	char *ref;
	if (image_ref_normalize(a, str_of(name), &ref, &e) != 0 || registry_ref_split(a, ref, &r, &e) != 0)
		return "refused";
	return arena_printf(a, "%s %s %s%s", r.host, r.repo, r.version, r.pinned ? " pinned" : "");
}

TEST(agent_registry, a_name_has_a_registry_a_repository_and_a_version)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	EQ_STR(parts(&a, "nginx"), "docker.io library/nginx latest");
	EQ_STR(parts(&a, "127.0.0.1:5000/a/b/c:1.2"), "127.0.0.1:5000 a/b/c 1.2");
	EQ_STR(parts(&a, "r.example/x@sha256:" DIGEST), "r.example x sha256:" DIGEST " pinned");
	EQ_STR(parts(&a, "r.example/x:1@sha256:" DIGEST), "r.example x sha256:" DIGEST " pinned");
	EQ_STR(parts(&a, "r.example/x@sha512:" DIGEST), "refused");
	EQ_STR(parts(&a, "r.example/../x"), "refused");
	EQ_STR(parts(&a, "r.example//x"), "refused");
	EQ_STR(parts(&a, "r.example/x:"), "refused");
}

static const char *challenge(struct arena *a, const char *header)
{
	static const char *const names[] = { "anonymous", "basic", "bearer" };
	struct registry_challenge c;
	registry_challenge_read(a, str_of(header), &c);
	return arena_printf(a, "%s|%s|%s|%s", names[c.auth], c.realm, c.service, c.scope);
}

TEST(agent_registry, a_challenge_says_where_a_token_is_to_be_had)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	EQ_STR(challenge(&a, "Bearer realm=\"https://auth.docker.io/token\",service=\"registry.docker.io\",scope=\"repository:a/b:pull,push\""),
	       "bearer|https://auth.docker.io/token|registry.docker.io|repository:a/b:pull,push");
	EQ_STR(challenge(&a, "basic Realm = \"a \\\"quoted\\\" one\""), "basic|a \"quoted\" one||");
	EQ_STR(challenge(&a, "Basic realm=x, Bearer realm=y, Digest realm=z"), "bearer|y||");
	EQ_STR(challenge(&a, "Bearer realm=y, Basic realm=x"), "bearer|y||");
	EQ_STR(challenge(&a, "Bearer service=nowhere"), "anonymous|||");
	EQ_STR(challenge(&a, "Negotiate"), "anonymous|||");
	EQ_STR(challenge(&a, "Bearer realm=\"never ends"), "bearer|never ends||");
	EQ_STR(challenge(&a, "=,\"=\",,"), "anonymous|||");
}

static const char *login(struct arena *a, const char *config, const char *host)
{
	yyjson_val *root;
	struct registry_login l;
	struct err e = { 0 };
	EQ_INT(json_parse_in(a, str_of(config), &root, &e), 0);
	if (!registry_login_find(a, root, host, &l))
		return "none";
	return l.identity_token ? arena_printf(a, "token %s", l.identity_token) : l.basic;
}

TEST(agent_registry, credentials_are_found_however_docker_wrote_the_name)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *config = "{\"auths\":{\"https://index.docker.io/v1/\":{\"auth\":\"aHVi\"},\"r.example:5000\":{\"username\":\"u\",\"password\":\"p\"},"
			     "\"empty.example\":{},\"t.example\":{\"identitytoken\":\"abc\"},\"http://old.example/v1\":{\"auth\":\"b2xk\"}}}";
	EQ_STR(login(&a, config, "registry-1.docker.io"), "aHVi");
	EQ_STR(login(&a, config, "r.example:5000"), "dTpw");
	EQ_STR(login(&a, config, "r.example"), "none");
	EQ_STR(login(&a, config, "empty.example"), "none");
	EQ_STR(login(&a, config, "t.example"), "token abc");
	EQ_STR(login(&a, config, "old.example"), "b2xk");
	EQ_STR(login(&a, "{\"r.example\":{\"auth\":\"YQ==\"}}", "r.example"), "YQ==");
	EQ_STR(login(&a, "{\"auths\":{\"r.example\":{\"auth\":\"YQ==\\r\\nX: y\"}}}", "r.example"), "none");
}

TEST(agent_registry, the_clusters_own_registry_is_known_by_name_and_by_the_addresses_of_masters)
{
	const char *own = "10.0.0.5:5000", *masters = "10.0.0.1\n10.0.0.2\n";
	TRUE(registry_leads_to_own("master.mesos:5000", own, masters));
	TRUE(registry_leads_to_own("10.0.0.5:5000", own, NULL));
	TRUE(registry_leads_to_own("10.0.0.2:5000", own, masters));
	TRUE(!registry_leads_to_own("10.0.0.2:5001", own, masters));
	TRUE(!registry_leads_to_own("10.0.0.2", own, masters));
	TRUE(!registry_leads_to_own("10.0.0.9:5000", own, masters));
	TRUE(!registry_leads_to_own("10.0.0.2:5000", NULL, masters));
	TRUE(!registry_leads_to_own("r.example", NULL, NULL));
}

TEST(agent_registry, only_listed_registries_and_the_own_machine_go_unverified)
{
	const char *list = "r.example:5000\nold.example\n10.1.0.0/16\nfd00::/8";
	TRUE(registry_listed(NULL, "127.0.0.1:5000"));
	TRUE(registry_listed(NULL, "localhost"));
	TRUE(!registry_listed(NULL, "127.example"));
	TRUE(registry_listed(list, "r.example:5000"));
	TRUE(!registry_listed(list, "r.example"));
	TRUE(registry_listed(list, "old.example:443"));
	TRUE(registry_listed(list, "10.1.2.3:5000"));
	TRUE(!registry_listed(list, "10.2.2.3:5000"));
	TRUE(!registry_listed(list, "very-old.example"));
	TRUE(registry_listed(list, "[fd00::1]:5000"));
	TRUE(registry_listed(list, "[fd00::1]"));
	TRUE(!registry_listed(list, "[fe80::1]:5000"));
}
