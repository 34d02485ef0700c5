#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# deep: it needs a cluster of its own for one setting
. tests/lib/e2e.sh
. tests/lib/compose.sh
exec </dev/null
e2e_cluster=1

has_requests() { dcos compose explain --json | jq -e '.missing == [] and .services["/shop/web"].total.requests > 0'; }

test_requests_are_recorded_when_the_log_role_has_another_port() {
	start_cluster --agents 1 --public-agents 1 --role-flag log.http-port=61050
	push_box
	dcos package install --yes --wait marathon-lb
	project shop <<<"services: {web: {image: '$BOX', init: true, command: httpd -f -h /bin, x-dcos: shop.test}}"
	up
	eventually 20 curl -fsS -o /dev/null -H 'Host: shop.test' http://192.168.65.60/busybox
	eventually 20 has_requests
}

run_tests
