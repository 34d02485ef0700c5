# SPDX-License-Identifier: Apache-2.0
#
# A stand-in for the image of the cluster's builder (tests/lib/builder.sh): Debian 13 has the same buildah, 1.39.
BUILDER_IMAGE = $(D)/builder/image.tar

$(D)/builder/root: | $(D)/.packages-servers
	@$(call say,ROOT,$@)
	$(Q)dist/scripts/debian-root $@ trixie buildah

$(BUILDER_IMAGE): | $(D)/builder/root $(D)/.packages-test
	@$(call say,IMAGE,$@)
	$(Q)dist/scripts/builder-image $@ $(D)/builder/root

test-long test-apps test-slow test-faults test-production bench bench-builds: $(BUILDER_IMAGE)
