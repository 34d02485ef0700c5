#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Spark runs the streaming job of its guide on workers on two nodes.
# alone: six Java machines
. tests/lib/e2e.sh
. tests/services/lib.sh
e2e_cluster=1

from_guide() { sed -n "/^\`\`\`$1\$/,/^\`\`\`\$/{//!p}" dist/docs/packages-streams.md; } # LANGUAGE
master_says() { dcos task exec /shop/spark wget -qO- http://127.0.0.1:8080/json/ | jq -e "$1"; }
batches() { dcos task log --lines 100000 shop/job | grep '^batch '; } # batch FIRST LAST WORKER...
workers() { dcos marathon task list --json /shop/workers | jq -r "$1"; }
runs_on_both_workers() { batches | grep " $(workers 'map(.ipAddresses[0].ipAddress) | sort | select(length == 2) | join(" ")')\$"; }

test_a_streaming_job_runs_on_two_nodes() {
	start_with_images 2
	install_as spark spark
	install_as workers spark-worker
	[ "$(workers 'map(.host) | unique | length')" = 2 ]
	mkdir "$WORK/shop"
	from_guide yaml >"$WORK/shop/compose.yaml"
	from_guide python >"$WORK/shop/job.py"
	dcos compose -f "$WORK/shop/compose.yaml" up -d
	eventually 100 runs_on_both_workers
}

test_it_resumes_without_a_gap_after_a_worker_is_killed() {
	local before
	before=$(workers '.[0].id')
	dcos task exec "$before" killall -KILL java || true # the session ends with the container
	is_replaced() { [ "$(workers "all(.id != \"$before\")")" = true ]; }
	eventually 20 is_replaced
	eventually 100 runs_on_both_workers
	batches | awk '{ print } $2 != expected + 0 { exit 1 } { expected = $3 + 1 }'
}

test_a_worker_with_another_password_is_refused() {
	dcos task exec /shop/spark bash -c 'grep -m1 "Mismatched response" <(_SPARK_AUTH_SECRET=wrong SPARK_WORKER_OPTS=-Dspark.authenticate=true \
		timeout 200 /opt/spark/bin/spark-class org.apache.spark.deploy.worker.Worker -d /tmp/wrong spark://spark:7077 2>&1)'
}

test_a_master_from_a_backup_knows_the_job_and_its_workers() {
	local job
	job=$(master_says '.activeapps[0].id')
	dcos backup create
	dcos task exec /shop/spark rm -r /data/recovery
	dcos backup restore --yes /shop/spark
	eventually 60 master_says ".status == \"ALIVE\" and .aliveworkers == 2 and .activeapps[0].id == $job"
}

test_a_job_from_a_backup_goes_on_at_its_checkpoint() {
	local last
	last=$(batches | awk 'END { print $2 }')
	dcos backup restore --yes /shop/checkpoints
	repeats() { batches | awk -v last="$last" 'NR == 1 { ok = $2 > 0 && $2 <= last } END { exit !ok }'; }
	eventually 100 repeats
}

run_tests
