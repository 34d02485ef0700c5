/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/compose/recipe/recipe.h"

#include "net/dom_json.h"
#include "net/yaml_dom.h"
#include "roles/compose/load/source.h"
#include "roles/compose/review/review.h"
#include "tests/lib/test.h"

#define STARTS "\"scripts\": {\"start\": \"node a\"}"
#define FLASK  "app.py", "app = Flask(__name__)", "requirements.txt", "flask"
#define DJANGO(settings)                                                                           \
	"manage.py", "('DJANGO_SETTINGS_MODULE', 'a.b')", "a/wsgi.py", "a", "a/b.py", settings
#define LARAVEL(range)                                                                             \
	"public/index.php", "", "composer.json",                                                   \
		("{\"require\": {\"laravel/framework\": \"" range "\"}}")
#define WORKSPACE    "package.json", "{\"workspaces\": [\"apps/*\"], \"scripts\": {\"build\": \"a\"}}"
#define SERVER(more) ("{" STARTS ", \"dependencies\": {\"koa\": \"3\"" more "}}")
#define PHP(range)   "index.php", "", "composer.json", ("{\"require\": {\"php\": \"" range "\"}}")

/* clang-format off */
/* NOLINTBEGIN(bugprone-suspicious-missing-comma): STARTS is part of a text */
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
	{ { "index.html", "", "api/send.js", "export default function handler() {}" }, "api/send.js belongs to a program" },
	{ { "index.html", "", "api/client.js", "fetch('/a')" }, "FROM caddy:" },
	{ { "index.html", "", "a/b.js", "require('express')" }, "a/b.js belongs to a program" },
	{ { "package.json", "{\"dependencies\": {\"express\": \"5\"}}", "src/a.js", "const port = process.env.A || 81\napp.listen(port)" }, "EXPOSE 81\nCMD exec node src/a.js\n" },
	{ { "package.json", "{\"scripts\": {\"start\": \"nodemon --exec babel-node a.js --delay 2\"}}" }, "CMD exec babel-node a.js\n" },
	{ { "package.json", "{\"scripts\": {\"build\": \"vite build\"}, \"dependencies\": {\"koa\": \"2\"}}", "a.js", "app.listen(1)" }, "does not serve the site" },
	{ { "package.json", "{" STARTS "}", "a.js", "static('client/dist')", "client/package.json", "\"build\"" }, "RUN cd client && npm install" },
	{ { "package.json", "{" STARTS "}", "prisma/schema.prisma", "provider = \"sqlite\"\n url = a" }, "/app/prisma/dev.db\nVOLUME /app/sqlite\nEXPOSE 3000\nCMD prisma db push" },
	{ { "package.json", "{\"scripts\": {\"build\": \"a\"}}", "vite.config.js", "proxy: {'/api': 'http://api:81'}" }, "reverse_proxy @other api:81 {\n" },
	{ { "package.json", "{\"scripts\": {\"build\": \"a\"}}", "vite.config.js", "proxy: {target: 'http://b:1', rewrite: p => p.replace(/^\\/api/, '')}" }, "strip_prefix /api\n" },
	{ { "package.json", "{" STARTS "}", "prisma/schema.prisma", "provider = \"sqlite\"" }, "/app/dev.db\nVOLUME" },
	{ { "package.json", "{\"scripts\": {\"start\": \"a\", \"build\": \"prisma migrate deploy && next build\"}}" }, "$PATH && next build\n" },
	{ { "package.json", "{\"scripts\": {\"start\": \"cd server && node a\"}}", "server/package.json", "{}" }, "RUN cd server && npm install\n" },
	{ { "package.json", "{\"scripts\": {\"start\": \"ng serve\", \"build:prod\": \"a\"}, \"dependencies\": {\"@angular/core\": \"~10.1.3\"}}" }, "FROM node:16 AS build" },
	{ { "package.json", "{" STARTS ", \"dependencies\": {\"better-sqlite3\": \"^11.7.0\"}}" }, "FROM node:22\n" },
	{ { "package.json", "{" STARTS "}", "package-lock.json", "/jwa-1.4.1.tgz" }, "FROM node:24\n" },
	{ { "package.json", "{" STARTS "}", "yarn.lock", "" }, "FROM node:26\nRUN npm install --global yarn@1\n" },
	{ { "package.json", "{" STARTS "}", "yarn.lock", "", ".nvmrc", "24" }, "FROM node:24\nUSER" },
	{ { "package.json", "{" STARTS "}", "a.js", "static('Frontend/dist')", "Frontend/package.json", "\"build\"" }, "RUN cd Frontend && npm install" },
	{ { "package.json", "{" STARTS "}", "b/a.js", "require('sqlite3')\nconst DIR = process.env.DIR || path.join(__dirname, 'rows')\nopen(path.join(DIR, 'a.db'))" }, "VOLUME /app/b/rows\n" },
	{ { FLASK, "b/a.py", "import sqlite3\nTOP = Path(__file__).parent.parent\nDIR = TOP / 'rows'\nFILE = DIR / 'a.db'" }, "VOLUME /app/rows\n" },
	{ { "public/index.php", "", "package.json", "{\"scripts\": {\"production\": \"mix\"}, \"devDependencies\": {\"laravel-mix\": \"^6.0\"}}", ".gitignore", "/public/js" }, "RUN npm run production\n" },
	{ { FLASK }, "FROM python:3.15\n" },
	{ { "requirements.txt", "dash", "app.py", "app = Dash()\nserver = app.server" }, "'app:server'\n" },
	{ { "package.json", "{\"scripts\": {\"build\": \"a\"}}", "src/a.ts", "connect(import.meta.env.VITE_KEY)" }, "ARG VITE_KEY\n" },
	{ { "requirements.txt", "", "manage.py", "('DJANGO_SETTINGS_MODULE', 'a.dev')", "a/wsgi.py", "('DJANGO_SETTINGS_MODULE', 'a.production')" }, "from a.production import" },
	{ { "app.py", "app = Flask(a)", "requirements.txt", "Pillow==11.0.0" }, "FROM python:3.12\n" },
	{ { PHP("^8.1") }, "FROM php:8.5-apache\n" },
	{ { FLASK, "Procfile", "web: python main.py", "main.py", "from app import app\nif a:\n app.run()" }, "--threads 4 'main:app'\n" },
	{ { "requirements.txt", "", "a/b.py", "import c\napi = FastAPI()", "a/c.py", "" }, "ENV PYTHONPATH=/app/a\n" },
	{ { "requirements.txt", "", "src/manage.py", "('DJANGO_SETTINGS_MODULE', 'a.b')", "src/a/wsgi.py", "a" }, "WORKDIR /app/src\n" },
	{ { "app.py", "app = Flask(a)\nb = 'sqlite:///a.db'", "requirements.txt", "Flask-SQLAlchemy" }, "VOLUME /app/instance\n" },
	{ { "index.html", "", "a/b.php", "", "backend/package.json", "{}" }, "would publish its source" },
	{ { "index.html", "", "api/client.js", "export default clickHandler" }, "FROM caddy:" },
	{ { FLASK, "Procfile", "web: python b.py", "b.py", "app = Flask(b)\nif __name__:\n Thread()\n app.run()" }, "CMD exec python b.py\n" },
	{ { FLASK, "a/db.py", "sqlite3.connect(os.path.join(BASE_DIR, 'a.db'))" }, "1000\nEXPOSE" },
	{ { "home.html", "" }, "redir / /home.html\n" },
	{ { "home.html", "", "login.php", "" }, "DirectoryIndex index.php home.html\n" },
	{ { "app.py", "app = Flask(a)", "requirements.txt", "Flask==2.2.3" }, "requirements.txt 'werkzeug<3'\n" },
	{ { "app.py", "app = Flask(a)", "requirements.txt", "Flask==1.1.2" }, "'jinja2<3'" },
	{ { "app.py", "app = Flask(a)", "requirements.txt", "Flask==1.1.2\nWerkzeug==1.0.1" }, "requirements.txt 'jinja2<3' " },
	{ { FLASK, "Pipfile", "flask = \"==1.1.2\"" }, "-r requirements.txt\n" },
	{ { "app.py", "app = Flask(a)", "requirements.txt", "Flask==3.1.0" }, "-r requirements.txt\n" },
	{ { "package.json", "{\"scripts\": {\"build\": \"a\"}, \"dependencies\": {\"@astrojs/netlify\": \"6\"}}", "astro.config.mjs", "  output: 'server'," }, "`npx astro add node`" },
	{ { "a/__init__.py", "app = Flask(a)\nb = 'sqlite:///a.db'", "wsgi.py", "from a import app", "requirements.txt", "Flask-SQLAlchemy==2.4.4" }, "ln -s /app/sqlite/a.db /app/a/a.db\n" },
	{ { "README", "" }, "no index.html" },
	{ { "package.json", "{,}" }, "package.json is not JSON" },
	{ { "package.json", "\xef\xbb\xbf{" STARTS "}" }, "FROM node:26\nUSER node\nCOPY --chown=node:node package.json package-lock.json* /app/" },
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
	{ { "package.json", "{\"scripts\": {\"build\": \"a\"}}", ".env", "KEY=1\nVITE_API=2" }, "./\nARG VITE_API\nRUN --mount" },
	{ { FLASK }, "RUN pip install gunicorn\n" },
	{ { FLASK, "runtime.txt", "python-3.9.1" }, "FROM python:3.9\n" },
	{ { FLASK, "pyproject.toml", "requires-python = \">=3.13,<3.14\"", "uv.lock", "" }, "FROM python:3.13\n" },
	{ { FLASK, "Procfile", "web: flask run" }, "--threads 4 'app:app'\n" },
	{ { "app/__init__.py", "def create_app(config=None):", "Pipfile", "" }, "'app:create_app()'\n" },
	{ { "main.py", "api = FastAPI(title='a')", "requirements.txt", "uvicorn[standard]" }, "requirements.txt\nCOPY" },
	{ { "app.py", "app = Flask(__name__)" }, "pip freeze" },
	{ { "package.json", "{" STARTS "}", "a.js", "app.listen(5000, done)" }, "EXPOSE 5000\n" },
	{ { "package.json", "{\"scripts\": {\"dev\": \"tsx watch src/a.ts\"}, \"dependencies\": {\"tsx\": \"4\"}}" }, "CMD exec tsx src/a.ts\n" },
	{ { FLASK, "package.json", "{\"scripts\": {\"build\": \"a\"}}" }, "--from=build /app ./\n" },
	{ { FLASK, "db.py", "sqlite3.connect('shop.db')" }, "ln -s /app/sqlite/shop.db /app/shop.db\nVOLUME /app/sqlite\n" },
	{ { "app.py", "app = Flask(__name__)", "requirements.txt", "Flask==1.1.2\npywin32==300" }, "FROM python:3.8\n" },
	{ { "manage.py", "", "package.json", "{\"scripts\": {\"build\": \"a\"}}" }, "how its Python application starts" },
	{ { DJANGO("MEDIA_ROOT = os.path.join(BASE_DIR, 'a', 'b')"), "requirements.txt", "" }, "END\nEXPOSE" },
	{ { "app.py", "app = Flask(__name__)\nif __name__ == '__main__':\n db.drop_all(); db.create_all()\n app.run()", "requirements.txt", "" }, "CMD exec gunicorn" },
	{ { DJANGO("X = 1"), "requirements.txt", "-r base.txt", "base.txt", "whitenoise" }, "CMD export DJANGO_SETTINGS_MODULE=production_settings && python manage.py collectstatic" },
	{ { DJANGO("DATABASES = {\n'HOST': 'localhost'"), "requirements.txt", "django" }, "HOST=getenv(\"DB_HOST\")" },
	{ { PHP("^7.2.5") }, "FROM php:7.4-apache\n" },
	{ { PHP("^7.3|^8.0"), "composer.lock", "{\"packages\": [{\"require\": {\"php\": \">=7.1 <8.2\"}}]}" }, "FROM php:8.1-apache\n" },
	{ { PHP("8.0 - 8.2") }, "FROM php:8.2-apache\n" },
	{ { "index.php", "", "composer.json", "{\"require\": {\"ext-json\": \"*\", \"ext-gd\": \"*\"}}" }, "extensions gd mysqli " },
	{ { PHP("~8.2.0") }, "RedirectMatch 404 ^/vendor/\n" },
	{ { "composer.json", "{}", "Procfile", "web: heroku-php-apache2 site/" }, "DocumentRoot /var/www/app/site/\n" },
	{ { "app.py", "app = Flask(a)", "requirements.txt", "Flask==3.0.0\nPillow==8.3.1" }, "FROM python:3.9\n" },
	{ { "app.py", "app = Flask(a)", "requirements.txt", "psycopg2-binary==2.9.10\nflask-login==0.6" }, "FROM python:3.12\n" },
	{ { "app.py", "app = Flask(a)", "requirements.txt", "django ~= 3.2" }, "FROM python:3.10\n" },
	{ { "app.py", "app = Flask(a)", "requirements.txt", "Django>=4.2,<5" }, "FROM python:3.12\n" },
	{ { "app.py", "app = Flask(a)", "pyproject.toml", "", "poetry.lock", "[[package]]\nname = \"numpy\"\nversion = \"1.24.1\"" }, "FROM python:3.11\n" },
	{ { LARAVEL("^8.12") }, "FROM php:8.0-apache\n" },
	{ { LARAVEL("^8.12"), "composer.lock", "{\"packages\": [{\"require\": {\"php\": \">=8.1\"}}]}" }, "FROM php:8.1-apache\n" },
	{ { LARAVEL("5.8.*"), "composer.lock", "{}" }, "--from=composer:1 " },
	{ { LARAVEL("^7.0"), "composer.lock", "{\"plugin-api-version\": \"2.0.0\"}" }, "--from=composer:2 " },
	{ { LARAVEL("^7.0"), "package.json", "{\"scripts\": {\"production\": \"mix\"}, \"devDependencies\": {\"laravel-mix\": \"^5.0\"}}" }, "--optimize-autoloader\nEXPOSE" },
	{ { "package.json", "{\"scripts\": {\"dev\": \"vite\", \"build\": \"vite build\"}, \"dependencies\": {\"next\": \"15\"}}" }, "FROM caddy:" },
	{ { "package.json", "{" STARTS "}", "app.py", "app = Flask(a)" }, "CMD exec npm run start\n" },
	{ { FLASK, "package.json", "{" STARTS ", \"dependencies\": {\"express\": \"5\"}}" }, "CMD exec npm run start\n" },
	{ { FLASK, "package.json", "{\"scripts\": {\"start\": \"tailwindcss --watch\"}}" }, "CMD exec gunicorn" },
	{ { "package.json", "{\"scripts\": {\"build\": \"a\"}}", "src/a.jsx", "f(import.meta.env.VITE_B, import.meta.env?.VITE_A, env.KEY)", ".env.template", "VITE_C=" },
	  "./\nARG VITE_A\nARG VITE_B\nARG VITE_C\n#" },
	{ { "package.json", "{\"scripts\": {\"build\": \"a\"}}", ".env", "" }, "cp /tmp/top/.env* . || true\n#" },
	{ { WORKSPACE, "apps/api/package.json", SERVER(", \"@a/b\": \"*\""), "yarn.lock", "",
	    "apps/b/package.json", "{\"name\": \"@a/b\", \"scripts\": {\"build\": \"a\"}, \"dependencies\": {\"c\": \"*\"}}",
	    "apps/c/package.json", "{\"name\": \"c\", \"scripts\": {\"build\": \"a\"}, \"dependencies\": {\"@a/b\": \"*\"}}" },
	  "--frozen-lockfile\nRUN cd apps/c && yarn run build\nRUN cd apps/b && yarn run build\nWORKDIR /app/apps/api\n" },
	{ { WORKSPACE, "apps/a/package.json", SERVER(""), "apps/b/package.json", SERVER("") }, "several applications, such as apps/a and apps/b" },
	{ { WORKSPACE, "apps/a/package.json", "{\"scripts\": {\"build\": \"next build\"}, \"dependencies\": {\"next\": \"16\"}}" }, "CMD exec next start\n" },
	{ { "package.json", "{" STARTS "}", "a.js", "const ROWS = path.join(__dirname, 'b', 'rows.json')\nconst TEXTS = 'texts.json'\nfs.writeFileSync(ROWS, c)" },
	  "ln -s /app/written/b/rows.json /app/b/rows.json\nVOLUME /app/written\n" },
	{ { "package.json", "{" STARTS "}", "a.js", "new JSONFile('db.json')" }, "$PATH\nEXPOSE" },
	{ { FLASK, "b.py", "with open('rows.csv', 'a') as f:" }, "ln -s /app/written/rows.csv /app/rows.csv\n" },
	{ { FLASK, "b.py", "with open('rows.csv', 'r') as f:" }, "1000\nEXPOSE" },
	{ { "public/index.php", "$url = 'http://localhost/shop/public/a';" }, "'s,http://localhost/shop(/public)?\\b,,g'" },
	{ { "index.php", "$url = 'http://localhost/shop/';", "plugins/chart.js/a.js", "" }, "RUN find . -type f " },
	{ { "index.php", "$url = 'http://localhost/admin/a.php';", "admin/a.php", "" }, "WORKDIR /var/www/app\nEXPOSE" },
	{ { FLASK, "b.py", "db = SQLAlchemy()" }, "import_app('app:app')" },
	{ { FLASK, "b.py", "db = SQLAlchemy()", "Procfile", "web: gunicorn app:app -b 0.0.0.0:5000" }, "import_app('app:app')" },
	{ { FLASK, "b.py", "db = SQLAlchemy()", "Procfile", "web: gunicorn --chdir src wsgi:app" }, "CMD exec gunicorn --chdir" },
	{ { FLASK, "b.py", "db = SQLAlchemy()\nc = 'sqlite:///a.db'", "migrations/alembic.ini", "" }, "CMD FLASK_APP='app:app' flask db upgrade && exec gunicorn" },
	{ { FLASK, "b.py", "db = SQLAlchemy()", "migrations/alembic.ini", "" }, "CMD exec gunicorn" },
	{ { FLASK, "b.py", "THE_FILE_OF_ALL_ROWS_THAT_WE_KEEP = 'a.json'\nopen(THE_FILE_OF_ALL_ROWS_THAT_WE_KEEP, 'w')" }, "VOLUME /app/written\n" },
};
/* NOLINTEND(bugprone-suspicious-missing-comma) */
/* clang-format on */

/* Returns the files as a source has them, and appends their names to `paths`. */
static struct dom *commit_of(struct arena *a, const char *const *paths_and_texts, struct buf *paths)
{
	struct dom *sent = dom_new(a, DOM_MAP), *files = dom_open(sent, "files", DOM_MAP);
	for (size_t i = 0; i < ARRAY_LEN(rows[0].files) && paths_and_texts[i]; i += 2) {
		dom_put_text(files, paths_and_texts[i], paths_and_texts[i + 1]);
		buf_printf(paths, "%s%c", paths_and_texts[i], '\0');
	}
	return sent;
}

static const char *recipe_of(struct arena *a, const char *const *paths_and_texts)
{
	AUTO_COMPOSE struct compose c;
	struct compose_source source;
	struct err e = { 0 };
	const char *recipe = NULL;
	AUTO_BUF struct buf paths = BUF_INIT;
	compose_source_open(&c, &source, dom_json_value(a, commit_of(a, paths_and_texts, &paths)));
	const struct recipe_request request = { .disk = c.disk,
						.top = c.cwd,
						.index = recipe_index(a, c.cwd, buf_view(&paths)) };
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

#define PG(scripts)                                                                                \
	"package.json",                                                                            \
		("{\"scripts\": {\"start\": \"node a\"" scripts                                    \
		 "}, \"dependencies\": {\"pg\": \"8\"}}"),                                         \
		".env", "DATABASE_URL="
#define PAGES(code)                                                                                \
	"package.json", ("{" STARTS "}"), "a.js", "app.use('/api/v1/rows', b)", "client/a.jsx",    \
		(code), "client/package.json",                                                     \
		"{\"scripts\": {\"build\": \"a\"}, \"dependencies\": {\"vue\": \"3\"}}"
#define TABLE "CREATE TABLE a (b int);"

/* clang-format off */
static const struct {
	const char *files[ARRAY_LEN(rows[0].files)];
	const char *has[3], *lacks; /* in the notes or the advice */
} plans[] = {
	{ { PG(""), "migrations/schema.sql", ("-- CREATE DATABASE `a`;\n" TABLE) }, { "./migrations/schema.sql:/docker-entrypoint-initdb.d/schema.sql" }, NULL },
	{ { PG(""), "db/migrations/10_b.sql", TABLE, "db/migrations/9_a.up.sql", "ALTER", "db/migrations/9_a.down.sql", "DROP" },
	  { "9_a.up.sql:/docker-entrypoint-initdb.d/01.sql", "10_b.sql:/docker-entrypoint-initdb.d/02.sql" }, "down" },
	{ { PG(", \"migrate\": \"node b\""), "migrations/1.sql", TABLE }, { "npm run migrate" }, "initdb" },
	{ { PG(""), "migrations/1.sql", TABLE, "a.js", "readdir('migrations')" }, { "postgres:" }, "initdb" },
	{ { PG(""), "a.sql", ("CREATE DATABASE shop;\n\\c shop\n" TABLE) }, { "./a.sql:", "@db:5432/shop", "POSTGRES_DB\\\":\\\"postgres" }, "root" },
	{ { PG(""), "a.sql", ("DROP DATABASE IF EXISTS shop;\nCREATE DATABASE shop;\n\\c shop\n" TABLE) }, { "./a.sql:", "@db:5432/shop", "POSTGRES_DB\\\":\\\"postgres" }, NULL },
	{ { PG(""), "a.sql", (TABLE "\nALTER TABLE a OWNER TO ann;") }, { "./a.sql:", "postgresql://ann:" }, NULL },
	{ { PG(""), "a.sql", (TABLE "\nGRANT ALL ON a TO ann;") }, { "postgres:" }, "initdb" },
	{ { "package.json", ("{\"scripts\": {\"start\": \"next start\", \"build\": \"a\"}}"), ".env", "NEXT_PUBLIC_API_URL=http://localhost:81/api" },
	  { "\"web.build.args.NEXT_PUBLIC_API_URL\":\"\\\"https://a.test/api" }, NULL },
	{ { "package.json", "{\"scripts\": {\"build\": \"a\"}}", ".env", "VITE_API_URL=http://127.0.0.1:81" }, { "env set VITE_API_URL`" }, "https://a.test" },
	{ { "index.php", "<?php", "admin/a.php", "$to = \"../pictures/menu/\";\n$file = $to . $name;\nmove_uploaded_file($a['tmp_name'], $file);" },
	  { "/var/www/app/pictures/menu" }, NULL },
	{ { "index.php", "move_uploaded_file($a, 'assets/' . $b);\nmove_uploaded_file($a, 'photos/' . $b);", "assets/site.css", "a", "photos/a.png", "a" },
	  { "/var/www/app/photos" }, "assets" },
	{ { WORKSPACE, "apps/api/package.json", SERVER(""), "apps/api/.env.example", "GREETING=hello" }, { "GREETING=hello" }, NULL },
	{ { WORKSPACE, "apps/api/package.json", SERVER(""), ".env.example", "GREETING=hello" }, { "GREETING=hello" }, NULL },
	{ { WORKSPACE, "apps/api/package.json", SERVER(", \"@a/b\": \"*\""),
	    "apps/web/package.json", "{\"scripts\": {\"build\": \"a\"}, \"dependencies\": {\"vue\": \"3\", \"@a/b\": \"*\"}}" },
	  { "WORKDIR /app/apps/web", "reverse_proxy @other web:3000", "\\\"context\\\":\\\"." }, NULL },
	{ { PAGES("get(`${import.meta.env.VITE_API_URL}/rows`)") }, { ":-http://localhost:3000/api/v1}" }, "https://a.test" },
	{ { PAGES("a = import.meta.env.VITE_API_URL"), "client/b.vue", "get(`${a}/api/v1/rows`)" }, { ":-http://localhost:3000}" }, NULL },
	{ { PAGES("a = import.meta.env.VITE_API_URL\n || 'http://localhost:81/b'") }, { ":-http://localhost:3000/b}" }, NULL },
	{ { PAGES("get('https://old.onrender.com/api')") }, { "; s,https://old.onrender.com,,g'" }, NULL },
	{ { PAGES("get('https://a.onrender.com')\nget('https://b.onrender.com')") }, { "reverse_proxy" }, "onrender" },
	{ { "index.php", "<?php\n$a = 'localhost';\n$b = 'ann';\n$c = 'a1';\n$d = 'shop';\nnew PDO(\"mysql:host=$a;dbname=$d\", $b, $c);" },
	  { "MYSQL_USER\\\":\\\"ann", "MYSQL_PASSWORD\\\":\\\"a1", "MYSQL_DATABASE\\\":\\\"shop" }, NULL },
	{ { "package.json", "{" STARTS ", \"dependencies\": {\"@neondatabase/serverless\": \"1\"}}" }, { "suggests PostgreSQL" }, "postgres:" },
	{ { "package.json", "{\"scripts\": {\"build\": \"vite build\"}, \"dependencies\": {\"express\": \"5\"}}",
	    "server/a.js", "app.use('/api/rows', b)\napp.listen(port)", "src/a.jsx", "get(`${import.meta.env.VITE_API_URL}/rows`)" },
	  { "the pages in .", "reverse_proxy @other web:3000", ":-http://localhost:3000/api}" }, NULL },
	{ { "package.json", "{\"scripts\": {\"build\": \"vite build\"}, \"dependencies\": {\"express\": \"5\"}}",
	    "server/a.js", "app.use(express.static('dist'))\napp.listen(port)" }, { NULL }, "frontend" },
};
/* clang-format on */

/* The notes and the advised settings of a first push. */
static const char *plan_of(struct arena *a, const char *const *paths_and_texts)
{
	AUTO_COMPOSE struct compose c;
	AUTO_BUF struct buf paths = BUF_INIT;
	struct compose_source source;
	struct dom *sent = commit_of(a, paths_and_texts, &paths), *build = dom_new(a, DOM_MAP);
	struct dom *names = dom_new(a, DOM_MAP);
	dom_each(dom_find(sent, "files"), file)
		if (strstr(file->text, "env.VITE_API_URL"))
			dom_put_bool(dom_open(names, file->key, DOM_MAP), "VITE_API_URL", true);
	recipe_put_build(build, recipe_of(a, paths_and_texts));
	dom_put_text(dom_find(sent, "files"), "compose.yaml",
		     arena_printf(a,
				  "services: {web: {build: %s, expose: [3000], restart: always, "
				  "env_file: [{path: .env, required: false}]}}",
				  dom_json_text(a, build)));
	compose_source_open(&c, &source, dom_json_value(a, sent));
	c.collects = true;
	EQ_INT(compose_source_load(&c, &source, "shop"), 0);
	const struct dom *advice = review_repository(
		&(struct review){ .compose = &c,
				  .request.name = "shop",
				  .index = recipe_index(a, c.cwd, buf_view(&paths)),
				  .read_names = names,
				  .domains = "a.test",
				  .disk = c.disk,
				  .arena = a,
				  .command = "dcos compose",
				  .group = "/shop",
				  .is_dockerfile = true,
				  .is_first = true });
	return arena_printf(a, "%s%s", dom_json_text(a, c.notes),
			    advice ? dom_json_text(a, dom_find(advice, "settings")) : "");
}

TEST(compose_recipe, gets_its_tables_addresses_and_volumes_from_the_advice)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	for (size_t i = 0; i < ARRAY_LEN(plans); i++) {
		const char *plan = plan_of(&a, plans[i].files);
		for (size_t k = 0; k < ARRAY_LEN(plans[i].has) && plans[i].has[k]; k++)
			if (!strstr(plan, plans[i].has[k]))
				EQ_STR(plan, plans[i].has[k]);
		if (plans[i].lacks && strstr(plan, plans[i].lacks))
			EQ_STR(plan, "");
	}
}
