#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# From a one-line change until visitors see it: `git push`, beside Docker's cached build and Compose's start.
. tests/lib/bench.sh
[ -n "${E2E_INSIDE:-}" ] || conda_peer docker-compose || exit
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/builder.sh
. tests/lib/docker_engine.sh
. tests/lib/git.sh
export GIT_SSL_CAINFO=$WORK/ca.crt

set -o pipefail
stamp() { while read -r line; do echo "$EPOCHREALTIME $line"; done; } # the log shows where the time goes
by_push() { git push --verbose dcos main; }
by_docker() { docker build -t site . && docker_compose up -d --no-build; }
is_live() { "$1" curl -fsS -m 5 "http://$2:8000/page" | cmp - page; } # WHERE HOST

ms_until_live() { # DEPLOY WHERE HOST
	local start
	revise "$(now_ms)"
	start=$(now_ms)
	"$1" 2>&1 | stamp >>"$WORK/commands.log" &
	eventually 60 is_live "$2" "$3" >&2 || exit
	echo $(($(now_ms) - start))
	wait $! || exit
}

e2e_cluster=1
builder_image "$WORK/images"
start_cluster --agents 1 --public-agents 0 --image-dir "$WORK/images" >/dev/null
curl -fsS -o "$GIT_SSL_CAINFO" http://192.168.65.90/ca/dcos-ca.crt
agent=$(dcos node list --json | jq -r 'map(select(.type == "agent"))[0].hostname')
start_engine

project site <<<'services: {web: {build: ., image: site, init: true, ports: ["8000:80"]}}'
builder_root root
echo .git >.dockerignore
cat >Dockerfile <<'END'
FROM scratch
COPY root /
RUN head -c 20000000 /dev/urandom >/dependencies
COPY page /www/page
CMD ["httpd", "-f", "-h", "/www"]
END
git init -q -b main
git config http.version HTTP/1.1
git remote add dcos "$(dcos compose remote)"
for _ in warm-up 1 2 3; do
	ms_until_live by_push env "$agent" >>"$WORK/ours"
	ms_until_live by_docker at_engine 127.0.0.1 >>"$WORK/theirs"
done
docker_compose down 2>/dev/null
stop_docker
figure 'a pushed one-line change is live' "$(sed 1d "$WORK/ours" | median)" ms "Docker's build and start" "$(sed 1d "$WORK/theirs" | median)" '1.2 times'
