# SPDX-License-Identifier: Apache-2.0
# tests/e2e/install*.sh: machines are reached by a real sshd.
PACKAGES_test += openssh-server
PACKAGES_test += sudo                # tests/e2e/install/install_recovery.sh
EMBEDDED += install_html=roles/install/web/install.html install_js=roles/install/web/install.js

# ---- What is inside: `dcos-node sbom` ----
INSIDE = $(foreach s,$(filter-out cmocka,$(SOURCES)),$(s)=$($(s)_VERSION)) $(foreach p,$(PAGE_PACKAGES),$(shell echo '$(p)' | sed 's/-\([0-9]\)/=\1/')) \
	$(foreach p,musl-dev libbpf-dev tzdata,$(p:-dev=)=$(shell dpkg-query -W -f '$${Version}' $(p)))
EMBEDDED += sbom_json=$(B)/gen/sbom.json
$(B)/gen/sbom.json: dist/scripts/sbom dist/make/install.mk dist/make/page.mk Makefile | $(D)/.packages-build
	@$(call say,GEN,$@)
	$(Q)mkdir -p $(@D) && dist/scripts/sbom $(VERSION) $(INSIDE) > $@

# ---- Releases ----
PACKAGES_release = openssl dpkg xz-utils
release: all $(D)/.packages-release          ## build/release: executable, .deb, installer, SBOM, checksums, signed with KEY=FILE
	$(Q)rm -rf $(B)/release && mkdir -p $(B)/release
	$(Q)$(MAKE) -s install DESTDIR=$(B)/release/root PREFIX=/usr >$(B)/release.log
	$(Q)dist/scripts/release $(B)/release $(VERSION) $(or $(KEY),$(B)/release.key)
	$(Q)ls -l $(B)/release
.PHONY: release
