/* SPDX-License-Identifier: Apache-2.0 */
/* Pressure stall information (PSI): how long a container waited for CPU, memory and I/O. */
#pragma once

#include "roles/runtime/container/cgroup.h"

struct pressure { double cpu_secs, memory_secs, io_secs; };     /* negative: unavailable (needs cgroup v2) */

void pressure_read(const struct cgroup_host *h, const char *cgroup, struct pressure *out);
