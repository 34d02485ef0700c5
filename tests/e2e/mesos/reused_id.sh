#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A scheduler may use a task's id again as soon as it has acknowledged the task's end.
. tests/lib/e2e.sh

e2e_cluster=1
start_cluster --agents 1 --public-agents 0 >/dev/null

test_a_launch_that_arrives_with_the_acknowledgement_runs() {
	local agent
	agent=$(dcos-node status --state-dir "$WORK/state" | awk '$1 == "a1" && $2 == "agent" { print $4 }')
	PYTHONPATH=tests/lib python3 -B - <<-END
		import mesos, os, signal
		f = mesos.Framework(mesos.Master("192.168.65.90:5050"), "reuse")
		f.run("same", "sleep 1000")
		f.acknowledges = False
		f.call("KILL", task_id={"value": "same"})
		end = f.update("same", "TASK_KILLED")
		f.acknowledges = True
		offer = f.offer()
		os.kill($agent, signal.SIGSTOP)
		try:
		    f.acknowledge(end)
		    f.launch(offer, mesos.task(offer, "same", "true"))
		    f.offer()
		finally:
		    os.kill($agent, signal.SIGCONT)
		f.update("same", "TASK_FINISHED")
		f.end()
	END
}

run_tests
