/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Log rotation limits of a task, from the agent's flags and the task's environment (as in Mesos'
 * logrotate logger). Pure.
 */
#pragma once

#include "net/base/arena.h"
#include "net/base/err.h"
#include "proto/container.pb.h"

/*
 * Fills log_stdout and log_stderr of *out, whose env must be complete. bytes and files are the
 * defaults, which the task can override with
 *   CONTAINER_LOGGER_MAX_STDOUT_SIZE=10MB                       (and …_STDERR_…)
 *   CONTAINER_LOGGER_LOGROTATE_MAX_STDOUT_SIZE=10MB             the same, as DC/OS 1.13 names it
 *   CONTAINER_LOGGER_LOGROTATE_STDOUT_OPTIONS="rotate 5"        other logrotate options are ignored
 * E_INVALID if a value cannot be parsed.
 */
int log_rules_build(struct arena *a, int64_t bytes, int64_t files, dcos_ContainerSpec *out, struct err *e);
