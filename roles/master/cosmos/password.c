/* SPDX-License-Identifier: Apache-2.0 */
/* See password.h. */
#include "roles/master/cosmos/password.h"

#include "net/base/rnd.h"
#include "net/tls/tls.h"
#include "roles/master/cosmos/cosmos_int.h"
#include "roles/master/marathon/definition/ids.h"
#include "roles/master/secrets/secrets.h"

#define PASSWORD_BYTES 16                /* written as hex digits, which need no quoting anywhere */
#define LOGIN "login"

/* ---- choosing the secret ---- */

struct marked_option {
	const char *section, *name;
	yyjson_val *schema;              /* NULL: the package has no such option */
};

static struct marked_option find_option(const struct package *p)
{
	yyjson_val *section, *group, *name, *schema;
	size_t i, n, k, m;
	yyjson_obj_foreach(json_at(p->definition, "config.properties"), i, n, section, group)
		yyjson_obj_foreach(yyjson_obj_get(group, "properties"), k, m, name, schema)
			if (yyjson_obj_get(schema, "generatedSecret"))
				return (struct marked_option){
					yyjson_get_str(section), yyjson_get_str(name), schema,
				};
	return (struct marked_option){ .schema = NULL };
}

/* The value of a string option, or its default. NULL: it is absent or has another type. */
static const char *value_of(struct arena *a, const struct render_wish *wish, const char *section,
			    const char *name)
{
	yyjson_mut_val *all = render_options(json_new_in(a), wish->package, wish->options);
	yyjson_mut_val *group = yyjson_mut_obj_get(all, section);
	const char *text = yyjson_mut_get_str(yyjson_mut_obj_get(group, name));
	return text ? arena_strdup(a, text) : NULL;
}

/* The section's option LOGIN, or its default. NULL: the package has none. */
static yyjson_mut_val *login_of(struct arena *a, const struct render_wish *wish, const char *section)
{
	yyjson_mut_val *all = render_options(json_new_in(a), wish->package, wish->options);
	return yyjson_mut_obj_get(yyjson_mut_obj_get(all, section), LOGIN);
}

/* The name of the app's secret. NULL: it has no password. */
static const char *secret_of(struct arena *a, const struct render_wish *wish,
			     const struct marked_option *o)
{
	const char *name = value_of(a, wish, o->section, o->name);
	return name && name[0] && !yyjson_mut_is_false(login_of(a, wish, o->section)) ? name : NULL;
}

/* value NULL: false. */
static void set_option(struct arena *a, struct render_wish *wish, const char *section,
		       const char *name, const char *value)
{
	yyjson_alc memory = json_memory(a);
	yyjson_mut_doc *doc = json_new_in(a);
	yyjson_mut_val *change = yyjson_mut_obj(doc);
	yyjson_mut_obj_add_val(doc, yyjson_mut_obj_add_obj(doc, change, section), name,
			       value ? yyjson_mut_str(doc, value) : yyjson_mut_false(doc));
	yyjson_mut_val *all = options_merge(doc, yyjson_val_mut_copy(doc, wish->options), change);
	wish->options = yyjson_doc_get_root(yyjson_mut_val_imut_copy(all, &memory));
}

static bool secret_exists(const struct cosmos *c, const char *name)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	struct err ignored = { 0 };
	uint64_t revision;
	return store_read(c->master->store, &txn, &ignored) == 0 &&
	       secret_store_changed(txn, name, &revision, &ignored) == 0;
}

static const char *without_slash(const char *path) { return path + (path[0] == '/'); }

/* The app's absolute id, which may be invalid, or NULL. */
static const char *app_path(struct arena *a, const struct render_wish *wish)
{
	const char *id = wish->app_id ? wish->app_id : value_of(a, wish, "service", "name");
	return id ? path_resolve(a, "/", id) : NULL;
}

/* APP/password. NULL: the app has no id, which the schema check or Marathon reports. */
static const char *own_secret(struct arena *a, const struct render_wish *wish)
{
	const char *path = app_path(a, wish);
	return path ? arena_printf(a, "%s/password", without_slash(path)) : NULL;
}

/*
 * The secret that an update keeps when the option is reset: a database still has that password.
 * If the user named a secret that does not exist, the app returns to its own.
 */
static const char *kept_secret(struct http_req *r, const struct render_wish *wish,
			       const struct render_wish *installed, const struct marked_option *o)
{
	const char *secret = value_of(&r->arena, installed, o->section, o->name);
	bool named = yyjson_obj_get(yyjson_obj_get(installed->options, o->section), o->name) != NULL;
	if (named && secret && secret[0] && !secret_exists(r->arg, secret))
		return own_secret(&r->arena, wish);
	return secret;
}

void password_default(struct http_req *r, struct render_wish *wish,
		      const struct render_wish *installed)
{
	struct arena *a = &r->arena;
	struct marked_option o = find_option(wish->package);
	if (!cstr_eq(json_str(o.schema, "generatedSecret", ""), "always") ||
	    !cstr_eq(value_of(a, wish, o.section, o.name), ""))
		return;
	bool chosen = yyjson_obj_get(yyjson_obj_get(wish->options, o.section), LOGIN) != NULL;
	if (installed && !chosen && login_of(a, wish, o.section) && !secret_of(a, installed, &o))
		set_option(a, wish, o.section, LOGIN, NULL);     /* its clients send no password */
	if (yyjson_mut_is_false(login_of(a, wish, o.section)))
		return;
	const char *secret = installed ? kept_secret(r, wish, installed, &o) : NULL;
	if (!secret || !secret[0])
		secret = own_secret(a, wish);
	if (secret)
		set_option(a, wish, o.section, o.name, secret);
}

struct password password_of(struct http_req *r, const struct render_wish *wish)
{
	struct arena *a = &r->arena;
	struct password p = { .secret = NULL };
	struct marked_option o = find_option(wish->package);
	const char *secret = o.schema ? value_of(a, wish, o.section, o.name) : NULL;
	const char *own = secret ? own_secret(a, wish) : NULL;
	if (!own || path_fault(app_path(a, wish)))       /* Marathon refuses the app */
		return p;
	const char *key = arena_printf(a, "%s-key", without_slash(app_path(a, wish)));
	if (json_bool(wish->package->definition, "data.workerKey", false) && !secret_exists(r->arg, key))
		p.key = key;

	const char *advice = arena_printf(a, "For a generated password that only this app can read, "
					  "install it with --options='{\"%s\": {\"%s\": \"%s\"}}'",
					  o.section, o.name, own);
	if (!secret_of(a, wish, &o)) {
		if (login_of(a, wish, o.section))
			advice = arena_printf(a, "To require one, update it with --options='{\"%s\": "
					      "{\"" LOGIN "\": true}}'", o.section);
		p.risk = arena_printf(a, "Every task can use this app without a password. %s",
				      advice);
		return p;
	}
	p.secret = without_slash(secret);
	bool exists = secret_exists(r->arg, secret);
	p.generate = !exists && cstr_eq(p.secret, own);
	if (!exists && !p.generate)
		p.missing = arena_printf(a, "Secret [%s] does not exist. The app starts when "
					 "you have created it: dcos security secrets create %s",
					 secret, secret);
	if (!strchr(p.secret, '/'))
		p.risk = arena_printf(a, "Every app can read the secret [%s]. %s", secret, advice);
	return p;
}

const char *password_hint(struct http_req *r, const struct password *p)
{
	assert(p->secret);
	return arena_printf(&r->arena, "Show the password: dcos security secrets get %s", p->secret);
}

/* ---- creating it ---- */

struct creation {                        /* in the request's arena */
	const char *secret;
	struct password rest;            /* what remains after it */
	void (*then)(struct http_req *r, void *arg);
	void *arg;
};

static void on_created(struct http_req *r, void *arg, const struct marathon_answer *a)
{
	const struct creation *c = arg;
	if (a->status == 201 || a->status == 409)        /* 409: a concurrent request created it */
		password_create(r, &c->rest, c->then, c->arg);
	else if (a->status == 403)
		ask_fail(r, COSMOS_FORBIDDEN, NULL,
			 "You may not create the secret [%s] for the password. Ask for the "
			 "permission 'dcos:secrets:default:/%s full'", c->secret, c->secret);
	else
		ask_fail(r, COSMOS_GENERIC_HTTP, NULL,
			 "Cannot create the secret [%s] for the password: %s", c->secret,
			 json_str(a->json, "message", "the secret store refused it"));
}

void password_create(struct http_req *r, const struct password *p,
		     void (*then)(struct http_req *r, void *arg), void *arg)
{
	AUTO_BUF struct buf path = BUF_INIT;
	uint8_t random[PASSWORD_BYTES];
	char text[2 * PASSWORD_BYTES + 1];
	if (!p->generate && !p->key) {
		then(r, arg);
		return;
	}
	struct creation *c = arena_new(&r->arena, struct creation);
	*c = (struct creation){ .secret = p->generate ? p->secret : p->key, .then = then, .arg = arg };
	c->rest.key = p->generate ? p->key : NULL;
	rnd_bytes(random, sizeof(random));
	hex_encode(random, sizeof(random), text);
	buf_puts(&path, "/secrets/v1/secret/default/");
	url_encode_path(&path, str_of(c->secret));
	const char *body = arena_printf(&r->arena, "{\"value\":\"%s\"}", text);
	adminrouter_ask(r, PUT, buf_cstr(&path), str_of(body), on_created, c);
}
