# SPDX-License-Identifier: Apache-2.0
#
# The recipes for repositories without a Dockerfile, and stand-ins for their base images (tests/recipes).
EMBEDDED += recipe_parts=roles/compose/recipe/parts.txt

RECIPE_BASES = $(patsubst %,$(D)/recipes/%.tar,caddy node php python)
caddy_BASE = caddy findutils sed
node_BASE = findutils
node_SET_UP = $(D)/recipes/locks vite@8 @11ty/eleventy@3 express@5 fastify@5
php_BASE = apache2 libapache2-mod-php composer php-xml php-slim php-symfony-framework-bundle php-laravel-framework php-sqlite3 findutils sed
python_BASE = findutils sed
python_SET_UP = $(D)/recipes/locks django whitenoise psycopg2 flask flask-sqlalchemy fastapi-core uvicorn gunicorn

# Without a umask, the cache of npm stays writable for the image's user.
$(RECIPE_BASES): $(D)/recipes/%.tar: tests/recipes/images/%.json | $(D)/.packages-test
	@$(call say,IMAGE,$@)
	$(Q)rm -rf $@.add && mkdir -p $@.add
	$(Q)[ ! -e tests/recipes/set-up-$* ] || tests/recipes/set-up-$* $@.add $($*_SET_UP)
	$(Q)umask 0 && ADD=$@.add CONFIG=tests/recipes/images/$*.json dist/scripts/debian-image $@ $*:1 $($*_BASE)
	$(Q)rm -r $@.add

##@ Test
test-recipes: all $(RECIPE_BASES) $(D)/servers/postgres/index.json $(D)/servers/mongo/index.json $(D)/buildah/image.tar ## real frameworks without a Dockerfile, from `git push` to a page over HTTPS
	$(Q)E2E_SECONDS=2400 tests/run tests/recipes/frameworks.sh
test-deep: test-recipes
bench bench-push: $(D)/recipes/caddy.tar
.PHONY: test-recipes
