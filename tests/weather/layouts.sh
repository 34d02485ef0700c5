# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# The layouts of the weather, and the targets in them. Servers are s1 to s3, the agent is s4, and s5 is a spare machine.
STORE=/var/backups/dcos

servers() { case $LAYOUT in one) echo s1 ;; two) printf 's%s\n' 1 2 ;; *) printf 's%s\n' 1 2 3 ;; esac; }
machines() { servers; [ "$LAYOUT" != three-agent ] || echo s4; }
voters() { case $LAYOUT in one | two) echo 1 ;; *) echo 3 ;; esac; }
has_failover() { [ "${PROTECT:-}" = yes ] && [ "$(voters)" = 3 ]; }
node_network() { if [ -n "${SERVERS_PUBLIC_ONLY:-}" ]; then echo public; else echo private; fi; }
node_ip() { "$(node_network)_ip" "$1"; }
machine_at() { echo "s${1: -1}"; } # ADDRESS: all addresses of sN end in N
diary() { printf '%(%T)T %s\n' -1 "$*" >&2; }

pick() { # one of the lines on stdin, by the round's seed
	local lines
	mapfile -t lines
	echo "${lines[DICE % ${#lines[@]}]}"
}

members() { type_in dcos-node master members --json; }
leader_now() { machine_at "$(members | jq -er '.members[] | select(.state == "leader").ip')"; }
has_its_voters() { members | jq -e "(.members | length) == $(servers | wc -l) and (.members | map(select(.role == \"voter\")) | length) == $(voters)" >/dev/null; }

machine_of() { machine_at "$(dcos volume list --json | jq -er --arg name "$1" '.[] | select(.name == $name and .state == "READY").node')"; } # VOLUME
target_leader() { leader_now; }
target_follower() { others "$(leader_now)" | pick; }
target_database() { machine_of /shop/data; }
target_standby() { machine_of /shop/db-standby; }
target_backups() { machine_at "$(dcos backup schedule --json | jq -er '.schedule.store | split(":")[0]')"; }
target_terminal() { cat "$WORK/terminal"; }

rent_for_weather() { # MACHINE
	rent "$1"
	tar -c -C tests/weather chat compose.override.yaml uploads uploads.yaml -C "$WORK" .env | on "$1" tar -x -C shop
	install_btrfs "$1"
}

join_cluster() { # MACHINE server|agent FLAG...
	on s1 dcos-node install token "$2" | on "$1" dcos-node install "$2" --masters "$(node_ip s1)" --join - "${@:3}"
}

lay_out() {
	local host network=() database store
	[ "$LAYOUT" != three-public ] || network=(--cluster-network '203.0.113.8/29,203.0.113.16/28')
	touch "$WORK/laid-out" "$WORK/weather.log"
	mkdir "$WORK/effects"
	outside_start tests/weather/observers.py
	printf '%s\n' "DOMAIN=$SITE" PGPASSWORD=made-up "REPLICAS=$(servers | head -2 | wc -l)" >"$WORK/.env"
	! has_failover || echo COMPOSE_FILE=compose.yaml:compose.override.yaml:uploads.yaml >>"$WORK/.env"
	for host in $(machines); do rent_for_weather "$host"; done
	echo s1 >"$WORK/terminal"
	site_points_to s1
	on s1 dcos-node install server --acme-contact you@example.com "${OWN_SERVICES[@]}" "${network[@]}"
	for host in $(others s1); do join_cluster "$host" server "${OWN_SERVICES[@]}" "${network[@]}"; done
	[ "$LAYOUT" != three-agent ] || join_cluster s4 agent --registry-mirror "http://$INTERNET:5000"
	# shellcheck disable=SC2046
	site_points_to $(servers)
	eventually 20 has_its_voters
	case $LAYOUT in
	one) database=s1 store=s1 ;;
	two) database=s1 store=s2 ;;
	three-agent) database=s4 store=s3 ;;
	*) database=s2 store=s3 ;;
	esac
	dcos volume create /shop/data --node $database
	! has_failover || dcos volume create /shop/uploads --node $database
	dcos compose up -d
	dcos alert add "http://$INTERNET:9099/pager"
	! has_failover || dcos alert add --calm --name calm "http://$INTERNET:9099/calm"
	dcos backup schedule --store "$store:$STORE" --passphrase-file passphrase
	type_in cat passphrase >"$WORK/passphrase"
	if has_failover; then
		dcos compose protect --yes --failover
		touch "$WORK/has-uploads"
	elif [ "${PROTECT:-}" = yes ]; then
		dcos compose protect --yes
	fi
	eventually 30 shop /
	touch "$WORK/open"
	eventually 30 slowly promises_hold
}

is_laid_out() { [ -e "$WORK/laid-out" ]; }

tear_down() { # DIRECTORY for the logs
	is_laid_out || return 0
	thaw_all
	outside_end
	mkdir "$WORK/$1"
	mv "$WORK"/{logs,observers.log,weather.log} "$WORK/$1"
	rm -rf "${WORK:?}"/{servers,snapshot,effects,fault,moment,open,laid-out,*.pid}
} >>"$WORK/tear-down.log" 2>&1
