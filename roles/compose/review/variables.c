/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/compose/review/review_int.h"
#include "roles/mesos/dev_servers.h"

#define SECRET_WORDS "secret secretkey password pass pwd salt"
#define ABOUT_SECRETS                                                                              \
	"expiry expire expires expiration exp ttl lifetime time timeout age minutes hours days "   \
	"seconds length rounds algorithm url uri host port path file header prefix name id realm " \
	"tokens bypass"
/* A secret whose name has only these words is the application's own, so any random text will do. */
#define OWN_WORDS                                                                                  \
	SECRET_WORDS                                                                               \
	" key token base jwt session cookie auth nextauth better app django flask access "         \
	"refresh reset csrf signing admin default superuser root user db database "                \
	"postgres postgresql pg mysql mariadb mongo mongodb initdb redis rabbitmq "                \
	"pgadmin minio grafana cron nuxt payload hmac internal security "                          \
	"service activation verification verify otp"
#define STORE_WORDS REVIEW_STORES " db database pg postgresql mongodb"
#define OWN_KEYS    "APP_KEY JWT_KEY SESSION_KEY COOKIE_KEY ACCESS_TOKEN_KEY REFRESH_TOKEN_KEY"
#define FOREIGN_KEYS                                                                               \
	"SECRET_ACCESS_KEY PASS PWD PASSWORD APP_PASS APP_PASSWORD USER_PASS USER_PASSWORD"
#define ONE_PASSWORD   "DB_PASSWORD DB_PASS DATABASE_PASSWORD POSTGRES_PASSWORD"
#define SITE_PASSWORDS "PASSWORD APP_PASSWORD"
#define HOST_LISTS     "ALLOWED_HOSTS ALLOWED_HOST DJANGO_ALLOWED_HOSTS DJANGO__ALLOWED_HOSTS"
#define TRUSTED_LISTS  "TRUSTED_HOSTS TRUSTED_HOST APP_TRUSTED_HOSTS"
#define SITE_URLS                                                                                  \
	"APP_URL SITE_URL AUTH_URL NEXTAUTH_URL BETTER_AUTH_URL CSRF_TRUSTED_ORIGINS ORIGIN "      \
	"FRONTEND_URL FRONTEND_ORIGIN CLIENT_URL CLIENT_ORIGIN CORS_ORIGIN CORS_ORIGINS "          \
	"ALLOWED_ORIGINS CORS_ALLOWED_ORIGINS BACKEND_CORS_ORIGINS DJANGO_CSRF_TRUSTED_ORIGINS "   \
	"FRONTEND_BASE_URL APP_BASE_URL CLIENT_URI FRONTEND_URI"
#define SITE_HOSTS   "DOMAIN DOMAIN_NAME APP_DOMAIN SITE_DOMAIN PUBLIC_DOMAIN"
#define LISTEN_HOSTS "HOST HTTP_HOST SERVER_HOST APP_HOST API_HOST BIND_HOST"
#define LISTEN_PORTS "HTTP_PORT SERVER_PORT APP_PORT API_PORT BACKEND_PORT"
#define DOTNET_MODES "ASPNETCORE_ENVIRONMENT DOTNET_ENVIRONMENT"
/* How the names of an account's values end, and of those without which tokens cannot be signed. */
#define FOREIGN_ENDINGS                                                                            \
	"url uri endpoint host domain id sid key token secret password pass name user username "   \
	"email bucket region preset"
#define TOKEN_WORDS  "algorithm expire expires expiry expiration"
#define PLACEHOLDERS "your xxx xxxx xxxxx changeme replace placeholder"

/* ---- what a name means ---- */

bool review_is_secret(const char *name)
{
	static const char *const parts[] = { "secret", "pass", "pwd", "salt", "key", "token" };
	for (size_t i = 0; i < ARRAY_LEN(parts); i++)
		if (strcasestr(name, parts[i]))
			return !review_text_mentions(name, ABOUT_SECRETS);
	return false;
}

static bool is_own_secret(const struct review *r, const char *name)
{
	if ((strcasestr(name, "jwt") ? review_text_mentions(name, "secret secretkey key signingkey")
				     : review_text_mentions(name, "session cookie django flask") &&
					       review_text_mentions(name, "secret")) &&
	    review_is_secret(name) &&
	    !review_text_mentions(name, "supabase clerk auth0 aws client public private"))
		return true;
	/* The first account of the application, unless it is one of a mail server. */
	if (review_text_mentions(name, "admin superuser seed") &&
	    str_ends(str_of(name), STR("_PASSWORD")) &&
	    !review_text_mentions(name, "mail email smtp ldap"))
		return true;
	for (struct str rest = str_of(name); rest.p;)
		if (!review_text_mentions(arena_str(r->arena, str_cut(&rest, '_')), OWN_WORDS))
			return false;
	/* A password that the Compose file requires is rather that of the site. */
	return review_is_one_of(name, OWN_KEYS) ||
	       (review_is_one_of(name, SITE_PASSWORDS) && dom_true(r->compose->unset, name)) ||
	       (review_text_mentions(name, SECRET_WORDS) && !review_is_one_of(name, FOREIGN_KEYS));
}

/* clang-format off */
/* Modes that a variable alone can change. Others need more, such as built assets. */
static const struct { const char *names, *values, *production; } modes[] = {
	{ "APP_ENV",                    "dev",                   "prod" }, /* of Symfony */
	{ "APP_ENV FLASK_ENV NODE_ENV", "dev development local", "production" },
	{ DOTNET_MODES,                 "development",           "Production" },
	{ "GIN_MODE",                   "debug",                 "release" },
};
/* clang-format on */

static const char *known_mode(const char *name, const char *value)
{
	for (size_t i = 0; i < ARRAY_LEN(modes); i++)
		if (review_is_one_of(name, modes[i].names) &&
		    review_text_mentions(value, modes[i].values))
			return modes[i].production;
	return NULL;
}

/* The value for production if `value` selects a mode for development, else NULL. */
static const char *production_value(const char *name, const char *value)
{
	static const char *const switches[][2] = { { "1", "0" },        { "true", "false" },
						   { "True", "False" }, { "TRUE", "FALSE" },
						   { "on", "off" },     { "yes", "no" } };
	if (known_mode(name, value))
		return known_mode(name, value);
	if (str_ends(str_of(name), STR("_ENV")) &&
	    review_text_mentions(value, "dev development local"))
		return "production";
	for (size_t i = 0; i < ARRAY_LEN(switches); i++)
		if ((cstr_eq(name, "DEBUG") || str_ends(str_of(name), STR("_DEBUG"))) &&
		    cstr_eq(value, switches[i][0]))
			return switches[i][1];
	return NULL;
}

/* ---- files and variables that git ignores ---- */

struct review_supply {
	const struct review *review;
	struct dom *remedy;
	const struct dom *examples;
	struct buf lines, generated, foreign;
};

/* Whether the Compose file spells this out as the password of a database. */
static bool is_fixed(const struct review *r, const char *example)
{
	dom_each(example[0] ? review_services_of(r) : NULL, service)
		dom_each(review_is_store(service) ? dom_find(service, "environment") : NULL,
			 variable)
			if (review_is_secret(variable->key ? variable->key : "") &&
			    cstr_eq(variable->text, example) && !(variable->marks & COMPOSE_HIDDEN))
				return true;
	return false;
}

/* The application's name for a password, and its database's. */
static bool is_pair(const char *name, const char *other)
{
	return review_is_one_of(name, ONE_PASSWORD) && review_is_one_of(other, ONE_PASSWORD);
}

/* Where a URL or a connection string has the password; or NULL. */
static const char *find_password(const struct review *r, const char *address, const char *password)
{
	const char *at = strstr(address, arena_printf(r->arena, ":%s@", password));
	if (!at)
		at = strcasestr(address, arena_printf(r->arena, "password=%s", password));
	return at ? strpbrk(at, ":=") + 1 : NULL;
}

/* The first password of a database that has the same example. The two must stay the same. */
static const struct dom *find_twin(const struct review_supply *s, const char *name,
				   const char *example)
{
	dom_each(example &&example[0] ? s->examples : NULL, other)
		if (review_text_mentions(other->key, STORE_WORDS) && other->text[0] &&
		    is_own_secret(s->review, other->key) &&
		    (review_is_secret(name)
			     ? review_text_mentions(name, STORE_WORDS) &&
				       (cstr_eq(other->text, example) || is_pair(name, other->key))
			     : find_password(s->review, example, other->text) != NULL))
			return cstr_eq(other->key, name) ? NULL : other;
	return NULL;
}

/* What an example's value means on the cluster. */
static const char *adapted(const struct review *r, const char *name, const char *value)
{
	const char *host = review_first_host(r), *mode = production_value(name, value);
	if (review_is_one_of(name, LISTEN_HOSTS) && review_text_mentions(value, REVIEW_LOCAL))
		return "0.0.0.0";
	if (!value[0] && review_is_one_of(name, "NODE_ENV APP_ENV FLASK_ENV"))
		return "production";
	if (cstr_eq(name, "DB_CONNECTION") && cstr_eq(value, "sqlite"))
		return review_laravel_connection(r);
	if (review_is_one_of(name, DOTNET_MODES) || strchr(value, '[')) /* a later check decides */
		return value;
	/* An example names its author's site. */
	const char *public = strstr(name, "PUBLIC_");
	if (host && review_is_one_of(public ? public + strlen("PUBLIC_") : name, SITE_URLS))
		return arena_printf(r->arena, "https://%s", host);
	if (host && review_text_mentions(name, "url origin origins") &&
	    review_text_mentions(name, "site app frontend client public allowed cors") &&
	    !review_text_mentions(name, "api backend server supabase") &&
	    cstr_starts(value + (value[0] == '"'), "http://localhost"))
		return arena_printf(r->arena, "https://%s", host);
	return mode ? mode : value;
}

/* As in BCRYPT_SALT=10 or PASSIVE_LEVEL=0.75. */
static bool is_amount(const char *example)
{
	return review_is_one_of(example, "true false True False") ||
	       (example[0] && !example[strspn(example, "0123456789.")] &&
		(strlen(example) <= 2 || strchr(example, '.')));
}

/* An example's secret is known to all, so it is not used. `example` may be NULL. */
static void supply_variable(struct review_supply *s, const char *name, const char *example)
{
	const struct review *r = s->review;
	const struct dom *twin = find_twin(s, name, example);
	const bool is_unused =
		cstr_eq(example, "null") || review_is_dead_setting(r, name, example) ||
		(cstr_eq(name, "REDIS_PASSWORD") && !dom_find(r->compose->unset, name));
	const bool is_count = example && is_amount(example) && !is_own_secret(r, name);
	const bool is_gap = example && (example[0] == '<' || strstr(example, "/path/to/"));
	const bool is_blank = (is_gap || review_text_mentions(example, PLACEHOLDERS)) &&
			      !review_is_one_of(name, SITE_URLS) &&
			      !review_database_default(name) && !dom_find(r->compose->unset, name);
	const char *value =
		example && example[0] && !is_gap ? example : review_database_default(name);
	if (dom_text(dom_find(r->compose->variables, name), "", "")[0]) {
		buf_printf(&s->lines, "%s\n", name); /* takes the project's value */
	} else if (r->is_dockerfile && cstr_eq(name, "PORT")) {
		return; /* the image says on which it listens */
	} else if (review_is_one_of(name, SITE_HOSTS) && review_first_host(r)) {
		buf_printf(&s->lines, "%s=%s\n", name, review_first_host(r));
	} else if (is_unused) {
		buf_printf(&s->lines, "%s=\n", name);
	} else if (twin && !is_fixed(r, twin->text)) {
		const bool is_whole = review_is_secret(name);
		const char *at = is_whole ? example : find_password(r, example, twin->text);
		buf_printf(&s->lines, "%s=%.*s${%s}%s\n", name, (int)(at - example), example,
			   twin->key, is_whole ? "" : at + strlen(twin->text));
	} else if (review_is_secret(name) ? !(example && (is_fixed(r, example) || is_count))
					  : is_blank) {
		const bool is_own = is_own_secret(r, name);
		review_add_name(r, is_own ? &s->generated : &s->foreign, name);
		if (is_own)
			review_edit(s->remedy, "--generate", "%s", name);
		buf_printf(&s->lines, "%s\n", name);
	} else if (value || example) {
		buf_printf(&s->lines, "%s=%s\n", name, adapted(r, name, value ? value : ""));
	}
}

static bool is_dot_env(struct compose *c, const char *path)
{
	return cstr_eq(path, compose_path(c, c->directory, ".env"));
}

/* The application in a directory has its example there, or even a committed .env. */
static const char *template_of(const struct review *r, const char *path)
{
	struct compose *c = r->compose;
	const struct dom *web = dom_find(review_services_of(r), "web");
	const bool is_inner =
		is_dot_env(c, path) &&
		(r->is_dockerfile || (review_has_recipe(web) && !review_env_template(r, path)));
	const char *const directories[] = { dom_find(web, "build") ? review_image_of(r, web).code
								   : c->cwd,
					    dom_text(web, "build.context", c->cwd) };
	for (size_t i = 0; is_inner && i < ARRAY_LEN(directories); i++) {
		const char *inner = compose_path(c, directories[i], ".env");
		if (review_env_template(r, inner))
			return review_env_template(r, inner);
		if (!cstr_eq(inner, path) && review_read(r, inner))
			return inner;
	}
	return review_env_template(r, path) || !is_dot_env(c, path)
		       ? review_env_template(r, path)
		       : review_env_template(r, compose_path(c, c->cwd, ".env"));
}

/* Offers a stand-in for the env file, after its example and the variables that the files miss. */
static void offer_file(const struct review *r, struct dom *finding, const char *path)
{
	struct compose *c = r->compose;
	const char *template = template_of(r, path);
	const char *shown = compose_relative(c, c->cwd, path);
	/* Whoever has stored variables has chosen among those of the example. */
	const struct dom *examples =
		review_read_lines(r, is_dot_env(c, path) && c->stored->first ? NULL : template);
	if (!review_is_within(path, c->cwd) || strchr(shown, '='))
		return;
	struct review_supply s = { r,        review_remedy(finding, "%s", ""),
				   examples, BUF_INIT,
				   BUF_INIT, BUF_INIT };
	dom_each(examples, example)
		supply_variable(&s, example->key, example->text);
	dom_each(is_dot_env(c, path) ? c->unset : NULL, name)
		if (!dom_find(examples, name->key))
			supply_variable(&s, name->key, NULL);
	const bool is_missing = !review_read(r, path);
	if (is_missing)
		review_edit(s.remedy, "--stand-in", "%s=%s", shown, buf_cstr(&s.lines));
	dom_put_text(
		s.remedy, "effect",
		arena_printf(r->arena, "%s%s%s%s%s%s%s%s", is_missing ? "supply " : "complete ",
			     shown, is_missing && examples->first ? " after " : "",
			     is_missing && examples->first ? compose_relative(c, c->cwd, template)
							   : "",
			     s.generated.len > 0 ? ", with random values for" : "",
			     buf_cstr(&s.generated),
			     s.foreign.len > 0 ? ". Store these yourself, if you need them:" : "",
			     buf_cstr(&s.foreign)));
	buf_fini(&s.lines);
	buf_fini(&s.generated);
	buf_fini(&s.foreign);
}

/* Without an example or code that shows what the file has, only its owner can supply it. */
static void check_env_files(const struct review *r)
{
	struct compose *c = r->compose;
	dom_each(c->missed_files, file)
		if ((file->marks & COMPOSE_ASKED) &&
		    (review_env_template(r, file->text) || dom_first(r->read_names))) {
			struct dom *finding =
				review_find(r, NULL, "the commit lacks %s", file->text);
			dom_put_bool(finding, "silent", true);
			offer_file(r, finding, file->text);
		}
	const char *path = compose_path(c, c->directory, ".env");
	const char *template = template_of(r, path);
	if (!template || c->stored->first || c->env_files->first || c->is_obstructed)
		return;
	struct dom *finding = review_find(r, NULL, "no variable is stored, though %s lists some",
					  compose_relative(c, c->cwd, template));
	dom_put_text(finding, "otherwise",
		     arena_printf(r->arena,
				  "write production's .env after that file, and run `%s env set "
				  "--env-file .env`",
				  r->command));
	offer_file(r, finding, path);
}

void review_missing_variables(const struct review *r)
{
	AUTO_BUF struct buf names = BUF_INIT;
	struct compose *c = r->compose;
	if (r->is_first)
		check_env_files(r);
	dom_each(c->unset, name)
		if (r->is_first || dom_true(name, ""))
			review_add_name(r, &names, name->key);
	if (names.len == 0)
		return;
	struct dom *finding = review_find(r, NULL, "the files use variables that are not set:%s",
					  buf_cstr(&names));
	dom_put_text(finding, "otherwise",
		     arena_printf(r->arena, "export them, and run `%s env set%s`", r->command,
				  buf_cstr(&names)));
	bool can_supply = false;
	dom_each(c->unset, name)
		can_supply |= is_own_secret(r, name->key) || review_database_default(name->key) ||
			      review_is_one_of(name->key, SITE_HOSTS);
	if (r->is_first && can_supply)
		offer_file(r, finding, compose_path(c, c->directory, ".env"));
}

/* ---- the variables of a service ---- */

static const char *value_of(const struct dom *service, const char *name)
{
	return dom_text(dom_find(dom_find(service, "environment"), name), "", "");
}

static void check_keys(const struct review *r, const struct dom *service, const struct dom *names)
{
	AUTO_BUF struct buf shown = BUF_INIT;
	struct dom *keys = dom_new(r->arena, DOM_LIST);
	/* Unless a recipe has built it, the program finds a committed .env in its image. */
	const struct review_image image = review_image_of(r, service);
	const struct dom *committed = review_read_lines(
		r, review_has_recipe(image.builder) ? NULL
						    : compose_path(r->compose, image.code, ".env"));
	dom_each(names, name)
		if (is_own_secret(r, name->key) && !value_of(service, name->key)[0] &&
		    !dom_text(dom_find(committed, name->key), "", "")[0] &&
		    !review_text_mentions(name->key, STORE_WORDS) &&
		    (review_text_mentions(name->key, "secret") ||
		     !review_text_mentions(name->key, "root user service"))) {
			dom_put_text(keys, NULL, arena_strdup(r->arena, name->key));
			review_add_name(r, &shown, name->key);
		}
	if (!keys->first)
		return;
	struct dom *finding =
		review_find(r, NULL, "the code of %s reads secrets that are not set:%s",
			    service->key, buf_cstr(&shown));
	for (int passes_on = 0; passes_on < 2; passes_on++) {
		struct dom *remedy = review_remedy(finding, "give %s random values for%s",
						   service->key, buf_cstr(&shown));
		dom_each(keys, key) {
			if (!dom_text(dom_find(r->compose->variables, key->text), "", "")[0])
				review_edit(remedy, "--generate", "%s", key->text);
			if (passes_on)
				review_set_variable(remedy, service->key, key->text,
						    arena_printf(r->arena, "${%s}", key->text));
		}
	}
}

/* Whether only the user knows its value. Laravel's settings read many that nobody sets. */
static bool is_foreign(const struct review *r, const struct review_image *image, const char *name,
		       bool takes_any_key)
{
	if (is_own_secret(r, name) ||
	    review_text_mentions(name,
				 STORE_WORDS " datasource sql connection direct atlas vercel") ||
	    review_is_one_of(name,
			     "BASE_URL PUBLIC_URL " SITE_URLS " " HOST_LISTS " " LISTEN_HOSTS))
		return false;
	if (takes_any_key && review_is_secret(name) &&
	    review_text_mentions(name, "key token secret password pass"))
		return true;
	return (review_text_mentions(strrchr(name, '_'), FOREIGN_ENDINGS) ||
		review_text_mentions(name, TOKEN_WORDS)) &&
	       !review_read_in(r, image->code, "artisan")[0] && review_requires(r, image, name);
}

/* Adds the variables that the code needs, unless an env file or the remedy of that names them. */
static void add_foreign_names(const struct review *r, const struct dom *service, struct dom *names)
{
	const struct review_image image = review_image_of(r, service);
	const char *example = review_env_template(r, compose_path(r->compose, image.code, ".env"));
	const char *listed =
		arena_printf(r->arena, "%s%s", review_committed_env(r, image.code),
			     example && r->is_dockerfile ? review_read_in(r, "/", example) : "");
	const bool is_undescribed =
		!listed[0] && !example &&
		(r->is_dockerfile ||
		 (dom_first(r->stand_ins) &&
		  !template_of(r, compose_path(r->compose, r->compose->directory, ".env"))));
	dom_each(review_names_of(r, service), name) {
		const struct dom *argument = dom_find(dom_at(service, "build.args"), name->key);
		if ((review_is_public(name->key) ? r->is_dockerfile
						 : !review_serves_files(r, service)) &&
		    !dom_text(argument, "", "")[0] && !strstr(listed, name->key) &&
		    !dom_find(r->compose->unset, name->key) &&
		    !dom_find(dom_find(service, "environment"), name->key) &&
		    !dom_find(names, name->key) && is_foreign(r, &image, name->key, is_undescribed))
			dom_put_bool(names, name->key, false);
	}
}

/*
 * A service that the cluster has described gets all stored variables; any other must list them.
 * Spring does not start if a placeholder without a default has no variable. An empty one will do.
 */
static void check_foreign_names(const struct review *r, const struct dom *service)
{
	AUTO_BUF struct buf shown = BUF_INIT;
	struct dom *names = review_serves_files(r, service) ? dom_new(r->arena, DOM_MAP)
							    : review_placeholders_of(r, service);
	const bool passes_on = names->first || !r->is_dockerfile;
	if ((r->is_dockerfile || review_port_of(r, service)) && !review_is_step(service))
		add_foreign_names(r, service, names);
	dom_each(names, name)
		if (dom_find(dom_find(service, "environment"), name->key))
			dom_remove(names, name);
		else
			review_add_name(r, &shown, name->key);
	if (!names->first)
		return;
	struct dom *finding = review_find(
		r, NULL,
		"the code of %s reads values that only you can supply; if it needs them, "
		"export them, and run `%s env set%s`",
		service->key, r->command, buf_cstr(&shown));
	struct dom *remedy =
		passes_on ? review_remedy(finding,
					  "pass these on to %s, once you have stored them:%s",
					  service->key, buf_cstr(&shown))
			  : NULL;
	dom_each(remedy ? names : NULL, name)
		review_edit(remedy, "--set", "%s.environment.%s=%s", service->key, name->key,
			    dom_true(name, "") ? arena_printf(r->arena, "\"${%s}\"", name->key)
					       : "null");
}

/* Whether a .NET program migrates, or finds its keys or database, only in the mode for development. */
static bool needs_development(const struct review *r, const struct dom *service)
{
	const char *context = review_code_of(r, service).top;
	bool has_connection = false;
	dom_each(dom_find(service, "environment"), variable)
		has_connection |= review_text_mentions(variable->key, "ConnectionStrings");
	dom_each(dom_find(r->index, "files"), file) {
		const char *name = strrchr(file->text, '/') + 1;
		if (!review_is_within(file->text, context) ||
		    !review_is_one_of(name, "appsettings.Development.json Program.cs Startup.cs"))
			continue;
		const char *text = review_read_in(r, context, file->text);
		if (strstr(name, ".json") &&
		    (strstr(text, "Key\"") || strstr(text, "Secret\"") ||
		     (!has_connection && strstr(text, "ConnectionStrings"))))
			return true;
		for (const char *at = text; (at = strstr(at, "IsDevelopment()")); at++)
			if (review_text_mentions(
				    arena_str(r->arena, str_n(at, strcspn(at, "}"))),
				    "Migrate MigrateAsync ApplyMigrations EnsureCreated"))
				return true;
	}
	return false;
}

static void check_modes(const struct review *r, const struct dom *service)
{
	dom_each(dom_find(service, "environment"), variable) {
		const char *name = variable->key;
		const char *changed = production_value(name, dom_text(variable, "", ""));
		if (!changed)
			continue;
		struct dom *finding = review_find(
			r, service,
			"the variable %.80s puts %s into a mode for development, which can show "
			"visitors its code and secrets",
			name, service->key);
		dom_put_text(finding, "otherwise", "change that variable");
		if (review_is_one_of(name, DOTNET_MODES) && needs_development(r, service))
			dom_put_text(
				finding, "otherwise",
				"only that mode has its keys, database or migrations, so supply "
				"those, and then change that variable");
		else if ((!str_ends(str_of(name), STR("_ENV")) ||
			  known_mode(name, variable->text)) &&
			 !dev_server_in(review_program_text(r, service)))
			review_set_variable(review_remedy(finding, "set %s of %s to %s", name,
							  service->key, changed),
					    service->key, name, changed);
	}
}

const char *review_first_host(const struct review *r)
{
	struct str rest = str_of(r->domains), line = str_cut(&rest, '\n');
	line = str_from(line, (size_t)(str_find(line, '=') + 1));
	return line.len > 0 ? arena_str(r->arena, str_n(line.p, strcspn(line.p, ":/,\n"))) : NULL;
}

/*
 * The edge passes on only the project's domains, so Django's list may allow all. Others know no
 * wildcard, and a health check needs localhost. The value keeps its form: JSON, a pattern or commas.
 */
static const char *site_value(const struct review *r, const struct dom *service, const char *name)
{
	const char *value = value_of(service, name);
	const bool is_pattern =
		strpbrk(value, "^|") ||
		review_read_in(r, review_code_of(r, service).top, "symfony.lock")[0];
	const char *host = review_first_host(r);
	const char *url = arena_printf(r->arena, "${DCOS_PREVIEW_URL:-https://%s}", host);
	const bool is_json = value[0] == '[';
	if (!review_is_one_of(name, TRUSTED_LISTS)) {
		const char *only = review_is_one_of(name, HOST_LISTS) ? "*" : url;
		return is_json ? arena_printf(r->arena, "[\"%s\"]", only) : only;
	}
	return is_json      ? arena_printf(r->arena, "[\"%s\",\"localhost\",\"127.0.0.1\"]", host)
	       : is_pattern ? arena_printf(r->arena, "^(%s|localhost|127.0.0.1)$$", host)
			    : arena_printf(r->arena, "%s,localhost,127.0.0.1", host);
}

static void check_address(const struct review *r, const struct dom *service, const char *name)
{
	const char *value = value_of(service, name), *host = review_first_host(r);
	const bool is_list = review_is_one_of(name, HOST_LISTS " " TRUSTED_LISTS);
	if (!host || (!is_list && !review_is_one_of(name, SITE_URLS)) || strstr(value, host) ||
	    strchr(value, '*') ||
	    (!is_list && value[0] && !review_text_mentions(value, REVIEW_LOCAL)))
		return;
	struct dom *finding =
		review_find(r, service, "%s of %s does not name the site", name, service->key);
	review_set_variable(
		review_remedy(finding, "set %s of %s to the site's address", name, service->key),
		service->key, name, site_value(r, service, name));
}

/* A program that the cluster has described gets PORT, and may read another name. */
static void check_listener(const struct review *r, const struct dom *service, const char *name)
{
	const char *port = review_port_variable(r, service);
	if (!r->is_dockerfile || !port || !dom_find(service, "expose") ||
	    !review_is_one_of(name, LISTEN_PORTS) || cstr_eq(value_of(service, name), port))
		return;
	struct dom *finding = review_find(r, NULL, "%s reads its port from %s", service->key, name);
	review_set_variable(review_remedy(finding, "set %s of %s to %s", name, service->key, port),
			    service->key, name, port);
}

static void check_committed_secrets(const struct review *r)
{
	AUTO_BUF struct buf names = BUF_INIT;
	struct compose *c = r->compose;
	dom_each(c->variables, variable)
		if (variable->file && variable->text[0] &&
		    !dom_find(r->stand_ins, compose_relative(c, c->cwd, variable->file)) &&
		    review_text_mentions(variable->key, "secret password"))
			review_add_name(r, &names, variable->key);
	if (names.len > 0)
		review_find(r, NULL,
			    "all readers of the repository know the secrets in its .env; export "
			    "your own, and run `%s env set%s`",
			    r->command, buf_cstr(&names));
}

void review_variables(const struct review *r)
{
	dom_each(review_services_of(r), service) {
		if (review_runs_store(r, service) || review_serves_files(r, service))
			continue;
		check_modes(r, service);
		const struct dom *names = review_names_of(r, service);
		if (names->first)
			check_keys(r, service, names);
		dom_each(names, name)
			check_address(r, service, name->key);
		/* Pydantic and Zod read names that the search misses. */
		dom_each(dom_find(service, "environment"), variable)
			if (!dom_find(names, variable->key) && dom_find(service, "build")) {
				check_address(r, service, variable->key);
				check_listener(r, service, variable->key);
			}
		dom_each(dom_find(names, "PORT") ? NULL : names, name)
			check_listener(r, service, name->key);
	}
	dom_each(review_services_of(r), service)
		if (review_image_of(r, service).builder && !review_runs_store(r, service))
			check_foreign_names(r, service);
	check_committed_secrets(r);
}
