# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Builds on the cluster, after `. tests/lib/e2e.sh`. The image is that of dist/make/builder.mk.
BUILDER_ARCHIVE=$E2E_TOP/build/deps/buildah/image.tar

builder_image() { # DIR: an agent's --image-dir gets the stand-in under the default builder's name
	mkdir -p "$1"
	cp "$BUILDER_ARCHIVE" "$1/builder.tar"
}

builder_root() { # DIR: gets BusyBox with all its programs, to be packed as a base, or copied after FROM scratch
	local applet
	mkdir -p "$1"/{bin,etc,tmp}
	chmod 1777 "$1/tmp"
	cp /bin/busybox "$1/bin"
	for applet in $(/bin/busybox --list | grep -vx busybox); do ln -s busybox "$1/bin/$applet"; done
}

newest_build() { dcos compose builds --json | jq -e "last | $1"; } # FILTER
build_has_said() { dcos compose builds log | grep -x -- "$1"; }    # LINE
