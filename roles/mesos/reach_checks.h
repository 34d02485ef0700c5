/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Marathon's HTTP, HTTPS and TCP checks test that clients can reach a task, so they must not fall
 * back to loopback as Mesos' checks do. This label of TaskInfo.discovery marks them: a decimal number
 * with one bit per health check. Agents that do not know the label ignore it.
 */
#pragma once

#define REACH_CHECKS_LABEL "reach-checks"

/* Ends the cause of such a check that failed although the port is open on loopback. */
#define REACH_LOOPBACK_ONLY                                                                        \
	"is open only on 127.0.0.1 (loopback); make the program listen on 0.0.0.0"
