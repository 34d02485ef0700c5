#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Tasks of a user that no file of the machine has: getent and id know it, as they do with LDAP and SSSD.
. tests/lib/e2e.sh

# Supervisors have no PATH of ours, so the programs stand where the machine has its own.
fake() {                                     # PROGRAM QUESTION ANSWER
	cp "/usr/bin/$1" "$WORK/$1.real"
	printf '#!/bin/sh\n[ "$*" != "%s" ] || { echo "%s"; exit; }\nexec "%s" "$@"\n' "$2" "$3" "$WORK/$1.real" >"$WORK/$1"
	chmod +x "$WORK/$1"
	mount --bind "$WORK/$1" "/usr/bin/$1"
}
fake getent 'passwd -- ada' 'ada:x:54321:54321:Ada:/home/ada:/bin/sh'
fake id '-G -- ada' '54321 54322'

test_case 'a cluster' 'start_cluster --agents 1 --public-agents 0'
e2e_cluster=1

test_case 'a user that only getent knows runs a task, in its groups, and owns the sandbox and what was fetched' '
	dcos marathon app add --wait <<-END
		{"id": "/lovelace", "user": "ada", "cpus": 0.1, "mem": 32, "fetch": [{"uri": "file:///etc/hostname"}],
		 "cmd": "id -u; id -G; echo \$HOME; touch mine; stat -c %u . hostname; echo end; exec sleep 1000"}
	END
	wrote() { dcos task log lovelace | grep -qx end; }
	eventually 10 wrote
	dcos task log lovelace | grep . | paste -sd, | tee /dev/stderr | grep -x "54321,54321 54322,/home/ada,54321,54321,end"
	[ "$(dcos task exec lovelace id -u)" = 54321 ]
'

test_case 'a user that nobody knows is named' '
	echo "{\"id\": \"/lost\", \"user\": \"nobodyhere\", \"cmd\": \"exec sleep 1000\", \"cpus\": 0.1, \"mem\": 32}" | dcos marathon app add
	told() { dcos explain lost | grep "No such user .nobodyhere. in /etc/passwd"; }
	eventually 10 told
'

umount /usr/bin/getent /usr/bin/id
