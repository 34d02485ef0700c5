/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Marathon's HTTP, HTTPS and TCP checks test that clients can reach a task, so they must not fall
 * back to loopback as Mesos' checks do. This label of TaskInfo.discovery marks them: a decimal number
 * with one bit per health check. Agents that do not know the label ignore it.
 */
#pragma once

#define REACH_CHECKS_LABEL "reach-checks"
