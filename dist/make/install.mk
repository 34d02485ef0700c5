# SPDX-License-Identifier: Apache-2.0
# tests/e2e/install*.sh: machines are reached by a real sshd.
PACKAGES_test += openssh-server
PACKAGES_test += sudo                # tests/e2e/install/install_recovery.sh
EMBEDDED += install_html=roles/install/web/install.html install_js=roles/install/web/install.js

# ---- Releases ----
PACKAGES_release = openssl dpkg xz-utils
release: all $(D)/.packages-release          ## build/release: executable, .deb, installer, SBOM, source bundle, checksums, signed with KEY=FILE
	$(Q)[ -r '$(or $(KEY),.)' ] || { echo "The key $(KEY) cannot be read: check KEY."; exit 1; }
	$(Q)rm -rf $(B)/release && mkdir -p $(B)/release
	$(Q)$(libraries) bundle $(B)/release/source/sources
	$(Q)echo '$(if $(DESCRIBE),$(DESCRIBE) $(COMMITTED))' > $(B)/release/source/sources/commit
	$(Q)$(MAKE) -s install DESTDIR=$(B)/release/root PREFIX=/usr >$(B)/release.log
	$(Q)SOURCE_DATE_EPOCH=$(COMMITTED) dist/scripts/release $(B)/release $(VERSION) $(or $(KEY),$(B)/release.key)
	$(Q)ls -l $(B)/release
.PHONY: release
