# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# The steps of year.sh in which the database moves, or is lost.
STORE=/var/backups/dcos

keep_backups_on() { # SERVER
	dcos backup schedule --store "$1:$STORE"
}

# Orders that are placed from now on may be lost.
back_up_to() { # SERVER
	keep_backups_on "$1"
	echo "$EPOCHREALTIME" >"$WORK/backed-up"
	dcos backup create
}

give_up_newer_orders() {
	seen buyer ".[] | select(.error == null and .end > $(<"$WORK/backed-up")).order" | tee "$WORK/newer" >>"$WORK/given-up"
}

step_retire() {
	local old
	old=$(server_of /shop/db)
	add_server s4
	keep_backups_on s4
	dcos backup create
	leave "$old"
	# shellcheck disable=SC2046
	site_points_to $(others "$old")
	# In a mixed order the second team may have tied an app to that server, until its step ends.
	while dcos node drain --dry-run "$(private_ip "$old")" 2>&1 | grep '^ */blog/.*cannot be replaced'; do
		is_mixed
		eventually 60 not dcos marathon group show /blog
	done
	dcos node drain --decommission --wait "$(private_ip "$old")"
	on "$old" dcos-node uninstall
	server_cut "$old"
	all_is_well
	no_request_failed
	time_is 'orders paused' "$(longest_pause buyer)" 10
	pager_is_silent
}

step_mistake() {
	dcos compose down -v db
	not dcos marathon app show /shop/db
	dcos volume restore /shop/data
	dcos compose up -d
	no_request_failed
}

# The buyer goes on ordering meanwhile.
step_small_things() {
	shop_sql() { dcos compose exec -T db psql -U postgres -qAt -v ON_ERROR_STOP=1 "$@"; }
	shop_sql -c 'CREATE TABLE prices AS SELECT 42 cents' </dev/null
	dcos backup schedule shop --cron '0 * * * *' --now
	shop_sql -c 'DROP TABLE prices' </dev/null
	dcos backup dump shop --table prices | shop_sql
	[ "$(shop_sql -c 'TABLE prices' </dev/null)" = 42 ]
	dcos backup files shop data/shop | grep PG_VERSION
	dcos backup get shop data/shop/PG_VERSION - | grep -x '[0-9]*'
	dcos backup create shop
	dcos backup schedule shop --pause
	all_is_well
	no_request_failed
	pager_is_silent
}

step_password() {
	logs_in() { dcos compose exec -T -e "PGPASSWORD=$1" db psql -h db -U postgres -wc 'SELECT 1' </dev/null; }
	local old
	old=$(type_in sed -n 's/^PGPASSWORD=//p' .env)
	logs_in "$old"
	dcos compose password
	refused 'authentication failed' logs_in "$old"
	dcos compose up -d 2>&1 | grep 'Nothing to change'
	all_is_well
	no_request_failed
	pager_is_silent
}

step_package_password() {
	reaches() { dcos task exec reports/db psql "$1" -wc 'SELECT 1' </dev/null; } # URL
	local old
	dcos package install postgresql --app-id /reports/db --yes --wait
	old=$(dcos security secrets get reports/db-url)
	eventually 20 reaches "$old"
	dcos package password postgresql --app-id /reports/db
	eventually 20 reaches "$(dcos security secrets get reports/db-url)"
	refused 'authentication failed' reaches "$old"
	dcos package uninstall postgresql --app-id /reports/db --yes --wait
	all_is_well
	no_request_failed
	pager_is_silent
}

# tests/twin/leave.sh runs such a directory under Docker.
step_leave() {
	dcos compose leave ../left
	type_in tar -tf ../left/data/data.tar | grep shop/global/pg_control
	type_in grep -F "$(dcos compose exec -T web printenv PGPASSWORD </dev/null)" ../left/compose.yaml
	[ "$(type_in env -C ../left/project dcos compose config --format json | jq -r .name)" = shop ]
	type_in rm -r ../left
	nothing_failed
	pager_is_silent
}

returned_copy() { dcos volume list --json | jq -er 'map(select(.state == "UNKNOWN"))[0].id'; }

# Starts a second database on the copy, as one would to fetch the missing orders.
orders_in() { # VOLUME
	{
		dcos volume restore "$1" --to /shop/returned --yes
		dcos marathon app show /shop/db | jq '{id: "/shop/look", cpus: 0.1, mem, env: {PGDATA: .env.PGDATA}, networks, container: {docker: .container.docker,
			volumes: [{containerPath: .container.volumes[0].containerPath, mode: "RW", external: {provider: "dcos", name: "/shop/returned"}}]}}' |
			dcos marathon app add --wait
	} >&2
	eventually 20 dcos task exec shop/look psql -U postgres -Atc 'SELECT number FROM orders'
	dcos marathon app remove --wait /shop/look >&2
}

step_database_dies() {
	local dead start
	dead=$(server_of /shop/db)
	leave "$dead"
	back_up_to "$(<"$WORK/terminal")"
	nothing_failed
	start=$EPOCHSECONDS
	server_cut "$dead"
	loss_is_reported outage "$start"
	give_up_newer_orders
	not shop /orders
	dcos backup restore --yes
	shop_works
	server "$dead"
	orders_in "$(eventually 30 returned_copy)" | sort >"$WORK/returned"
	[ -s "$WORK/newer" ]
	sort "$WORK/newer" | comm -23 - "$WORK/returned" | not grep .
	outage_is_over
}

heartbeats_since() { seen heartbeat ".[].end | select(. > $1)" | grep .; }

step_all_lost() {
	local host cut
	back_up_to "$(<"$WORK/terminal")"
	rent s5
	# The saved WAL grows meanwhile, for which tar exits with 1. Its head goes first, so that it
	# names no more than the copy has.
	type_in sh -c "cd ${STORE%/*} && tar -c ${STORE##*/}/log-*/*/head || [ \$? = 1 ]" | on s5 tar -x
	{ type_in tar -c --exclude='log-*/*/head' passphrase -C "${STORE%/*}" "${STORE##*/}" || [ $? = 1 ]; } | on s5 tar -x
	eventually 30 heartbeats_since 0
	for host in $(servers); do server_cut "$host"; done
	cut=$EPOCHREALTIME
	echo s5 >"$WORK/terminal"
	site_points_to s5
	on s5 dcos-node install server --restore /root/dcos --passphrase-file passphrase "${OWN_SERVICES[@]}"
	give_up_newer_orders
	dcos backup restore --yes --store /root/dcos
	outage_is_over
	eventually 30 apps_are_whole
	eventually 30 heartbeats_since "$cut"
}
