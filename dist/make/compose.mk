# SPDX-License-Identifier: Apache-2.0
#
# Compose projects beside Docker (tests/compose). They need micromamba, for docker-compose.
COMPOSE_PROGRAMS = wordpress wordpress-theme-twentytwentythree mediawiki php-cli php-mysql php-pgsql \
	redmine redmine-pgsql mariadb-server postgresql redis-server nginx-light haproxy gunicorn python3-redis \
	mosquitto mosquitto-clients prometheus etcd-server etcd-client tzdata curl
$(D)/compose/image.tar: | $(D)/.packages-test
	@$(call say,IMAGE,$@)
	$(Q)dist/scripts/debian-image $@ debian-programs:1 $(COMPOSE_PROGRAMS)

##@ Test
test-compose: all $(D)/compose/image.tar ## ten real projects, on three servers and under Docker; CORPUS=DIRS: also the Compose files there
	$(Q)E2E_SECONDS=2400 tests/run tests/compose/real_projects.sh tests/compose/compose_*.sh \
		$(if $(CORPUS),tests/compose/corpus.sh)
test-compose: $(addprefix $(D)/servers/,root python/index.json postgres/index.json)

test-twin: all $(D)/servers/root              ## projects by seed under Docker and here, on one server and on three; SEEDS=from-to
	$(Q)E2E_SECONDS=14400 tests/run tests/twin/one_server.sh tests/twin/three_servers.sh tests/twin/from_docker.sh tests/twin/leave.sh
test-deep: test-compose test-twin
.PHONY: test-compose test-twin
