# SPDX-License-Identifier: Apache-2.0
#
# The forge of tests/faults/git.sh. It needs micromamba.
$(D)/gitea/bin/gitea:
	@$(call say,FETCH,Gitea)
	$(Q)micromamba create -qy -p $(abspath $(D)/gitea) -c conda-forge gitea=1.25

deep-inputs: $(D)/gitea/bin/gitea
