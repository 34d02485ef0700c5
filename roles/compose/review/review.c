/* SPDX-License-Identifier: Apache-2.0 */
#include "net/dom_json.h"
#include "roles/compose/recipe/recipe.h"
#include "roles/compose/review/review_int.h"

/* Images that stand beside an application, and are not built from its repository. */
#define COMPANIONS                                                                                 \
	"nginx caddy traefik haproxy httpd certbot adminer phpmyadmin pgadmin4 mailhog mailpit "   \
	"grafana prometheus elasticsearch kibana zookeeper kafka keycloak ollama qdrant "          \
	"watchtower "                                                                              \
	"cloudflared busybox alpine localstack meilisearch clickhouse neo4j influxdb nats "        \
	"pgvector mongo-express redis-commander consul selenium"

/* Programs that others publish. A repository's Dockerfile is theirs only if it builds on them. */
#define PRODUCTS                                                                                   \
	"wordpress ghost nextcloud gitea forgejo drupal joomla redmine mediawiki odoo n8n "        \
	"directus metabase jenkins sonarqube vaultwarden portainer matomo"

#define PROXIES "nginx caddy traefik haproxy httpd"
#define FRONTS  PROXIES " proxy gateway frontend front client ui"

/* ---- which files ---- */

static const char *find_compose_file(const struct review *r, const char *infix)
{
	static const char *const stems[] = { "compose", "docker-compose" };
	static const char *const endings[] = { "yaml", "yml" };
	for (size_t i = 0; i < ARRAY_LEN(stems); i++)
		for (size_t k = 0; k < ARRAY_LEN(endings); k++) {
			const char *name =
				arena_printf(r->arena, "%s%s.%s", stems[i], infix, endings[k]);
			if (review_read(r, name))
				return name;
		}
	return NULL;
}

static void check_production_file(const struct review *r)
{
	static const char *const infixes[] = { ".prod", ".production", "-prod", ".deploy" };
	const char *base = find_compose_file(r, ""), *own = NULL;
	for (size_t i = 0; !own && i < ARRAY_LEN(infixes); i++)
		own = find_compose_file(r, infixes[i]);
	if (!own)
		return;
	struct dom *finding =
		review_find(r, NULL, "%s seems meant for production, and is not used", own);
	dom_put_bool(finding, "blocks", true);
	dom_put_text(finding, "otherwise",
		     "it fails, or lacks a service, a volume or the code of this commit. If it is "
		     "right all the same, or not for production, choose the files with -f of "
		     "`dcos compose remote`");
	review_edit(review_remedy(finding, "deploy %s", own), "-f", "%s", own);
	if (!base || r->is_dockerfile)
		return;
	struct dom *both = review_remedy(finding, "deploy %s on top of %s", own, base);
	review_edit(both, "-f", "%s", base);
	review_edit(both, "-f", "%s", own);
}

/* ---- code that nothing builds ---- */

/* Whether the build or a mount of some service brings the file into the cluster. */
static bool is_shipped(const struct review *r, const char *path)
{
	dom_each(review_services_of(r), service) {
		if (review_is_within(path, dom_text(service, "build.context", "?")))
			return true;
		dom_each(dom_find(service, "volumes"), mount)
			if (review_is_within(path, dom_text(mount, "source", "?")))
				return true;
	}
	return false;
}

static bool builds_any(const struct review *r)
{
	dom_each(review_services_of(r), service)
		if (review_image_of(r, service).builder)
			return true;
	return false;
}

/* Other Dockerfiles beside a built one are its variants. */
static bool builds_in(const struct review *r, const char *directory)
{
	dom_each(review_services_of(r), service)
		if (dom_at(service, "build.dockerfile") &&
		    cstr_eq(compose_path(r->compose, review_dockerfile_path(r, service), ".."),
			    directory))
			return true;
	return false;
}

/* Where nothing is built, any Dockerfile may be that of the whole repository. */
const char *review_unbuilt_dockerfile(const struct review *r, const struct dom *changed)
{
	struct compose *c = r->compose;
	const bool is_any = !builds_any(r);
	dom_each(r->takes_published ? NULL : r->candidates, file) {
		const char *directory = compose_path(c, compose_path(c, c->cwd, file->text), "..");
		dom_each(strstr(file->text, "Dockerfile") && !builds_in(r, directory) ? changed
										      : NULL,
			 name) {
			const char *path = compose_path(c, c->cwd, name->text);
			if (!is_shipped(r, path) && (is_any || (review_is_within(path, directory) &&
								!cstr_eq(name->text, "."))))
				return file->text;
		}
	}
	return NULL;
}

/* The tag of node:22-alpine says nothing. */
static bool runs_one_of(const struct dom *service, const char *names)
{
	const char *image = dom_text(service, "image", ""), *last = strrchr(image, '/');
	const size_t len =
		last ? (size_t)(last - image) + strcspn(last, ":@") : strcspn(image, ":@");
	return review_text_mentions(arena_str(service->arena, str_n(image, len)), names);
}

static bool is_companion(const struct dom *service)
{
	return review_is_store(service) || review_needs_docker(service) ||
	       runs_one_of(service, COMPANIONS);
}

static bool can_be_built_from(const struct dom *service, struct str dockerfile)
{
	const struct exposed_program program = exposed_read_program(dockerfile, NULL);
	const unsigned port = exposed_read(dockerfile, NULL).port;
	const char *image = dom_text(service, "image", "");
	struct str base = program.base;
	if (str_eq(str_cut(&base, ':'), str_n(image, strcspn(image, ":"))))
		return true;
	return program.copies && !review_text_mentions(image, PRODUCTS) &&
	       (port == 0 || review_has_command(service) || review_declares_port(service, port));
}

/* Offers a build to the services whose image can only be the repository's own. */
static void offer_build(const struct review *r, struct dom *finding)
{
	const char *dockerfile = review_read(r, "Dockerfile");
	const struct dom *own = NULL;
	dom_each(dockerfile ? review_services_of(r) : NULL, service) {
		if (is_companion(service) || !can_be_built_from(service, str_of(dockerfile)))
			continue;
		if (own && !cstr_eq(dom_text(own, "image", ""), dom_text(service, "image", "")))
			return;
		own = own ? own : service;
	}
	if (own)
		review_edit(review_remedy(finding, "build the image of %s from the Dockerfile",
					  own->key),
			    "--set", "%s.build=%s", own->key,
			    compose_relative(r->compose, r->compose->directory, r->compose->cwd));
}

/* The Compose file has only what a developer runs beside the application. */
static void offer_service(const struct review *r, struct dom *finding, const struct dom *service)
{
	const char *name = dom_find(review_services_of(r), "web") ? "app" : "web";
	review_edit(review_remedy(finding, "add the service %s, which builds this commit", name),
		    "--set", "%s=%s", name, dom_json_text(r->arena, service));
}

static void check_code_is_built(const struct review *r)
{
	struct compose *c = r->compose;
	const struct recipe_request request = { r->disk, c->cwd, c->stored };
	struct dom *top = dom_new(r->arena, DOM_LIST), *service = NULL;
	if (builds_any(r) || r->takes_published)
		return;
	dom_put_text(top, NULL, ".");
	const char *file = review_unbuilt_dockerfile(r, top);
	bool has_application = false;
	dom_each(review_services_of(r), one)
		has_application |= !is_companion(one);
	if (!has_application && !is_shipped(r, c->cwd) && cstr_eq(c->directory, c->cwd))
		(void)recipe_describe_service(r->arena, &request, &service,
					      &(struct err){ 0 }); /* then there is no remedy */
	if (!file && (!service || !r->is_first))
		return;
	struct dom *finding = review_find(
		r, NULL, "no service builds %s, so no image has the code of this commit",
		file ? file : "the application");
	dom_put_text(finding, "otherwise",
		     "give a service 'build:' in the production file. If you deploy only published "
		     "images, say so once with --images published of `dcos compose remote`");
	if (has_application)
		offer_build(r, finding);
	else if (service)
		offer_service(r, finding, service);
}

/* ---- the domain ---- */

static unsigned exposed_port_of(const struct review *r, const struct dom *service)
{
	return exposed_read(review_image_of(r, service).dockerfile,
			    dom_text(service, "build.target", NULL))
		.port;
}

/* Such a service is a worker or a dashboard of the other, and no proxy in front of it. */
static bool shares_code(const struct dom *a, const struct dom *b)
{
	return dom_find(a, "build") &&
	       cstr_eq(dom_text(a, "build.context", ""), dom_text(b, "build.context", "")) &&
	       cstr_eq(dom_text(a, "build.dockerfile", ""), dom_text(b, "build.dockerfile", ""));
}

/* How likely visitors enter there; 0: not at all. */
static unsigned rank_as_site(const struct review *r, const struct dom *service)
{
	bool is_needed = false;
	dom_each(review_services_of(r), other)
		is_needed |= dom_find(dom_find(other, "depends_on"), service->key) &&
			     !shares_code(other, service);
	if (review_runs_store(r, service) || review_needs_docker(service))
		return 0;
	if (runs_one_of(service, COMPANIONS) && !runs_one_of(service, PROXIES))
		return 0;
	const struct review_image image = review_image_of(r, service);
	/* A pulled image that is no proxy is rather a tool, which a domain would open to all. */
	if (!image.builder && builds_any(r) && !runs_one_of(service, PROXIES))
		return 0;
	if (dom_find(service, "ports") && review_text_mentions(service->key, FRONTS))
		return review_text_mentions(service->key, PROXIES " proxy gateway") ? 5 : 4;
	if (dom_find(service, "ports"))
		return is_needed ? 2 : 3;
	return dom_find(service, "expose") || exposed_port_of(r, service) != 0 ||
	       review_text_mentions(arena_str(r->arena, image.program.base), PROXIES);
}

/* Whether it is the repository's own code, and its port is as open as that of `site`. */
static bool is_public(const struct dom *service, const struct dom *site)
{
	const struct dom *port = dom_first(dom_find(service, "ports"));
	return dom_find(service, "build") && port && !shares_code(service, site) &&
	       (!dom_find(port, "host_ip") ||
		dom_find(dom_first(dom_find(site, "ports")), "host_ip"));
}

static void add_domain(struct dom *remedy, const struct dom *service, const char *host)
{
	const char *port = dom_text(dom_first(dom_find(service, "ports")), "target", "");
	dom_each(dom_find(service, "ports"), other)
		port = cstr_eq(dom_text(other, "target", ""), "443") ? "443" : port;
	if (cstr_eq(port, "443")) /* it has certificates of its own */
		review_edit(remedy, "--set", "%s.x-dcos.edge.TLS_PASSTHROUGH=true", service->key);
	review_edit(remedy, "--domain", "%s=%s%s%s", service->key, host, port[0] ? ":" : "", port);
}

/* --domain HOST is enough only if the project has a single port. */
static void check_domain(const struct review *r)
{
	const struct dom *site = NULL;
	unsigned best = 0, ports = 0;
	if (!r->domains || !r->domains[0] || strpbrk(r->domains, "=:/,\n"))
		return;
	dom_each(review_services_of(r), service) {
		const unsigned rank = rank_as_site(r, service);
		dom_each(dom_find(service, "ports"), port)
			ports += dom_find(port, "host_ip") || rank == 0 ? 2 : 1;
		ports += dom_find(service, "expose") != NULL;
		site = rank > best ? service : site;
		best = MAX(best, rank);
	}
	bool has_only_stores = true;
	dom_each(review_services_of(r), service)
		has_only_stores &= review_is_store(service) &&
				   !runs_one_of(service, "minio rabbitmq") &&
				   !strchr(dom_text(service, "image", ""), '/');
	if (has_only_stores)
		dom_put_bool(
			review_find(
				r, NULL,
				"the commit has only databases, and none can be the site of %s; "
				"add the application as a service",
				r->domains),
			"fails", true);
	dom_each(site ? NULL : review_services_of(r), service)
		if (review_mentions(dom_find(service, "labels"), "host")) {
			struct dom *finding =
				review_find(r, NULL, "Traefik's labels name the sites already");
			review_edit(review_remedy(finding, "drop the domain"), "--domain", "%s",
				    "");
			return;
		}
	if (!site || ports == 1 || (ports == 0 && review_services_of(r)->count == 1))
		return;
	struct dom *remedy = review_remedy(
		review_find(r, NULL, "the domain names no service and port"),
		"lead %s to %s, which seems to be the main site", r->domains, site->key);
	add_domain(remedy, site, r->domains);
	dom_each(review_services_of(r), other)
		if (other != site && is_public(other, site) && rank_as_site(r, other) > 0)
			add_domain(remedy, other,
				   arena_printf(r->arena, "%s.%s", other->key, r->domains));
}

/* Remedies are tried in this order, so those that change the most come first. */
void review_collect(const struct review *r)
{
	if (r->is_first && !r->has_chosen_files)
		check_production_file(r);
	review_missing_variables(r);
	if (r->compose->failed)
		return;
	const struct dom *services = review_services_of(r);
	check_code_is_built(r);
	review_services(r);
	if (!r->is_first)
		return;
	review_databases(r);
	if (r->is_dockerfile && dom_find(services, "web"))
		review_dockerfile(r, dom_find(services, "web"));
	review_variables(r);
	check_domain(r);
}
