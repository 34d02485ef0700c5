# SPDX-License-Identifier: Apache-2.0
#
# The web page: our modules (roles/master/page/ui) and published files of npm packages, as one bundle in the executable.

PAGE = roles/master/page/ui
PACKAGES_build += $(if $(shell command -v npm)$(wildcard sources),,npm)
UNPACKED := $(filter-out %/lean-qr/.unpacked %/uplot/.unpacked,$(UNPACKED)) # no object needs them

PAGE_FILES = $(foreach f,$(wildcard $(PAGE)/*.* $(PAGE)/*/*.*),$(f:$(PAGE)/%=%)=$(f)) \
	preact.js=$(call src,preact)/dist/preact.mjs \
	hooks.js=$(call src,preact)/hooks/dist/hooks.mjs \
	htm.js=$(call src,htm)/dist/htm.mjs \
	lean-qr.js=$(call src,lean-qr)/index.mjs \
	uplot.js=$(call src,uplot)/dist/uPlot.esm.js \
	uplot.css=$(call src,uplot)/dist/uPlot.min.css \
	xterm.js=$(call src,xterm)/lib/xterm.mjs \
	xterm.css=$(call src,xterm)/css/xterm.css \
	xterm-fit.js=$(call src,xterm-fit)/lib/addon-fit.mjs
$(B)/gen/page.bundle: dist/scripts/page-bundle dist/make/page.mk $(patsubst %,$(D)/src/%/.unpacked,preact htm lean-qr uplot xterm xterm-fit) $(PAGE) $(wildcard $(PAGE)/* $(PAGE)/*/*)
	@$(call say,GEN,$@)
	$(Q)mkdir -p $(@D) && dist/scripts/page-bundle $(PAGE_FILES) > $@
EMBEDDED += page_bundle=$(B)/gen/page.bundle

# For tests/e2e/gui*.sh
playwright-core_NPM = 1.66.1
axe-core_NPM = 4.14.2

.PHONY: screenshots
screenshots: all $(B)/npm/node_modules/playwright-core $(B)/npm/node_modules/axe-core ## pictures of every view of the web page: light, dark, 390 pixels wide
	$(Q)tests/gui/screenshots.sh
