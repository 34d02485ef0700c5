# SPDX-License-Identifier: Apache-2.0
# Packages. make universe UNIVERSE=DIR renders all of a clone of github.com/mesosphere/universe and compares with mustache.js.

MUSTACHE = $(B)/deps/mustache-4.2.0
.PHONY: universe
universe: all
	$(Q)test -d "$(UNIVERSE)/repo/packages" || { echo "make universe UNIVERSE=DIR: a clone of github.com/mesosphere/universe"; exit 1; }
	$(Q)test -d $(MUSTACHE) || { mkdir -p $(MUSTACHE) && cd $(MUSTACHE) && npm pack --silent mustache@4.2.0 && tar xzf *.tgz; }
	$(Q)UNIVERSE="$(abspath $(UNIVERSE))" MUSTACHE="$(abspath $(MUSTACHE))/package" tests/universe/run.sh

# For the deep tests of packages: real programs, and stand-ins for their makers' images.
SERVICES = $(abspath $(D))/services
SERVICE_IMAGES = $(patsubst %,$(SERVICES)/images/%.tar,buildbot buildbot-worker client gitea nats prometheus spark victorialogs)
nats_DEBS = nats-server busybox
buildbot_DEBS = buildbot buildbot-worker git make dumb-init bash busybox
java_DEBS = openjdk-21-jre-headless python3 tini bash busybox
client_DEBS = nodejs git curl bash busybox
go_DEBS = golang-go $(patsubst %,golang-github-victoriametrics-%-dev,victoriametrics easyproto metrics metricsql fastcache) \
	$(patsubst %,golang-github-valyala-%-dev,fastjson fastrand quicktemplate)
sshd_DEBS = openssh-server
$(addprefix $(SERVICES)/,nats buildbot java client go sshd): | $(D)/.packages-servers
	@$(call say,FETCH,$(@F))
	$(Q)dist/scripts/debian-unpack $@ trixie $($(@F)_DEBS)
# Debian has VictoriaLogs only as source.
$(SERVICES)/victoria-logs: | $(SERVICES)/go
	@$(call say,GO,$(@F))
	$(Q)GO111MODULE=off CGO_ENABLED=0 GOPATH=$|/usr/share/gocode GOCACHE=$|/cache $|/usr/bin/go build -o $@ \
		github.com/VictoriaMetrics/VictoriaMetrics/app/victoria-logs
$(SERVICES)/pyspark:
	@$(call say,FETCH,$(@F))
	$(Q)rm -rf $@.new && micromamba create -qy -p $@.new -c conda-forge --override-channels --no-deps pyspark=4.1
	$(Q)mv $@.new/pyspark $@ && rm -r $@.new
$(SERVICES)/npm:
	@$(call say,FETCH,nats.js and npm)
	$(Q)npm install --silent --prefix $@.new nats@2.29.3 npm@10 && mv $@.new $@

$(SERVICES)/images/buildbot.tar $(SERVICES)/images/buildbot-worker.tar: | $(SERVICES)/buildbot
$(SERVICES)/images/client.tar: | $(SERVICES)/client $(SERVICES)/npm
$(SERVICES)/images/nats.tar: | $(SERVICES)/nats
$(SERVICES)/images/spark.tar: | $(SERVICES)/java $(SERVICES)/pyspark
$(SERVICES)/images/victorialogs.tar: | $(SERVICES)/victoria-logs
$(SERVICE_IMAGES): $(SERVICES)/images/%.tar: tests/services/image.sh $(wildcard roles/master/cosmos/catalogue/*/*/resource.json) | dist/dcos-node
	@$(call say,IMAGE,$*)
	$(Q)tests/services/image.sh $* $(SERVICES)
bench bench-package_starts: $(SERVICE_IMAGES)

##@ Test
test-services: all $(SERVICE_IMAGES) $(SERVICES)/sshd $(D)/servers/root $(D)/.packages-test ## DC/OS' workshop on servers, and each kind of package at work
	$(Q)E2E_SECONDS=$${E2E_SECONDS:-2400} tests/run $(patsubst %,tests/services/%.sh,backups ci on_servers streams workshop_servers)
test-deep: test-services
.PHONY: test-services
