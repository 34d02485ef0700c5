# SPDX-License-Identifier: Apache-2.0
#
# A stand-in for the image of the cluster's builder (tests/lib/builder.sh): Debian 13's buildah is too old.
BUILDER_IMAGE = $(D)/buildah/image.tar

$(BUILDER_IMAGE): | $(D)/.packages-test
	@$(call say,IMAGE,$@)
	$(Q)dist/scripts/builder-image $@

prepare-tests test-long test-apps deep-inputs test-production test-guides test-vm test-applications bench bench-builds: $(BUILDER_IMAGE)
