#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A slow first copy is no problem, and a stuck one is. So is a long freeze, until the volume is protected.
. tests/lib/e2e.sh
. tests/lib/volumes.sh
. tests/lib/second_copy.sh
exec </dev/null
e2e_cluster=1

# `btrfs send` trickles while the file `slow` exists, and stands still while `stuck` does.
throttle_btrfs() {
	install /dev/stdin "$WORK/bin/btrfs" <<END
#!/bin/sh
case " \$* " in *' send '*) ;; *) exec $(command -v btrfs) "\$@" ;; esac
$(command -v btrfs) "\$@" | {
	touch $WORK/sending
	while [ -e $WORK/slow ]; do
		[ -e $WORK/stuck ] || head -c 1M
		sleep 2
	done
	cat
}
END
}

test_a_long_freeze_is_a_problem_that_names_protect() {
	throttle_btrfs
	start_cluster --agents 2 --public-agents 0
	add_app /web "{$(mounting /files)}"
	agent=$(dcos-node status --json --state-dir "$WORK/state" |
		jq -er ".processes[] | select(.node == \"$(short_name "$(node_of /files)")\" and .role == \"agent\").pid")
	# The copier sets an alarm when the freeze begins, and clears it afterwards.
	strace -f -p "$agent" -e trace=alarm,setitimer -e inject=alarm,setitimer:delay_exit=3s 2>"$WORK/trace" &
	tracer=$!
	eventually 5 grep attached "$WORK/trace"
	dcos backup schedule --store "a1:$WORK/store" --passphrase-file "$WORK/pass" --now
	kill "$tracer"
	eventually 5 has_problem '.dcos volume protect /files. saves it without a pause'
}

test_a_first_copy_is_a_problem_only_while_it_is_stuck() {
	head -c 80M /dev/urandom >"$(files_of /files)/upload"
	touch "$WORK/slow"
	dcos volume protect --yes /files &
	eventually 20 test -e "$WORK/sending"
	sleep 40 # longer than the patience of standby-behind
	copy_state_is /files STARTING
	dcos status
	touch "$WORK/stuck"
	eventually 25 has_problem standby-behind
	rm "$WORK/slow"
	wait $!
	eventually 10 not has_problem standby-behind
	not has_problem backup-freezes
}

run_tests
