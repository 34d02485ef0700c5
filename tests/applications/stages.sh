# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# shellcheck disable=SC2034  # life.sh reads the lists
# The stages of life.sh. Each application is the project `shop`, which is where team.sh types.
ONE_SERVER='variable new_image rollback dump restore proof clone reboot'
OF_DATA=${OF_DATA-trial emptied_update emptied_backup}
THREE_SERVERS=${THREE_SERVERS-grow protect power_cut power_returns blackout}

rent() { # SERVER
	server "$1"
	put "$1" "tests/applications/$APP/project" "$WORK/pebble.pem"
	on "$1" mv project shop
	[ ! -e "$WORK/on-each-server" ] || on "$1" sh -e <"$WORK/on-each-server"
}

browse() { # PATH [FLAG...]: with cookies, and only with a certificate of the authority
	curl -sS --fail-with-body -m 120 --connect-timeout 5 --cacert "$WORK/authority.pem" \
		-b "$WORK/cookies" -c "$WORK/cookies" "${@:2}" "https://$SITE$1"
}

has_all_words() {
	rm -f "$WORK/cookies"
	app_read | sort >"$WORK/read" && sort "$WORK/written" | diff - "$WORK/read"
}

application_works() { # WORD
	eventually 40 has_all_words
	app_write "$1"
	echo "$1" >>"$WORK/written"
	has_all_words
}

visit() {
	if curl -sfL -m 15 -o /dev/null --cacert "$WORK/authority.pem" "https://$SITE${VISITED:-/}"; then
		echo "$EPOCHREALTIME served"
		return
	fi
	echo "$EPOCHREALTIME failed"
	! COMMAND_SECONDS=10 dcos status --json | jq -e 'all(.severity == "notice" or (.code | test("^(backup|image)-")))' >/dev/null ||
		echo "$EPOCHREALTIME clean"
}

keep_visiting() { while sleep 4; do visit >>"$WORK/visited" & done; }

# During a restore and an undo, the user has stopped the site.
no_silent_outage() { # STAGE
	if grep -qs failed "$WORK/visited" && [[ $1 != restore && $1 != undo && $1 != emptied_backup ]]; then
		eventually 10 outages_were_told
	fi
	: >"$WORK/visited"
}
outages_were_told() { dcos compose explain | PYTHONPATH=tests/lib python3 -B tests/applications/silence.py "$WORK/visited"; }

variables() { dcos compose exec -T "$SERVICE" env; }

# An application with CALLS_OUT asks $LISTENER for the path that is its own app's id.
LISTENER=http://$INTERNET:8099
only_production_has_called() {
	[ -z "${CALLS_OUT:-}" ] || [ "$(grep -oP '"GET \K\S+' "$WORK/listener.err" | sort -u)" = "/shop/$SERVICE" ]
}

stage_install() {
	local image
	start_internet
	start_empty_mirror
	daemon listener python3 -m http.server --bind "$INTERNET" --directory "$WORK/none" "${LISTENER##*:}"
	for image in $IMAGES; do publish "$image"; done
	rent s1
	echo s1 >"$WORK/terminal"
	site_points_to s1
	follow_tutorial Install
}

stage_https() {
	app_start
	eventually 30 browse "${VISITED:-/}" -o /dev/null
}

stage_set_up() {
	: >"$WORK/written"
	app_set_up
}

stage_variable() {
	type_in sed -i 's,^TZ=.*,TZ=Europe/Oslo,' .env
	dcos compose up -d
	variables | grep -x TZ=Europe/Oslo
}

stage_new_image() {
	local image=${IMAGES%% *}
	publish_update "$image"
	type_in sed -i "s/image: $image:1/image: $image:2/" compose.yaml
	dcos compose up -d
	variables | grep -x UPDATED=yes
}

stage_rollback() {
	dcos compose rollback
	variables | not grep UPDATED
}

stage_dump() {
	local word
	app_dump >"$WORK/dump"
	while read -r word; do grep -qw "$word" "$WORK/dump"; done <"$WORK/written"
}

stage_restore() {
	dcos backup create
	app_write after_the_backup
	dcos backup restore --yes /shop
}

stage_proof() {
	dcos backup prove /shop 2>&1 | tee "$WORK/report"
	grep 'Proof of /shop passed' "$WORK/report"
	touch "$WORK/proved"
	only_production_has_called
}

try_only() { type_in env TZ=Asia/Tokyo timeout 900 dcos compose "$@" up -d --try-only 2>&1 | tee "$WORK/report"; }

stage_trial() {
	try_only -f compose.yaml
	grep -Ex 'Trial passed(; the contents of .* were not read)?' "$WORK/report"
	[ -z "${DATABASE:-}" ] || grep "the database $DATABASE/.* was counted" "$WORK/report"
	only_production_has_called
}

# Prints a script for the database's image, which keeps the tables and deletes their rows.
emptying() {
	if [[ $IMAGES = *mongo* ]]; then
		cat <<-END
			HOME=/tmp mongosh --quiet --host $DATABASE -u root -p "\$MONGO_INITDB_ROOT_PASSWORD" --eval 'db.getSiblingDB("notes").dropDatabase()'
		END
	elif [[ $IMAGES =~ mariadb|mysql ]]; then
		cat <<-END
			sql() { \$(command -v mariadb || echo mysql) -h $DATABASE -NB -u"\$MYSQL_USER" -p"\$MYSQL_PASSWORD" "\$MYSQL_DATABASE" -e "\$1"; }
			tables='SELECT table_name FROM information_schema.tables WHERE table_schema = database() AND table_type = "BASE TABLE"'
			for table in \$(sql "\$tables"); do sql "SET foreign_key_checks = 0; TRUNCATE \$table" || exit; done
		END
	else
		cat <<-END
			sql() { PGPASSWORD=\$POSTGRES_PASSWORD psql -h $DATABASE -U "\$POSTGRES_USER" -Atc "\$1"; }
			sql "\$(sql "SELECT 'TRUNCATE ' || string_agg(quote_ident(tablename), ',') FROM pg_tables WHERE schemaname = 'public'")"
		END
	fi
}

# The update brings a step that succeeds, and deletes every row.
stage_emptied_update() {
	[ -n "${DATABASE:-}" ] || return 0
	type_in sh -c 'cat >emptying.yaml' <<-END
		services:
		  step:
		    extends: {file: compose.yaml, service: $DATABASE}
		    volumes: !reset []
		    entrypoint: [sh, -c]
		    command: [$(emptying | sed 's/\$/$$/g' | jq -Rs .)]
		  $SERVICE:
		    depends_on: {step: {condition: service_completed_successfully}}
	END
	refused 'Trial failed' try_only -f compose.yaml -f emptying.yaml
	not grep 'Trial failed.*step' "$WORK/report"
}

# Production gets its rows back, so that only the backup is at fault. A first proof cannot tell lost rows from newer ones,
# except in PostgreSQL.
stage_emptied_backup() {
	local good verdict=failed
	[[ -e $WORK/proved || $IMAGES = *postgres* ]] || verdict='(failed|not judged: .* rows)'
	[ -n "${DATABASE:-}" ] || return 0
	dcos backup create
	good=$(dcos backup list --json | jq -er 'map(.id) | max')
	dcos compose exec -T "$DATABASE" sh -c "$(emptying)"
	dcos backup create
	dcos backup restore --yes --backup "$good" /shop
	eventually 40 has_all_words
	COMMAND_SECONDS=900 refused 'Proof of /shop' dcos backup prove /shop | tee "$WORK/report"
	grep -E "Proof of /shop $verdict" "$WORK/report"
	dcos backup create
	COMMAND_SECONDS=900 stage_proof
}

stage_clone() {
	local clone=staging.example.com
	SITE="$SITE $clone" site_points_to s1
	dcos compose clone shop staging --with-data --sealed --domain $clone "${CLONE_FLAGS[@]}"
	SITE=$clone eventually 40 has_all_words
	SITE=$clone app_write only_in_the_clone
	dcos compose -p staging down -v
	only_production_has_called
}

stage_reboot() {
	server_reboot s1
}

stage_grow() {
	add_server s2
	add_server s3
}

stage_protect() {
	local host
	for host in $(servers); do # they have no mirror of Debian
		install_btrfs "$host"
	done
	dcos backup schedule --store s3:/var/backups/dcos --passphrase-file ../passphrase --now
	dcos compose protect --failover --yes
}

copies_are_newer_than() { # MICROSECONDS
	dcos volume list --json | jq -e "[.[].replicas[0] | values] | length > 0 and all(.state == \"IN_SYNC\" or (.as_of_us | tonumber) > $1)"
}

# The plan of `protect` allows the loss of the last seconds, so the cut waits for them.
stage_power_cut() {
	local dead
	dead=$(server_of "/shop/$SERVICE")
	eventually 30 copies_are_newer_than "${EPOCHREALTIME/./}"
	leave "$dead"
	server_cut "$dead"
	echo "$dead" >"$WORK/dead"
	# shellcheck disable=SC2046
	site_points_to $(others "$dead")
}

stage_power_returns() {
	server "$(<"$WORK/dead")"
	site_points_to s1 s2 s3
	eventually 40 copies_are_newer_than "${EPOCHREALTIME/./}"
}

# Every copy loses its unsynced writes at once. A snapshot has synced the application's files before.
stage_blackout() {
	local host
	eventually 30 copies_are_newer_than "${EPOCHREALTIME/./}"
	for host in $(servers); do server_cut "$host"; done
	for host in $(servers); do server_switch_on "$host"; done
	for host in $(servers); do eventually 50 server_has_booted "$host"; done
	eventually 40 copies_are_newer_than "${EPOCHREALTIME/./}"
}
