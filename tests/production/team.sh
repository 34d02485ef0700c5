# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# What the team knows and types. It has a terminal on one of the servers, with the shop's files in /root/shop.
OWN_SERVICES=(--acme-directory "https://$INTERNET:14000/dir" --acme-ca /root/pebble.pem --registry-mirror "http://$INTERNET:5000")
# An agent would offer by the size of the real machine, since sysinfo(2) ignores the server's limit.
[ -z "${SERVERS_MEMORY_MB:-}" ] ||
	OWN_SERVICES+=(--role-flag "agent.resources=mem:$((SERVERS_MEMORY_MB < 2048 ? SERVERS_MEMORY_MB / 2 : SERVERS_MEMORY_MB - 1024))")

servers() { sed 's/^203.0.113.1\(.\) .*/s\1/' "$WORK/hosts"; }
others() { servers | grep -vx "$1"; }
type_in() { on "$(<"$WORK/terminal")" env -C shop DCOS_REGISTRY_MIRROR="http://$INTERNET:5000" "$@"; }
dcos() { type_in timeout "${COMMAND_SECONDS:-400}" dcos "$@"; }
server_at() { sed -n '1s/^10.9.0.1/s/p' | grep .; }
server_of() { dcos marathon task list --json "$1" | jq -r '.[].host' | server_at; }
leader() { type_in getent ahostsv4 leader.mesos | cut -d' ' -f1 | server_at; }
web_tasks() { dcos marathon task list --json /shop/web | jq -c 'map(.id) | sort'; }
up_with() { dcos compose -f compose.yaml -f - up -d <<<"$1"; } # YAML to lay over the shop's

leave() { # SERVER: go on in a terminal on another one
	local next
	[ "$(<"$WORK/terminal")" = "$1" ] || return 0
	next=$(others "$1" | sed -n 1p)
	on "$1" tar -c shop | on "$next" sh -c 'tar -x && sync -f .'
	echo "$next" >"$WORK/terminal"
}

rent() { # SERVER
	server "$1"
	put "$1" dist/examples/shop "$WORK/pebble.pem"
}

follow_tutorial() { # SECTION...
	local title
	for title; do
		awk -v title="## $title" '/^## / { here = $0 == title } /^```/ { inside = /bash/; next } here && inside' dist/docs/tutorial.md |
			sed "/^dcos-node install server/s,\$, --acme-contact you@example.com ${OWN_SERVICES[*]}," >"$WORK/commands"
		[ -s "$WORK/commands" ]
		type_in timeout "${COMMAND_SECONDS:-400}" bash -euxo pipefail -c "$(<"$WORK/commands")"
	done
	type_in sync -f .
}

schedule_backups() {
	dcos backup schedule --store /var/backups/dcos --passphrase-file passphrase --now
	type_in sync -f .
}

serves_the_site() { curl -sSf -m 5 --cacert "$WORK/authority.pem" --resolve "$SITE:443:$(public_ip "$1")" "https://$SITE${VISITED:-/}"; }

add_server() { # SERVER
	rent "$1"
	type_in dcos-node install token server >"$WORK/token"
	on "$1" dcos-node install server --masters "$(private_ip "$(<"$WORK/terminal")")" --join - "${OWN_SERVICES[@]}" <"$WORK/token"
	eventually 10 serves_the_site "$1"
	# shellcheck disable=SC2046
	site_points_to $(servers) "$1"
}

apps_are_whole() {
	dcos marathon app list --json | jq -e 'length > 0 and all((if .runOnce then 0 else .instances end) as $wanted |
		.deployments == [] and .tasksRunning == $wanted and ((.healthChecks | length) == 0 or .tasksHealthy == $wanted))'
}

# The shop's nightly job may have been due while no master ran. The team then types the remedy.
status_is_clean() {
	dcos status >"$WORK/status" && return
	cat "$WORK/status"
	! grep -q 'shop.report  *job-missed' "$WORK/status" || dcos job run shop.report
	return 1
}

all_is_well() {
	eventually 30 apps_are_whole
	eventually 30 status_is_clean
}

database_is_sound() { # NAME: of the user and the database
	dcos compose -p shop exec -T db pg_amcheck -U "$1" --install-missing --heapallindexed "$1" </dev/null
}
