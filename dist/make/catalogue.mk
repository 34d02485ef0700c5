# SPDX-License-Identifier: Apache-2.0
# Packages. make universe UNIVERSE=DIR renders all of a clone of github.com/mesosphere/universe and compares with mustache.js.

MUSTACHE = $(B)/deps/mustache-4.2.0
.PHONY: universe
universe: all
	$(Q)test -d "$(UNIVERSE)/repo/packages" || { echo "make universe UNIVERSE=DIR: a clone of github.com/mesosphere/universe"; exit 1; }
	$(Q)test -d $(MUSTACHE) || { mkdir -p $(MUSTACHE) && cd $(MUSTACHE) && npm pack --silent mustache@4.2.0 && tar xzf *.tgz; }
	$(Q)UNIVERSE="$(abspath $(UNIVERSE))" MUSTACHE="$(abspath $(MUSTACHE))/package" tests/universe/run.sh
