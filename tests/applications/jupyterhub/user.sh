# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# shellcheck disable=SC2034
# JupyterHub 3 with PostgreSQL. Version 5 migrates the database, and version 3 cannot open the result.
IMAGES='jupyterhub jupyterhub5 postgres' SERVICE=hub DATABASE=db
OWN_STAGES='failed_trial crash_after_migration bad_rows tried_update undo'

log_in() { token=$(browse /hub/api/users/admin/tokens -d '{"auth": {"username": "admin", "password": "secret"}}' | jq -er .token); }
api() { browse "/hub/api/$1" -H "Authorization: token $token" "${@:2}"; }

app_start() { dcos compose up -d --domain "hub=$SITE"; }
app_set_up() { eventually 30 log_in; }

app_write() {
	log_in
	api "groups/$1" -X POST
}

app_read() { log_in && api groups | jq -r '.[].name'; }
app_dump() { dcos compose exec -T db pg_dump -U hub; }

has_version() { browse /hub/api/ | jq -e ".version | startswith(\"$1.\")"; }
choose_version_5() { type_in sed -i 's/image: jupyterhub:.*/image: jupyterhub5:1/' compose.yaml; }

# The hub migrates before it starts its proxy, so a missing proxy ends it on migrated data.
fails_without_proxy() { # WORDS FLAG
	choose_version_5
	refused "$1" type_in env PROXY=missing timeout 900 dcos compose up -d "$2" | tee "$WORK/report"
	grep "No such file or directory: 'missing'" "$WORK/report"
}

# The visitor's requests change the last activity of users and tokens.
steady_rows() { dcos compose exec -T db pg_dump -U hub --exclude-table-data='(users|api_tokens)' | grep -v 'restrict '; }

spares_production() { # COMMAND...
	log_in
	steady_rows >"$WORK/rows"
	touch "$WORK/visiting"
	while [ -e "$WORK/visiting" ]; do
		api groups -o /dev/null -w '%{http_code}\n' || true
		sleep 0.5
	done >"$WORK/visits" &
	trap 'rm -f "$WORK/visiting"' EXIT
	"$@"
	rm "$WORK/visiting"
	wait $!
	sort "$WORK/visits" | uniq -c
	[ "$(sort -u "$WORK/visits")" = 200 ]
	steady_rows | diff "$WORK/rows" -
}

stage_failed_trial() {
	spares_production fails_without_proxy 'Trial failed' --try
	dcos compose restart hub
	eventually 30 has_version 3
}

stage_crash_after_migration() {
	names_schema() { { dcos status || true; } | grep 'has changed the schema'; }
	fails_without_proxy 'rollback --with-data' --save-data
	grep 'has changed the schema' "$WORK/report"
	eventually 10 names_schema
	dcos compose rollback --with-data --yes
	eventually 30 has_version 3
	eventually 10 not names_schema
}

update() {
	choose_version_5
	COMMAND_SECONDS=900 dcos compose -f compose.yaml -f unique.yaml up -d "$@" 2>&1 | tee "$WORK/report"
}

# The same update passes once one row is gone.
stage_bad_rows() {
	app_write SET_UP
	spares_production refused 'Trial failed' update --try
	grep 'is duplicated' "$WORK/report"
	api groups/SET_UP -X DELETE
	spares_production update --try-only
	has_version 3
}

stage_tried_update() {
	update --try --save-data
	grep 'the old version fails' "$WORK/report"
	eventually 30 has_version 5
}

stage_undo() {
	dcos compose rollback --with-data --yes
	sed -i /tried_update/d "$WORK/written"
	eventually 30 has_version 3
}
