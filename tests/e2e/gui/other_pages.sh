#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The requests that dcos-ui 6.2, Marathon UI 1.3 and the Mesos UI send, and the fields that they
# read. The pages themselves are not part of this repository.
. tests/lib/e2e.sh

M=/service/marathon/v2

# Each path leads to a value in what FILTER selects from the last response.
fields() {                                   # FILTER PATH...
	local field
	for field in "${@:2}"; do json "$1 | .$field != null" || return; done
}
get() { expect 200 GET "$1" && fields "${@:2}"; }
jsonp() {                                    # URL FILTER PATH...
	local join='?'
	[[ $1 != *\?* ]] || join='&'
	expect 200 GET "$1${join}jsonp=angular.callbacks._0" || return
	grep -q '^angular\.callbacks\._0(' "$WORK/body" || return
	sed -i '1s/^[^(]*(//; $s/);\?$//' "$WORK/body"
	fields "${@:2}"
}
call() { expect 200 POST "/mesos/api/v1?$1" "{\"type\": \"$1\"}" && fields ".${1,,}" "${@:2}"; }
value() { jq -r "$1" "$WORK/body"; }
settled() { get $M/deployments . && json 'all(.affectedApps != ["/shop/web"])'; }
web() { echo "${1:-} | select(.id | test(\"web\"))"; }

test_case 'a cluster with an app, a failing app and a job' '
	start_cluster --masters 1 --agents 1 --public-agents 1 --role-flag master.instance-task-ids
	expect 201 POST $M/apps "{\"id\": \"shop/web\", \"role\": \"\", \"mem\": 32, \"cpus\": 0.1,
		\"cmd\": \"echo hello; sleep 1000\"}"
	expect 201 POST $M/apps "{\"id\": \"crash\", \"cmd\": \"exit 3\", \"mem\": 32, \"cpus\": 0.1,
		\"backoffSeconds\": 300, \"acceptedResourceRoles\": [\"*\"],
		\"healthChecks\": [{\"protocol\": \"COMMAND\", \"command\": {\"value\": \"false\"}}]}"
	expect 201 POST /service/metronome/v1/jobs "{\"id\": \"job\",
		\"run\": {\"cmd\": \"true\", \"cpus\": 0.1, \"mem\": 32, \"disk\": 0}}"
	eventually 20 settled
	eventually 20 get $M/apps//crash .app.lastTaskFailure taskId state message host timestamp slaveId
'
e2e_cluster=1

test_case 'the Mesos UI reads the master, an agent and a sandbox by JSONP' '
	jsonp /mesos/master/state . id cluster version build_time build_user start_time elected_time \
		flags activated_slaves deactivated_slaves unreachable_slaves completed_frameworks \
		leader_info.{hostname,port}
	fields .slaves[0] id pid hostname registered_time {,used_}resources.{cpus,gpus,mem,disk}
	marathon=".frameworks[] | select(.name == \"marathon\")"
	fields "$marathon" id user hostname webui_url registered_time offers unreachable_tasks \
		completed_tasks {,used_,offered_}resources.{cpus,gpus,mem,disk}
	fields "$(web "$marathon | .tasks[]")" name role state slave_id framework_id executor_id \
		statuses[0].{state,timestamp}
	master=http://$(value ".leader_info | .hostname + \":\" + (.port | tostring)")
	pid=$(value ".slaves[] | select(.used_resources.mem > 0) | .pid")
	agent=http://${pid#*@}
	jsonp "$master/metrics/snapshot" . "\"master/tasks_"{staging,starting,running,killing}\" \
		"\"master/tasks_"{finished,killed,failed,lost}\"
	jsonp "$master/master/roles" ".roles[] | select(.name == \"slave_public\")" weight frameworks \
		allocated.cpus offered reserved quota.consumed.cpus quota.limit
	jsonp "$master/master/maintenance/schedule" .
	jsonp "$agent/metrics/snapshot" . "\"slave/tasks_"{staging,running,finished,failed}\"
	eventually 10 jsonp "$agent/${pid%@*}/monitor/statistics" .[0] executor_id framework_id \
		statistics.{timestamp,cpus_user_time_secs,cpus_system_time_secs,mem_rss_bytes}
	jsonp "$agent/${pid%@*}/state" . hostname master_hostname version start_time resources.cpus \
		reserved_resources{,_allocated} unreserved_resources{,_allocated}.cpus completed_frameworks
	executor=$(web ".frameworks[].executors[]")
	fields "$executor" name source directory queued_tasks completed_tasks resources.{cpus,gpus,mem} \
		tasks[0].{id,name,state,statuses}
	sandbox=$(value "$executor | .directory")
	jsonp "$agent/files/browse?path=$sandbox" .[0] path mode nlink uid gid size mtime
	jsonp "$agent/files/read?path=$sandbox/stdout&offset=-1&length=-1" . data offset
'

test_case 'Marathon UI reads apps and finds sandboxes' '
	CURL_FLAGS="-H Accept:application/json"
	get $M/info . version leader frameworkId zookeeper_config marathon_config.mesos_leader_ui_url
	mesos=$(value .marathon_config.mesos_leader_ui_url)
	get $M/plugins . plugins
	embed=$(printf "embed=group.%s&" groups apps apps.{deployments,counts,readiness})
	get "$M/groups?$embed" .groups[0].apps[0] id cpus mem instances labels deployments \
		tasks{Running,Staged,Healthy,Unhealthy}
	get $M/queue .queue[0] app.id delay.{overdue,timeLeftSeconds}
	get $M/deployments .[0] id affectedApps currentStep totalSteps currentActions[0].{app,action}
	get "$M/apps//shop/web?embed=app.taskStats&embed=app.readiness" .app cmd version \
		versionInfo.last{Scaling,ConfigChange}At taskStats.totalSummary.stats.counts.running \
		tasks[0].{id,appId,host,ports,slaveId,stagedAt,startedAt,version}
	agent=$(value .app.tasks[0].slaveId) task=$(value .app.tasks[0].id)
	get $M/apps//shop/web/versions . versions[0]
	get "$M/apps//shop/web/versions/$(value .versions[0])" . id cmd version
	get /pkgpanda/active.buildinfo.full.json . marathon
	jsonp "$mesos/version" . version
	jsonp "/slave/$agent/state" ".frameworks[].executors[] | select(.id == \"$task\")" directory
'

test_case 'dcos-ui reads the cluster, its services and jobs' '
	CURL_FLAGS="-H Accept:application/json"
	get /dcos-metadata/ui-config.json . uiConfiguration.plugins clusterConfiguration.id
	get /dcos-metadata/dcos-version.json . version
	get /metadata . PUBLIC_IPV4 CLUSTER_ID
	get /navstar/lashup/key . zbase32_public_key
	get /dcos-ui-update-service/api/v1/version/ . default packageVersion
	get /mesos/master/state-summary . cluster frameworks[0].{id,name,used_resources,slave_ids} \
		slaves[0].{id,hostname,active,resources.cpus,used_resources.cpus,framework_ids,TASK_RUNNING}
	call GET_MASTER master_info.{hostname,port,version} elected_time
	call GET_VERSION version_info.version
	call GET_FLAGS flags
	get /mesos/roles . roles[0].name
	get /mesos/overlay-master/state . network.overlays[0].{name,subnet}
	get /net/v1/nodes .[0] private_ip public_ips
	get /system/health/v1/units .units[0] id name health
	get /system/health/v1/nodes .nodes[0] host_ip role health
	get /acs/api/v1/users . array
	embed=$(printf "embed=group.%s&" groups apps pods apps.{counts,tasks,taskStats,lastTaskFailure})
	get "$M/groups?$embed" . pods apps[0].lastTaskFailure groups[0].apps[0].{taskStats,tasksRunning}
	json ".groups[0].apps[0].tasks[0].id | startswith(\"shop_web.instance\")"
	get "/service/metronome/v1/jobs?embed=activeRuns&embed=schedules&embed=historySummary" .[0] \
		id run.cmd schedules historySummary.{success,failure}Count
	get "/service/metronome/v1/jobs/job?embed=history" .history {successful,failed}FinishedRuns
'

test_case 'dcos-ui gets a count of unused offers whenever it gets a list of them' '
	get "$M/queue?embed=lastUnusedOffers" .queue[0] since \
		lastUnusedOffers[0].{reason,timestamp,offer.hostname,offer.resources,offer.attributes}
	json ".queue[0] | .processedOffersSummary.unusedOffersCount >= (.lastUnusedOffers | length)"
'

test_case 'their changes work with two slashes in the path and a body that is no object' '
	expect 200 PUT "$M/apps//shop/web?force=true" "{\"mem\": 33, \"acceptedResourceRoles\": [\"*\"]}"
	expect 200 POST "$M/apps//shop/web/restart?force=true" true
	expect 204 DELETE $M/queue//crash/delay
	expect 201 POST $M/groups "{\"id\": \"team\", \"enforceRole\": true}"
	expect 200 PATCH $M/groups/team "{\"enforceRole\": false}"
	expect 200 DELETE $M/groups/%2Fteam
	expect 200 DELETE "$M/apps//shop/web?force=true"
'

test_case 'dcos-ui edits a job, and reads from the error that it has to stop its runs' '
	J=/service/metronome/v1/jobs/job
	schedule="\"id\": \"night\", \"cron\": \"0 3 * * *\""
	expect 200 PUT "$J?_ts=1" "{\"id\": \"job\",
		\"run\": {\"cmd\": \"sleep 1000\", \"cpus\": 0.1, \"mem\": 32, \"disk\": 0, \"gpus\": 0}}"
	expect 201 POST $J/schedules "{$schedule}"
	expect 200 PUT $J/schedules/night "{$schedule, \"nextRunAt\": \"$(value .nextRunAt)\"}"
	expect 201 POST "$J/runs?embed=activeRuns" "{}"
	expect 409 DELETE "$J?stopCurrentJobRuns=false"
	json ".message | contains(\"stopCurrentJobRuns=true\")"
	expect 200 DELETE "$J?stopCurrentJobRuns=true"
'

test_case 'dcos-ui drains a node and reads its state from the summary' '
	drained() {
		get /mesos/master/state-summary . && json "any(.slaves[]; .deactivated and
			.drain_info.state == \"DRAINED\" and .drain_info.config.max_grace_period.nanoseconds == 45e9)"
	}
	get /mesos/master/state-summary .
	agent=$(value ".slaves[] | select(.attributes.public_ip) | .id")
	expect 200 POST /mesos/api/v1 "{\"type\": \"DRAIN_AGENT\", \"drain_agent\":
		{\"agent_id\": {\"value\": \"$agent\"}, \"max_grace_period\": {\"seconds\": 45}}}"
	eventually 10 drained
'
