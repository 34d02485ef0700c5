#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Mixed ways of changing a project lose nothing. Each seed has a project on one cluster of three masters, and a log
# of its commands. SEEDS=FROM-TO chooses seeds; SEEDS=phases kills the leader in each phase of an update with data.
#
#   one account           at rest, the current release, git's branch and the page name what runs
#   success is true       after status 0, what the command asked for runs
#   failure is harmless   after a failure the last good version serves, unless the message says otherwise
#   nothing vanishes      no commit, edit, variable, domain or row is gone unless the output names it
#   no dead end           the printed commands lead to a good version
#   no silent outage      after visitors have failed for a minute, `status` is not clean, and `explain` lists that time
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/builder.sh
. tests/lib/git.sh
exec </dev/null
export GIT_SSL_CAINFO=$WORK/ca.crt DCOS_BUILDER=cluster PYTHONPATH=tests/lib

set_up() {
	builder_image "$WORK/images"
	DCOS_SAFEGUARDS=on start_cluster --masters 3 --agents 1 --public-agents 1 --image-dir "$WORK/images" --upstream 127.0.0.1:5399 \
		--role-flag agent.registry-mirror=http://127.0.0.1:5999 --role-flag master.acme-directory=https://127.0.0.1:14000/dir
	push_box
	dcos package install --yes --wait marathon-lb
	curl -fsS -o "$GIT_SSL_CAINFO" http://192.168.65.90/ca/dcos-ca.crt
	dcos security enable strict
	dcos backup schedule --store "a1:$WORK/backups" --passphrase-file "$WORK/passphrase" --cron '0 0 29 2 *' --keep 1000
}

e2e_cluster=1
test_case 'the cluster starts' set_up
[ "$e2e_failed" = 0 ] && python3 -B tests/team/play.py "${SEEDS:-1-30}"
