#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# From a one-line change until visitors see it: `git push` and `up --build`, beside Docker's cached build and Compose's start.
. tests/lib/bench.sh
[ -n "${E2E_INSIDE:-}" ] || { conda_peer docker-compose && conda_peer buildah; } || exit
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/builder.sh
. tests/lib/docker_engine.sh
. tests/lib/git.sh
export GIT_SSL_CAINFO=$WORK/ca.crt

set -o pipefail
stamp() { while read -r line; do echo "$EPOCHREALTIME $line"; done; } # the log shows where the time goes
by_push() { git push --verbose dcos main; }
by_up() { dcos compose up -d --build --builder cluster; }
by_docker() { docker build -t site . && docker_compose up -d --no-build; }
# A request that reaches Docker's port during a restart hangs for a second, so each is given up early.
is_live() { "$1" curl -fsS -m 0.1 "http://$2:8000/page" | cmp - page; } # WHERE HOST

ms_until_live() { # DEPLOY WHERE HOST
	local start
	revise "$(now_ms)"
	start=$(now_ms)
	"$1" 2>&1 | stamp >>"$WORK/commands.log" &
	eventually 60 is_live "$2" "$3" >&2 || exit
	echo $(($(now_ms) - start))
	wait $! || exit
}

# This build starts buildah 20 times. Debian's spends 40 ms of each start on a table of go-runewidth 0.0.26 and later,
# which buildah 1.43 does not ship. So the builder gets conda-forge's program, unless BUILDAH=debian.
replace_buildah() ( # ARCHIVE
	set -e
	mkdir -p "$WORK/builder/root"
	cd "$WORK/builder"
	tar -xf "$1"
	tar -xf layer.tar -C root --exclude ./lib64 --exclude ./usr/lib
	cp "$PEERS/buildah/bin/buildah" root/usr/bin
	libraries_of root/usr/bin/buildah | xargs cp -L --parents -t root
	tar -cf layer.tar -C root .
	sed -i "s/sha256:[0-9a-f]*/sha256:$(sha256sum layer.tar | cut -c-64)/" config.json
	tar -cf "$1" manifest.json config.json layer.tar
)

e2e_cluster=1
builder_image "$WORK/images"
[ "${BUILDAH:-}" = debian ] || replace_buildah "$WORK/images/builder.tar"
start_cluster --agents 1 --public-agents 0 --image-dir "$WORK/images" "${BUILDER_MIRROR_FLAGS[@]}" >/dev/null
builder_mirror_start
e2e_before_end() { kill "${builder_mirror_pids[@]}"; }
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
git remote add dcos "$(dcos compose remote)"
# A checkout and the working directory have different layers. So the two ways take no turns, and each has a warm-up.
for way in push up; do
	for _ in warm-up {1..7}; do
		ms_until_live "by_$way" env "$agent" >>"$WORK/ours-$way"
		ms_until_live by_docker at_engine 127.0.0.1 >>"$WORK/theirs-$way"
	done
done
docker_compose down 2>/dev/null
dcos compose down >&2

# A static site: the cluster writes its recipe, and Docker gets the shortest Dockerfile on the same base.
builder_mirror_publish caddy library/caddy:2-alpine
docker load -qi "$E2E_TOP/build/deps/recipes/caddy.tar" >&2
project pages <<<'services: {web: {build: ., image: site, ports: ["8000:80"]}}'
printf '%s\n' 'FROM caddy:1' 'CMD ["caddy", "file-server", "--root", "/srv"]' 'COPY . /srv/' >Dockerfile
printf '%s\n' compose.yaml Dockerfile | tee .gitignore >.dockerignore
echo .git >>.dockerignore
touch index.html
git init -q -b main
git remote add dcos "$(dcos compose remote --set 'web.ports=["8000:8080"]')"
for _ in warm-up {1..7}; do
	ms_until_live by_push env "$agent" >>"$WORK/ours-static"
	ms_until_live by_docker at_engine 127.0.0.1 >>"$WORK/theirs-static"
done
docker_compose down 2>/dev/null
stop_docker
row() { figure "$1" "$(sed 1d "$WORK/ours-$2" | median)" ms "Docker's build and start" "$(sed 1d "$WORK/theirs-$2" | median)" "${3:-1 time}"; }
row 'a pushed one-line change is live' push
row 'the same by up --build' up
row 'a pushed change of a static site is live' static '0.5 times'
