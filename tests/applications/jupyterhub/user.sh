# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# shellcheck disable=SC2034
# JupyterHub 3 with PostgreSQL. Version 5 migrates the database, and version 3 cannot open the result.
IMAGES='jupyterhub jupyterhub5 postgres' SERVICE=hub
OWN_STAGES='failed_trial crash_after_migration tried_update undo'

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

# The hub migrates before it starts its proxy, so a missing proxy ends it on migrated data.
fails_without_proxy() { # WORDS FLAG
	refused "$1" type_in env PROXY=missing timeout 900 dcos compose up -d "$2" | tee "$WORK/report"
	grep "No such file or directory: 'missing'" "$WORK/report"
}

stage_failed_trial() {
	type_in sed -i 's/image: jupyterhub:.*/image: jupyterhub5:1/' compose.yaml
	fails_without_proxy 'Trial failed' --try
	dcos compose restart hub
	eventually 30 has_version 3
}

# Version 3 leaves transactions open, which block the migration. The user adds the line that `up` advises.
stage_crash_after_migration() {
	fails_without_proxy 'rollback --with-data' --save-data
	dcos compose rollback --with-data --yes
	eventually 30 has_version 3
}

stage_tried_update() {
	COMMAND_SECONDS=900 dcos compose up -d --try --save-data | tee "$WORK/report"
	grep 'the old version fails' "$WORK/report"
	eventually 30 has_version 5
}

stage_undo() {
	dcos compose rollback --with-data --yes
	sed -i /tried_update/d "$WORK/written"
	eventually 30 has_version 3
}
