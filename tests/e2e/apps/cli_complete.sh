#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Shells complete the command lines of dcos: in bash and zsh a person types, fish is asked for what it would show.
. tests/lib/e2e.sh

typed() {                                    # SHELL WANTED KEYS...
	local shell=$1 wanted=$2
	shift 2
	python3 tests/lib/type.py --wait "$wanted" "$shell" "$@"
}
in_bash() { local wanted=$1; shift; typed "bash --norc -i" "$wanted" 'source <(dcos completion bash)\n' "$@"; }
in_zsh() { local wanted=$1; shift; typed "zsh -f -i" "$wanted" 'source <(dcos completion zsh)\n' "$@"; }
in_fish() {                                  # all at once: `grep -q` ends at the first line it wants
	local shown
	shown=$(fish -c 'dcos completion fish | source; complete -C "'"$1"'"')
	echo "$shown"
}

test_case 'a cluster with an app' '
	start_cluster --agents 1 --public-agents 0
	echo "{\"id\": \"/sise\", \"cmd\": \"sleep 1000\", \"cpus\": 0.05, \"mem\": 16}" | dcos marathon app add
'
e2e_cluster=1

test_case 'bash' '
	in_bash "Usage: dcos marathon about" "dcos mara\t" "abou\t" "--help\n"
	in_bash "rebalance  restart" "dcos marathon app \t\t"
	in_bash "\"id\": \"/sise\"" "dcos marathon app show si\t" "\n"
	in_bash "agent: ready" "dcos node log --mesos-id=\t" " --lines=1000\n"
	touch "$WORK/wanted.json"
	in_bash "dcos marathon app add wanted.json" "cd $WORK\n" "dcos marathon app add wan\t"
'
test_case 'zsh' '
	in_zsh "Usage: dcos marathon about" "dcos mara\t" "abou\t" "--help\n"
	in_zsh "Destroy an app and its tasks" "dcos marathon app \t"
	in_zsh "\"id\": \"/sise\"" "dcos marathon app show si\t" "\n"
	in_zsh "agent: ready" "dcos node log --mesos-id=\t" " --lines=1000\n"
	mkdir "$WORK/functions"                      # as installed: loaded when it is needed
	dcos completion zsh >"$WORK/functions/_dcos"
	typed "zsh -f -i" "Usage: dcos marathon about" "fpath=($WORK/functions \$fpath); autoload -Uz compinit; compinit -u -D\n" \
		"dcos mara\t" "abou\t" "--help\n"
'
test_case 'fish' '
	in_fish "dcos mara" | grep -q "^marathon.Manage apps, pods, groups and deployments"
	in_fish "dcos marathon app show " | grep -q "^/sise.sleep 1000"
	in_fish "dcos package install " | grep -q "^marathon-lb."
	in_fish "dcos node log --mesos-id=" | grep -q "^--mesos-id=.*-S0"
	cd "$WORK"
	in_fish "dcos marathon app add wan" | grep -q "^wanted.json"
'
test_case 'no cluster: words and flags, and no waiting' '
	export DCOS_URL=http://192.168.65.91
	[ "$(timeout 5 dcos __complete marathon app sh)" = "$(printf "show\tShow an app as JSON")" ]
	[ -z "$(timeout 5 dcos __complete marathon app show s)" ]
'
