# SPDX-License-Identifier: Apache-2.0
#
# The limits at their full size. test-long runs the same files at a tenth of it.
LIMITS_FILES = tests/e2e/apps/limits_server.sh tests/e2e/masters/limits_cluster.sh tests/e2e/network/address_blocks.sh

test-limits: deep-inputs                     ## 250 projects on one server, and 5,000 emulated agents; needs 8 GB of memory
	$(Q)for file in $(LIMITS_FILES); do LIMITS_PERCENT=100 E2E_SECONDS=3600 tests/run $$file || exit; done
test-deep: test-limits
.PHONY: test-limits
