#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The package catalogue: a search over as many revisions as Universe has, and the time from `install` to a running task.
. tests/lib/e2e.sh
. tests/lib/bench.sh
e2e_before_end() { kill "$(cat "$WORK/www.pid")" 2>/dev/null; }

test_case 'a cluster with a large repository and an image' '
	start_cluster --agents 1 --public-agents 0 --role-flag agent.registry-mirror=http://192.168.65.90:5000
	python3 tests/lib/mkimage.py oci "$WORK/small" example/small:1 3
	skopeo --insecure-policy copy --dest-tls-verify=false "oci:$WORK/small:example/small:1" docker://192.168.65.90:5000/example/small:1
	mkdir "$WORK/www"
	python3 - >"$WORK/www/repo.json" <<-END
		import base64, json
		app = {"id": "{{service.name}}", "cpus": 0.1, "mem": 32, "cmd": "exec sleep 100000", "container": {"type": "DOCKER", "docker": {"image": "example/small:1"}}}
		template = base64.b64encode(json.dumps(app).encode()).decode()
		options = {f"option-{i}": {"type": "string", "description": "What option %d of this service is for" % i, "default": ""} for i in range(50)}
		def package(name, release):
		    config = {"properties": {"service": {"properties": {"name": {"type": "string", "default": "/" + name}} | options}}}
		    return {"name": name, "version": f"1.{release}", "releaseVersion": release, "description": f"The service {name}, which does its work with many words. " * 5,
		            "maintainer": "me", "tags": ["service", name], "packagingVersion": "4.0", "marathon": {"v2AppMustacheTemplate": template}, "config": config}
		print(json.dumps({"packages": [package(f"service-{n}", r) for n in range(200) for r in range(6)]}))
	END
	python3 tests/lib/repository.py 192.168.65.1 8098 "$WORK/www" >"$WORK/www.log" 2>&1 &
	echo $! >"$WORK/www.pid"
	eventually 20 curl -sfo "$WORK/body" http://192.168.65.1:8098/repo.json
	dcos package repo add large http://192.168.65.1:8098/repo
	dcos package search service-199
' >&2
e2e_cluster=1

search() {                                   # milliseconds of each of 100 requests on one connection
	curl -sS -o "$WORK/body#1" -w '%{time_total}\n' -H 'Content-Type: application/vnd.dcos.package.search-request+json;charset=utf-8;version=v1' \
		-H 'Accept: application/vnd.dcos.package.search-response+json;charset=utf-8;version=v1' -d '{"query": "service-42"}' 'http://192.168.65.90/package/search?[1-100]' | awk '{ print $1 * 1000 }'
}
running() { curl -sS "http://192.168.65.90:8080/v2/apps/service-1" | jq -e '.app.tasksRunning == 1' >/dev/null; }
gone() { dcos marathon deployment list --json | jq -e "length == 0" && ! dcos marathon app show service-1 2>/dev/null; }
install_ms() {
	local from
	from=$(now_ms)
	dcos package install --yes service-1 >&2
	until running; do sleep 0.01; done
	echo $(($(now_ms) - from))
	dcos package uninstall --yes service-1 >&2
	eventually 20 gone >&2
}

figure 'search over 1,200 revisions' "$(search | median)" ms - - 5
install_ms >/dev/null                        # pulls the image
figure 'package installed to task running' "$(for _ in 1 2 3 4 5; do install_ms; done | median)" ms - - 1000
