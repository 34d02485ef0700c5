// SPDX-License-Identifier: Apache-2.0
// A scheduler made with the package mesos-framework, as its users write them:
//
//	node mesos-framework.js MASTER PORT [FRAMEWORK-ID TASK-ID AGENT-ID]
//
// Without ids it runs one task that sleeps. With them it is that scheduler's successor: it asks for the task, and kills it when it
// has heard that it runs. Prints "EVENT DETAIL..." a line; a line "teardown" on its standard input ends the framework.
"use strict";
const { Scheduler, Mesos } = require("mesos-framework");
const mesos = Mesos.getMesos();
const [master, port, frameworkId, taskId, agentId] = process.argv.slice(2);
const say = (...words) => console.log(words.join(" "));

const sleep = {
	priority: 1, instances: 1, resources: { cpus: 0.1, mem: 32, ports: 1, disk: 0 },
	commandInfo: new mesos.CommandInfo(null, null, true, "exec sleep 100000", null, null),
};
const scheduler = new Scheduler({
	masterUrl: master, port, frameworkName: "node", tasks: frameworkId ? {} : { sleep },
	exponentialBackoffMinimum: 0.2, logging: { level: "error" },
});

// The package takes one record for each "data", while Node.js 26 joins the chunks that arrive together.
const separateRecords = (answer) => {
	const emit = answer.emit.bind(answer);
	answer.emit = (event, ...values) => event === "data"
		? values[0].split(/(?<=\})(?=\d+\n)/).every((record) => emit(event, record))
		: emit(event, ...values);
};

// The package waits for the answer's "end", which newer releases of Node.js do not give when the master dies.
const subscribe = () => {
	scheduler.generateRequestTemplate();
	scheduler.subscribe();
	scheduler.httpRequest.prependOnceListener("response", separateRecords);
	scheduler.httpRequest.once("close", () => setTimeout(subscribe, 200));
};
scheduler.on("ready", () => {
	scheduler.frameworkId = frameworkId || null;
	subscribe();
});
scheduler.on("subscribed", (event) => {
	say("subscribed", event.frameworkId);
	if (taskId)
		scheduler.reconcile(taskId, agentId);
});
scheduler.on("update", ({ status }) => {
	say("update", status.task_id.value, status.state, status.agent_id.value, status.reason || "-");
	if (taskId && status.state === "TASK_RUNNING")
		scheduler.kill(taskId, agentId);
});
scheduler.on("error", (error) => say("error", (error.message || error).split("\n")[0]));
process.stdin.on("data", () => scheduler.teardown());
scheduler.on("sent_teardown", () => process.exit(0));
