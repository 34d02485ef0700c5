# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Packages in the project `shop`, used by its service `client`, which has Node.js, npm, git and curl.
export IMAGES=$E2E_TOP/build/deps/services/images

install_as() { dcos package install --yes --wait --app-id "/shop/$1" --options "${3:-"{}"}" "$2"; } # NAME PACKAGE [OPTIONS]
client() { dcos task exec /shop/client bash -euo pipefail -c "$@"; }
is_healthy() { dcos marathon app show "/shop/$1" | jq -e '.tasksHealthy == .instances and .deployments == []'; }
needs_login() { refused 401 client "curl -sSf $1"; } # URL

start_client() { # 'VARIABLE: NAME, ...' [NODE-PATTERN]
	dcos compose -p shop -f - up -d <<-END
		services:
		  client:
		    image: client:1
		    command: sh -c "echo orders_total 7 >metrics; httpd -p 9100; touch said; tail -f said"
		    expose: [9100]
		    labels: {DCOS_METRICS_FORMAT: prometheus}
		    x-dcos:
		      packages: {$1}
		      app: {constraints: [[hostname, LIKE, "${2:-.*}"]]}
	END
}

start_with_images() { # AGENTS
	start_cluster --agents "$1" --public-agents 0 --uplink=false --image-dir "$IMAGES" --role-flag 'agent.resources=cpus:4;mem:8000'
	dcos backup schedule --store "a1:$WORK/backups" --passphrase-file "$WORK/passphrase"
}
