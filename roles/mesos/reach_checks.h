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

/* In the cause of a TCP check, before the only port that the container has opened. */
#define REACH_ONLY_PORT   "the program listens only on port "
/* Ends the cause of a TCP check if the container's only open port is another one, and speaks HTTP. */
#define REACH_OTHER_PORT  "and answers HTTP there; name that port in `expose`"
/* Of an app: nothing has declared its site's port, so that cause ends its deployment. */
#define REACH_GUESS_LABEL "DCOS_COMPOSE_GUESSED_PORT"
