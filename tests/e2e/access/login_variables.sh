#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Scripts that export DCOS_USERNAME and DCOS_PASSWORD for their whole run.
. tests/lib/e2e.sh

as_script() {
	DCOS_DIR=$WORK/script DCOS_USERNAME=admin DCOS_PASSWORD=secret-admin setsid -w dcos "$@" </dev/null
}

test_case 'commands use the token of a login by the variables' '
	start_cluster --agents 0 --public-agents 0
	dcos security enable strict --password secret-admin
	as_script cluster setup --yes https://192.168.65.90
	as_script marathon app list --json
	as_script auth logout
	not as_script marathon app list --json
	as_script auth login
	as_script marathon app list --json
'
e2e_cluster=1

test_case 'another user does not get the password in the variable' '
	DCOS_PASSWORD=secret-admin not setsid -w dcos security org users create bob </dev/null
	as_script security org users create --password secret-bob bob
	not as_script security org users update bob
'

test_case 'a token in DCOS_CLUSTER_SETUP_ACS_TOKEN becomes the login' '
	token=$(as_script config show core.dcos_acs_token)
	export DCOS_DIR=$WORK/by-token
	DCOS_CLUSTER_SETUP_ACS_TOKEN=$token setsid -w dcos cluster setup --no-check https://192.168.65.90 </dev/null
	[ "$(dcos config show core.dcos_acs_token)" = "$token" ]
	dcos config unset core.dcos_acs_token
	refused "is not valid" env DCOS_CLUSTER_SETUP_ACS_TOKEN=no.longer.valid dcos auth login </dev/null
	DCOS_CLUSTER_SETUP_ACS_TOKEN=$token setsid -w dcos auth login </dev/null
	[ "$(dcos config show core.dcos_acs_token)" = "$token" ]
'

# STORED VARIABLES ACTOR: who acts, given the stored login and the variables. "-" is nobody.
COMBINATIONS="
	-     url,admin,password        admin
	-     url,robot,key             robot
	-     url,token                 bob
	-     url,admin,password,token  bob
	-     url                       -
	-     url,admin                 -
	-     url,admin,wrong           -
	admin url                       admin
	admin url,admin                 admin
	admin url,admin,password        admin
	admin admin,password            admin
	admin token                     bob
	bob   url,admin,password        admin
	bob   url,robot,key             robot
	-     url,admin,password,empty  admin
	bob   admin,password            bob
	stale url,admin,password        admin
	stale admin,password            -"

test_each_combination_of_variables_acts_as_the_right_user() {
	local stored words actor word variables user
	local -A token=([stale]=no.longer.valid) variable=(
		[url]=DCOS_URL=https://192.168.65.90 [admin]=DCOS_USERNAME=admin [robot]=DCOS_USERNAME=robot [empty]=DCOS_ACS_TOKEN=
		[password]=DCOS_PASSWORD=secret-admin [wrong]=DCOS_PASSWORD=guess [key]=DCOS_PRIVATE_KEY_PATH=$WORK/robot.key)
	as_script security org service-accounts keypair "$WORK/robot.key" "$WORK/robot.pub"
	as_script security org service-accounts create -p "$WORK/robot.pub" robot
	for user in bob robot; do as_script security org users grant $user dcos:superuser full; done
	export DCOS_DIR=$WORK/combinations
	for user in admin bob; do
		dcos cluster setup --no-check --username $user --password secret-$user https://192.168.65.90
		token[$user]=$(dcos config show core.dcos_acs_token)
	done
	variable[token]=DCOS_ACS_TOKEN=${token[bob]}
	while read -r stored words actor; do
		[ -n "$stored" ] || continue
		echo "$stored $words $actor"
		dcos config set core.dcos_acs_token "${token[$stored]:-none}"
		[ "$stored" != - ] || dcos config unset core.dcos_acs_token
		variables=()
		for word in ${words//,/ }; do variables+=("${variable[$word]}"); done
		user=by$stored-${words//,/-}
		if [ "$actor" = - ]; then
			refused failed env "${variables[@]}" dcos security org groups create "$user" </dev/null
		else
			env "${variables[@]}" dcos security org groups create "$user" </dev/null
			eventually 5 grep "uid=.$actor. action=.PUT. object=./acs/api/v1/groups/$user\"" "$WORK/state/m1/master.log"
		fi
	done <<<"$COMBINATIONS"
}

run_tests
