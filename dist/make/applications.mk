# SPDX-License-Identifier: Apache-2.0
#
# The applications test (tests/applications): real programs, in stand-ins for their makers' images.
# An image has the Debian packages NAME_IMAGE, the files images/NAME, and the settings images/NAME.json.
APPS = $(patsubst tests/applications/%/user.sh,%,$(wildcard tests/applications/*/user.sh))
APP_SOURCES = tests/applications/images
APP_PROGRAMS = $(D)/applications
APP_IMAGES = $(patsubst $(APP_SOURCES)/%.json,$(D)/servers/%/index.json,$(wildcard $(APP_SOURCES)/*.json))

caddy_IMAGE = caddy
django_IMAGE = python3-django python3-celery python3-redis python3-psycopg2 gunicorn bash
etcd_IMAGE = etcd-server
ghost_IMAGE = findutils
gitea_IMAGE = git bash
jupyterhub_IMAGE = node-configurable-http-proxy
jupyterhub5_IMAGE = $(jupyterhub_IMAGE)
mariadb_IMAGE = mariadb-server
mediawiki_IMAGE = apache2-bin libapache2-mod-php php-cli php-intl php-mbstring php-mysql php-xml
mediawiki143_IMAGE = $(mediawiki_IMAGE)
node-red_IMAGE = nodejs
redis_IMAGE = redis-server
wordpress_IMAGE = wordpress apache2 libapache2-mod-php findutils

# Programs that Debian lacks.
$(APP_PROGRAMS)/gitea $(APP_PROGRAMS)/traefik:
	@$(call say,FETCH,$(@F))
	$(Q)rm -rf $@.new && micromamba create -qy -p $(abspath $@.new) -c conda-forge --override-channels --no-deps $(@F)
	$(Q)install -D $@.new/bin/$(@F) $@/usr/local/bin/$(@F) && rm -r $@.new
	$(Q)[ ! -d $(APP_SOURCES)/$(@F) ] || cp -r $(APP_SOURCES)/$(@F)/. $@
jupyterhub_CONDA = jupyterhub-base=3 'sqlalchemy<2'
jupyterhub5_CONDA = jupyterhub-base=5
$(APP_PROGRAMS)/jupyterhub $(APP_PROGRAMS)/jupyterhub5:
	@$(call say,FETCH,$(@F))
	$(Q)rm -rf $@.new && micromamba create -qy -p $(abspath $@.new)/opt/hub --relocate-prefix /opt/hub \
		-c conda-forge --override-channels python=3.11 psycopg2 $($(@F)_CONDA)
	$(Q)rm -rf $@.new/opt/hub/include && mv $@.new $@
$(APP_PROGRAMS)/node-red:
	@$(call say,FETCH,$(@F))
	$(Q)npm install --silent --ignore-scripts --no-audit --prefix $@.new node-red@4.0 && mv $@.new $@
# Programs of conda-forge in /opt/conda, and of npm in /opt/node_modules.
ghost_CONDA = nodejs=22
mongo_CONDA = nodejs=22 mongodb=8.0 mongo-tools
mongo_NPM = mongosh@2
mongo4_CONDA = mongodb=4.2
mysql_CONDA = mysql-server=8 mysql-client=8
parse-server_CONDA = nodejs=22
parse-server_NPM = parse-server@9
NPM_INSTALL = npm install --silent --ignore-scripts --no-audit --omit=dev --legacy-peer-deps
# Ghost's package refers to archives within itself, so it is unpacked first.
ghost_STEP = mkdir -p opt/ghost && cd opt/ghost && tar -xzf $$(npm pack --silent ghost@6) --strip-components=1 && rm ghost-*.tgz && \
	npm pkg delete devDependencies && $(NPM_INSTALL)
$(addprefix $(APP_PROGRAMS)/,ghost mongo mongo4 mysql parse-server):
	@$(call say,FETCH,$(@F))
	$(Q)rm -rf $@.new && micromamba create -qy -p $(abspath $@.new)/opt/conda --relocate-prefix /opt/conda \
		-c conda-forge --override-channels $($(@F)_CONDA)
	$(Q)cd $@.new/opt/conda && rm -rf include lib/*.a lib/node_modules bin/mongos
	$(Q)cd $@.new && $(or $($(@F)_STEP),$(if $($(@F)_NPM),$(NPM_INSTALL) --prefix opt $($(@F)_NPM),:))
	$(Q)for files in $(wildcard $(APP_SOURCES)/$(@F:4=)); do cp -r $$files/. $@.new; done
	$(Q)mv $@.new $@
mediawiki_SUITE = bookworm
mediawiki143_SUITE = trixie
$(APP_PROGRAMS)/mediawiki $(APP_PROGRAMS)/mediawiki143:
	@$(call say,FETCH,$(@F))
	$(Q)rm -rf $@.new $@.debs && dist/scripts/debian-files $@.debs $($(@F)_SUITE) mediawiki mediawiki-classes
	$(Q)cp -r $(APP_SOURCES)/mediawiki $@.new && mkdir -p $@.new/var/www && mv $@.debs/usr/share/mediawiki $@.new/var/www/html
	$(Q)cd $@.new/var/www/html && rm -rf LocalSettings.php config images extensions*
	$(Q)rm -r $@.debs && mv $@.new $@
$(patsubst %,$(D)/servers/%/index.json,ghost gitea jupyterhub jupyterhub5 mediawiki mediawiki143 mongo mongo4 mysql \
	node-red parse-server traefik): $(D)/servers/%/index.json: | $(APP_PROGRAMS)/%

$(APP_IMAGES): $(D)/servers/%/index.json: | $(D)/.packages-test
	@$(call say,IMAGE,$*)
	$(Q)ADD=$(or $(filter $(APP_PROGRAMS)/%,$|),$(wildcard $(APP_SOURCES)/$*)) CONFIG=$(APP_SOURCES)/$*.json \
		dist/scripts/debian-image $(@D).tar $*:1 $($*_IMAGE)
	$(Q)skopeo copy --quiet --dest-compress-level 1 docker-archive:$(@D).tar oci:$(@D):1 && rm $(@D).tar

##@ Test
test-applications: all $(APP_IMAGES) $(D)/servers/root $(D)/servers/postgres/index.json ## real programs through their life on servers; APPS=wordpress STAGES="restore reboot"
	$(Q)for app in $(APPS); do APP=$$app E2E_SECONDS=$${E2E_SECONDS:-2400} tests/run tests/applications/life.sh || exit; done
test-releases: export STAGES = releases
test-releases: export SERVERS_MEMORY_MB = 1950
test-releases: test-applications                ## ten ordinary releases of each application from a script, on a server with 2 GB
test-deep: test-applications
.PHONY: test-applications test-releases
bench bench-applications: $(APP_IMAGES) $(D)/servers/postgres/index.json
