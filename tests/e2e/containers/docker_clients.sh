#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Containers that Docker runs by itself, beside the cluster, use its names and virtual IPs as on an installed machine.
. tests/lib/e2e.sh
. tests/lib/peers.sh

in_docker() { docker run --rm --volume /usr:/usr:ro machine "$@"; }

test_case 'a container of Docker reaches an app by its name and by its virtual IP' '
	start_cluster --resolv-conf --agents 1 --public-agents 0 --role-flag lb.vip-own-network=false
	dcos marathon app add tests/data/example-service.json
	dockerd --host "$DOCKER_HOST" --data-root "$WORK/docker" --exec-root /run/dockerd --pidfile "$WORK/docker.pid" >"$WORK/docker.log" 2>&1 &
	eventually 30 docker version >/dev/null
	mkdir "$WORK/root" "$WORK/root/usr"
	ln -s usr/bin usr/lib usr/lib64 "$WORK/root"
	tar -c -C "$WORK/root" . | docker import - machine
	answers() { in_docker curl -sS -m 3 http://sise.marathon.l4lb.thisdcos.directory/endpoint0 | grep "all is well"; }
	eventually 20 answers
'
e2e_cluster=1
stop_docker
ip link del docker0
