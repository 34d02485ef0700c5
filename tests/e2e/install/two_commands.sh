#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A new user types what README says under "Run" into a terminal of a bare server: two commands, then one that undoes
# a bad migration, one that takes the addresses, and one that brings the burnt server back. Each case needs those before it.
# deep: it boots two machines
# shellcheck disable=SC2016
needs_static=1
export SERVERS_MEMORY_MB=1950 # the 2 GB that the tutorial asks for
. tests/lib/e2e.sh
. tests/lib/servers.sh
. tests/production/outside.sh
. tests/production/team.sh
exec </dev/null
unset DCOS_STEADY DCOS_SAFEGUARDS
e2e_before_end() { outside_end; }
DCOS_HTTPS=true # as for users
REPOSITORY=/srv/off-site # stands in for a bucket: the test carries it to the next server

# The first command under "Run" that begins so. The test's own services stand in for those of the internet.
from_readme() { # BEGINNING
	awk '/^## / { inside = $0 == "## Run" } inside' README.md | grep -oP "(^|\`)\K$1[^\`#]*" |
		sed -n "1{s/HOST/$SITE/; /^dcos-node install/s,\$, ${OWN_SERVICES[*]},; p}" | grep .
}

types() { # BEGINNING [ANSWER...]
	local line
	line=$(from_readme "$1")
	printf '%s\n' "${@:2}" | type_in NO_COLOR=1 timeout 900 python3 -c \
		'import os, pty, sys; sys.exit(os.waitstatus_to_exitcode(pty.spawn(["sh", "-c", sys.argv[1]])))' "$line" |
		tr -d '\r' | tee "$WORK/said"
}

said() { tr -s ' \n' ' ' <"$WORK/said" | grep -oE -- "$1"; }
order() { curl -sS --fail-with-body -m 20 --cacert "$WORK/authority.pem" -X POST "https://$SITE/orders/$1"; }
has_orders() { [ "$(shop /orders | sort -n | xargs)" = "$*" ]; }
is_off_site() { dcos volume show --json /shop/data | jq -e "any(.[].replicas[]?; .kind == \"OFF_SITE\" and .as_of_us > $1)"; }
install_restic() { tar -chC / usr/bin/restic | on "$1" tar -xC /; }
all_but_the_choices_are_on() {
	dcos safeguards --json | jq '.safeguards[] | select((.needsCommand | not) and .state != "on")' >"$WORK/gaps"
	not grep . "$WORK/gaps"
}

begin_on() { # SERVER
	rent "$1"
	echo "$1" >"$WORK/terminal"
	site_points_to "$1"
}

test_the_first_command_installs_and_says_what_is_on() {
	start_internet
	start_mirror
	cp "$WORK/pebble.pem" "$WORK/cert.pem"
	cp "$WORK/pebble.key" "$WORK/key.pem"
	daemon receivers /usr/bin/python3 tests/lib/alert_receivers.py "$INTERNET" "$WORK"
	begin_on s1
	on s1 grep -E '^MemTotal: +1996800 kB' /proc/meminfo
	types 'dcos-node install server'
	said 'on: checked releases, .* passphrase is in /root/dcos-passphrase; .* No backup or alert leaves this server yet'
	all_but_the_choices_are_on
}

test_the_second_command_gives_a_safe_site() {
	type_in sed -i /x-dcos/d compose.yaml
	type_in tee .env <<<PGPASSWORD=made-up
	types 'dcos compose up'
	eventually 20 order 1
	eventually 60 all_but_the_choices_are_on
	dcos status
	dcos backup create
	dcos backup prove /shop | tee "$WORK/said"
	said 'Proof of /shop passed'
}

test_one_command_undoes_a_bad_migration() {
	type_in sed -i 's/^ALTER TABLE orders ADD.*/DELETE FROM orders;\n&/' app/manage.py
	types 'dcos compose up'
	has_orders
	types 'dcos compose rollback' yes
	has_orders 1
	order 2
	eventually 60 all_but_the_choices_are_on
	eventually 30 dcos status
}

test_the_plan_names_the_programs_that_the_server_lacks() {
	not on s1 sh -c 'command -v restic'
	not types 'dcos safeguards' $REPOSITORY '' '' '' no
	said "Missing on $(private_ip s1): the program restic, .* Install the package restic there"
	dcos backup schedule --json | jq -e '.schedule.restic == null'
}

test_one_command_takes_the_three_addresses() {
	install_restic s1
	types 'dcos safeguards' $REPOSITORY '' "http://$INTERNET:8900/chat" "http://$INTERNET:8900/ping" yes
	not said 'the program restic'
	not said 'Still missing'
	grep 'somebody has tested' "$WORK/chat"
	on s1 cat recovery >"$WORK/recovery"
}

test_one_command_brings_the_burnt_server_back() {
	order 3
	eventually 50 is_off_site "${EPOCHREALTIME/./}"
	server_cut s1
	begin_on s2
	install_restic s2
	tar -cC "$SERVERS/s1/upper" ".$REPOSITORY" | on s2 tar -xC /
	type_in tee recovery <"$WORK/recovery" >/dev/null
	types 'dcos-node install server --restore' yes
	has_orders 1 2 3
	order 4
	eventually 50 is_off_site "${EPOCHREALTIME/./}"
	eventually 60 all_but_the_choices_are_on
	eventually 30 dcos status
}

test_a_container_keeps_its_database_and_the_printed_command_gives_it_a_volume() {
	local file='services: {web: {image: "python:3.13-slim", command: sleep 100000, stop_signal: SIGKILL}}'
	sql() { dcos compose -p stray exec -T web python3 -c "import sqlite3; sqlite3.connect('/a.db', isolation_level=None).execute('$1')"; }
	type_in sh -c "mkdir ../stray && echo '$file' >../stray/compose.yaml"
	type_in env -C ../stray dcos compose up -d
	sql 'CREATE TABLE t (n)'
	dcos compose -p stray restart
	not type_in env -C ../stray dcos compose up -d --force-recreate >"$WORK/said" 2>&1
	eval "$(grep -m1 -oP '`\Kdcos compose [^`]*written keep[^`]*' "$WORK/said")"
	type_in env -C ../stray dcos compose up -d --force-recreate
	sql 'INSERT INTO t VALUES (1)'
	type_in env -C ../stray dcos compose down -v
}

up_big() { # TAG [FLAG...]
	type_in sh -c "mkdir -p ../big && echo $1 >../big/code"
	dcos compose -p big --project-directory ../big -f - up -d "${@:2}" <<<'{volumes: {files: }, services: {app: {image: python:3.13-slim,
		command: sleep 100000, stop_grace_period: 3s, volumes: ["files:/files", "./code:/code"]}}}'
}
points_do_not_fit() {
	dcos safeguards --json | jq -e '.safeguards[] | select(.name == "restore-points") |
		any(.notes[]; test("^/big: a copy needs up to 2.* GB, and .* free$"))'
}

test_a_point_that_does_not_fit_is_named_and_releases_go_on() {
	up_big 1
	dcos compose -p big exec -T app python3 -c \
		'import os; os.posix_fallocate(os.open("/files/big", os.O_CREAT | os.O_WRONLY), 0, 11 << 30)'
	eventually 60 points_do_not_fit
	up_big 2 2>&1 | grep 'the volumes are not copied to a restore point: a copy needs'
	dcos status | grep point-unfit
	refused 'up --no-save-data' up_big 3 --save-data
	dcos compose -p big down 2>&1 | tee "$WORK/said"
	said 'Stopping /big/app'
	not said 'has to'
}

# The upload fills most of the disk. A log takes it below a tenth free, and then a temporary file does.
test_a_full_disk_takes_logs_and_leaves_the_files_of_its_container() {
	local file='services: {web: {image: "python:3.13-slim", command: sleep 100000, stop_signal: SIGKILL, restart: always}}'
	in_web() { dcos compose -p full exec -T web "$@"; }
	allocate() { in_web python3 -c "import os; os.posix_fallocate(os.open('$1', os.O_CREAT | os.O_WRONLY), 0, $2 << 20)"; } # FILE MB
	was_killed() { dcos marathon app show /full/web | jq -e '.lastTaskFailure.message | test("(?i)disk")'; }
	dcos compose -p full -f - up -d <<<"$file"
	in_web mkdir -p /app/uploads /app/logs
	allocate /app/uploads/film $(($(type_in df -m --output=avail /var/lib/dcos | tail -n 1) - 2600))
	in_web python3 -c "open('/app/server.log', 'w').write('a line of text\n' * 2000000)"
	allocate /app/logs/web.log 1000
	eventually 30 in_web sh -c 'test -s /app/uploads/film && ! test -s /app/logs/web.log && ! test -s /app/server.log'
	not was_killed
	allocate /tmp/scratch 1000 || : # the session may end with its container
	eventually 30 in_web sh -c 'test -s /app/uploads/film && ! test -e /tmp/scratch'
	eventually 10 was_killed
}

run_tests
