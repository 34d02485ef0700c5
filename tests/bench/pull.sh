#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# From a registry on loopback to files that a container can run on: an image of 500 MB in four layers, half of it text, beside Docker,
# and skopeo and umoci, which do the same in two steps. Then the same image on one agent, and on ten.
[ -n "${E2E_INSIDE:-}" ] || . tests/lib/bench.sh
[ -n "${E2E_INSIDE:-}" ] || peer umoci umoci || exit
. tests/lib/e2e.sh
. tests/lib/bench.sh
. tests/lib/peers.sh

ROUNDS=3
REF=127.0.0.1:5000/bench/big:1

cat >"$WORK/registry.yml" <<END
version: 0.1
log: {level: error}
storage: {filesystem: {rootdirectory: $WORK/registry}}
http: {addr: "127.0.0.1:5000", secret: test}
END
docker-registry serve "$WORK/registry.yml" >"$WORK/registry.log" 2>&1 &
pid=$!
e2e_before_end() { kill $pid; wait $pid; }
eventually 10 curl -s -o "$WORK/body" http://127.0.0.1:5000/v2/ >&2

# Files of 4 KB to 4 MB, the same bytes each time.
python3 - "$WORK/tree" >&2 <<'END'
import os, random, sys
rnd = random.Random(1)
words = [bytes(rnd.choices(b"abcdefghijklmnopqrstuvwxyz", k=rnd.randint(2, 9))) for _ in range(5000)]
for layer in range(4):
    left, n = 125_000_000, 0
    while left > 0:
        size = min(left, int(4096 * 1000 ** rnd.random()))
        path = "%s%d/d%d" % (sys.argv[1], layer, n % 50)
        os.makedirs(path, exist_ok=True)
        with open("%s/f%d" % (path, n), "wb") as out:
            out.write(rnd.randbytes(size) if n % 2 else b" ".join(rnd.choices(words, k=size // 6 + 1))[:size])
        left, n = left - size, n + 1
END
export MESOS_DOCKER_STORE_DIR=$WORK/store
from=scratch
for layer in 0 1 2 3; do
	dcos-node image build -t "$REF" --from "$from" "$WORK/tree$layer" >&2 || exit
	from=$REF
done
dcos-node image push "$REF" >&2 || exit

mkdir "$WORK/images"
python3 tests/lib/mkimage.py docker "$WORK/images/saved.tar" example/saved:1
start_docker example/saved:1 "$WORK/images/saved.tar" >&2 || { e2e_report 'Docker runs' "$WORK/docker.log"; exit; }

ours() { MESOS_DOCKER_STORE_DIR=$WORK/ours dcos-node image pull "$REF"; }
docker_pull() { docker pull "$REF"; }
skopeo_umoci() {
	skopeo --insecure-policy copy --src-tls-verify=false "docker://$REF" "oci:$WORK/oci:big" &&
		"$PEERS/umoci/usr/bin/umoci" unpack --image "$WORK/oci:big" "$WORK/bundle"
}
for ((i = 0; i < ROUNDS; i++)); do
	for who in ours docker_pull skopeo_umoci; do
		sync -f "$WORK"
		begin=$(now_ms)
		$who >&2 || { e2e_report "$who" "$WORK/registry.log"; exit; }
		echo "$(($(now_ms) - begin))" >>"$WORK/$who.ms"
		echo "$who $(tail -1 "$WORK/$who.ms") ms" >&2
	done
	docker rmi "$REF" >&2
	rm -rf "$WORK/ours" "$WORK/oci" "$WORK/bundle"
done
stop_docker >&2
seconds() { awk '{ print $1 / 1000 }' "$WORK/$1.ms" | median; }
for peer in docker_pull skopeo_umoci; do figure 'pull and unpack 500 MB' "$(seconds ours)" s "${peer/_/ }" "$(seconds $peer)" '< peer'; done

run_on() { # AGENTS
	jq -n --arg image "$REF" --argjson n "$1" '{id: "/big", cpus: 0.1, mem: 32, instances: $n, constraints: [["hostname", "UNIQUE"]],
		portDefinitions: [], args: ["/busybox", "sleep", "100000"], container: {docker: {image: $image},
		volumes: [{hostPath: "/bin/busybox", containerPath: "/busybox", mode: "RO"}]}}' | dcos marathon app add --wait
}
unset MESOS_DOCKER_STORE_DIR
# An agent keeps no compressed layers for a later push, so it need not hash them.
for ((i = 0; i < ROUNDS; i++)); do
	start_cluster --agents 1 --public-agents 0 >&2 || exit
	sync -f "$WORK"
	begin=$(now_ms)
	run_on 1 >&2 || exit
	echo "$(($(now_ms) - begin))" >>"$WORK/agent.ms"
	stop_cluster >&2
	rm -rf "$WORK/state"
done
figure 'from adding an app of that image to its running task' "$(seconds agent)" s 'docker pull' "$(seconds docker_pull)" '<= 0.3'

sent_bytes() { awk '$6 == "\"GET" && $7 ~ /blobs/ { n += $10 } END { printf "%.0f", n }' "$WORK/registry.log"; }
image_bytes=$(skopeo inspect --raw --tls-verify=false "docker://$REF" | jq '[.layers[].size] | add')
before=$(sent_bytes)
e2e_cluster=1
start_cluster --agents 10 --public-agents 0 >&2 || exit
run_on 10 >&2 || exit
figure 'the same image on ten agents' "$(jq -n "($(sent_bytes) - $before) / $image_bytes * 100 | round / 100")" downloads - - 1
