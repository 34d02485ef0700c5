# SPDX-License-Identifier: Apache-2.0
# Files that call each other in circles, found in the objects that `make lint` compiles.
lint: lint-circles
lint-circles: lint-compile
	@$(call say,LINT,circles)
	$(Q)tests/lint/circles $(B)/lint/obj
.PHONY: lint-circles
