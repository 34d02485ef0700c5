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

# Builds reach no node's port 5000, so their mirror of Docker Hub is a relay to a local cluster's registry.
BUILDER_MIRROR=192.168.65.1:5001
# shellcheck disable=SC2034
BUILDER_MIRROR_FLAGS=(--role-flag "agent.insecure-registry=${BUILDER_MIRROR%:*}" --role-flag "agent.registry-mirror=http://$BUILDER_MIRROR")
builder_mirror_start() { # after start_cluster with those flags; the caller ends builder_mirror_pids
	python3 "$E2E_TOP/tests/lib/registry_front.py" 192.168.65.90:5000 "$WORK/asked" 5001:plain &
	builder_mirror_pids=($!)
	socat "TCP-LISTEN:5001,bind=${BUILDER_MIRROR%:*},fork" TCP:127.0.0.1:5001 2>/dev/null &
	builder_mirror_pids+=($!)
	eventually 20 curl -fs "$BUILDER_MIRROR/v2/" >/dev/null
}
builder_mirror_publish() { # STAND_IN NAME...: of dist/make/recipes.mk
	local name
	for name in "${@:2}"; do
		skopeo --insecure-policy copy -q --dest-compress-level 1 --dest-tls-verify=false \
			"docker-archive:$E2E_TOP/build/deps/recipes/$1.tar" "docker://192.168.65.90:5000/$name"
	done
}
