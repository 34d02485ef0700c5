# SPDX-License-Identifier: Apache-2.0
#
# The web page: our modules (roles/master/page/ui) and published files of npm packages, as one bundle in the executable.

PAGE = roles/master/page/ui
PACKAGES_build += $(if $(shell command -v npm),,npm)

# $(call page_package,NAME,VERSION): unpacked below build/deps/npm, with its licence
PAGE_PACKAGES = preact-11.3.0 htm-3.1.1 @xterm/xterm-6.0.0 @xterm/addon-fit-0.11.0
page_at = $(D)/npm/$(filter $(1)-%,$(PAGE_PACKAGES))
define page_package
$(D)/npm/$(1)/package.json: | $(D)/.packages-build
	@$$(call say,FETCH,$(1))
	$$(Q)mkdir -p $$(@D) && tar=$$$$(cd $$(@D) && npm pack --silent '$(2)') && tar -xzmf $$(@D)/$$$$tar --strip-components=1 -C $$(@D) && rm $$(@D)/$$$$tar
endef
$(foreach p,$(PAGE_PACKAGES),$(eval $(call page_package,$(p),$(shell echo $(p) | sed 's/-\([0-9]\)/@\1/'))))

PAGE_FILES = $(foreach f,$(wildcard $(PAGE)/*.* $(PAGE)/views/*.*),$(f:$(PAGE)/%=%)=$(f)) \
	preact.js=$(call page_at,preact)/dist/preact.mjs \
	hooks.js=$(call page_at,preact)/hooks/dist/hooks.mjs \
	htm.js=$(call page_at,htm)/dist/htm.mjs \
	xterm.js=$(call page_at,@xterm/xterm)/lib/xterm.mjs \
	xterm.css=$(call page_at,@xterm/xterm)/css/xterm.css \
	xterm-fit.js=$(call page_at,@xterm/addon-fit)/lib/addon-fit.mjs
$(B)/gen/page.bundle: dist/scripts/page-bundle dist/make/page.mk $(PAGE_PACKAGES:%=$(D)/npm/%/package.json) $(PAGE) $(wildcard $(PAGE)/* $(PAGE)/*/*)
	@$(call say,GEN,$@)
	$(Q)mkdir -p $(@D) && dist/scripts/page-bundle $(PAGE_FILES) > $@
$(B)/gen/licenses.gz: $(PAGE_PACKAGES:%=$(D)/npm/%/package.json)
LICENSES += preact=$(call page_at,preact)/LICENSE htm=$(call page_at,htm)/LICENSE xterm.js=$(call page_at,@xterm/xterm)/LICENSE
EMBEDDED += page_bundle=$(B)/gen/page.bundle

# For tests/e2e/gui*.sh
playwright-core_NPM = 1.66.1
axe-core_NPM = 4.14.1

.PHONY: screenshots
screenshots: all $(B)/npm/node_modules/playwright-core $(B)/npm/node_modules/axe-core ## pictures of every view of the web page: light, dark, 390 pixels wide
	$(Q)tests/gui/screenshots.sh
