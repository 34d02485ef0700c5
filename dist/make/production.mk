# SPDX-License-Identifier: Apache-2.0
#
# The acceptance test (tests/production): servers with systemd, and stand-ins for two images of Docker Hub.
PACKAGES_servers += mmdebstrap e2fsprogs dnsmasq-base
PACKAGES_test += strace              # stalls a disk in tests/e2e/masters/full_leader.sh
SERVER_ROOT = $(D)/servers/root
SERVER_IMAGES = $(D)/servers/python/index.json $(D)/servers/postgres/index.json

$(SERVER_ROOT): | $(D)/.packages-servers
	@$(call say,ROOT,$@)
	$(Q)dist/scripts/debian-root $@ trixie systemd-sysv dbus iproute2 procps ca-certificates curl git jq ufw nftables firewalld docker.io docker-cli

python_IMAGE = python3
postgres_IMAGE = postgresql
postfix_IMAGE = postfix netbase findutils
frameworks_IMAGE = nginx node-express puma ruby-rack
$(D)/servers/%/index.json: | $(D)/.packages-test
	@$(call say,IMAGE,$*)
	$(Q)ADD=$(wildcard tests/production/$*) CONFIG=$(wildcard tests/production/$*.json) dist/scripts/debian-image $(@D).tar $*:1 $($*_IMAGE)
	$(Q)skopeo copy --quiet --dest-compress-level 1 docker-archive:$(@D).tar oci:$(@D):1 && rm $(@D).tar

$(D)/servers/guests: | $(D)/.packages-servers
	@$(call say,FETCH,Podman and libvirt)
	$(Q)dist/scripts/debian-unpack $@ trixie podman runc aardvark-dns libvirt-daemon libvirt-daemon-config-network libvirt-clients

# The runs of test-long on servers. In the protected weather, a standby and a second copy take over.
RUN_weather-12 = PROTECT=yes SEED=12 LAYOUT=three-public ROUNDS="setting-log:leader:drain:late power-cut:database:release:late" bash tests/weather/weather.sh
RUN_weather-21 = SEED=21 bash tests/weather/weather.sh
RUN_wordpress = APP=wordpress OF_DATA= THREE_SERVERS= bash tests/applications/life.sh
RUN_take-over = ONLY="is_protected|takes_over" bash tests/faults/postgres_two_servers.sh
RUN_canaries = bash tests/production/canaries.sh
RUN_canaries-by-hand = BY_HAND=yes $(RUN_canaries)
CANARY_RUNS = $(B)/runs/canaries.sh $(B)/runs/canaries-by-hand.sh
SERVER_RUNS = $(patsubst %,$(B)/runs/%.sh,weather-12 weather-21 wordpress take-over grid)
$(SERVER_RUNS) $(CANARY_RUNS): $(B)/runs/%.sh: dist/make/production.mk
	$(Q)mkdir -p $(@D) && echo 'exec env E2E_NAME=$* E2E_CPU_SHARES=$(if $(filter weather-% wordpress,$*),3000,1024) $(RUN_$*)' > $@

prepare-tests test-long: $(D)/servers/wordpress/index.json $(D)/servers/mariadb/index.json
test-long: $(SERVER_ROOT) $(SERVER_IMAGES)
deep-inputs: $(SERVER_ROOT) $(SERVER_IMAGES) $(D)/servers/postfix/index.json $(D)/servers/guests
bench bench-published_port bench-stepping_aside: $(SERVER_IMAGES)
deep-inputs: $(SERVER_IMAGES) $(D)/servers/frameworks/index.json

PRODUCTION = year $(if $(STEP)$(SEED),,from_release)

##@ Test
test-production: all $(SERVER_ROOT) $(SERVER_IMAGES) ## a year of a small team's cluster; STEP=NAME: one step; SEED=N: in random order
	$(Q)RELEASED=$(LAST_RELEASE) E2E_SECONDS=$${E2E_SECONDS:-3300} tests/run $(PRODUCTION:%=tests/production/%.sh)
test-guides: all $(SERVER_ROOT) $(SERVER_IMAGES) ## the guides that need servers, with their output
	$(Q)E2E_SECONDS=1500 tests/run tests/production/guides.sh
bench-production: all $(SERVER_ROOT) $(SERVER_IMAGES) ## the same, and its times must be within their limits
	$(Q)JUDGE_TIMES=1 bash tests/production/year.sh
test-canaries: deep-inputs $(CANARY_RUNS)    ## who finds a project's secrets, on an installed server and with roles by hand
	$(Q)E2E_SECONDS=1500 tests/run $(CANARY_RUNS)
WEATHER_SEEDS = 1 2 3 4 5
test-weather: all $(SERVER_ROOT) $(SERVER_IMAGES) ## faults by seed, and an operator who runs the printed remedies; SEED=N, or LAYOUT=NAME ROUNDS="..."
	$(Q)for seed in $(if $(LAYOUT),0,$(or $(SEED),$(WEATHER_SEEDS))); do \
		SEED=$$seed E2E_SECONDS=$${E2E_SECONDS:-3000} tests/run tests/weather/weather.sh || exit; done
test-weather-protected: all $(SERVER_ROOT) $(SERVER_IMAGES)
	$(Q)PROTECT=yes SEED=3 E2E_SECONDS=$${E2E_SECONDS:-3000} tests/run tests/weather/weather.sh
	$(Q)PROTECT=yes LAYOUT=three ROUNDS='power-cut:database:idle:late private-cut:database:backup:soon' FINALE=no \
		E2E_SECONDS=$${E2E_SECONDS:-3000} tests/run tests/weather/weather.sh
test-deep: test-canaries test-guides test-weather-protected
.PHONY: test-canaries test-guides test-production bench-production test-weather test-weather-protected
