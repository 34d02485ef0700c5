/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/compose/review/review.h"

#include "net/dom_json.h"
#include "roles/compose/load/changes.h"
#include "roles/compose/load/source.h"
#include "roles/compose/recipe/recipe.h"
#include "tests/lib/test.h"

#define LOCALHOST "://localhost:"
#define CODE      "FROM a\nCOPY . /a\nCMD serve"

/* clang-format off */
static const struct repository {
	const char *services; /* NULL: a lone Dockerfile */
	const char *files[10]; /* paths and texts */
	const char *note;     /* part of one */
	const char *flags;    /* all that the command has; NULL: there is none */
} repositories[] = {
	/* mounted source */
	{ "web: {build: ., volumes: ['.:/a', '/a/node_modules', '/a/media']}", { "Dockerfile", CODE }, "mounts its source",
	  "--set 'web.volumes./a=' --set 'web.volumes./a/node_modules='" },
	{ "web: {build: ., volumes: ['.:/a']}", { "Dockerfile", CODE, ".gitignore", "*.log\r\n/uploads/\r\n" }, "mounts its source",
	  "--set 'web.volumes./a=' --set 'web.volumes./a/uploads=./uploads:/a/uploads'" },
	{ "web: {build: ., image: a, volumes: ['.:/a']}, job: {image: a, command: work, volumes: ['.:/a']}", { "Dockerfile", CODE }, "job mounts",
	  "--set 'web.volumes./a=' --set 'job.volumes./a='" },
	{ "web: {build: ., command: sh /code/run.sh, volumes: ['.:/code']}", { "Dockerfile", CODE }, "mounts its source",
	  "--set 'web.volumes./code=' --set 'web.command='" },
	{ "web: {build: ., volumes: ['.:/code']}", { "Dockerfile", "FROM a\nCMD serve", "composer.json", "{}" }, "`COPY . /code`", NULL },
	/* servers and settings for development */
	{ "web: {build: ., command: npm run dev}", { "Dockerfile", CODE, "package.json", "{\"scripts\": {\"dev\": \"vite\"}}" }, "for development", "--set 'web.command='" },
	{ "web: {build: {context: ., target: dev}}", { "Dockerfile", "FROM a AS dev\nCMD next dev\n" CODE }, "for development", "--set 'web.build.target='" },
	{ "web: {build: {context: ., target: dev}, expose: [1], restart: always}", { "Dockerfile", "FROM a AS dev\nCMD next dev\n" CODE "\nEXPOSE 2" }, "next dev", NULL },
	{ "web: {build: ., command: sh -c 'x migrate; flask run'}", { "Dockerfile", CODE }, "flask run", NULL },
	{ "web: {build: .}", { "Dockerfile", "FROM a\nCOPY . /srv\nENTRYPOINT [\"/srv/begin.sh\"]", "begin.sh", "exec python manage.py runserver" }, "runserver", NULL },
	{ "web: {build: .}", { "Dockerfile", "FROM a\nCOPY bin /bin\nCMD begin.sh", "bin/begin.sh", "exec next dev" }, "next dev", NULL },
	{ "web: {build: ., environment: [APP_DEBUG=true]}", { "Dockerfile", CODE }, "APP_DEBUG", "--set 'web.environment.APP_DEBUG=\"false\"'" },
	{ "web: {build: .}", { "manage.py", "('DJANGO_SETTINGS_MODULE', 'a.b')", "a/b.py", "\nDEBUG = True" }, "a/b.py has DEBUG", NULL },
	{ "web: {build: .}, db: {image: postgres, restart: always}", { "manage.py", "('DJANGO_SETTINGS_MODULE', 'a.b')", "a/b.py", "django.db.backends.sqlite3" }, "only SQLite", NULL },
	/* other mounts */
	{ "db: {image: mysql, restart: always, volumes: ['/srv/db:/db']}", { NULL }, "of the server", "--set 'db.volumes./db=/db'" },
	{ "a: {image: a, volumes: ['/run/docker.sock:/s']}, b: {build: ., depends_on: [a]}", { "Dockerfile", "" }, "Docker daemon", "--set 'a='" },
	{ "a: {image: a, volumes: ['/run/docker.sock:/s']}, b: {build: ., links: ['a:x']}", { "Dockerfile", "" }, "Docker daemon", "--set 'a='" },
	{ "web: {build: ., volumes: ['./local/conf:/srv/conf']}", { "Dockerfile", CODE }, "lacks local/conf", NULL },
	{ "web: {build: .}", { "Dockerfile", "FROM a\nCOPY .git /srv/.git" }, "copies .git", NULL },
	/* unbuilt code */
	{ "web: {image: shop}, db: {image: postgres}", { "Dockerfile", CODE }, "no image has the code", "--set 'web.build=.' --set 'db.restart=unless-stopped'" },
	{ "blog: {image: ghost}", { "Dockerfile", CODE }, "--images published", NULL },
	{ "a: {image: x, expose: [1], restart: always}, b: {image: b, expose: [2], restart: always}", { "Dockerfile", CODE "\nEXPOSE 2" }, "no image has the code", "--set 'b.build=.'" },
	{ "a: {image: a}, b: {image: b}", { "Dockerfile", CODE }, "--images published", NULL },
	{ "a: {image: x/api}, b: {image: b}", { "api/Dockerfile", CODE, "b/dockerfile", CODE }, "no image has the code", "--set 'a.build=api' --set 'b.build=b' --set 'b.build.dockerfile=dockerfile'" },
	{ "db: {image: postgres, restart: always}", { "ci/a.Dockerfile", "" }, "no image has the code", NULL },
	{ "db: {image: postgres, restart: always}", { "Dockerfile", CODE "\nEXPOSE 81" }, "no image has the code",
	  "--set 'web={\"build\":{\"context\":\".\"},\"env_file\":[{\"path\":\".env\",\"required\":false}],\"environment\":{\"PORT\":\"${PORT:-81}\"},"
	  "\"expose\":[\"${PORT:-81}\"],\"restart\":\"unless-stopped\"}'" },
	/* variables and files */
	{ "web: {build: ., hostname: '${HOST:-localhost}'}", { NULL }, "env set HOST`", NULL },
	{ "web: {image: '${A:?}', user: '${B:?}', build: .}", { NULL }, "env set A B`", NULL },
	{ "web: {build: .}", { ".env", "SECRET_KEY=x\nTZ=UTC" }, "env set SECRET_KEY`", NULL },
	{ "web: {build: .}", { "compose.prod.yml", "services: {web: {init: true}}" }, "seems meant", "-f compose.yaml -f compose.prod.yml" },
	{ "web: {build: .}", { "compose.prod.yml", "services: {web: {build: ., expose: [1]}}" }, "seems meant", "-f compose.prod.yml --set 'web.restart=unless-stopped'" },
	{ "web: {build: .}, job: {image: a}", { "compose.prod.yml", "services: {web: {build: .}}" }, "seems meant", "-f compose.yaml -f compose.prod.yml" },
	{ "web: {build: ., command: a migrate}", { "Dockerfile", CODE, "compose.prod.yml", "services: {web: {build: ., command: b}}" }, "seems meant", "-f compose.yaml" },
	{ "web: {build: .}", { "docker-compose-deploy.yml", "services: {web: {build: .}}" }, "seems meant", "-f docker-compose-deploy.yml" },
	{ "web: {build: .}", { "Dockerfile", CODE, "compose.prod.yml", "version: '3'\r\n\r\n# later\n" }, "[]", NULL },
	{ NULL, { "Procfile", "release: echo 'a'; b\n" }, "before each release", "--pre-start 'echo '\\''a'\\''; b'" },
	{ NULL, { "fly.toml", " destination = \"/data\"" }, "directory for data", "--volume /data" },
	{ NULL, { "Dockerfile", CODE, "app.js", "process.env.JWT_SECRET + process.env.STRIPE_SECRET_KEY" }, "not set: JWT_SECRET;", "--generate JWT_SECRET --set 'web.environment.JWT_SECRET=\"${JWT_SECRET}\"'" },
	{ NULL, { "mix.exs", "{:postgrex}" }, "suggests PostgreSQL", NULL },
	{ NULL, { "go.mod", "require github.com/lib/pq v1" }, "suggests PostgreSQL", NULL },
};
/* clang-format on */

/* Returns the advice, and sets *out_notes. */
static const struct dom *review_of(struct arena *a, const struct repository *r, const char *changes,
				   const char **out_notes)
{
	AUTO_COMPOSE struct compose c;
	struct compose_source source;
	struct dom *sent = dom_new(a, DOM_MAP), *files = dom_open(sent, "files", DOM_MAP);
	AUTO_BUF struct buf paths = BUF_INIT;
	struct dom *candidates = dom_new(a, DOM_LIST), *names = dom_new(a, DOM_MAP);
	dom_put_text(
		files, "compose.yaml",
		arena_printf(a, "services: {%s}", r->services ? r->services : "web: {build: .}"));
	dom_put_text(candidates, NULL, "compose.yaml");
	for (size_t i = 0; i < ARRAY_LEN(r->files) && r->files[i]; i += 2) {
		dom_put_text(files, r->files[i], r->files[i + 1]);
		dom_put_text(candidates, NULL, r->files[i]);
		for (const char *at = r->files[i + 1]; (at = strstr(at, "process.env.")); at++)
			review_note_names(dom_open(names, r->files[i], DOM_MAP),
					  str_n(at, strcspn(at, " ")));
		for (const char *at = r->files[i + 1]; (at = strstr(at, LOCALHOST)); at++)
			review_note_names(
				dom_open(names, r->files[i], DOM_MAP),
				str_n(at, strlen(LOCALHOST) +
						  strspn(at + strlen(LOCALHOST), "0123456789")));
		buf_printf(&paths, "%s%c", r->files[i], '\0');
	}
	compose_source_open(&c, &source, dom_json_value(a, sent));
	c.collects = true;
	dom_put_text(c.variables, COMPOSE_CHANGES_VARIABLE, changes);
	EQ_INT(compose_source_load(&c, &source, "shop") != 0, strstr(r->note, "profile") != NULL);
	const struct dom *advice = review_repository(&(struct review){
		.compose = &c,
		.request.name = "shop",
		.candidates = candidates,
		.read_names = names,
		.index = recipe_index(a, c.cwd, buf_view(&paths)),
		.domains = r->services && strstr(r->services, "ports") ? "a.test" : NULL,
		.disk = c.disk,
		.arena = a,
		.command = "dcos compose",
		.group = "/shop",
		.is_dockerfile = !r->services,
		.is_first = true });
	*out_notes = dom_json_text(a, c.notes);
	return advice;
}

TEST(compose_review, only_a_remedy_that_loses_nothing_is_in_the_command)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	for (const struct repository *r = repositories; r < repositories + ARRAY_LEN(repositories);
	     r++) {
		const char *notes;
		const struct dom *advice = review_of(&a, r, NULL, &notes);
		if (!strstr(notes, r->note))
			EQ_STR(notes, r->note);
		EQ_STR(arena_printf(&a, "%s: %s", r->note, dom_text(advice, "command", "none")),
		       arena_printf(&a, "%s: %s%s", r->note,
				    r->flags ? "dcos compose remote " : "none",
				    r->flags ? r->flags : ""));
	}
}

#define BUILDS "FROM a\nCOPY . /a\nRUN npm run build\nCMD serve"
#define PAGES  "FROM a\nCOPY . /a\nRUN npm run build\nFROM nginx\nCOPY --from=0 /a /b"
#define PG     "package.json", "{\"dependencies\": {\"pg\": \"8\"}}"
#define READS  "app.js", "process.env.DATABASE_URL"
#define DJANGO                                                                                     \
	"manage.py", "('DJANGO_SETTINGS_MODULE', 'a.b')", "a/wsgi.py", "a", "a/b.py",              \
		"DATABASES = 'backends.sqlite3'"
#define SERVED(more) "web: {build: ., expose: [81], restart: always" more "}"
#define DOTNET       SERVED(", environment: [ASPNETCORE_ENVIRONMENT=Development]")
#define STARTS(more) "{\"scripts\": {\"start\": \"node a\"}" more "}"
#define PAGES_AND_API(more)                                                                        \
	"api: {build: a, ports: ['81:81']" more "}, front: {build: b, ports: ['82:80']}"
#define POSTGRES(variables) "db: {image: postgres, restart: always, environment: {" variables "}}"

/* clang-format off */
static const struct { struct repository repository; const char *has[3], *lacks; } needs[] = {
	/* a new database; an address that is stored later still wins */
	{ { "web: {build: .}", { "Dockerfile", CODE, PG, READS }, .note = "suggests PostgreSQL" },
	  { "\"generate\":[\"DB_SERVICE_PASSWORD\"]", "db-data:/var/lib/postgresql/data", "${DATABASE_URL:-postgresql://app:${DB_SERVICE_PASSWORD:?}@db:5432/app}" }, NULL },
	{ { "web: {build: .}", { "Dockerfile", CODE, "package.json", "\"mongoose\"", "a.js", "process.env.MONGO_URI process.env.TEST_MONGO_URI" }, .note = "MongoDB" },
	  { "@db:27017/app?authSource=admin" }, "TEST_" },
	{ { "web: {build: .}", { "Dockerfile", CODE, "package.json", "\"mysql2\"", "a.js", "process.env.DB_HOST process.env.DB_PASS process.env.MAIL_HOST" }, .note = "MySQL" },
	  { "mariadb:", "${DB_HOST:-db}", "${DB_PASS:-${DB_SERVICE_PASSWORD:?}}" }, "MAIL_HOST" },
	/* the project's own */
	{ { "web: {build: ., environment: [DATABASE_URL=postgres://localhost/a]}, " POSTGRES("POSTGRES_PASSWORD: a1, POSTGRES_DB: b"), { "Dockerfile", CODE, PG }, .note = "suggests" },
	  { "postgres://postgres:a1@db:5432/b" }, "image" },
	/* none is needed, or nothing could lead to it */
	{ { "web: {build: ., environment: [DATABASE_URL=postgres://u:*p@far.internal/a]}", { "Dockerfile", CODE, PG }, .note = "[]" }, { NULL }, "db" },
	{ { "web: {build: ., depends_on: [db]}, " POSTGRES("POSTGRES_PASSWORD: a1"), { "Dockerfile", CODE, PG, "a.js", "process.env.DATABASE_URL || 'pg://u@db/a'" }, .note = "[]" }, { NULL }, "db" },
	{ { "web: {build: ., depends_on: [db]}, " POSTGRES("POSTGRES_PASSWORD: a1"), { "Dockerfile", CODE, PG, READS }, .note = "suggests" }, { "a1@db:5432" }, NULL },
	{ { NULL, { "Dockerfile", CODE, "index.php", "<?php new mysqli('localhost')" }, .note = "index.php connects" }, { NULL }, "db" },
	/* a new server suits the code */
	{ { NULL, { "Dockerfile", CODE, PG, "a.js", "process.env.DB_URL , ssl: {rejectUnauthorized: false}" }, .note = "suggests" }, { "ssl=on" }, NULL },
	{ { NULL, { "Dockerfile", CODE, "package.json", "\"mysql2\"", "a.js", "process.env.DB_URL", "a.sql", "\nUSE `shop`;\nCREATE TABLE `a`" }, .note = "suggests" },
	  { "./a.sql:/docker-entrypoint-initdb.d", "MYSQL_DATABASE\\\":\\\"shop", "3306/shop" }, NULL },
	{ { NULL, { "Dockerfile", CODE, "package.json", "\"mysql2\"", "a.js", "process.env.DB_URL", "a.sql", "CREATE DATABASE shop;\nUSE shop;\nCREATE TABLE `a`" }, .note = "suggests" },
	  { "./a.sql:/docker-entrypoint-initdb.d", "mysql://root:${DB_SERVICE_PASSWORD:?}@db:3306/shop" }, "MYSQL_DATABASE" },
	{ { "web: {build: ., environment: [DB_HOST=db]}, " POSTGRES("POSTGRES_PASSWORD: a1, POSTGRES_DB: b"), { "Dockerfile", CODE, PG, "a.sql", "CREATE TABLE a", "b.sql", "CREATE TABLE a; CREATE TABLE b" }, .note = "nothing creates the tables" },
	  { "./b.sql:/docker-entrypoint-initdb.d" }, "/a.sql" },
	{ { "web: {build: ., environment: [DB_HOST=db]}, " POSTGRES("POSTGRES_PASSWORD: a1, POSTGRES_DB: b"), { "Dockerfile", CODE, PG, "a.sql", "CREATE TABLE a", "a.js", "run('a.sql')" }, .note = "[]" }, { NULL }, "a.sql" },
	{ { "db: {image: postgres, restart: always, volumes: [/var/lib/postgresql/data/]}", { NULL }, .note = "newest PostgreSQL" }, { "\"db.image\":\"postgres:17" }, NULL },
	{ { "db: {image: postgres, restart: always, volumes: [/var/lib/postgresql]}", { NULL }, .note = "[]" }, { NULL }, "image" },
	/* the code spells out its login on localhost */
	{ { NULL, { "Dockerfile", CODE, "index.php", "<?php\n// new PDO('mysql:host=far;dbname=old', 'old', 'old');\nnew PDO('mysql:host=localhost;dbname=shop', 'root', '');" }, .note = "index.php connects to a database on localhost" },
	  { "RUN find /a -type f -name '*.php'", "MYSQL_ALLOW_EMPTY_PASSWORD", "shop" }, "old" },
	{ { NULL, { "Dockerfile", CODE, "index.php", "<?php\ndefine('DB_HOST', '127.0.0.1');\ndefine('DB_USER', 'ann');\ndefine('DB_PASS', 'a-b');\ndefine('DB_NAME', 'shop');" }, .note = "on localhost" },
	  { "MYSQL_USER\\\":\\\"ann", "MYSQL_PASSWORD\\\":\\\"a-b", "\"generate\":[\"DB_SERVICE_PASSWORD\"]" }, NULL },
	{ { NULL, { "Dockerfile", CODE, "requirements.txt", "psycopg2", "a.py", "URL = 'postgresql://ann:a1@localhost:5432/shop'" }, .note = "on localhost" },
	  { "POSTGRES_USER\\\":\\\"ann", "POSTGRES_DB\\\":\\\"shop", "POSTGRES_PASSWORD\\\":\\\"a1" }, NULL },
	{ { NULL, { "Dockerfile", CODE, "package.json", "\"mongoose\"", "a.js", "connect('mongodb://localhost/shop')" }, .note = "on localhost" }, { "mongo:7", "'*.js'" }, "PASSWORD" },
	{ { NULL, { "Dockerfile", CODE, "package.json", "\"mongoose\"", "a.js", "connect(process.env.MONGO_URI || 'mongodb://localhost/shop')" }, .note = "suggests" }, { "authSource" }, "sed" },
	{ { "web: {build: .}, " POSTGRES("POSTGRES_PASSWORD: a1"), { "Dockerfile", CODE, PG, "a.js", "new Pool({host: 'localhost', user: 'postgres', password: 'a1', database: 'postgres'})" }, .note = "on localhost" },
	  { "/db/' {} +" }, "image" },
	{ { NULL, { "Dockerfile", CODE, "index.php", "<?php new mysqli('localhost', 'root', '', 'shop', 3307);" }, .note = "no variable can change" }, { NULL }, "db" },
	{ { NULL, { "Dockerfile", CODE, PG, READS, "a.sql", "CREATE DATABASE a; CREATE TABLE a" }, .note = "suggests" }, { "postgres:" }, "a.sql" },
	/* the repository's Dockerfile with a server, settings, data and migrations for production */
	{ { SERVED(", command: python manage.py runserver 0:81"), { "Dockerfile", "FROM a\nWORKDIR /a\nCOPY . .\nUSER b", DJANGO }, .note = "for development" },
	  { "migrate --noinput); do sleep 2; done; exec gunicorn --bind 0.0.0.0:81 --threads 4 a.wsgi", "RUN pip install gunicorn\\\\nUSER b", "VOLUME /a/sqlite" }, NULL },
	{ { SERVED(""), { "Dockerfile", "FROM a\nCOPY . /a\nCMD [\"/a/b.sh\"]", "b.sh", "uvicorn a:b --reload --port 81" }, .note = "for development" }, { "sed -i 's| --reload||'" }, NULL },
	{ { SERVED(""), { "Dockerfile", "FROM a\nCOPY . /a\nENTRYPOINT [\"python\"]\nCMD [\"b.py\"]", "b.py", "app = Flask(b)\nif a:\n app.run()" }, .note = "for development" },
	  { "web.entrypoint", "0.0.0.0:81 --threads 4 'b:app'" }, NULL },
	{ { SERVED(", volumes: ['.:/code']"), { "Dockerfile", "FROM a\nCOPY requirements.txt /code/\nCMD serve" }, .note = "mounts its source" }, { "COPY . /code", "\"web.volumes./code\":\"\"" }, NULL },
	{ { SERVED(", volumes: ['./b:/a/b']"), { "Dockerfile", CODE, "b/c.py", "" }, .note = "its image has too" }, { "\"web.volumes./a/b\":\"\"" }, NULL },
	{ { SERVED(""), { "Dockerfile", CODE, "b/c.js", "require('sqlite3')\npath.join(__dirname, '..', 'rows', 'a.db')\nmulter({dest: 'uploads/'})" }, .note = "SQLite in rows/a.db" },
	  { "VOLUME /a/rows", "\"web.volumes./a/uploads\":\"/a/uploads" }, NULL },
	{ { SERVED(""), { "Dockerfile", CODE "\nCOPY .env ." }, .note = "copies .env" }, { "dockerfile_inline" }, ".env" },
	{ { SERVED(", depends_on: [b]") ", b: {image: b, profiles: [c]}", { "Dockerfile", CODE }, .note = "profile is off" }, { "b.profiles" }, NULL },
	{ { "web: {build: ., volumes: ['.:/a']}, b: {image: nginx, volumes: ['.:/a']}", { "Dockerfile", "FROM php:8-fpm\nWORKDIR /a", "index.php", "a", "composer.json", "{}" }, .note = "mounts its source" },
	  { "-apache", "\"b\":\"\"" }, NULL },
	{ { SERVED(", command: poetry run flask run"), { "Dockerfile", "FROM a\nENV A=/a\nWORKDIR $A\nCOPY . ${A}", "app.py", "app = Flask(b)\nc = sqlite3.connect('a.db')" }, .note = "for development" },
	  { "RUN poetry run pip install gunicorn", "exec poetry run gunicorn", "VOLUME /a/sqlite" }, NULL },
	{ { SERVED(""), { "Dockerfile", "FROM a\nCOPY . /app\nCMD node dist/a", "package.json", "{\"scripts\": {\"build\": \"a\", \"start\": \"node dist/a\"}}" }, .note = "nothing builds" }, { "RUN npm run build" }, NULL },
	{ { "db: {image: postgres, volumes: ['.:/a']}, tool: {image: b, expose: [1]}", { "Dockerfile", CODE "\nEXPOSE 2" }, .note = "no image has the code" }, { "\"web\":" }, NULL },
	{ { "db: {image: postgres}", { "Dockerfile", "FROM a\nCOPY . /a\nCMD [\"a\", \"-b\", \"0.0.0.0\", \"-p\", \"3002\"]" }, .note = "no EXPOSE" }, { "!override [3002]" }, NULL },
	{ { "db: {image: postgres}", { "Dockerfile", "FROM a\nCOPY . /a\nCMD pg_isready -p 5432; node a.js", "a.js", "app.listen(3001)" }, .note = "no EXPOSE" }, { "!override [3001]" }, NULL },
	{ { "job: {build: ., command: load}", { "Dockerfile", CODE "\nENTRYPOINT /a/b.sh", "b.sh", "if [ $1 = php-fpm ]" }, .note = "[]" }, { NULL }, "restart" },
	{ { "db: {image: postgres}", { "Dockerfile", "FROM a\nCOPY . /a\nCMD python b.py", "b.py", "app = Flask(b)\nif a:\n app.run(port=8080)" }, .note = "for development" }, { "0.0.0.0:80 " }, "8080" },
	{ { "web: {build: ., command: gunicorn a.wsgi, volumes: ['s:/static']}, b: {image: nginx, depends_on: [web], volumes: ['s:/static']}}\nvolumes: {s: ",
	    { "Dockerfile", CODE, "manage.py", "a", "a.py", "DATABASES = a\nSTATIC_ROOT = '/static'" }, .note = "nothing migrates" }, { "collectstatic --noinput); exec gunicorn", "\"web.restart\"" }, NULL },
	{ { SERVED(", environment: [TRUSTED_HOSTS=]") ", b: {image: b, ports: [82]}", { "Dockerfile", CODE, "symfony.lock", "{}" }, .note = "TRUSTED_HOSTS" },
	  { "^(a.test|localhost", "APP_SECRET" }, NULL },
	{ { "db: {image: postgres}", { "Dockerfile", CODE, "a.js", "app.listen(3001)" }, .note = "no EXPOSE" }, { "!override [3001]" }, NULL },
	{ { SERVED(", command: flask --debug run --host=0.0.0.0"), { "Dockerfile", "FROM a\nCOPY . /a", "app.py", "app = Flask(b)" }, .note = "for development" }, { "gunicorn" }, "--host" },
	{ { SERVED(""), { "Dockerfile", "FROM node:22\nCOPY . /app", "package.json", "{\"scripts\": {\"start\": \"node a\"}}" }, .note = "[]" }, { "exec npm run start" }, NULL },
	{ { SERVED(", environment: [DATABASE_URL=postgres://far.internal/a]"), { "Dockerfile", CODE, "package.json", "{}", "prisma/schema.prisma", "\"postgresql\"" }, .note = "nothing migrates" },
	  { "npx prisma db push && exit", "web.depends_on.migrate" }, NULL },
	{ { "a: {image: x/a}, api: {image: x/b}", { "Dockerfile", CODE, "Dockerfile.api", CODE }, .note = "no image has the code" }, { "\"api.build.dockerfile\":\"Dockerfile.api", "\"a.build\"" }, NULL },
	{ { POSTGRES("POSTGRES_PASSWORD: a1"), { "package.json", "{\"scripts\": {\"start\": \"node a\"}}", "prisma/schema.prisma", "\"postgresql\"", READS }, .note = "nothing migrates" },
	  { "npx prisma db push && exit", "migrate.environment.DATABASE_URL" }, NULL },
	{ { SERVED(""), { "Dockerfile", "FROM php:8-apache\nCOPY . .\nRUN composer install", "artisan", "a", ".env.example", "DB_CONNECTION=sqlite" }, .note = "SQLite in database/database.sqlite" },
	  { "artisan migrate --force); do sleep 2; done; exec apache2-foreground", "VOLUME /var/www/html/sqlite", "web.volumes./var/www/html/storage/app" }, NULL },
	/* a program that only a mount has */
	{ { "web: {image: 'node:22', command: npm run dev, expose: [81], volumes: ['./a:/b']}", { "a/package.json", "{\"scripts\": {\"start\": \"node a\"}}" }, .note = "[]" },
	  { "\"web.build.context\":\"a\"", "\"web.volumes./b\":\"\"", "exec npm run start" }, NULL },
	{ { "web: {build: php, volumes: ['./src:/a']}, b: {build: front, volumes: ['./src/public:/a']}", { "php/Dockerfile", "FROM php:8-fpm\nARG UID\nENV UID=1", "front/Dockerfile", "FROM nginx", "src/public/index.php", "a", "src/composer.json", "{}" }, .note = "[]" },
	  { "\"web.build.context\":\"src\"", "-apache", "\"b\":\"\"" }, NULL },
	{ { "web: {build: .}, b: {build: ../b}", { "Dockerfile", CODE }, .note = "which the commit lacks" }, { "\"b\":\"\"" }, NULL },
	/* pages beside an API */
	{ { "api: {build: a, expose: [81]}", { "a/Dockerfile", CODE, "client/package.json", "{\"scripts\": {\"build\": \"a\"}, \"dependencies\": {\"vue\": \"3\"}}",
	    "client/a.js", "process.env.VITE_API_URL || 'https://old.test/v1'" }, .note = "the pages in client" },
	  { "reverse_proxy @other api:81", "${VITE_API_URL:-http://localhost:81/v1}" }, "old.test" },
	{ { "api: {build: a, ports: ['81:81']}", { "a/Dockerfile", CODE, "client/package.json", "{\"scripts\": {\"build\": \"a\"}, \"dependencies\": {\"next\": \"16\"}}",
	    "client/a.js", "process.env.NEXT_PUBLIC_API_URL" }, .note = "the pages in client" },
	  { "frontend=a.test:3000", "api=api.a.test:81", ":-https://api.a.test}" }, NULL },
	{ { "api: {build: a, expose: [81]}", { "a/Dockerfile", CODE, "index.html", "a" }, .note = "the pages in ." }, { NULL }, "frontend" },
	{ { SERVED(", volumes: [/data], command: python manage.py runserver"), { "Dockerfile", "FROM a\nWORKDIR /a\nCOPY . .", DJANGO }, .note = "for development" }, { "gunicorn" }, "sqlite" },
	/* sites */
	{ { "api: {build: a, ports: ['81:81']}, jupyter: {build: b, ports: ['82:82']}", { "a/Dockerfile", CODE, "b/Dockerfile", CODE }, .note = "the domain names no" }, { "api=a.test:81" }, "jupyter.a.test" },
	{ { "api: {build: a, ports: ['81:81']}, front: {build: {context: b, args: [API=http://localhost:81/v1]}, ports: ['82:80']}", { "a/Dockerfile", CODE, "b/Dockerfile", CODE }, .note = "localhost:81" },
	  { "front=a.test:80", "https://api.a.test/v1" }, NULL },
	{ { NULL, { "Dockerfile", CODE, PG }, .note = "suggests PostgreSQL" }, { NULL }, "db" },
	/* an env file after its example, without the example's secrets */
	{ { "web: {build: ., env_file: .env}", { "Dockerfile", CODE, ".env.example", "\xef\xbb\xbf" "ADMIN_PASSWORD=known\r\nSTRIPE_KEY=known\r\nMAILPWD_2=known\r\nDEBUG=True\r\nTZ=UTC" }, .note = ".env" },
	  { "\"generate\":[\"ADMIN_PASSWORD\"]", "DEBUG=False\\nTZ=UTC" }, "known" },
	{ { "web: {build: ., env_file: .env}", { "Dockerfile", CODE, PG, ".env.example", "DB_HOST=localhost\nDB_USER=me\nDB_PASS=me" }, .note = ".env" },
	  { "${DB_HOST:-db}", "${DB_USER:-app}" }, "localhost" },
	{ { "web: {build: ., env_file: a/.env}, db: {image: postgres, restart: always}", { "Dockerfile", CODE, "a/.env.example", "POSTGRES_PASSWORD=known\nDB_PASS=known\nDB_URL=postgres://u:known@db/a" }, .note = ".env" },
	  { "\"generate\":[\"POSTGRES_PASSWORD\"]", "DB_PASS=${POSTGRES_PASSWORD}", "u:${POSTGRES_PASSWORD}@db" }, "known" },
	{ { "web: {build: ., env_file: .env, ports: ['1:1']}", { "Dockerfile", CODE, ".env.example", "DOMAIN=example.com\nDB_NAME=''\nPASSIVE_LEVEL=0.75\nSHOP_ADMIN_PASSWORD=known" }, .note = ".env" },
	  { "DOMAIN=a.test", "PASSIVE_LEVEL=0.75", "\"generate\":[\"SHOP_ADMIN_PASSWORD\"]" }, "''" },
	{ { NULL, { "Dockerfile", CODE, "a.js", "process.env.STRIPE_KEY" }, .note = "env set STRIPE_KEY`" }, { NULL }, "generate" },
	{ { "web: {build: ., env_file: .env}", { "Dockerfile", CODE }, .note = ".env" }, { NULL }, "standIns" },
	{ { "web: {build: ., env_file: .env}, " POSTGRES("POSTGRES_PASSWORD: a1"), { "Dockerfile", CODE, ".env.example", "DB_CONNECTION=sqlite" }, .note = ".env" }, { "DB_CONNECTION=pgsql" }, "sqlite" },
	/* what a program requires */
	{ { "web: {build: ., environment: ['PASSWORD=${PASSWORD:?}']}", { "Dockerfile", CODE }, .note = "not set: PASSWORD" }, { "\"generate\":[\"PASSWORD\"]" }, NULL },
	{ { NULL, { "Dockerfile", CODE, "a.js", "process.env.PASSWORD" }, .note = "env set PASSWORD`" }, { NULL }, "generate" },
	{ { "web: {build: ., environment: [B=1]}", { "Dockerfile", (CODE "\nENV C=1"), "src/main/resources/application.yml", "a: ${B} ${C} ${CLIENT_ID} ${D:1} # ${E}", "src/main/resources/application-test.yml", "a: ${F}" },
	    .note = "env set CLIENT_ID`" }, { "${CLIENT_ID}" }, NULL },
	{ { NULL, { "Dockerfile", CODE, PG, READS, ".env", "DBURL=postgres://far.internal/a" }, .note = "suggests" }, { "${DATABASE_URL:-postgresql://app:" }, NULL },
	{ { SERVED(", environment: [DATABASE_URL=postgres://far.internal/a]"), { "Dockerfile", "FROM a\nWORKDIR /a\nCOPY alembic.ini ./\nCMD uvicorn a:b", "alembic.ini", "a", "a.py", "def init_db():\n a.create_all()" }, .note = "nothing migrates" },
	  { "cd /a && alembic upgrade head" }, NULL },
	{ { SERVED(", environment: [DATABASE_URL=postgres://far.internal/a]"), { "Dockerfile", "FROM a\nCOPY . /a\nCMD uvicorn a:b", "alembic.ini", "a", "a.py", "def init_db():\n a.create_all()\ninit_db()" }, .note = "[]" },
	  { NULL }, "alembic" },
	/* MongoDB is a replica set for transactions */
	{ { NULL, { "Dockerfile", CODE, "prisma/schema.prisma", "\"mongodb\"", READS }, .note = "MongoDB" }, { "--replSet rs0 --keyFile", "rs.initiate", "&directConnection=true" }, NULL },
	{ { NULL, { "Dockerfile", CODE, "package.json", "\"mongoose\"", "a.js", "process.env.DB_URL ; a.startTransaction()" }, .note = "MongoDB" }, { "--replSet" }, NULL },
	/* an address with any name, and a name that is none */
	{ { NULL, { "Dockerfile", CODE, "package.json", "\"mongoose\"", "a.js", "mongoose.connect(process.env.URI )" }, .note = "MongoDB" }, { "${URI:-mongodb://" }, "replSet" },
	{ { "web: {build: ., environment: [BROKER=redis://localhost/0]}", { "Dockerfile", CODE, "requirements.txt", "redis" }, .note = "Redis" }, { "redis://redis:6379/0" }, NULL },
	{ { NULL, { "Dockerfile", CODE, PG, "a.js", "process.env.DB_URL process.env.AZURE_STORAGE_CONNECTION_STRING" }, .note = "suggests" }, { "DB_URL" }, "AZURE" },
	{ { NULL, { "Dockerfile", CODE, "Back-End/package.json", "\"pg\"", READS }, .note = "suggests" }, { "postgres:17" }, NULL },
	{ { "web: {build: .}, dump: {image: a/postgres-backup}, " POSTGRES("POSTGRES_PASSWORD: a1"), { "Dockerfile", CODE, PG, "a.js", "process.env.DB_URL || 'pg://db:a@localhost/a'" }, .note = "suggests" }, { "a1@db:5432" }, NULL },
	{ { "db: {image: 'postgres:18-alpine', restart: always, volumes: [/var/lib/postgresql/data]}", { NULL }, .note = "newest PostgreSQL" }, { "PGDATA" }, "image" },
	/* data whose place comes from a variable */
	{ { SERVED(", environment: ['DB=sqlite:////rows/a.db']"), { "Dockerfile", CODE "\nENV UPLOAD_DIR=/files CACHE_DIR=/cache", "a.py", "sqlite3.connect('b.db')" }, .note = "in /rows" },
	  { "\"web.volumes./rows\":\"/rows", "\"web.volumes./files\":\"/files" }, "b.db" },
	{ { SERVED(""), { "Dockerfile", CODE "\nUSER b", "a.js", "require('sqlite3')\nopen('rows/a.db')" }, .note = "SQLite in rows/a.db" },
	  { "USER 0\\\\nRUN mkdir -p /a/rows\\\\nRUN chown -R b /a/rows\\\\nUSER b\\\\nVOLUME /a/rows" }, NULL },
	{ { SERVED(", environment: [FILE=./rows/a.db]"), { "Dockerfile", CODE, "a.js", "require('sqlite3')" }, .note = "SQLite in rows/a.db" }, { "VOLUME /a/rows" }, NULL },
	{ { SERVED(", volumes: [/rows]"), { "Dockerfile", CODE "\nENV APP_DATA_DIR=/rows", "a.py", "sqlite3.connect('b.db')" }, .note = "[]" }, { NULL }, "sqlite" },
	{ { SERVED(", volumes: [/rows], environment: ['DATABASE_URL=${DATABASE_URL:-sqlite:////rows/a.db}']"), { "Dockerfile", CODE, "requirements.txt", "psycopg2", ".env.example", "DATABASE_URL=sqlite:///b.db" }, .note = ".env" },
	  { "DATABASE_URL=\\n" }, "postgres" },
	/* lists of hosts keep their form */
	{ { "web: {build: ., ports: ['1:1'], environment: {TRUSTED_HOSTS: '[\"localhost\"]', ALLOWED_HOSTS: '[]'}}", { "Dockerfile", CODE }, .note = "TRUSTED_HOSTS of web" }, { "a.test\\\\\\\",\\\\\\\"localhost", "[\\\\\\\"*" }, NULL },
	{ { "web: {build: ., ports: ['1:1'], environment: {TRUSTED_HOSTS: '^localhost|php$$'}}", { "Dockerfile", CODE }, .note = "TRUSTED_HOSTS of web" }, { "^(a.test|localhost" }, NULL },
	/* values that only the user knows */
	{ { NULL, { "Dockerfile", CODE "\nEXPOSE 1", "a.js", "a(process.env.BUCKET_NAME )\nb(process.env.MAIL_HOST || 'c')\nprocess.env.POOL_SIZE " }, .note = "env set BUCKET_NAME`" }, { NULL }, "BUCKET" },
	{ { SERVED(""), { "Dockerfile", CODE, "a.js", "a(process.env.CLIENT_ID )\nprocess.env.USER_TOKEN_SECRET ", "scripts/b.js", "process.env.OLD_URL" }, .note = "env set CLIENT_ID`" },
	  { "\"web.environment.CLIENT_ID\":\"null", "\"generate\":[\"USER_TOKEN_SECRET\"]" }, "OLD_URL" },
	/* pages and their API name each other as localhost */
	{ { PAGES_AND_API(""), { "a/Dockerfile", CODE, "b/Dockerfile", "FROM a\nUSER b\nCOPY . .\nRUN c", "a/a.py", "origins = ['http://localhost:5173']", "b/a.jsx", "get('http://localhost:81/a')" }, .note = "front lacks the address of api" },
	  { "USER 0\\\\nRUN find . -type f ", ":(81)([^0-9]|$$),\\\\\\\\1s://api.a.test", ":(5173)([^0-9]|$$),\\\\\\\\1s://a.test" }, NULL },
	{ { PAGES_AND_API(", environment: [CORS_ORIGINS=https://a.test]"), { "a/Dockerfile", CODE, "b/Dockerfile", CODE, "a/a.py", "cors_origins = ['http://localhost:5173']", "b/a.js", "// http://localhost:81", "b/vite.config.js", "'http://localhost:81'" }, .note = "the domain names no" },
	  { NULL }, "sed" },
	{ { PAGES_AND_API(""), { "a/Dockerfile", CODE, "b/Dockerfile", BUILDS, "b/package.json", "{}", "b/a.js", "get(process.env.VITE_API )", "b/.env.example", "VITE_API=http://old.test/v1" }, .note = "their build lacks: VITE_API" }, { "\"front.build.args.VITE_API\":\"\\\"https://api.a.test/v1", "FROM a\\\\nARG VITE_API\\\\n" }, NULL },
	/* a build gets the variables that its pages read */
	{ { "api: {build: a, expose: [81]}, front: {build: b, ports: ['82:80']}", { "a/Dockerfile", CODE, "b/Dockerfile", PAGES, "b/package.json", "{}", "b/a.js", "`${process.env.VITE_API_URL }/api`" }, .note = "lacks: VITE_API_URL" },
	  { "VITE_API_URL\":\"\\\"https://a.test\\\"" }, NULL },
	{ { "api: {build: a, expose: [81]}, front: {build: b, ports: ['82:80']}", { "a/Dockerfile", CODE, "b/Dockerfile", PAGES, "b/package.json", "{}", "b/a.js", "process.env.VITE_API_URL ?? '/api'" }, .note = "the domain" }, { NULL }, "VITE" },
	{ { "web: {build: ., ports: ['82:80']}", { "Dockerfile", PAGES, "package.json", "{}", "a.js", "process.env.VITE_API_URL || 'http://localhost:81'" }, .note = "lacks: VITE_API_URL" }, { "${VITE_API_URL:-}" }, "a.test" },
	{ { SERVED(", environment: [VITE_TITLE=Shop]"), { "Dockerfile", PAGES, "ui/package.json", "{}", "ui/a.js", "process.env.VITE_TITLE || 'a'\nb(process.env.VITE_MAP_KEY )\nprocess.env.VITE_SIZE || 1" }, .note = "lacks: VITE_TITLE VITE_MAP_KEY" },
	  { "args.VITE_TITLE\":\"\\\"Shop", "${VITE_MAP_KEY:-}", "FROM a\\\\nARG VITE_TITLE\\\\nARG VITE_MAP_KEY\\\\nCOPY" }, "VITE_SIZE" },
	{ { SERVED(""), { "Dockerfile", PAGES, "package.json", "{}", "a.js", "b(process.env.VITE_MAP )", ".env.production", "VITE_MAP=a" }, .note = "[]" }, { NULL }, "VITE" },
	{ { PAGES_AND_API(""), { "a/Dockerfile", CODE, "b/Dockerfile", "FROM a\nENV VITE_API=http://localhost:81\nCOPY . /a\nRUN npm run build", "b/package.json", "{}", "b/a.js", "get(process.env.VITE_API )" }, .note = "lacks: VITE_API" }, { "https://api.a.test" }, "ENV" },
	/* an address on localhost leads to a domain for browsers, and else to a service */
	{ { PAGES_AND_API(", environment: ['WEB_ORIGIN=http://127.0.0.1:9', 'NEXT_PUBLIC_API_URL=http://localhost:7/v1', 'PUBLIC_WS=ws://localhost:81']"), { "a/Dockerfile", CODE, "b/Dockerfile", CODE }, .note = "has http://127.0.0.1:9" },
	  { "WEB_ORIGIN\":\"\\\"https://a.test\\", "PUBLIC_WS\":\"\\\"wss://api.a.test\\", "/v1" }, "localhost" },
	{ { SERVED(", environment: ['FILES=http://localhost:91/a', RABBITMQ_HOST=localhost, MAIL_HOST=localhost, 'SELF=http://localhost:81']") ", s3: {image: minio/minio, ports: ['91:9000']}, queue: {image: rabbitmq}", { "Dockerfile", CODE }, .note = "FILES of web" },
	  { "http://s3:9000/a", "RABBITMQ_HOST\":\"\\\"queue" }, "MAIL_HOST" },
	{ { "django: {build: a, ports: ['81:81']}, front: {build: b, ports: ['82:80']}", { "a/Dockerfile", CODE, "b/Dockerfile", CODE }, .note = "the domain names no" }, { "django=django.a.test:81" }, NULL },
	/* examples with any name, quotes and gaps */
	{ { "web: {build: ., env_file: .env}", { "Dockerfile", CODE, ".env.example", "A=plain", ".env.docker.example", "A='docker' # a\nB=\"b c\"\nMAIL_FROM=<ADDRESS>", "env.sample.js", "A=code" }, .note = ".env" }, { "A=docker\\nB=\\\"b c\\\"\\nMAIL_FROM\\n" }, NULL },
	{ { "web: {build: ., env_file: .env}, db: {image: postgres, env_file: .env}", { "Dockerfile", CODE, "prod.env.template", "POSTGRES_USER=<USER>\nPOSTGRES_PASSWORD='known'\nDB_PASSWORD=other\nLINK=Host=db;Password=known;A=1" }, .note = ".env" },
	  { "POSTGRES_USER=app\\n", "DB_PASSWORD=${POSTGRES_PASSWORD}\\n", "Password=${POSTGRES_PASSWORD};A=1" }, "known" },
	/* directories for data that a mkdir, a relative path or a default declares */
	{ { SERVED(", environment: [UPLOAD_DIR=./var/files]"), { "Dockerfile", CODE "\nRUN mkdir -p /a/data /a/b /tmp/data && cd /media", "a.py", "os.getenv('MEDIA_FOLDER', 'pictures')" }, .note = "in /a/data" },
	  { "\"web.volumes./a/data\"", "\"web.volumes./a/var/files\"", "\"web.volumes./a/pictures\"" }, "/tmp" },
	{ { SERVED(", environment: [DATA_DIR=/rows]"), { "Dockerfile", CODE "\nUSER b" }, .note = "in /rows" }, { "RUN mkdir -p /rows && chown b /rows\\\\nUSER b", "web.volumes./rows" }, NULL },
	{ { SERVED(", environment: [DATA_DIR=data]"), { "Dockerfile", CODE "\nRUN mkdir /a/data", "data/towns.csv", "a" }, .note = "[]" }, { NULL }, "data" },
	{ { SERVED(""), { "Dockerfile", "FROM openjdk:14-alpine AS a\r\nFROM openjdk:17-jdk-slim\r\nCOPY . /a\r\nCMD b" }, .note = "built on openjdk" },
	  { "FROM eclipse-temurin:17-jdk-alpine AS a\\\\nFROM eclipse-temurin:17-jdk\\\\nCOPY" }, NULL },
	/* a Dockerfile is built where it finds what it copies */
	{ { "api: {image: x/a}", { "src/api/Dockerfile", "FROM a\nCOPY [\"api/a.csproj\", \"api/\"]\nCOPY . .\nCMD b", "src/api/a.csproj", "a" }, .note = "no image has the code" },
	  { "\"api.build\":\"src\"", "\"api.build.dockerfile\":\"api/Dockerfile\"" }, NULL },
	{ { POSTGRES(""), { "api/Dockerfile", "FROM a\nCOPY pnpm-*.yaml api/package.json ./\nCMD b", "api/package.json", (STARTS("")), "pnpm-lock.yaml", "a" }, .note = "no image has the code" },
	  { "\\\"context\\\":\\\".\\\"", "\\\"dockerfile\\\":\\\"api/Dockerfile" }, NULL },
	{ { SERVED(""), { "Dockerfile", (CODE "\nWORKDIR /a/apps/shop"), "package.json", "{}", "apps/shop/package.json", "\"pg\"", "apps/shop/a.js", "process.env.DB_URL" }, .note = "suggests" }, { "postgres:17" }, NULL },
	{ { SERVED(", environment: [DB_HOST=far.internal]"), { "Dockerfile", CODE, "package.json", "{\"scripts\": {\"migration:run\": \"typeorm a\"}}" }, .note = "nothing migrates" }, { "npm run migration:run && exit" }, NULL },
	{ { SERVED(", command: rails s"), { "Dockerfile", CODE, "db/schema.rb", "a" }, .note = "nothing migrates" }, { "db:create db:migrate); do sleep 2; done; exec rails s" }, NULL },
	{ { SERVED(", command: rails s"), { "Dockerfile", (CODE "\nENTRYPOINT /a/bin/entry"), "db/schema.rb", "a", "bin/entry", "#!/bin/bash -e\nrails db:prepare" }, .note = "[]" }, { NULL }, "migrate" },
	/* PHP in a directory, which is mounted or copied */
	{ { SERVED(", volumes: ['./src:/var/www/html'], depends_on: [db]") ", db: {image: mysql, environment: [MYSQL_ROOT_PASSWORD=a, MYSQL_DATABASE=b]}", { "Dockerfile", "FROM php:8-apache", "src/index.php", "<?php", "a.sql", "CREATE TABLE a" }, .note = "nothing creates the tables" },
	  { "./a.sql:/docker-entrypoint-initdb.d" }, "/var/www" },
	{ { NULL, { "Dockerfile", "FROM php:8-apache\nCOPY src/ /var/www/html", "src/index.php", "<?php new mysqli('localhost', 'root', '', 'shop');" }, .note = "on localhost" }, { "mariadb:" }, NULL },
	{ { "web: {build: ., volumes: ['.:/a']}, b: {image: nginx, volumes: ['.:/a']}", { "Dockerfile", "FROM php:8-fpm\nRUN apt install libldap-dev\nWORKDIR /a", "index.php", "a", "composer.json", "{}" }, .note = "mounts its source" }, { "-apache" }, NULL },
	{ { SERVED(", environment: ['A=${JwtOptions__Key:?}', 'B=${JWT_PRIVATE_KEY:?}']"), { "Dockerfile", CODE }, .note = "not set" }, { "\"generate\":[\"JwtOptions__Key\"]" }, NULL },
	/* the application lies in a directory, or a profile hides it */
	{ { POSTGRES("POSTGRES_PASSWORD: a1") ", mail: {image: a/mailcatcher}", { "apps/API/package.json", STARTS(""), "apps/web/index.html", "a", "scripts/package.json", STARTS("") }, .note = "the pages in apps/web" },
	  { "\\\"context\\\":\\\"apps/API", "reverse_proxy @other web:3000" }, NULL },
	{ { POSTGRES("POSTGRES_PASSWORD: a1"), { "requirements.txt", "psycopg2", "alembic.ini", "a", "main.py", "app = FastAPI()\nprocess.env.DATABASE_URL " }, .note = "nothing migrates" }, { "alembic upgrade head && exit", "migrate.env_file" }, NULL },
	{ { "db: {image: postgres}, a: {build: ., profiles: [prod]}, b: {image: b, depends_on: [a], profiles: [prod]}, c: {image: c, profiles: [dev]}", { "Dockerfile", CODE }, .note = "no image has the code" }, { "a.profiles", "b.profiles" }, "c.profiles" },
	{ { "backend: {image: x/a}, web: {image: x/b}", { "Server/Dockerfile", CODE, "client/Dockerfile", CODE }, .note = "no image has the code" }, { "\"backend.build\":\"Server", "\"web.build\":\"client" }, NULL },
	{ { SERVED(", healthcheck: {test: node a}"), { "Dockerfile", "FROM a\nCOPY ./ui/ /app\nCMD npm run dev", "ui/package.json", "{\"scripts\": {\"dev\": \"vite\", \"build\": \"a\"}}" }, .note = "for development" },
	  { "\"web.build.context\":\"ui", "FROM caddy", "wget" }, NULL },
	{ { SERVED(""), { "Dockerfile", "FROM a\nCOPY ui /b\nCOPY api /app\nCMD npm run dev", "ui/package.json", "{\"scripts\": {\"dev\": \"vite\", \"build\": \"a\"}}" }, .note = "[]" }, { NULL }, "caddy" },
	{ { POSTGRES(""), { "package.json", STARTS(""), "server/package.json", STARTS(""), "client/index.html", "a" }, .note = "the pages in client" }, { "\\\"context\\\":\\\"server" }, NULL },
	{ { POSTGRES(""), { "package.json", STARTS(""), "server/package.json", STARTS(", \"dependencies\": {\"b\": \"workspace:*\"}"), "client/index.html", "a" }, .note = "no service builds" }, { "\\\"context\\\":\\\"." }, "server" },
	{ { SERVED(""), { "Dockerfile", CODE "\nCOPY b/.env ." }, .note = "copies b/.env" }, { "dockerfile_inline" }, ".env" },
	/* without its mount, this image would not find its program */
	{ { SERVED(", volumes: ['.:/a']"), { "Dockerfile", "FROM a\nWORKDIR /a\nCOPY src .\nCMD python src/b.py", "src/b.py", "a" }, .note = "mounts its source" }, { "COPY . /a" }, NULL },
	/* .NET leaves the mode for development, unless it needs that */
	{ { DOTNET, { "Dockerfile", CODE, "Program.cs", "if (a.IsDevelopment()) { b(); }\nc.Migrate();" }, .note = "mode for development" }, { "Production" }, NULL },
	{ { DOTNET, { "Dockerfile", CODE, "Program.cs", "if (a.IsDevelopment()) { c.Migrate(); }" }, .note = "only that mode" }, { NULL }, "Production" },
	{ { DOTNET, { "Dockerfile", CODE, "appsettings.Development.json", "ConnectionStrings" }, .note = "only that mode" }, { NULL }, "Production" },
	/* a stage for what git ignores */
	{ { "web: {build: .}", { "Dockerfile", "FROM a:14-jdk\r\nARG JAR=target/*.jar\r\nCOPY ${JAR} a.jar\r\nCMD b", "pom.xml", "<project>" }, .note = "copies target" },
	  { "temurin-17 AS package", "COPY --from=package /src/target/*.jar a.jar" }, NULL },
	{ { "web: {build: {context: ., args: [JAR=target/b.jar]}}", { "Dockerfile", "FROM a\nARG JAR\nCOPY ${JAR} a.jar\nCMD b", "pom.xml", "<project>" }, .note = "copies target" },
	  { "COPY --from=package /src/target/b.jar a.jar" }, NULL },
	/* a recipe for a server for development, unless that loses a tool or a proxy */
	{ { "web: {build: ., expose: [5173], restart: always, volumes: ['./src:/a/src', './files:/files']}", { "Dockerfile", "FROM a\nWORKDIR /a\nCOPY . /a\nCMD vite", "package.json", "{\"scripts\": {\"build\": \"a\"}}" }, .note = "for development" },
	  { "FROM caddy", "\"web.environment.PORT\":\"\\\"5173", "\"web.volumes./a/src\":\"\"" }, "/files" },
	{ { "web: {build: ., expose: [1], restart: always}", { "Dockerfile", "FROM a\nCOPY . /a\nCMD vite", "package.json", "{\"scripts\": {\"build\": \"a\"}}", "vite.config.js", "proxy" }, .note = "for development" }, { NULL }, "FROM" },
	{ { "web: {build: ., expose: [1], restart: always}", { "Dockerfile", "FROM a\nRUN apk add curl ffmpeg\nCOPY . /a\nCMD nodemon a", "package.json", "{\"scripts\": {\"start\": \"node a\"}}" }, .note = "for development" }, { NULL }, "FROM" },
};
/* clang-format on */

TEST(compose_review, the_advice_supplies_what_the_repository_needs_and_no_more)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	for (size_t i = 0; i < ARRAY_LEN(needs); i++) {
		const char *notes;
		const struct dom *advice = review_of(&a, &needs[i].repository, NULL, &notes);
		const char *text = advice ? dom_json_text(&a, dom_find(advice, "settings")) : "";
		if (!strstr(notes, needs[i].repository.note))
			EQ_STR(notes, needs[i].repository.note);
		for (size_t k = 0; k < ARRAY_LEN(needs[i].has) && needs[i].has[k]; k++)
			if (!strstr(text, needs[i].has[k]))
				EQ_STR(text, needs[i].has[k]);
		if (needs[i].lacks && strstr(text, needs[i].lacks))
			EQ_STR(text, "");
	}
}

static const char *facts_of(struct arena *a, const char *web, const char *dockerfile)
{
	AUTO_COMPOSE struct compose c;
	AUTO_BUF struct buf text = BUF_INIT;
	struct compose_source source;
	struct dom *sent = dom_new(a, DOM_MAP), *files = dom_open(sent, "files", DOM_MAP);
	dom_put_text(files, "compose.yaml",
		     arena_printf(a, "{services: {web: {%s}}, secrets: {key: {environment: KEY}}}",
				  web));
	dom_put_text(files, "Dockerfile", dockerfile);
	dom_put_text(files, ".env", "PASSWORD=committed");
	compose_source_open(&c, &source, dom_json_value(a, sent));
	dom_put_text(c.stored, "KEY", "hush");
	dom_put_text(c.variables, "TAG", "urgent");
	EQ_INT(compose_source_load(&c, &source, "shop"), 0);
	review_write_facts(&(struct review){ .compose = &c, .disk = c.disk, .arena = a },
			   &(struct compose_target){ .group = "/shop" }, NULL, &text);
	return arena_printf(a, "%s%s", buf_cstr(&text), dom_json_text(a, c.notes));
}

TEST(compose_review, facts_come_from_the_chosen_stage_and_show_no_value)
{
	/* clang-format off */
	static const char *const rows[][3] = {
		{ "build: {target: dev}", "FROM node AS dev\nCMD npm \\\n run dev\nFROM dev\nCMD npm start", "command    npm run dev\n" },
		{ "build: .", "FROM node AS dev\nCMD a\nFROM dev\nENTRYPOINT b", "command    b\n" },
		{ "build: .", "FROM scratch\nCOPY . .", "web has no command;" },
		{ "build: .", "FROM node\nCMD a", "copies no file of this commit" },
		{ "build: .", "FROM a\nVOLUME /x\nVOLUME [\"/y\"]", "VOLUME /x, VOLUME /y\n" },
		{ "build: ., restart: always", "FROM nginx:1\nCOPY . /a", "none\n[]" },
		{ "image: a", "", "nothing restarts web" },
		{ "image: a, command: 'serve --key=$KEY'", "", "serve --key=${KEY}\n" },
		{ "image: a, environment: [KEY, A=hush, B]", "", "variables  KEY\n    from files A\n    empty      B\n" },
		{ "image: a, environment: [A=x$KEY, B=$PASSWORD, PASSWORD, C=$TAG]", "", "variables  A, C\n    from files B, PASSWORD\n" },
		{ "image: a, ports: ['53:53', '53:53/udp']", "", "53:53, 53:53/udp\n" },
		{ "build: {args: [KEY, API=hush]}", "", "build args KEY, API from files\n" },
		{ "image: a, secrets: [key]", "", "secrets    key\n" },
	};
	/* clang-format on */
	AUTO_ARENA struct arena a = ARENA_INIT;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		const char *facts = facts_of(&a, rows[i][0], rows[i][1]);
		if (!strstr(facts, rows[i][2]) || strstr(facts, "hush"))
			EQ_STR(facts, rows[i][2]);
	}
}

TEST(compose_review, the_advised_changes_leave_no_finding)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	for (const struct repository *r = repositories; r < repositories + ARRAY_LEN(repositories);
	     r++) {
		const char *notes, *lines = "";
		const struct dom *settings = dom_find(review_of(&a, r, NULL, &notes), "settings");
		if (!dom_find(settings, "set") || settings->count > 1)
			continue;
		dom_each(dom_find(settings, "set"), change)
			lines = arena_printf(&a, "%s%s=%s\n", lines, change->key, change->text);
		TRUE(!review_of(&a, r, lines, &notes));
		EQ_STR(notes, "[]");
	}
}
