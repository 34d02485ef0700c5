#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# needs: the `dcos` of github.com/dcos/dcos-cli in $ORIGINAL_CLI
# DC/OS' own command sets up a closed cluster, logs in and works. It asks about an unknown authority only if it was built with Go 1.19
# or older. $ORIGINAL_CORE_CLI may name the executable of dcos-core-cli, which then replaces the cluster's plugin in the last case.
if [ ! -x "${ORIGINAL_CLI:-}" ]; then
	echo "skip original_cli: ORIGINAL_CLI names no executable of dcos-cli"
	exit 0
fi
. tests/lib/e2e.sh

url=https://192.168.65.90
original() {                                 # takes its plugin from the cluster, not from the Internet
	DCOS_DIR=$WORK/original DCOS_CLUSTER_SETUP_SKIP_CANONICAL_URL_INSTALL=1 timeout 60 "$ORIGINAL_CLI" "$@"
}
token() { original config show core.dcos_acs_token; }

test_case 'setup shows the fingerprint of the authority, logs in by password and installs the plugin' '
	start_cluster --agents 1 --public-agents 0
	dcos security enable strict --password secret-admin
	wanted=$(curl -sS http://192.168.65.90/ca/dcos-ca.crt | openssl x509 -noout -fingerprint -sha256 | cut -d= -f2)
	not original cluster setup $url --username admin --password secret-admin <<<n
	original cluster setup $url --username admin --password secret-admin <<<y 2>&1 | tee "$WORK/said"
	grep "$wanted" "$WORK/said"
	grep "New commands available: .*marathon" "$WORK/said"
	original cluster list --json | jq -e ".[0] | .status == \"AVAILABLE\" and .url == \"$url\""
	original auth list-providers --json | jq -e "has(\"dcos-users\") and has(\"dcos-services\")"
'
e2e_cluster=1

test_case 'its commands run an app, read its log and enter it' '
	original marathon app add <<<"{\"id\": \"/web\", \"cmd\": \"echo hello; exec sleep 1000\", \"cpus\": 0.1, \"mem\": 32}"
	greets() { original task log web | grep -x hello; }
	eventually 30 greets
	[ "$(original task exec web echo inside)" = inside ]
'

test_case 'it logs out, and in again by password' '
	original auth logout
	not token
	not original marathon app list
	not original auth login --username admin --password wrong
	original auth login --username admin --password secret-admin
	original marathon app list | grep /web
'

test_case 'a service account logs in by its key, and may do only what is granted' '
	dcos security org service-accounts keypair "$WORK/private.pem" "$WORK/public.pem"
	dcos security org service-accounts create -p "$WORK/public.pem" robot
	original auth login --username robot --private-key "$WORK/private.pem"
	token | cut -d. -f2 | jq -eR "gsub(\"-\"; \"+\") | gsub(\"_\"; \"/\") | @base64d | fromjson | .uid == \"robot\""
	not original marathon app list
	dcos security org users grant robot /web read
	sees() { original marathon app list | grep /web; }
	eventually 5 sees
'

[ ! -x "${ORIGINAL_CORE_CLI:-}" ] || test_case 'the original plugin works with that login too' '
	original auth login --username admin --password secret-admin
	cp "$ORIGINAL_CORE_CLI" "$WORK"/original/clusters/*/subcommands/dcos-core-cli/env/bin/dcos
	original node list | grep 192.168.65.111
	original service | grep marathon
	original task list | grep web
	original task log web | grep -x hello
	original task ls web | grep stdout
	[ "$(original task exec web echo inside)" = inside ]
	original job list
	original quota list
	original package search prometheus | grep prometheus
'
