# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Compose projects of BusyBox, after `. tests/lib/e2e.sh`.
export BOX=master.mesos:5000/box:1 MESOS_DOCKER_STORE_DIR=$WORK/store
umask 022

push_box() {
	local applet
	mkdir -p "$WORK"/box/{bin,tmp}
	cp /bin/busybox "$WORK/box/bin"
	for applet in sh cat env httpd sleep stat test wget; do ln -s busybox "$WORK/box/bin/$applet"; done
	dcos-node image build -t $BOX --cmd '["sleep", "100000"]' --push --own-registry 192.168.65.90:5000 "$WORK/box"
}

project() { # NAME: enters a new one, whose compose.yaml is stdin
	mkdir "$WORK/$1"
	cd "$WORK/$1" || return
	cat >compose.yaml
}

up() { dcos compose up --wait --wait-timeout 120s "$@" 2>&1 | tee "$WORK/said"; }
said() { grep -E -- "$1" "$WORK/said"; }
inside() { dcos compose exec "$@" </dev/null; }

# Copies a stand-in image of build/deps/servers to the cluster's registry.
push_real() { skopeo --insecure-policy copy -q --dest-tls-verify=false "oci:$E2E_TOP/build/deps/servers/$1:1" "docker://192.168.65.90:5000/$1:1"; }
