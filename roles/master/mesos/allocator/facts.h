/* SPDX-License-Identifier: Apache-2.0 */
/* Read access to the allocator's private state, for code that saves it. */
#pragma once

#include "roles/master/mesos/allocator/allocator.h"

bool allocator_agent_offered(const struct allocator *a, uint32_t agent);         /* active, and listed */
bool allocator_agent_is_remote(const struct allocator *a, uint32_t agent);
bool allocator_framework_is_active(const struct allocator *a, uint32_t fw);
/* Visits each active refusal. r is valid until fn returns. */
typedef void allocator_refusal_fn(void *arg, uint32_t fw, const char *role, uint32_t agent,
				  const struct resource_set *r, int64_t for_us);
void allocator_refusal_each(const struct allocator *a, int64_t now_us, allocator_refusal_fn *fn, void *arg);
