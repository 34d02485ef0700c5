/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/compose/build_order.h"

#include "net/base/base64.h"
#include "net/base/file.h"
#include "net/dom_json.h"
#include "net/tls/tls.h"
#include "roles/cli/image_build.h"
#include "roles/runtime/build/bases.h"
#include "roles/runtime/host/read.h"
#include "roles/runtime/image/image.h"
#include "roles/runtime/image/registry.h"

#define IMAGE_CONTEXT "docker-image://"

struct order_draft {
	struct project *project;
	struct arena *arena;
	const struct dom *service, *build;
	struct build_order *order;
	struct dom *arguments, *flags, *bases;
	const char *dockerfile; /* its path; NULL if it is inline */
};

static const char *variable_of(const struct order_draft *d, const char *name)
{
	return dom_text(dom_find(d->project->compose.variables, name), "", NULL);
}

static int check_keys(struct order_draft *d, struct err *e)
{
	/* clang-format off */
	static const struct { const char *key; bool refused; const char *why; } keys[] = {
		{ "cache_from", false, "the project has a cache of its own there" },
		{ "cache_to",   false, "the project has a cache of its own there" },
		{ "network",    true,  "its builds reach the outside and nothing else; remove the key" },
		{ "shm_size",   false, "its builds have 64 MB" },
		{ "ssh",        true,  "no SSH agent reaches it; pass the key in build.secrets" },
	};
	/* clang-format on */
	for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
		const struct dom *value = dom_find(d->build, keys[i].key);
		if (!value || (cstr_eq(keys[i].key, "network") && cstr_eq(value->text, "default")))
			continue;
		if (keys[i].refused)
			compose_fail(&d->project->compose, value,
				     "build.%s does not work on the cluster: %s, or use --builder "
				     "docker",
				     keys[i].key, keys[i].why);
		else
			compose_warn(&d->project->compose, value,
				     "build.%s has no effect on the cluster: %s", keys[i].key,
				     keys[i].why);
	}
	return project_report(d->project, e);
}

/* ---- flags ---- */

static void add_pairs(struct order_draft *d, const char *flag, const struct dom *map)
{
	dom_each(map, one)
		if (one->text)
			dom_put_text(
				d->flags, NULL,
				arena_printf(d->arena, "--%s=%s=%s", flag, one->key, one->text));
}

static void add_flag(struct order_draft *d, const char *flag, const char *value)
{
	if (value)
		dom_put_text(d->flags, NULL, arena_printf(d->arena, "--%s=%s", flag, value));
}

static int add_flags(struct order_draft *d, struct err *e UNUSED)
{
	const struct cli_flags *f = &d->project->cli->flags;
	dom_each(dom_find(d->build, "args"), argument)
		dom_put_text(d->arguments, argument->key, argument->text);
	for (struct str rest = str_of(f->build_args); rest.p;) {
		struct str value = str_cut(&rest, '\n');
		const char *name = arena_str(d->arena, str_cut(&value, '='));
		dom_put_text(d->arguments, name,
			     value.p ? arena_str(d->arena, value) : variable_of(d, name));
	}
	add_pairs(d, "build-arg", d->arguments);
	add_pairs(d, "label", dom_find(d->build, "labels"));
	dom_each(dom_find(d->build, "extra_hosts"), host) {
		struct str address = str_of(host->text), name = str_cut(&address, '=');
		add_flag(d, "add-host",
			 arena_printf(d->arena, STR_FMT ":" STR_FMT, STR_ARG(name),
				      STR_ARG(address)));
	}
	add_flag(d, "target", dom_text(d->build, "target", NULL));
	add_flag(d, "no-cache",
		 f->compose.no_cache || dom_true(d->build, "no_cache") ? "true" : NULL);
	add_flag(d, "pull", f->compose.newer_base || dom_true(d->build, "pull") ? "always" : NULL);
	return 0;
}

static int add_secrets(struct order_draft *d, struct err *e)
{
	dom_each(dom_find(d->build, "secrets"), use) {
		AUTO_BUF struct buf value = BUF_INIT, encoded = BUF_INIT;
		const char *source = dom_text(use, "source", "");
		const struct dom *secret =
			dom_find(dom_find(d->project->compose.model, "secrets"), source);
		const char *text = variable_of(d, dom_text(secret, "environment", NULL));
		AUTO_FREE char *file = realpath(dom_text(secret, "file", ""), NULL);
		if (!text && !file)
			return err_set(e, E_NOTFOUND,
				       "the build's secret %s needs a file that exists, or a "
				       "variable that is set",
				       source);
		if (!text && read_path(file, LIMIT_SECRET_BYTES, &value, e) != 0)
			return e->code;
		base64_write(&encoded, text ? str_of(text) : buf_view(&value));
		dom_put_text(dom_open(d->order->members, "secrets", DOM_MAP),
			     dom_text(use, "target", source),
			     arena_strdup(d->arena, buf_cstr(&encoded)));
	}
	return 0;
}

/* ---- files ---- */

static int add_dockerfile(struct order_draft *d, struct err *e)
{
	AUTO_FREE char *read = NULL;
	const char *text = dom_text(d->build, "dockerfile_inline", NULL);
	if (!text) {
		d->dockerfile =
			compose_path(&d->project->compose, dom_text(d->build, "context", ""),
				     dom_text(d->build, "dockerfile", "Dockerfile"));
		if (file_read(d->dockerfile, &read, e) != 0)
			return e->code;
		text = read;
	}
	const struct dockerfile_reading found = bases_find(d->arena, str_of(text), d->arguments);
	dom_put_text(d->order->members, "dockerfile", found.text);
	d->bases = found.images;
	if (found.pitfall)
		(void)fprintf(stderr, "Warning: in the Dockerfile of %s, buildah 1.43 %s\n",
			      d->service->key, found.pitfall);
	if (found.mounts_stage) {
		(void)fprintf(stderr,
			      "%s mounts a stage, whose changes buildah's cache would miss, so "
			      "every step runs; COPY --from is cached\n",
			      d->service->key);
		add_flag(d, "no-cache", "true");
	}
	return 0;
}

/* Services with the same directory and rules share a top directory, whichever machine builds them. */
static int add_directory(struct order_draft *d, const char *directory, const char *dockerfile,
			 const char **out_top, struct err *e)
{
	AUTO_FREE char *text = NULL;
	struct compose *c = &d->project->compose;
	struct context_list *files = &d->order->files;
	struct ignore_list ignored = { 0 };
	char *top = arena_alloc(d->arena, 65);
	uint8_t sum[32];
	const char *rules = dockerfile ? arena_printf(d->arena, "%s.dockerignore", dockerfile) : "";
	if (access(rules, F_OK) != 0)
		rules = compose_path(c, directory, ".dockerignore");
	const char *identity =
		arena_printf(d->arena, "%s\n%s", compose_relative(c, c->directory, directory),
			     compose_relative(c, c->directory, rules));
	sha256(identity, strlen(identity), sum);
	hex_encode(sum, 8, top);
	*out_top = top;
	for (size_t i = 0; i < files->count; i++)
		if (cstr_eq(files->rows[i].path, top))
			return 0;
	if (access(rules, F_OK) == 0 &&
	    (file_read(rules, &text, e) != 0 ||
	     ignore_read(d->arena, str_of(arena_strdup(d->arena, text)), &ignored, e) != 0))
		return e->code;
	return context_add(files, top, directory, &ignored, e);
}

static int add_contexts(struct order_draft *d, struct err *e)
{
	const char *top = NULL;
	if (add_directory(d, dom_text(d->build, "context", ""), d->dockerfile, &top, e) != 0)
		return e->code;
	dom_put_text(d->order->members, "context", top);
	dom_each(dom_find(d->build, "additional_contexts"), more) {
		const char *source = dom_text(more, "", "");
		if (cstr_starts(source, IMAGE_CONTEXT))
			dom_put_text(d->bases, NULL, source + strlen(IMAGE_CONTEXT));
		if (source[0] != '/')
			add_flag(d, "build-context",
				 arena_printf(d->arena, "%s=%s", more->key, source));
		else if (add_directory(d, source, NULL, &top, e) != 0)
			return e->code;
		else
			dom_put_text(dom_open(d->order->members, "contexts", DOM_MAP), more->key,
				     top);
	}
	return 0;
}

/* ---- bases ---- */

/* The Dockerfile's commands can read a login, so the user's own goes along only if a base needs it. */
static void add_login(struct order_draft *d, yyjson_val *config, const char *image,
		      const char *host, struct dom *auths)
{
	struct registry_login login;
	if (!registry_login_find(d->arena, config, host, &login)) {
		const char *own = image_private_login(d->arena, image);
		if (!own || json_parse_in(d->arena, str_of(own), &config, NULL) != 0 ||
		    !registry_login_find(d->arena, config, host, &login))
			return;
		(void)fprintf(stderr,
			      "%s: your login for %s goes to this build, and is not stored\n",
			      d->service->key, host);
	}
	dom_put_text(dom_open(auths, host, DOM_MAP), "auth", login.basic);
	dom_put_text(dom_open(auths, host, DOM_MAP), "identitytoken", login.identity_token);
}

/* Where the cluster's registry has the image of that name, if another service builds it; or NULL. */
static const char *built_by_sibling(struct order_draft *d, const char *full)
{
	struct project *p = d->project;
	const struct dom *const all[] = { p->services, p->compose.inactive };
	const char *own = project_built_name(p, d->service);
	for (size_t i = 0; i < ARRAY_LEN(all); i++)
		dom_each(all[i], other) {
			const char *built = project_built_name(p, other);
			char *name = NULL;
			if (built && !cstr_eq(built, own) &&
			    image_ref_normalize(d->arena,
						str_of(compose_image_name(&p->compose, other)),
						&name, &(struct err){ 0 }) == 0 &&
			    cstr_eq(name, full))
				return arena_printf(d->arena, COMPOSE_REGISTRY "/%s", built);
		}
	return NULL;
}

/* Names the base by its digest, as a node's cache may know an older image by that tag. */
static int add_own_base(struct order_draft *d, const char *name, const struct registry_ref *ref,
			struct err *e)
{
	AUTO_ANSWER struct answer manifest = { 0 };
	uint8_t sum[32];
	char hex[2 * sizeof(sum) + 1];
	const int rc =
		client_get(d->project->cli,
			   arena_printf(d->arena, "/v2/%s/manifests/%s", ref->repo, ref->version),
			   &manifest, e);
	if (rc == E_NOTFOUND)
		return err_set(e, rc,
			       "the cluster does not have %s, a base of %s; build or push it "
			       "first, or name its service in depends_on",
			       name, d->service->key);
	if (rc != 0)
		return rc;
	sha256(manifest.body, manifest.len, sum);
	hex_encode(sum, sizeof(sum), hex);
	dom_put_text(d->order->own_bases, NULL, ref->repo);
	add_flag(d, "build-context",
		 arena_printf(d->arena, "%s=" IMAGE_CONTEXT "%s/%s@sha256:%s", name, ref->host,
			      ref->repo, hex));
	return 0;
}

/* Returns false for a context, and for an invalid name, which buildah will explain. */
static bool locate_base(struct order_draft *d, const char *name, struct registry_ref *out)
{
	struct err invalid = { 0 };
	char *full;
	if (dom_find(dom_find(d->build, "additional_contexts"), name) ||
	    image_ref_normalize(d->arena, str_of(name), &full, &invalid) != 0)
		return false;
	const char *built = built_by_sibling(d, full);
	return registry_ref_split(d->arena, built ? built : full, out, &invalid) == 0;
}

static int add_bases(struct order_draft *d, struct err *e)
{
	struct dom *logins = dom_new(d->arena, DOM_MAP),
		   *auths = dom_open(logins, "auths", DOM_MAP);
	struct dom *hosts = dom_open(d->order->members, "hosts", DOM_LIST);
	const char *given = variable_of(d, COMPOSE_LOGINS_VARIABLE);
	yyjson_val *config = NULL;
	if (given && given[0] && json_parse_in(d->arena, str_of(given), &config, NULL) != 0)
		return err_set(e, E_INVALID,
			       COMPOSE_LOGINS_VARIABLE
			       " is not JSON; set it to the text of Docker's config.json");
	dom_each(d->bases, base) {
		struct registry_ref ref;
		if (!locate_base(d, base->text, &ref))
			continue;
		if (!dom_lists(hosts, ref.host))
			dom_put_text(hosts, NULL, ref.host);
		if (!registry_is_own(ref.host))
			add_login(d, config, base->text, ref.host, auths);
		else if (add_own_base(d, base->text, &ref, e) != 0)
			return e->code;
	}
	dom_put_text(d->order->members, "logins", dom_json_text(d->arena, logins));
	return 0;
}

int build_order_make(struct project *p, const struct dom *service, struct build_order *out,
		     struct err *e)
{
	static int (*const steps[])(struct order_draft * d,
				    struct err * e) = { check_keys,     add_flags,    add_secrets,
							add_dockerfile, add_contexts, add_bases };
	struct arena *a = out->files.arena;
	out->members = dom_new(a, DOM_MAP);
	out->own_bases = dom_new(a, DOM_LIST);
	struct order_draft d = {
		.project = p,
		.arena = a,
		.service = service,
		.build = dom_find(service, "build"),
		.order = out,
		.arguments = dom_new(a, DOM_MAP),
		.flags = dom_open(out->members, "flags", DOM_LIST),
	};
	for (size_t i = 0; i < ARRAY_LEN(steps); i++)
		if (steps[i](&d, e) != 0)
			return e->code;
	return 0;
}

void build_order_write(const struct build_order *o, struct buf *out)
{
	struct jw w = jw_start(out);
	jw_obj(&w, NULL);
	dom_each(o->members, member)
		jw_raw(&w, member->key, str_of(dom_json_text(o->files.arena, member)));
	context_write(&o->files, &w, "files");
	jw_end(&w);
}
