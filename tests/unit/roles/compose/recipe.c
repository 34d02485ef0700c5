/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/compose/recipe/recipe.h"

#include "net/dom_json.h"
#include "net/yaml_dom.h"
#include "roles/compose/load/source.h"
#include "tests/lib/test.h"

#define STARTS "\"scripts\": {\"start\": \"node a\"}"
#define FLASK  "app.py", "app = Flask(__name__)", "requirements.txt", "flask"
#define DJANGO(settings)                                                                           \
	"manage.py", "('DJANGO_SETTINGS_MODULE', 'a.b')", "a/wsgi.py", "", "a/b.py", settings
#define PHP(range) "index.php", "", "composer.json", ("{\"require\": {\"php\": \"" range "\"}}")

/* clang-format off */
static const struct {
	const char *files[12]; /* paths and texts */
	const char *part;     /* of the recipe, or of the error */
} rows[] = {
	{ { "index.html", "" }, "compose.yaml . /srv/\n" },
	{ { "public/index.html", "", "package.json", "{}" }, "public/ /srv/\n" },
	{ { "index.html", "---\r\nlayout: a" }, "such as Jekyll" },
	{ { "index.html", "", "main.py", "password = 1" }, "how its Python application starts" },
	{ { "index.html", "", "go.mod", "" }, "no recipe" },
	{ { "index.html", "", "package.json", "{\"dependencies\": {\"express\": \"5\"}}" }, "`web: node index.js`" },
	{ { "index.html", "", "backend/package.json", "{}" }, "would publish its source" },
	{ { "index.html", "", "Procfile", "web: nodemon a" }, "would publish its source" },
	{ { "index.html", "", "forms/contact.php", "" }, "FROM php:" },
	{ { "index.html", "", "package.json", "{\"scripts\": {\"build\": \"a\"}, \"dependencies\": {\"koa\": \"2\"}}" }, "how its Node" },
	{ { "public/index.php", "", "composer.json", "{\"require\": {\"tightenco/ziggy\": \"2\"}}", "package.json", "{\"scripts\": {\"build\": \"a\"}}" }, "./vendor\nRUN npm run build" },
	{ { "README", "" }, "no index.html" },
	{ { "package.json", "{,}" }, "package.json is not JSON" },
	{ { "package.json", "\xef\xbb\xbf{" STARTS "}" }, "FROM node:22\nUSER node\nCOPY --chown=node:node package.json package-lock.json* /app/" },
	{ { "package.json", "{" STARTS ", \"engines\": {\"node\": \">=18 <21\"}}" }, "FROM node:20\n" },
	{ { "package.json", "{" STARTS ", \"engines\": {\"node\": \"12.x || ^14.1.0\"}}" }, "FROM node:12\n" },
	{ { "package.json", "{" STARTS "}", ".nvmrc", "v24.1.0\r\n" }, "FROM node:24\n" },
	{ { "package.json", "{" STARTS "}", "pnpm-lock.yaml", "lockfileVersion: '6.0'" }, "--global pnpm@8\n" },
	{ { "package.json", "{" STARTS ", \"packageManager\": \"yarn@4.1.0\"}", "yarn.lock", "" }, "RUN yarn install --immutable" },
	{ { "package.json", "{" STARTS ", \"workspaces\": []}", "package-lock.json", "" }, "node_modules . /app/\nWORKDIR /app\nRUN npm ci" },
	{ { "package.json", "{" STARTS "}", "Procfile", "worker: b\r\nweb: node b $PORT \r\n" }, "CMD exec node b $PORT\n" },
	{ { "package.json", "{" STARTS "}", "Procfile", "web: A=1 node b" }, "CMD A=1 node b\n" },
	{ { "package.json", "{\"scripts\": {\"start\": \"nodemon src/a.js\"}}" }, "CMD exec node src/a.js\n" },
	{ { "package.json", "{\"scripts\": {\"start\": \"next dev\", \"build\": \"a\"}, \"dependencies\": {\"next\": \"15\"}}" }, "CMD exec next start\n" },
	{ { "package.json", "{\"scripts\": {\"start\": \"ng serve\", \"build\": \"a\"}, \"dependencies\": {\"@angular/router\": \"1\"}}" }, "{path}/ /index.html\n" },
	{ { "package.json", "{\"scripts\": {\"build\": \"a\"}}", ".env", "KEY=1\nVITE_API=2" }, "./\nARG VITE_API\n#" },
	{ { FLASK }, "RUN pip install gunicorn\n" },
	{ { FLASK, "runtime.txt", "python-3.9.1" }, "FROM python:3.9\n" },
	{ { FLASK, "pyproject.toml", "requires-python = \">=3.13\"", "uv.lock", "" }, "FROM python:3.13\n" },
	{ { FLASK, "Procfile", "web: flask run" }, "--threads 4 'app:app'\n" },
	{ { "app/__init__.py", "def create_app(config=None):", "Pipfile", "" }, "'app:create_app()'\n" },
	{ { "main.py", "api = FastAPI(title='a')", "requirements.txt", "uvicorn[standard]" }, "requirements.txt\nCOPY" },
	{ { "app.py", "app = Flask(__name__)" }, "pip freeze" },
	{ { "package.json", "{" STARTS "}", "a.js", "app.listen(5000, done)" }, "EXPOSE 5000\n" },
	{ { "package.json", "{\"scripts\": {\"dev\": \"tsx watch src/a.ts\"}, \"dependencies\": {\"tsx\": \"4\"}}" }, "CMD exec tsx src/a.ts\n" },
	{ { FLASK, "package.json", "{\"scripts\": {\"build\": \"a\"}}" }, "--from=build /app ./\n" },
	{ { FLASK, "db.py", "sqlite3.connect('shop.db')" }, "ln -s sqlite/shop.db .\nVOLUME /app/sqlite\n" },
	{ { "app.py", "app = Flask(__name__)", "requirements.txt", "Flask==1.1.2\npywin32==300" }, "FROM python:3.8\n" },
	{ { "manage.py", "", "package.json", "{\"scripts\": {\"build\": \"a\"}}" }, "how its Python application starts" },
	{ { DJANGO("MEDIA_ROOT = os.path.join(BASE_DIR, 'a', 'b')"), "requirements.txt", "" }, "USER 1000:1000\nEXPOSE" },
	{ { "app.py", "app = Flask(__name__)\nif __name__ == '__main__':\n db.drop_all(); db.create_all()\n app.run()", "requirements.txt", "" }, "CMD exec gunicorn" },
	{ { DJANGO("X = 1"), "requirements.txt", "-r base.txt", "base.txt", "whitenoise" }, "CMD python manage.py collectstatic" },
	{ { DJANGO("DATABASES = {\n'HOST': 'localhost'"), "requirements.txt", "django" }, "HOST=getenv(\"DB_HOST\")" },
	{ { PHP("^7.2.5") }, "FROM php:7.4-apache\n" },
	{ { PHP("^7.3|^8.0"), "composer.lock", "{\"packages\": [{\"require\": {\"php\": \">=7.1 <8.2\"}}]}" }, "FROM php:8.1-apache\n" },
	{ { PHP("8.0 - 8.2") }, "FROM php:8.2-apache\n" },
	{ { "index.php", "", "composer.json", "{\"require\": {\"ext-json\": \"*\", \"ext-gd\": \"*\"}}" }, "extensions gd mysqli " },
	{ { PHP("~8.2.0") }, "RedirectMatch 404 ^/vendor/\n" },
	{ { "composer.json", "{}", "Procfile", "web: heroku-php-apache2 site/" }, "DocumentRoot /var/www/app/site/\n" },
};
/* clang-format on */

static const char *recipe_of(struct arena *a, const char *const *paths_and_texts)
{
	AUTO_COMPOSE struct compose c;
	struct compose_source source;
	struct dom *sent = dom_new(a, DOM_MAP), *files = dom_open(sent, "files", DOM_MAP);
	struct err e = { 0 };
	const char *recipe = NULL;
	for (size_t i = 0; i < ARRAY_LEN(rows[0].files) && paths_and_texts[i]; i += 2)
		dom_put_text(files, paths_and_texts[i], paths_and_texts[i + 1]);
	compose_source_open(&c, &source, dom_json_value(a, sent));
	const struct recipe_request request = { .disk = c.disk, .top = c.cwd };
	return recipe_write(a, &request, &recipe, &e) == 0 ? recipe : arena_strdup(a, e.text);
}

TEST(compose_recipe, follows_what_the_repository_declares)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		const char *recipe = recipe_of(&a, rows[i].files);
		if (!strstr(recipe, rows[i].part))
			EQ_STR(recipe, rows[i].part);
		TRUE(!cstr_starts(recipe, "FROM") || strstr(recipe, "\nUSER "));
	}
}

TEST(compose_recipe, is_written_as_lines_and_read_back_whole)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		AUTO_BUF struct buf text = BUF_INIT;
		struct dom *build = dom_new(&a, DOM_MAP);
		const char *recipe = recipe_of(&a, rows[i].files);
		recipe_put_build(build, recipe);
		yaml_dom_write_tagged(build, &text);
		const struct dom *read = dom_first(yaml_dom_read(
			&a, NULL, buf_view(&text), &(unsigned){ 0 }, &(struct err){ 0 }));
		EQ_STR(dom_json_text(&a, read), dom_json_text(&a, build));
		TRUE(!cstr_starts(recipe, "FROM") || strstr(buf_cstr(&text), ": |\n  FROM "));
	}
}
