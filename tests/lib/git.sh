# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# A developer's git, after `. tests/lib/e2e.sh`.
export GIT_{AUTHOR,COMMITTER}_NAME=Developer GIT_{AUTHOR,COMMITTER}_EMAIL=developer@example.com
export GIT_TERMINAL_PROMPT=0 GIT_CONFIG_NOSYSTEM=1
unset GIT_SSL_CAINFO # it would win over the settings of a repository
# As in the guide. When its socket is full, libcurl 7.88 puts wrong bytes into an upload over HTTP/2.
git config --global http.version HTTP/1.1

commit() { git add -A && git commit -q --allow-empty -m "${1:-Change}"; }
revise() { echo "$1" >page && commit "Say $1"; }
push() { git push "$@" 2>&1 | tee "$WORK/said"; }

# The rest is for a local cluster, after `. tests/lib/compose.sh`.
site_repository() { # NAME: enters a new one, whose service `web` has the file `page`
	project "$1" <<END
services:
  web:
    image: $BOX
    init: true
    command: sh -c 'echo >/data/row; exec httpd -f'
    expose: [80]
    healthcheck: {test: "true"}
    environment: [KEY, WORD]
    volumes: ["./page:/page:ro", "data:/data"]
volumes: {data: }
END
	git init -q -b main
	revise one
}

# shellcheck disable=SC2016
shows() { # PROJECT TEXT: its page and variables
	dcos compose --group "/$(dirname "$1")" -p "${1##*/}" exec web sh -c 'echo $(cat /page) $KEY $WORD' | grep -Fx -- "$2"
}
git_state() { dcos compose follow --json | jq -e "$@"; }
previews_are() { git_state --arg all "$1" '[.deployments[] | select(.preview) | "\(.branch):\(.state)"] | join(" ") == $all'; }
previews_left_nothing() {
	dcos marathon app list --json | jq -e 'all(.id | contains("-previews/") | not)'
	dcos volume list --json | jq -e 'map(select(.name | contains("-previews/")).state) | unique == ["TRASH"]'
}
