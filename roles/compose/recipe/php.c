/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/compose/recipe/recipe_int.h"

#define VERSIONS   "8.5 8.4 8.3 8.2 8.1 8.0 7.4"
#define EXTENSIONS "mysqli opcache pdo_mysql pdo_pgsql zip" /* that programs use undeclared */
#define BUILT_IN                                                                                   \
	" ctype curl date dom fileinfo filter hash iconv json libxml mbstring mysqlnd openssl "    \
	"pcre"                                                                                     \
	" pdo pdo_sqlite phar posix random readline reflection session simplexml sodium spl "      \
	"sqlite3"                                                                                  \
	" tokenizer xml xmlreader xmlwriter zlib "
#define EXTENSIONS_MAX 64

/* `needs` is the member `require` of the application or of one of its packages. */
static void note_needs(const struct recipe *r, yyjson_val *needs, struct dom *versions,
		       struct dom *extensions)
{
	yyjson_val *name, *value;
	size_t i, n;
	dom_put_text(versions, NULL, json_str(needs, "php", NULL));
	yyjson_obj_foreach(needs, i, n, name, value) {
		const char *extension = recipe_find(r, yyjson_get_str(name), "^ext-([a-z0-9_]+)$");
		if (extension && !strstr(BUILT_IN, arena_printf(r->arena, " %s ", extension)) &&
		    extensions->count < EXTENSIONS_MAX)
			dom_put_bool(extensions, extension, true);
	}
}

/* Those of a Dockerfile that the recipe replaces. */
static void note_installed(const struct recipe *r, struct dom *extensions)
{
	const char *dockerfile = recipe_read(r, "Dockerfile");
	for (struct str rest = STR("bcmath exif gd intl pcntl redis soap sockets"); rest.p;) {
		const char *name = arena_str(r->arena, str_cut(&rest, ' '));
		if (recipe_find(r, dockerfile, arena_printf(r->arena, " (%s)( |$)", name)))
			dom_put_bool(extensions, name, true);
	}
}

/* A range such as ">=5.6" or "^7.3|^8.0" also allows releases that came later, and break the program. */
static const char *versions_of_its_time(const struct recipe *r, yyjson_val *composer)
{
	static const char *const for_laravel[] = { [5] = "7.4 ", "7.4 ", "7.4 ", "8.0 8.1 8.2 ",
						   "8.2 ",       "8.3 ", "8.4 " };
	const char *range =
		yyjson_get_str(yyjson_obj_get(json_at(composer, "require"), "laravel/framework"));
	const char *major = recipe_find(r, range, "(\\d+)");
	const unsigned long laravel = major ? strtoul(major, NULL, 10) : 0;
	if (laravel < ARRAY_LEN(for_laravel) && for_laravel[laravel])
		return for_laravel[laravel];
	return recipe_find(r, json_str(composer, "require.php", NULL), "^>=? *([57])") ? "7.4 "
										       : "";
}

static int note_platform(const struct recipe *r, yyjson_val *composer, struct dom *facts,
			 struct err *e)
{
	AUTO_BUF struct buf names = BUF_INIT;
	struct dom *versions = dom_new(r->arena, DOM_LIST),
		   *extensions = dom_new(r->arena, DOM_MAP);
	yyjson_val *lock, *package;
	size_t i, n;
	if (recipe_read_json(r, "composer.lock", &lock, e) != 0)
		return e->code;
	for (struct str rest = STR(EXTENSIONS); rest.p;)
		dom_put_bool(extensions, arena_str(r->arena, str_cut(&rest, ' ')), true);
	note_needs(r, json_at(composer, "require"), versions, extensions);
	yyjson_arr_foreach(json_at(lock, "packages"), i, n, package)
		note_needs(r, json_at(package, "require"), versions, extensions);
	note_installed(r, extensions);
	dom_sort(extensions);
	dom_each(extensions, extension)
		buf_printf(&names, "%s%s", extension->key, extension->next ? " " : "");
	dom_put_text(facts, "extensions", arena_strdup(r->arena, buf_cstr(&names)));
	const char *php = recipe_choose_version(
		r, arena_printf(r->arena, "%s" VERSIONS, versions_of_its_time(r, composer)),
		versions);
	dom_put_text(facts, "php", php);
	/* The Laravel of Composer 1's time cannot read what Composer 2 has installed. */
	const bool is_old_lock =
		lock && php[0] < '8' && json_str(lock, "plugin-api-version", "1")[0] == '1';
	dom_put_text(facts, "composer", !composer ? NULL : is_old_lock ? "1" : "2");
	return 0;
}

/* The directory of index.php: "" for the top, and else with a slash at its end; or NULL. */
static const char *root_of(const struct recipe *r)
{
	const char *declared = recipe_find(r, r->web, "heroku-php-\\w+ (?:.* )?(\\w[\\w/-]*?)/?$");
	if (declared)
		return arena_printf(r->arena, "%s/", declared);
	for (struct str rest = STR("public/ web/ webroot/ public_html/ www/ htdocs/ "); rest.p;) {
		const char *root = arena_str(r->arena, str_cut(&rest, ' '));
		if (recipe_has(r, arena_printf(r->arena, "%sindex.php", root)))
			return root;
	}
	return recipe_first_of(r, "index.html " OTHER_FRONT_PAGES) ? "" : NULL;
}

/* Code that was written in a folder of XAMPP or the like links to that. Returns its path, or NULL. */
static const char *folder_of(const struct recipe *r, const char *root)
{
	const char *name =
		dom_text(recipe_first_hit(r, "://localhost/", "://localhost/([\\w%-]+)([/'\"]|$)"),
			 "text", NULL);
	if (!name || recipe_has_code_in(r->request, arena_printf(r->arena, "%s%s", root, name)))
		return NULL;
	const char *inner = recipe_find(r, root, "^(\\w+)/$");
	return inner ? arena_printf(r->arena, "/%s(/%s)?", name, inner)
		     : arena_printf(r->arena, "/%s", name);
}

int recipe_php(struct recipe *r, struct err *e)
{
	struct dom *facts = dom_new(r->arena, DOM_MAP);
	const char *root = root_of(r);
	const bool is_symfony = recipe_has(r, "symfony.lock"),
		   is_laravel = recipe_has(r, "artisan");
	yyjson_val *composer;
	if (!root)
		return recipe_refuse_start("PHP", "heroku-php-apache2 DIRECTORY_OF_INDEX_PHP/", e);
	if (recipe_read_json(r, "composer.json", &composer, e) != 0 ||
	    note_platform(r, composer, facts, e) != 0)
		return e->code;
	const char *manifest = recipe_read(r, "composer.json");
	const bool needs_vendor =
		recipe_find(r, manifest, "\"(tightenco/ziggy|livewire/|filament/)");
	if (strstr(manifest, "laravel/wayfinder"))
		return err_set(
			e, E_INVALID,
			"Wayfinder needs PHP and Node in one step of the build, which no recipe "
			"has; add a Dockerfile");
	dom_put_text(facts, "root", root);
	if (!root[0] && !recipe_has(r, "index.html"))
		dom_put_text(facts, "front", recipe_first_of(r, OTHER_FRONT_PAGES));
	const bool has_sqlite = strstr(recipe_read(r, ".env.example"), "\nDB_CONNECTION=sqlite");
	/* Each Symfony project commits an .env with APP_ENV=dev, whose bundles are not installed. */
	const char *apache = is_symfony ? "[\"env\", \"APP_ENV=prod\", \"apache2-foreground\"]"
			     : is_laravel && (has_sqlite || !recipe_has_release(r))
				     ? "php artisan migrate --force && exec apache2-foreground"
				     : "[\"apache2-foreground\"]";
	dom_put_text(facts, "folder", is_laravel || is_symfony ? NULL : folder_of(r, root));
	dom_put_text(facts, "laravel", is_laravel ? "" : NULL);
	dom_put_text(facts, "sqlite", dom_find(facts, "laravel") && has_sqlite ? "" : NULL);
	dom_put_text(facts, "hides_vendor", composer && !root[0] ? "" : NULL);
	dom_put_text(facts, "has_router", composer && root[0] ? "" : NULL);
	dom_put_text(facts, "environment", is_symfony ? "prod" : is_laravel ? "production" : NULL);
	dom_put_text(facts, "needs_env_file",
		     is_symfony || strstr(manifest, "/phpdotenv") ? "" : NULL);
	dom_put_text(facts, "assets",
		     cstr_eq(root, "public/") && recipe_node_add_assets(r, needs_vendor) ? ""
											 : NULL);
	dom_put_text(facts, "start",
		     r->web && !strstr(r->web, "heroku-php-") ? recipe_command(r, r->web) : apache);
	recipe_add(r, "php", facts);
	r->home = "/var/www/app";
	if (!is_laravel && !is_symfony)
		recipe_keep_data(r);
	return 0;
}
