/* SPDX-License-Identifier: Apache-2.0 */
/* The labels that mark the tasks of a service made with the DC/OS SDK (dcos-commons). */
#pragma once

#define SDK_SCHEDULER_LABEL "DCOS_COMMONS_API_VERSION"   /* on the scheduler's app */
#define SDK_TASK_LABEL "target_configuration"            /* on each task that it launches */
