# SPDX-License-Identifier: Apache-2.0
#
# For tests/e2e/containers/databases.sh: databases and runtimes of Debian as one image.
PROGRAMS = postgresql mariadb-server redis-server nginx-light default-jre-headless nodejs python3 curl
$(D)/programs/image.tar: dist/scripts/debian-image dist/make/programs.mk | $(D)/.packages-test
	@$(call say,IMAGE,$@)
	$(Q)dist/scripts/debian-image $@ programs:1 $(PROGRAMS)
test-long test-containers: $(D)/programs/image.tar
