#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A one-line change built on the cluster, beside Docker's cached build; and a site beside a greedy build.
# BUILD_MEMORY=SIZE spares a machine that has other work.
. tests/lib/bench.sh
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/builder.sh
. tests/lib/docker_engine.sh
export DCOS_BUILDER=cluster

ms_after_a_change() { # COMMAND...: the median of three
	local start
	for _ in 1 2 3; do
		start=$(now_ms | tee page)
		VERSION=$start "$@" >>"$WORK/commands.log" 2>&1 || { echo "failed: $*" >&2 && exit 1; }
		echo $(($(now_ms) - start))
	done | median
}

visit() { curl -s -m 5 --rate 200/s -o /dev/null -w '%{http_code} %{time_total}\n' "$site?[1-2000]"; }
p99_ms() { awk '{ print $2 * 1000 }' "$1" | percentile 99; }

e2e_cluster=1
builder_image "$WORK/images"
start_cluster --agents 1 --public-agents 0 --image-dir "$WORK/images" >/dev/null
start_engine
site=http://$(dcos node list --json | jq -r 'map(select(.type == "agent"))[0].hostname'):8000/page

project site <<<'services: {web: {build: ., init: true, ports: ["8000:80"], environment: [VERSION]}}'
builder_root root
touch page
cat >Dockerfile <<'END'
FROM scratch
COPY root /
RUN head -c 20000000 /dev/urandom >/dependencies
COPY page /www/page
CMD ["httpd", "-f", "-h", "/www"]
END
{ up && docker build .; } >>"$WORK/commands.log" 2>&1 || exit
theirs=$(($(ms_after_a_change docker build .) + $(ms_after_a_change up)))
stop_docker
ours=$(ms_after_a_change up --build)
curl -fsS "$site" | cmp - page || exit
figure 'a one-line change is live' "$ours" ms "Docker's cached build and the app's start" "$theirs" '3 s more'

visit >"$WORK/calm"
dcos compose builds settings memory="${BUILD_MEMORY:-auto}" >/dev/null
project greedy <<<'services: {web: {build: .}}'
builder_root root
cat >Dockerfile <<'END'
FROM scratch
COPY root /
RUN for i in $(seq $((4 * $(nproc)))); do yes >/dev/null & done; echo begun; sleep 10; \
    awk 'BEGIN { s = "x"; for (i = 0; i < 24; i++) s = s s; while (1) all[n++] = s n }'
END
refused 'ran out of memory' dcos compose build >"$WORK/greedy.log" &
eventually 20 build_has_said begun >/dev/null
while kill -0 $! 2>/dev/null; do visit; done >"$WORK/busy"
wait $! || exit
figure 'requests beside a greedy build' "$(grep -vc ^200 "$WORK/busy")" failed - - none
figure 'their p99' "$(p99_ms "$WORK/busy")" ms 'without the build' "$(p99_ms "$WORK/calm")" twice
