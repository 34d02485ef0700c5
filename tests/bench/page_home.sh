#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The page's home with PAGE_PROJECTS (1000) stored projects. Each has two services and a site, but no container.
[ -n "${E2E_INSIDE:-}" ] || MAKEFLAGS='' make -s build/npm/node_modules/{playwright,axe}-core >&2 || exit 1
. tests/lib/e2e.sh
. tests/lib/bench.sh
projects=${PAGE_PROJECTS:-1000} url=http://192.168.65.90
image=master.mesos:5000/shop@sha256:$(printf %064d 1)
file="services: {web: {image: '$image', scale: 0}, worker: {image: '$image', scale: 0}}"

released() {
	expect 200 GET "$url/dcos/v1/compose/projects?brief=true" &&
		json "[.projects[] | select(.current.state == \"succeeded\")] | length == $projects"
}

e2e_cluster=1
start_cluster --agents 1 --public-agents 0 >&2 || exit 1
for ((i = 0; i < projects; i++)); do
	eventually 10 expect 201 POST $url/dcos/v1/compose/releases "{\"name\": \"shop$i\",
		\"domains\": [\"web=shop$i.example.test:80\"], \"source\": {\"files\": {\"compose.yaml\": \"$file\"}}}" >&2 || exit 1
done
eventually 60 released >&2 || exit 1
read -r listed filtered wheel dragged < <(node tests/gui/measure.mjs $url home) || exit 1
figure "web page: the home lists $projects projects, empty cache" "$listed" ms - - '<= 1500'
figure 'web page: a filter of those projects on the screen' "$filtered" ms - - '<= 100'
figure 'web page: a frame while those projects scroll, 95th percentile' "$wheel" ms - - '<= 34'
figure 'web page: longest frame while they are dragged to the end' "$dragged" ms - - '<= 100'
