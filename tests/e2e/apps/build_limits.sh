#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The limits of builds on the cluster, and what is cleaned up after them.
# deep: it waits for limits, leases and rounds of the clean-up
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/builder.sh
exec </dev/null

export DCOS_BUILDER=cluster
e2e_cluster=1
builder_image "$WORK/images"
start_cluster --agents 1 --public-agents 0 --image-dir "$WORK/images" \
	--role-flag=agent.{container-disk-watch-interval,disk-watch-interval}=1secs \
	--role-flag=registry.{keep=20secs,tidy-every=1secs} >/dev/null

enter() { # NAME COMMAND: a new project whose Dockerfile runs that
	project "$1" <<<'services: {web: {build: ., init: true, healthcheck: {test: "true"}}}'
	builder_root root
	printf 'FROM scratch\nCOPY root /\nRUN %s\nCMD ["sleep", "100000"]\n' "$2" >Dockerfile
}
only_setting() { dcos compose builds settings {cache,disk,image,keep,memory,nodes,time}= "$@"; }
has_images() { dcos image list --json | jq -e "map(select(.repository == \"$1\")) | length == $2"; }
has_files() { find "$WORK/state" "$@" 2>/dev/null | grep .; }

test_a_build_ends_at_its_memory() {
	enter hungry 'dd if=/dev/zero of=/dev/null bs=300M count=1'
	only_setting memory=200MB
	refused 'ran out of memory' dcos compose build
	only_setting memory=600MB
	dcos compose build
}

test_a_build_ends_at_its_disk_and_a_large_cache_goes() {
	enter filling 'fallocate -l 100M /ballast && sleep 1000'
	only_setting disk=64MB
	refused 'ran out of disk' dcos compose build
	eventually 10 not has_files -name ballast
}

test_a_build_ends_at_its_time() {
	enter endless 'sleep 1000'
	only_setting time=3s
	refused 'ran out of time' dcos compose build
}

test_the_builder_image_can_be_replaced() {
	enter chatty 'seq 100000'
	only_setting image=master.mesos:5000/builder:1
	refused 'the builder did not start' dcos compose build
	skopeo copy --quiet --dest-tls-verify=false --dest-compress-level 1 "docker-archive:$BUILDER_ARCHIVE" docker://192.168.65.90:5000/builder:1
	dcos compose build 2>&1 | grep -cx '[0-9]\+' | grep -x 100000
	build_has_said 100000
	[ "$(dcos compose builds log | wc -c)" = 262144 ]
}

test_the_cache_hides_no_change() {
	local word
	only_setting
	enter careful true
	for word in one two; do
		echo $word >input
		cat >Dockerfile <<END
FROM scratch AS base
COPY root /
RUN sleep 1000 &
FROM base AS bound
RUN --mount=source=input,target=/input cp /input /bound
FROM base AS written
ARG UNCHANGED=1
RUN <<EOF
true
echo $word >/written
EOF
FROM base
ARG WORD
ENV WORD=\$WORD
COPY --from=bound /bound /
COPY --from=written /written /
RUN echo result \$WORD \$(cat /bound /written)
END
		timeout 100 dcos compose build --build-arg WORD=$word
		build_has_said "result $word $word $word"
	done
}

test_a_service_builds_on_the_newest_image_of_another() {
	local word
	enter layered true
	cat >compose.yaml <<'END'
services:
  base: {build: .}
  web: {depends_on: [base], build: {dockerfile_inline: "FROM layered-base\nRUN cat /word"}}
END
	echo 'COPY --link word /' >>Dockerfile
	for word in one two; do
		echo $word >word
		dcos compose build
		build_has_said $word
	done
}

test_images_that_a_client_has_built_go_too() {
	only_setting keep=1s
	project laptop <<<'services: {web: {build: .}}'
	printf 'FROM scratch\nCOPY version /\n' >Dockerfile
	for version in 1 2 3; do
		echo $version >version
		dcos compose build --builder buildah
	done
	eventually 10 has_images laptop/web 1
	dcos compose builds --json | jq -e 'map([.number, .node]) == [[3, "client"]]'
}

test_images_and_logs_go_once_nothing_needs_them() {
	local layer
	only_setting keep=1s
	enter shop 'echo 1 >/version'
	up
	for version in 2 3; do
		sed -i "s/echo ./echo $version/" Dockerfile
		dcos compose build
	done
	up
	eventually 10 has_images shop/web 2
	dcos compose builds --json | jq -e 'map(.number) == [1, 3]'
	dcos compose builds log 1 | grep 'echo 1'
	dcos compose rollback
	[ "$(inside web cat /version)" = 1 ]

	layer=$(curl -fsS 192.168.65.90:5000/v2/shop/web/manifests/latest | jq -r '.layers[-1].digest[7:]')
	has_files -path "*/registry/blobs/$layer"
	dcos compose down --purge
	refused 'has no builds' dcos compose builds
	eventually 10 has_images shop/web 0
	eventually 20 not has_files -path "*/registry/blobs/$layer"
	has_images builder 1
	has_images chatty/web 1
}

test_a_build_ends_when_its_client_is_killed() {
	only_setting
	enter left 'echo begun && sleep 1000'
	dcos compose build &
	eventually 20 build_has_said begun
	find /sys/fs/cgroup -name cpu.idle -exec cat {} + | grep -x 1
	kill -KILL $!
	eventually 30 newest_build .ended
	eventually 10 not pgrep -fx 'sleep 1000'
}

run_tests
