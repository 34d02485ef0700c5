# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# shellcheck disable=SC2034
# Parse Server with MongoDB, which has its uploads too. It answers / with 404.
IMAGES='parse-server mongo' SERVICE=parse DATABASE=db VISITED=/parse/health
LOGIN='{"username": "admin", "password": "secret"}'

api() { browse "/parse/$1" -H 'X-Parse-Application-Id: notes' ${token:+-H "X-Parse-Session-Token: $token"} "${@:2}"; }
log_in() { token=$(token='' api login --json "$LOGIN" | jq -er .sessionToken); }

app_start() { dcos compose up -d --domain "parse=$SITE"; }

app_set_up() { api users --json "$LOGIN"; }

app_write() {
	local name
	log_in
	name=$(api "files/$1.txt" -H 'Content-Type: text/plain' -d "$1" | jq -er .name)
	api classes/Note --json "{\"word\": \"$1\", \"upload\": \"$name\"}" | jq -e .objectId
}

app_read() {
	local word name
	log_in || return
	api classes/Note | jq -r '.results[] | "\(.word) \(.upload)"' |
		while read -r word name; do api "files/notes/$name" | grep -x "$word" || return; done
}

app_dump() { dcos compose exec -T db mongodump --quiet -u root -p secret --authenticationDatabase admin -d notes --archive | strings -n 3; }
