#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Real frameworks and generators go from a repository without a Dockerfile to a page over HTTPS.
# The base images are the stand-ins of dist/make/recipes.mk. Each case can run alone after the first.
# shellcheck disable=SC2016
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/builder.sh
. tests/lib/git.sh
exec </dev/null

e2e_cluster=1
BASES=$E2E_TOP/build/deps/recipes
export GIT_SSL_CAINFO=$WORK/ca.crt

builder_image "$WORK/images"
start_cluster --agents 1 --public-agents 1 --image-dir "$WORK/images" --upstream 127.0.0.1:5399 "${BUILDER_MIRROR_FLAGS[@]}" \
	--role-flag master.acme-directory=https://127.0.0.1:14000/dir >/dev/null
builder_mirror_start
e2e_before_end() { kill "${builder_mirror_pids[@]}"; }

repository() { # NAME: enters a new one. It has an .env that no image may get
	mkdir "$WORK/$1"
	cd "$WORK/$1" || return
	git init -q -b main
	echo COMMITTED=canary >.env
	git remote add dcos "$(dcos compose -p "$1" remote --domain "$1.example.com")"
}
start_over() { git rm -qr . && echo COMMITTED=canary >.env && compose production reset; }
with_package() { # PACKAGE SCRIPTS
	cp "$BASES/locks/$1/package-lock.json" .
	jq ".scripts = $2" "$BASES/locks/$1/package.json" >package.json
}
busybox_site() { # DIRECTORY: gets a Dockerfile that serves it
	builder_root "$1/root"
	printf '%s\n' 'FROM scratch' 'COPY root /' 'USER 65534' 'COPY . /srv' 'EXPOSE 8000' 'STOPSIGNAL SIGKILL' 'CMD ["httpd", "-fp8000", "-h/srv"]' >"$1/Dockerfile"
}
compose() { dcos compose -p "${PWD##*/}" "$@"; }
take_advice() { eval "$(said 'To make them' | cut -d'`' -f2)"; }
ship() { commit && push dcos main; }
browse() { curl -sS -m 10 --cacert "$WORK/site.crt" --connect-to ::192.168.65.60: "${@:2}" "https://${PWD##*/}.example.com$1"; } # PATH [FLAG...]
has() { browse "$1" -f | grep -- "$2"; }
lacks() { [ "$(browse "$1" -o /dev/null -w '%{http_code}')" = 404 ]; }
serves() { # TEXT DIRECTORY: the front page has the text, and the container is as a recipe promises
	eventually 20 has / "$1"
	compose exec web sh -c '[ "$(id -u)" != 0 ] && cd "$0" && [ ! -e .git ] && ! grep -s canary .env' "$2"
}

test_the_cluster_has_an_edge() {
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=sites -addext 'subjectAltName=DNS:*.example.com' \
		-keyout "$WORK/site.key" -out "$WORK/site.crt"
	cat "$WORK"/site.{crt,key} | jq -Rs '{"marathon-lb": {"ssl-cert": .}}' >"$WORK/edge.json"
	dcos package install --yes --wait --options "$WORK/edge.json" marathon-lb
	eventually 20 curl -sS --cacert "$WORK/site.crt" --connect-to ::192.168.65.60: https://none.example.com/
	curl -fsS -o "$GIT_SSL_CAINFO" http://192.168.65.90/ca/dcos-ca.crt
	builder_mirror_publish caddy library/caddy:2-alpine
}

test_a_folder_of_pages_by_push_keeps_its_recipe() {
	repository pages
	echo first >index.html
	mkdir docs .well-known
	echo guide | tee docs/index.html about.html .well-known/key >.htpasswd
	ship
	said 'FROM caddy'
	serves first /srv
	has /docs/ guide
	has /about guide
	has /.well-known/key guide
	for path in .htpasswd .env none compose.yaml; do lacks /$path; done
	compose production show | grep -A1 'dockerfile_inline: |'
	compose production show 2>/dev/null | sed 's/encode gzip/header X-Edited yes/' | compose production set -
	echo second >index.html
	ship
	not said 'recipe'
	serves second /srv
	browse / -I | grep -i 'x-edited: yes'
	echo '<?php' >index.php
	refused 'no longer a plain static site' ship
	compose down
}

test_a_folder_of_pages_by_up() {
	repository folder
	echo first >index.html
	echo private | tee notes.txt >dump.sql
	echo '*.txt' >.gitignore
	up --dry-run
	test ! -e compose.yaml
	up --domain folder.example.com
	serves first /srv
	for path in notes.txt dump.sql compose.yaml; do lacks /$path; done
	echo second >index.html
	up
	serves second /srv
	rm compose.yaml
	refused 'runs already' up
	compose down
}

test_Vite_and_Eleventy() {
	builder_mirror_publish node library/node:26
	repository built
	with_package vite '{dev: "vite", start: "vite", build: "vite build"}'
	echo '<title>%VITE_TITLE% %VITE_MODE%</title><script type="module" src="/main.js"></script>' >index.html
	echo 'console.log(1)' >main.js
	printf '%s\n' 'export default {' '  base: "/pages/",' '}' >vite.config.js
	echo VITE_MODE=live >.env.production
	compose env set VITE_TITLE=Stored
	ship
	serves 'Stored live' /srv
	has / '"/assets/index-'
	start_over
	with_package eleventy '{start: "eleventy --serve", build: "eleventy"}'
	echo '# Written {{ 1 | plus: 2 }}' >index.md
	ship
	serves '<h1>Written 3' /srv
	compose down
}

test_Express_and_Fastify() {
	builder_mirror_publish node library/node:26
	repository node
	with_package express '{dev: "node index.js"}'
	echo 'require("express")().get("/", (_, a) => a.send("Express " + process.env.NODE_ENV))["listen"](process.env.PORT)' >index.js
	refused 'add a file Procfile' ship
	said 'Procfile' | head -1 | cut -d'`' -f2 >Procfile
	ship
	serves 'Express production' /app
	echo 'web: node --title=other index.js' >Procfile
	ship
	said 'the stored recipe is used'
	start_over
	with_package fastify '{start: "node app.js"}'
	echo 'require("fastify")().get("/", async () => "Fastify").listen({ port: process.env.PORT, host: process.env.HOST })' >app.js
	ship
	serves Fastify /app
	compose down
}

pages_and_API() {
	rm .env
	mkdir client server
	(cd server && with_package express '{start: "node index.js"}')
	(cd client && with_package vite '{dev: "vite", build: "vite build"}')
	echo GREETING=hello >server/.env.example
	echo 'require("express")().all("/api/:a", (q, a) => a.send([process.env.GREETING, q.method, q.get("x-forwarded-proto")].join())).listen(process.env.PORT)' >server/index.js
	echo '<title>Pages</title><script type="module" src="/main.js"></script>' >client/index.html
	echo 'fetch(import.meta.env.VITE_API_URL + "/one"); fetch("http://localhost:5000/api/two")' >client/main.js
	echo VITE_API_URL=http://localhost:5000/api >client/.env.example
}

test_pages_and_their_API_share_a_domain_by_one_command() {
	builder_mirror_publish node library/node:26
	repository parts
	pages_and_API
	refused 'no service has the pages in client' ship
	take_advice
	ship
	eventually 20 has / '<title>Pages'
	has "$(browse / | grep -o '/assets/[^"]*')" '(./api/one.).*(./api/two.)'
	eventually 20 has /api/one hello,GET,https
	browse /api/one -d a | grep -x hello,POST,https
	compose exec frontend sh -c '[ "$(id -u)" != 0 ]'
	compose down
}

test_pages_take_over_the_domain_of_their_running_API() {
	builder_mirror_publish node library/node:26
	repository later
	pages_and_API
	compose remote --context server
	ship
	eventually 20 has /api/one GET
	take_advice
	ship
	eventually 20 has / '<title>Pages'
	eventually 20 has /api/one hello,GET,https
	dcos marathon app show /later/web | jq -e '.labels.HAPROXY_0_VHOST == null'
	compose down
}

test_pnpm_and_Yarn() {
	local tool
	builder_mirror_publish node library/node:26
	repository managers
	for tool in pnpm yarn; do
		cp "$BASES/locks/$tool"/* .
		jq '.scripts.start = "node index.js"' "$BASES/locks/$tool/package.json" >package.json
		echo 'require("express")().get("/", (_, a) => a.send(process.env.npm_config_user_agent)).listen(process.env.PORT)' >index.js
		ship
		serves "^$tool/" /app
		start_over
	done
	compose down
}

test_a_Compose_file_for_development_gets_a_recipe() {
	builder_mirror_publish node library/node:26
	repository develop
	with_package vite '{dev: "vite --host", build: "vite build"}'
	echo '<title>%VITE_TITLE%</title>' >index.html
	printf '%s\n' 'FROM node:26' 'WORKDIR /src' 'CMD npm run dev' >Dockerfile
	echo 'services: {web: {build: ., expose: [5173], environment: [VITE_TITLE=Built], volumes: [".:/src"]}}' >compose.yaml
	refused 'mounts its source' ship
	take_advice
	ship
	serves '<title>Built' /srv
	echo 'ENV A=1' >>Dockerfile
	ship
	said 'changes Dockerfile, but web is built from dockerfile_inline'
	compose down
}

test_uv_and_Poetry() {
	local tool
	builder_mirror_publish python library/python:3.14
	repository locked
	for tool in uv poetry; do
		cp -r "$BASES/locks/$tool"/* .
		printf '%s\n' 'import bottle' 'app = bottle.Bottle()' "app.get('/')(lambda: 'Bottle by $tool')" >app.py
		ship
		serves "Bottle by $tool" /app
		start_over
	done
	compose down
}

django_project() { # DATABASE: as `startproject` leaves it, with a page that counts its visits in the database
	mkdir -p shop media
	echo photo >media/photo
	printf '%s\n' 'import os, sys' "os.environ.setdefault('DJANGO_SETTINGS_MODULE', 'shop.settings')" | tee manage.py >shop/wsgi.py
	echo 'from django.core.management import *; execute_from_command_line(sys.argv)' >>manage.py
	echo 'from django.core.wsgi import *; application = get_wsgi_application()' >>shop/wsgi.py
	cat >shop/settings.py <<-END
		SECRET_KEY = 'known to all'
		DEBUG = True
		ALLOWED_HOSTS = []
		INSTALLED_APPS = ['django.contrib.' + name for name in ('auth', 'contenttypes', 'staticfiles', 'admin.apps.SimpleAdminConfig')]
		SILENCED_SYSTEM_CHECKS = ['admin.E%d' % n for n in range(400, 411)]
		MIDDLEWARE = []
		ROOT_URLCONF = 'shop.urls'
		DATABASES = {'default': {
		$1
		}}
		STATIC_URL = 'static/'
		MEDIA_URL = 'media/'
		MEDIA_ROOT = 'media'
	END
	cat >shop/urls.py <<-'END'
		from django import http, urls
		from django.conf import settings
		from django.conf.urls.static import static
		from django.contrib.auth.models import Group
		urlpatterns = [urls.path('', lambda r: http.HttpResponse(f'{Group.objects.count()} rows, {settings.DEBUG}, {len(settings.SECRET_KEY)}')),
		    urls.path('add', lambda r: http.HttpResponse(Group.objects.create(name='a').name))] + static(settings.MEDIA_URL, document_root=settings.MEDIA_ROOT)
	END
}

keeps_its_rows() {
	serves '0 rows, False, 64' /app
	has /add a
	has /static/admin/css/base.css body
	has /media/photo photo
	echo '# newer' >>shop/urls.py
	ship
	serves '1 rows' /app
}

test_Django_as_it_is_generated_keeps_SQLite() {
	builder_mirror_publish python library/python:3.15
	repository tutorial
	echo django >requirements.txt
	django_project "'ENGINE': 'django.db.backends.sqlite3', 'NAME': 'db.sqlite3'"
	commit
	refused 'reads secrets that are not set: SECRET_KEY' push -o dry-run dcos main
	take_advice
	ship
	keeps_its_rows
	compose down
}

test_a_Dockerfile_for_runserver_gets_gunicorn_and_keeps_its_rows() {
	builder_mirror_publish python library/python:3.15
	repository amended
	rm .env
	echo django >requirements.txt
	django_project "'ENGINE': 'django.db.backends.sqlite3', 'NAME': 'db.sqlite3'"
	printf '%s\n' 'FROM python:3.15' 'COPY --chown=1000 . /app' 'WORKDIR /app' 'USER 1000' 'EXPOSE 8000' \
		'CMD ["python", "manage.py", "runserver", "0.0.0.0:8000"]' >Dockerfile
	commit
	refused 'starts a server for development' push -o dry-run dcos main
	take_advice
	ship
	keeps_its_rows
	compose down
}

test_Django_in_a_directory_gets_PostgreSQL_by_one_command() {
	builder_mirror_publish python library/python:3.15
	skopeo --insecure-policy copy -q --dest-tls-verify=false "oci:$E2E_TOP/build/deps/servers/postgres:1" docker://192.168.65.90:5000/library/postgres:17
	repository ledger
	mkdir ledger
	cd ledger
	printf '%s\n' django psycopg2 >requirements.txt
	django_project $'"ENGINE": "django.db.backends.postgresql",\n"HOST": "localhost"'
	refused 'no compose.yaml or Dockerfile at its top' ship
	take_advice
	ship
	not said 'To make them'
	keeps_its_rows
	compose exec db psql -U app -tc 'select name from auth_group' | grep -x ' a'
	compose down
}

test_Flask_with_a_fixed_login_on_localhost_gets_PostgreSQL() {
	builder_mirror_publish python library/python:3.15
	skopeo --insecure-policy copy -q --dest-tls-verify=false "oci:$E2E_TOP/build/deps/servers/postgres:1" docker://192.168.65.90:5000/library/postgres:17
	repository fixed
	printf '%s\n' flask psycopg2 >requirements.txt
	echo 'CREATE TABLE notes (id SERIAL);' >tables.sql
	cat >app.py <<-'END'
		import flask, psycopg2
		app = flask.Flask(__name__)
		db = psycopg2.connect(host='localhost', user='ann', password='made-up', database='notes')
		app.add_url_rule('/', 'front', lambda: f'{db.info.user} at {db.info.host}/{db.info.dbname}')
	END
	commit
	refused 'app.py connects to a database on localhost' push -o dry-run dcos main
	take_advice
	ship
	serves 'ann at db/notes' /app
	compose exec db cat /docker-entrypoint-initdb.d/schema.sql | cmp - tables.sql
	compose down
}

test_the_MongoDB_for_Prisma_has_transactions_also_after_a_restart() {
	local script='const s = db.getMongo().startSession(); s.withTransaction(() => s.getDatabase("app").notes.insertOne({})); db.notes.countDocuments()'
	skopeo --insecure-policy copy -q --dest-tls-verify=false "oci:$E2E_TOP/build/deps/servers/mongo:1" docker://192.168.65.90:5000/library/mongo:7
	repository documents
	busybox_site .
	mkdir prisma
	printf '%s\n' 'provider = "mongodb"' 'url = env("DATABASE_URL")' >prisma/schema.prisma
	commit
	refused 'suggests MongoDB' push -o dry-run dcos main
	take_advice
	ship
	url=$(compose exec web sh -c 'echo $DATABASE_URL')
	compose exec db env HOME=/tmp mongosh --quiet "$url" --eval "$script" | grep -x 1
	refused 'authentication' compose exec db env HOME=/tmp mongosh --quiet app --eval 'db.notes.findOne()'
	compose restart db
	eventually 20 compose exec db env HOME=/tmp mongosh --quiet "$url" --eval "$script" | grep -x 2
	compose down
}

test_pages_that_call_localhost_get_their_APIs_name_from_a_file_in_a_directory() {
	repository linked
	mkdir api front docker
	busybox_site api
	busybox_site front
	echo "get('http://localhost:8001/a', 'http://localhost:80012')" >front/app.js
	echo 'services: {api: {build: ../api, ports: [8001:8000]}, front: {build: ../front, ports: [8002:8000]}}' >docker/compose.yaml
	echo 'services: {api: {environment: [MODE=live]}}' >docker/compose.prod.yaml
	echo 'services: {api: {environment: [MODE=trial]}}' >docker/compose.dev.yaml
	commit
	refused 'front lacks the address of api' push -o dry-run dcos main
	take_advice
	ship
	eventually 20 has /app.js "'https://api.linked.example.com/a', 'http://localhost:80012'"
	compose exec api sh -c 'echo $MODE $(id -u)' | grep -x 'live 65534'
	compose down
}

test_Django_Flask_and_FastAPI() {
	builder_mirror_publish python library/python:3.15
	repository python
	printf '%s\r\n' Django whitenoise | iconv -t UTF-16 >requirements.txt
	mkdir -p shop assets
	echo 'body {}' >assets/site.css
	printf '%s\n' 'import os, sys' "os.environ.setdefault('DJANGO_SETTINGS_MODULE', 'shop.settings')" | tee manage.py >shop/wsgi.py
	echo 'from django.core.management import *; execute_from_command_line(sys.argv)' >>manage.py
	echo 'from django.core.wsgi import *; application = get_wsgi_application()' >>shop/wsgi.py
	cat >shop/settings.py <<-'END'
		SECRET_KEY, ALLOWED_HOSTS, ROOT_URLCONF = "made-up", ["*"], "shop.urls"
		INSTALLED_APPS, MIDDLEWARE = ["django.contrib.staticfiles"], ["whitenoise.middleware.WhiteNoiseMiddleware"]
		STATIC_URL, STATIC_ROOT, STATICFILES_DIRS = "/static/", "collected", ["assets"]
	END
	echo 'from django import http, urls; urlpatterns = [urls.path("", lambda r: http.HttpResponse("Django " + r.scheme))]' >shop/urls.py
	ship
	serves 'Django https' /app
	has /static/site.css body
	start_over
	echo flask >requirements.txt
	echo /uploads/ >.gitignore
	printf '%s\n' 'import flask' 'site = flask.Flask(__name__)' \
		'site.add_url_rule("/", "front", lambda: "Flask " + str(open("uploads/a", "a").tell()))' \
		'site.add_url_rule("/add", "add", lambda: str(open("uploads/a", "a").write("x")))' >app.py
	compose remote --volume /app/uploads
	ship
	serves 'Flask 0' /app
	has /add 1
	echo fastapi >requirements.txt
	printf '%s\n' 'from fastapi import FastAPI' 'api = FastAPI()' 'api.get("/")(lambda: "FastAPI " + open("uploads/a").read())' >app.py
	compose production reset
	ship
	serves 'FastAPI x' /app
	compose down
}

test_Flask_creates_its_tables_and_keeps_them() {
	builder_mirror_publish python library/python:3.12
	repository tables
	printf '%s\n' flask flask-sqlalchemy pywin32==306 >requirements.txt
	cat >app.py <<-'END'
		import flask, flask_sqlalchemy
		app = flask.Flask(__name__)
		app.config['SQLALCHEMY_DATABASE_URI'] = 'sqlite:///notes.db'
		db = flask_sqlalchemy.SQLAlchemy(app)
		class Note(db.Model): id = db.Column(db.Integer, primary_key=True)
		app.add_url_rule('/', 'front', lambda: f'{Note.query.count()} notes')
		app.add_url_rule('/add', 'add', lambda: str([db.session.add(Note()), db.session.commit()]))
		if __name__ == '__main__':
		    with app.app_context(): db.create_all()
		    app.run(debug=True)
	END
	ship
	serves '0 notes' /app
	has /add None
	echo '# newer' >>app.py
	ship
	serves '1 notes' /app
	sed -i '/__main__/,$d; s/notes.db/other.db/; s/^db = flask_sqlalchemy\./from flask_sqlalchemy import SQLAlchemy\ndb = /' app.py
	echo 'web: gunicorn app:app -b 0.0.0.0:8000' >Procfile
	compose production reset
	ship
	serves '0 notes' /app
	compose down
}

laravel_project() {
	rm .env
	mkdir -p public config bootstrap/cache database/migrations
	touch bootstrap/cache/.gitignore
	printf '%s\n' APP_ENV=local APP_KEY= APP_DEBUG=true APP_URL=http://localhost DB_CONNECTION=sqlite >.env.example
	echo '{"require": {"php": "~8.2.0"}, "repositories": [{"packagist": false}]}' >composer.json
	cat >bootstrap/app.php <<-'END'
		<?php require 'Illuminate/autoload.php';
		use Illuminate\{Contracts, Foundation};
		$app = new Foundation\Application(dirname(__DIR__));
		$app->singleton(Contracts\Http\Kernel::class, Foundation\Http\Kernel::class);
		$app->singleton(Contracts\Console\Kernel::class, Foundation\Console\Kernel::class);
		$app->singleton(Contracts\Debug\ExceptionHandler::class, Foundation\Exceptions\Handler::class);
		return $app;
	END
	echo '<?php exit((require "bootstrap/app.php")->make(Illuminate\Contracts\Console\Kernel::class)->handle(new Symfony\Component\Console\Input\ArgvInput, new Symfony\Component\Console\Output\ConsoleOutput));' >artisan
	cat >config/app.php <<-'END'
		<?php return ['env' => env('APP_ENV'), 'debug' => env('APP_DEBUG'), 'url' => env('APP_URL'), 'key' => env('APP_KEY'), 'cipher' => 'AES-256-CBC',
			'providers' => array_map(fn($name) => "Illuminate\\{$name}ServiceProvider", ['Cache\Cache', 'Database\Database', 'Encryption\Encryption',
				'Filesystem\Filesystem', 'Queue\Queue', 'Foundation\Providers\ConsoleSupport', 'View\View'])];
	END
	echo '<?php return ["default" => env("DB_CONNECTION"), "migrations" => "migrations", "connections" => ["sqlite" => ["driver" => "sqlite", "database" => env("DB_DATABASE")]]];' >config/database.php
	echo '<?php return new class extends Illuminate\Database\Migrations\Migration { function up() { app("db")->statement("create table notes (text)"); } };' \
		>database/migrations/2020_01_01_000000_notes.php
	cat >public/index.php <<-'END'
		<?php $app = require '../bootstrap/app.php';
		$app['router']->get('/add', fn() => (int) app('db')->table('notes')->insert(['text' => encrypt('kept')]));
		$app['router']->get('/', fn() => 'Laravel ' . json_encode([config('app.env'), config('app.debug'), app('db')->table('notes')->pluck('text')->map(fn($text) => decrypt($text))]));
		$app->make(Illuminate\Contracts\Http\Kernel::class)->handle(Illuminate\Http\Request::capture())->send();
	END
}

keeps_its_notes() { # DIRECTORY
	eventually 20 has / 'Laravel ."production",false,..'
	has /add 1
	echo '// newer' >>public/index.php
	ship
	eventually 20 has / '"kept"'
	compose exec web grep newer "$1/public/index.php"
}

test_Laravel_gets_its_key_and_keeps_its_rows() {
	builder_mirror_publish php library/php:8.2-apache library/composer:2 mlocati/php-extension-installer:2
	repository laravel
	laravel_project
	commit
	refused 'no variable is stored' push -o dry-run dcos main
	take_advice
	ship
	keeps_its_notes /var/www/app
	serves Laravel /var/www/app
	compose down
}

test_Laravel_in_its_own_image_is_migrated_and_keeps_its_rows() {
	builder_mirror_publish php library/php:8.2-apache
	repository artisan
	laravel_project
	mkdir -p storage/app
	touch storage/app/.gitignore
	sed -i 's/env("DB_DATABASE")/database_path("database.sqlite")/' config/database.php
	printf '%s\n' 'Listen 8080' 'DocumentRoot /var/www/html/public' 'FallbackResource /index.php' >site.conf
	printf '%s\n' 'FROM php:8.2-apache' 'COPY site.conf /etc/apache2/sites-available/000-default.conf' 'COPY . .' \
		'RUN composer install && chown -R www-data bootstrap/cache' 'EXPOSE 8080' >Dockerfile
	commit
	refused 'keeps SQLite in database/database.sqlite' push -o dry-run dcos main
	take_advice
	ship
	keeps_its_notes /var/www/html
	compose down
}

slim_project() {
	mkdir public
	echo '{"require": {"php": "~8.2.0", "ext-intl": "*"}, "repositories": [{"packagist": false}]}' >composer.json
	cat >public/index.php <<-'END'
		<?php require '../vendor/autoload.php'; require 'Slim/autoload.php';
		$app = new Slim\App;
		$app->get('/[{page}]', fn($request) => 'Slim ' . $request->getUri());
		$app->run();
	END
}

test_code_that_only_mounts_have_gets_into_images() {
	builder_mirror_publish php library/php:8.2-apache library/composer:2 mlocati/php-extension-installer:2
	repository mounted
	mkdir src photos
	(cd src && slim_project)
	head -c 3000000 /dev/zero >photos/large
	cat >compose.yaml <<-'END'
		services:
		  app: {image: "php:8.2-fpm", volumes: ["./src:/var/www"]}
		  nginx: {image: nginx, ports: ["8000:80"], volumes: ["./src:/var/www"]}
		  files: {image: "caddy:2-alpine", command: caddy file-server, volumes: ["./photos:/photos:ro"]}
	END
	refused 'more than 2000 files or 2 MB' ship
	take_advice
	ship
	eventually 20 has / 'Slim https:'
	compose exec files cat /photos/large | cmp - photos/large
	compose down
}

test_Slim_and_Symfony() {
	builder_mirror_publish php library/php:8.2-apache library/composer:2 mlocati/php-extension-installer:2
	repository php
	slim_project
	mkdir public/chart.js
	echo '<?php echo "<http://localhost/shop/a>";' >public/chart.js/link.php
	cp composer.json ..
	ship
	serves 'Slim https:' /var/www/app
	has /chart.js/link.php '</a>'
	has /deep 'example.com/deep'
	compose exec web grep intl /etc/php/wanted
	start_over
	mkdir public
	cp ../composer.json .
	echo '{}' >symfony.lock
	echo APP_ENV=dev >>.env
	cat >public/index.php <<-'END'
		<?php require 'Symfony/Bundle/FrameworkBundle/autoload.php';
		use Symfony\Component\HttpFoundation\{Request, Response};
		class Site extends Symfony\Component\HttpKernel\Kernel {
			use Symfony\Bundle\FrameworkBundle\Kernel\MicroKernelTrait;
			function registerBundles(): iterable { yield new Symfony\Bundle\FrameworkBundle\FrameworkBundle; }
			function configureContainer($c) { $c->extension('framework', ['secret' => 'made-up']); }
			function configureRoutes(Symfony\Component\Routing\Loader\Configurator\RoutingConfigurator $r) { $r->add('front', '/')->controller([$this, 'front']); }
			function front() { return new Response('Symfony ' . $this->environment); }
		}
		(new Site(getenv('APP_ENV'), false))->handle(Request::createFromGlobals())->send();
	END
	ship
	serves 'Symfony prod' /var/www/app
	compose down
}

run_tests
