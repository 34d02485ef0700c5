/* SPDX-License-Identifier: Apache-2.0 */
/* For commands that clean up after a stopped agent; see roles/agent/copier/pool.h. */
#pragma once

/* Unmounts the pools of protected volumes. The next agent mounts them again. */
void pool_mounts_end(const char *work_dir);
