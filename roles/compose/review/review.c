/* SPDX-License-Identifier: Apache-2.0 */
#include "net/dom_json.h"
#include "roles/compose/recipe/recipe.h"
#include "roles/compose/review/review_int.h"

/* Images that stand beside an application, and are not built from its repository. */
#define COMPANIONS                                                                                 \
	"nginx caddy traefik haproxy httpd certbot minio backup redisinsight " REVIEW_TOOLS " "    \
	"grafana prometheus elasticsearch kibana zookeeper kafka keycloak ollama qdrant "          \
	"watchtower "                                                                              \
	"cloudflared busybox alpine localstack meilisearch clickhouse neo4j influxdb nats "        \
	"pgvector redis-commander consul selenium exporter jaeger zipkin loki"

/* Programs that others publish. A repository's Dockerfile is theirs only if it builds on them. */
#define PRODUCTS                                                                                   \
	"wordpress ghost nextcloud gitea forgejo drupal joomla redmine mediawiki odoo n8n "        \
	"directus metabase jenkins sonarqube vaultwarden portainer matomo"

#define PAGES "frontend front client ui web"

/* ---- which files ---- */

/* Of those beside the project's files that have one of the words, the one with the shortest name. */
static const char *find_compose_file(const struct review *r, const char *words)
{
	struct compose *c = r->compose;
	const char *found = NULL;
	dom_each(r->candidates, file) {
		const char *path = compose_path(c, c->cwd, file->text), *name = strrchr(path, '/');
		if (strstr(name, "compose") && review_text_mentions(name, words) &&
		    cstr_eq(compose_path(c, path, ".."), c->directory) &&
		    (!found || strlen(file->text) < strlen(found)) &&
		    !review_is_blank(str_of(review_read(r, path))))
			found = file->text;
	}
	return found;
}

static void check_production_file(const struct review *r)
{
	const char *base = find_compose_file(r, "compose.yaml compose.yml"),
		   *own = find_compose_file(r, "prod production");
	own = own ? own : find_compose_file(r, "deploy");
	if (!own || cstr_eq(r->request.files, own))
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
	review_edit(review_remedy(finding, "deploy %s, because %s fails or would lose a part of it",
				  base, own),
		    "-f", "%s", base);
}

/* ---- code that nothing builds ---- */

/* Whether the build or a mount of some service brings the file into the cluster. */
static bool is_shipped(const struct review *r, const char *path)
{
	dom_each(review_services_of(r), service) {
		if (review_is_within(path, dom_text(service, "build.context", "?")))
			return true;
		dom_each(review_is_store(service) ? NULL : dom_find(service, "volumes"), mount)
			if (review_is_within(path, dom_text(mount, "source", "?")))
				return true;
	}
	return false;
}

bool review_builds_any(const struct review *r)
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
	const bool is_any = !review_builds_any(r);
	dom_each(r->takes_published ? NULL : r->candidates, file) {
		const char *directory = compose_path(c, compose_path(c, c->cwd, file->text), "..");
		dom_each(strstr(file->text, "ockerfile") && !builds_in(r, directory) ? changed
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
bool review_runs_one_of(const struct dom *service, const char *names)
{
	const char *image = dom_text(service, "image", ""), *last = strrchr(image, '/');
	const size_t len =
		last ? (size_t)(last - image) + strcspn(last, ":@") : strcspn(image, ":@");
	return review_text_mentions(arena_str(service->arena, str_n(image, len)), names);
}

bool review_is_companion(const struct dom *service)
{
	return review_is_store(service) || review_needs_docker(service) ||
	       review_runs_one_of(service, COMPANIONS);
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

/* A Dockerfile in a directory, or with a name such as Dockerfile.api, is that of the service with that name. */
static unsigned rank_as_owner(const struct review *r, const struct dom *service, const char *path)
{
	const char *directory = compose_path(r->compose, path, ".."),
		   *name = strrchr(path, '/') + 1;
	const struct str dockerfile = str_of(review_read(r, path));
	if (review_is_companion(service) || !can_be_built_from(service, dockerfile))
		return 0;
	const char *names =
		arena_printf(r->arena, "%s %s", service->key, dom_text(service, "image", ""));
	const char *own = strrchr(directory, '/') + 1;
	const bool is_alike = recipe_names_server(own)
				      ? review_text_mentions(service->key, REVIEW_BACKENDS)
				      : review_text_mentions(service->key, PAGES) &&
						review_text_mentions(own, PAGES);
	if (strcasecmp(name, "Dockerfile") != 0)
		return review_text_mentions(name, service->key);
	if (!cstr_eq(directory, r->compose->cwd) && !cstr_eq(directory, r->compose->directory))
		return review_text_mentions(names, own) ? 2 : is_alike;
	const char *base = arena_str(r->arena, exposed_read_program(dockerfile, NULL).base);
	return 1 + (review_text_mentions(names, REVIEW_FRONTS) ==
		    review_text_mentions(base, REVIEW_PROXIES));
}

/* The service whose image can only be that of this Dockerfile, or NULL. */
static const struct dom *owner_of(const struct review *r, const char *path, const struct dom *taken)
{
	const struct dom *own = NULL;
	unsigned best = 0;
	bool is_clear = false;
	dom_each(review_services_of(r), service) {
		const unsigned rank =
			dom_find(taken, service->key) ? 0 : rank_as_owner(r, service, path);
		if (rank == best &&
		    !cstr_eq(dom_text(own, "image", ""), dom_text(service, "image", "")))
			is_clear = false;
		if (rank > best) {
			own = service;
			best = rank;
			is_clear = true;
		}
	}
	return is_clear ? own : NULL;
}

static void offer_builds(const struct review *r, struct dom *finding)
{
	struct compose *c = r->compose;
	struct dom *remedy = review_remedy(finding, "%s", ""), *owners = dom_new(r->arena, DOM_MAP);
	AUTO_BUF struct buf effect = BUF_INIT;
	struct dom *files =
		dom_new(r->arena, DOM_LIST); /* those that name their service come first */
	for (int is_plain = 0; is_plain < 2; is_plain++)
		dom_each(r->candidates, file)
			if (strstr(file->text, "ockerfile") &&
			    !review_is_for_development(file->text) &&
			    (strcasecmp(file->text, "Dockerfile") == 0) == is_plain)
				dom_put_text(files, NULL, file->text);
	dom_each(files, file) {
		const char *path = compose_path(c, c->cwd, file->text);
		const char *directory = review_find_context(r, c->cwd, path),
			   *name = compose_relative(c, directory, path);
		const struct dom *own = owner_of(r, path, owners);
		if (!own)
			continue;
		dom_put_bool(owners, own->key, true);
		buf_printf(&effect, "%s %s from %s",
			   effect.len > 0 ? ", and of" : "build the image of", own->key,
			   file->text);
		review_edit(remedy, "--set", "%s.build=%s", own->key,
			    compose_relative(c, c->directory, directory));
		if (!cstr_eq(name, "Dockerfile"))
			review_edit(remedy, "--set", "%s.build.dockerfile=%s", own->key, name);
	}
	dom_put_text(remedy, "effect", arena_strdup(r->arena, buf_cstr(&effect)));
}

/* The Compose file has only what a developer runs beside the application. */
static struct dom *offer_service(const struct review *r, struct dom *finding,
				 const struct dom *service)
{
	const char *name = dom_find(review_services_of(r), "web") ? "app" : "web";
	struct dom *remedy =
		review_remedy(finding, "add the service %s, which builds this commit", name);
	review_edit(remedy, "--set", "%s=%s", name, dom_json_text(r->arena, service));
	return remedy;
}

/* A service for the application beside the Compose file, or in a directory below; or NULL. */
static struct dom *describe_application(const struct review *r)
{
	struct compose *c = r->compose;
	struct recipe_request request = {
		.disk = r->disk, .top = c->directory, .variables = c->stored, .index = r->index
	};
	struct dom *service = NULL;
	const char *inner = review_read_in(r, c->directory, "Dockerfile")[0]
				    ? NULL
				    : recipe_find_inner_server(r->arena, &request);
	request.top = inner ? compose_path(c, c->directory, inner) : request.top;
	if (recipe_describe_service(r->arena, &request, &service, &(struct err){ 0 }) != 0)
		return NULL;
	const char *file = compose_path(c, request.top, "Dockerfile");
	const char *context =
		review_read(r, file) ? review_find_context(r, c->cwd, file) : request.top;
	dom_put_text(dom_find(service, "build"), "context",
		     compose_relative(c, c->directory, context));
	if (!cstr_eq(context, request.top))
		dom_put_text(dom_find(service, "build"), "dockerfile",
			     compose_relative(c, context, file));
	return service;
}

static void check_code_is_built(const struct review *r)
{
	struct compose *c = r->compose;
	struct dom *top = dom_new(r->arena, DOM_LIST), *service = NULL;
	if (review_builds_any(r) || r->takes_published)
		return;
	dom_put_text(top, NULL, ".");
	const char *file = review_unbuilt_dockerfile(r, top);
	bool has_application = false, has_store = false, has_product = false;
	dom_each(review_services_of(r), one) {
		has_application |= !review_is_companion(one);
		has_store |= review_is_store(one);
		has_product |= review_runs_one_of(one, PRODUCTS) ||
			       (!review_is_companion(one) && dom_find(one, "depends_on"));
	}
	/* An unknown image that uses no other service is rather a tool than the application. */
	if ((!has_application || (file && has_store && !has_product)) && !is_shipped(r, c->cwd))
		service = describe_application(r);
	if (!file && (!service || !r->is_first))
		return;
	struct dom *finding = review_find(
		r, NULL, "no service builds %s, so no image has the code of this commit",
		file ? file : "the application");
	dom_put_text(finding, "otherwise",
		     "give a service 'build:' in the production file. If you deploy only published "
		     "images, say so once with --images published of `dcos compose remote`");
	struct dom *remedy = review_remedy(finding, "run the application, whatever its profile");
	dom_each(c->inactive, one)
		if (review_mentions(dom_find(one, "profiles"), "prod production") ||
		    (dom_find(one, "build") && dom_find(one, "ports") &&
		     !review_mentions(dom_find(one, "profiles"), "dev development test debug")))
			review_edit(remedy, "--set", "%s.profiles=", one->key);
	if (has_application)
		offer_builds(r, finding);
	if (service)
		(void)offer_service(r, finding, service);
}

/* Laravel's Sail builds and mounts files of vendor/, which git ignores. */
static void check_dockerfile(const struct review *r, const struct dom *service)
{
	struct compose *c = r->compose;
	const char *path = review_dockerfile_path(r, service),
		   *vendor = compose_path(c, c->cwd, "vendor");
	if (!dom_at(service, "build.dockerfile") ||
	    strstr(dom_text(service, "build.context", ""), "://") || !r->index ||
	    review_read(r, path))
		return;
	struct dom *finding = review_find(r, service, "%s is built from %s, which the commit lacks",
					  service->key, compose_relative(c, c->cwd, path));
	if (review_read(r, compose_path(c, path, "../dockerfile")))
		review_edit(review_remedy(finding, "build %s from its dockerfile", service->key),
			    "--set", "%s.build.dockerfile=dockerfile", service->key);
	if (!review_is_within(path, c->cwd)) {
		struct dom *remedy = review_remedy(
			finding, "leave out %s, whose code is in another repository", service->key);
		dom_put_text(remedy, "drops", arena_strdup(r->arena, service->key));
		review_edit(remedy, "--set", "%s=", service->key);
	}
	const struct dom *other = review_is_within(path, vendor) ? describe_application(r) : NULL;
	if (!other)
		return;
	struct dom *remedy = offer_service(r, finding, other);
	dom_put_text(remedy, "drops", arena_strdup(r->arena, service->key));
	dom_put_text(remedy, "effect",
		     arena_printf(r->arena, "%s, in place of %s", dom_text(remedy, "effect", ""),
				  service->key));
	review_edit(remedy, "--set", "%s=", service->key);
	dom_each(review_services_of(r), one)
		dom_each(one != service ? dom_find(one, "volumes") : NULL, mount)
			if (review_is_within(dom_text(mount, "source", ""), vendor))
				review_edit(remedy, "--set", "%s.volumes.%s=", one->key,
					    dom_text(mount, "target", ""));
}

/* The load has the complaint. */
static void check_profiles(const struct review *r)
{
	struct dom *remedy = NULL;
	dom_each(review_services_of(r), service)
		dom_each(dom_find(service, "depends_on"), on) {
			if (!dom_find(r->compose->inactive, on->key) || !dom_true(on, "required"))
				continue;
			if (!remedy) {
				struct dom *finding =
					review_find(r, NULL, "a needed profile is off");
				dom_put_bool(finding, "silent", true);
				remedy = review_remedy(finding,
						       "run the services that others depend on, "
						       "whatever their profile");
			}
			review_edit(remedy, "--set", "%s.profiles=", on->key);
		}
}

/* Remedies are tried in this order, so those that change the most come first. */
void review_collect(const struct review *r)
{
	if (r->is_first && !r->has_chosen_files)
		check_production_file(r);
	if (r->is_first)
		check_profiles(r);
	review_missing_variables(r);
	if (r->compose->failed)
		return;
	const struct dom *services = review_services_of(r);
	check_code_is_built(r);
	dom_each(services, service)
		check_dockerfile(r, service);
	review_services(r);
	if (!r->is_first)
		return;
	review_frontend(r);
	review_databases(r);
	if (r->is_dockerfile && dom_find(services, "web"))
		review_dockerfile(r, dom_find(services, "web"));
	dom_each(services, service) {
		review_port(r, service);
		review_data(r, service);
		review_migrations(r, service);
	}
	review_variables(r);
	review_sites(r);
}
