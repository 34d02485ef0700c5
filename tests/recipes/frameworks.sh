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
compose() { dcos compose -p "${PWD##*/}" "$@"; }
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
	builder_mirror_publish node library/node:22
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
	builder_mirror_publish node library/node:22
	repository node
	with_package express '{dev: "node index.js"}'
	echo 'require("express")().get("/", (_, a) => a.send("Express " + process.env.NODE_ENV)).listen(process.env.PORT)' >index.js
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

test_Django_Flask_and_FastAPI() {
	builder_mirror_publish python library/python:3.11
	repository python
	echo 3.11 >.python-version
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
	echo 3.11 >.python-version
	echo flask >requirements.txt
	echo /uploads/ >.gitignore
	printf '%s\n' 'import flask' 'site = flask.Flask(__name__)' \
		'site.add_url_rule("/", "front", lambda: "Flask " + str(open("uploads/a", "a").tell()))' \
		'site.add_url_rule("/add", "add", lambda: str(open("uploads/a", "a").write("x")))' >app.py
	compose remote --volume /app/uploads
	ship
	serves 'Flask 0' /app
	has /add 1
	echo uvicorn >requirements.txt # Debian's FastAPI does not satisfy its own metadata
	printf '%s\n' 'from fastapi import FastAPI' 'api = FastAPI()' 'api.get("/")(lambda: "FastAPI " + open("uploads/a").read())' >app.py
	compose production reset
	ship
	serves 'FastAPI x' /app
	compose down
}

test_Slim_and_Symfony() {
	builder_mirror_publish php library/php:8.2-apache library/composer:2 mlocati/php-extension-installer:2
	repository php
	mkdir public
	echo '{"require": {"php": "~8.2.0", "ext-intl": "*"}, "repositories": [{"packagist": false}]}' | tee ../composer.json >composer.json
	cat >public/index.php <<-'END'
		<?php require '../vendor/autoload.php'; require 'Slim/autoload.php';
		$app = new Slim\App;
		$app->get('/[{page}]', fn($request) => 'Slim ' . $request->getUri());
		$app->run();
	END
	ship
	serves 'Slim https:' /var/www/app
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
