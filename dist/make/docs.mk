# SPDX-License-Identifier: Apache-2.0
#
# The manual: dist/docs/TOPIC.md is `dcos-node help TOPIC` and dcos-TOPIC(7). Pages of roles are made of their tables of flags.
MANUAL = $(sort $(wildcard dist/docs/*.md))
EMBEDDED += manual_pages=$(B)/gen/manual.gz

$(B)/gen/manual.gz: $(MANUAL) dist/make/docs.mk
	@$(call say,GEN,$@)
	$(Q)mkdir -p $(@D) && for page in $(MANUAL); do printf '\f%s\n' "$$(basename "$$page" .md)"; cat "$$page"; done | gzip -9n > $@

PACKAGES_run += curl jq bind9-dnsutils procps

# Manual pages: dcos-TOPIC(7), and dcos-node-ROLE(8) from the role's table of flags.
MANUAL_ROLES = up status down master agent dns lb log registry backup
install: install-manual
install-manual: all
	mkdir -p $(SHARE)/man/man7 $(SHARE)/man/man8
	for topic in $(MANUAL:dist/docs/%.md=%); do dist/dcos-node help --man $$topic > $(SHARE)/man/man7/dcos-$$topic.7; done
	for role in $(MANUAL_ROLES); do dist/dcos-node help --man $$role > $(SHARE)/man/man8/dcos-node-$$role.8; done
.PHONY: install-manual
