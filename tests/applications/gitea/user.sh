# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# shellcheck disable=SC2034
# Gitea with PostgreSQL. Its rows and repositories must agree, and git reaches it by SSH.
IMAGES='gitea postgres' SERVICE=server DATABASE=db

api() { browse "/api/v1/$1" -u owner:long-secret -H 'Content-Type: application/json' "${@:2}"; }

# The host key must stay the same for life.
answers_by_ssh() {
	GIT_SSH_COMMAND="ssh -F none -i $WORK/key -o BatchMode=yes -o StrictHostKeyChecking=accept-new -o UserKnownHostsFile=$WORK/host-keys" \
		timeout 60 git ls-remote --exit-code ssh://git@shop.example.com:222/owner/notes.git >&2
}

# The user takes the port that `up` suggests, and opens the firewall as `up` advises.
app_start() {
	local port
	port=$(refused 'several ports' dcos compose up -d --domain "server=$SITE" | grep -oP 'HOST:\K\d+')
	dcos compose up -d --domain "server=$SITE:$port" 2>&1 | grep -o 'ufw allow.*' >"$WORK/on-each-server"
	type_in sh -e <"$WORK/on-each-server"
}

app_set_up() {
	dcos compose exec -T -u git server gitea admin user create --admin --username owner --password long-secret --email owner@example.com
	ssh-keygen -q -t ed25519 -N '' -f "$WORK/key"
	api user/keys -d "{\"title\": \"test\", \"key\": \"$(<"$WORK/key.pub")\"}"
	api user/repos -d '{"name": "notes", "private": true, "auto_init": true}'
}

app_write() {
	api "repos/owner/notes/contents/$1" -d "{\"content\": \"$(base64 <<<"$1")\"}"
	api repos/owner/notes/issues -d "{\"title\": \"$1\"}"
}

app_read() {
	local word
	answers_by_ssh || return
	api repos/owner/notes/issues | jq -r '.[].title' |
		while read -r word; do api "repos/owner/notes/raw/$word" | grep -x "$word" || return; done
}

app_dump() { dcos compose exec -T db pg_dump -U gitea; }
