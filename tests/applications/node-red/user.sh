# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# shellcheck disable=SC2034
# Node-RED. It writes its own settings into a mounted directory, and gets its login by an edit of that file.
IMAGES=node-red SERVICE=node-red CALLS_OUT=1

log_in() {
	token=$(browse /auth/token -d 'client_id=node-red-admin&grant_type=password&scope=*&username=admin&password=secret' |
		jq -er .access_token)
}
api() { browse "$1" -H "Authorization: Bearer $token" -H 'Content-Type: application/json' "${@:2}"; }

app_start() {
	type_in install -d -o 1000 -g 1000 data
	dcos compose up -d --domain "$SITE"
}

app_set_up() {
	local remedy
	dcos compose cp node-red:/data/settings.js data
	type_in tee -a data/settings.js <<-'END'
		;const admin = { username: 'admin', permissions: '*' };
		module.exports.adminAuth = {
			type: 'credentials',
			users: async () => admin,
			authenticate: async (name, password) => (password === 'secret' ? admin : null),
		};
	END
	remedy=$(dcos compose up -d 2>&1 | grep '^Warning.*settings.js' | cut -d'`' -f2)
	type_in sh -ec "$remedy"
	eventually 30 refused 401 browse /flows
	log_in
	api /flow -d @- <<-END
		{"label": "timer", "nodes": [
		 {"id": "tick", "type": "inject", "x": 1, "y": 1, "once": true, "repeat": "2", "wires": [["call"]],
		  "props": [{"p": "url", "vt": "env", "v": "$LISTENER\${MARATHON_APP_ID}"}]},
		 {"id": "call", "type": "http request", "x": 2, "y": 1, "method": "GET", "wires": []}]}
	END
	eventually 10 only_production_has_called
}

app_write() {
	log_in
	api "/library/local/functions/$1" -d "{\"text\": \"$1\"}"
	api /flow -d "{\"label\": \"$1\", \"nodes\": []}"
}

app_read() {
	local word
	log_in || return
	api /flows | jq -r 'map(.label) - [null, "timer"] | .[]' |
		while read -r word; do api "/library/local/functions/$word" | grep -x "$word" || return; done
}

app_dump() { dcos compose cp node-red:/data/flows.json - | tar -xO; }
