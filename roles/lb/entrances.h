/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Where a task with the reach `published` gets when it asks a node for a published port. It is never
 * let through to that node's port, which another program may have. It is led to a socket that this
 * node's proxy holds or, if only other nodes serve the port, to an instance.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

/* In host byte order. It has no padding, so it compares as bytes. */
struct entrance {
	uint32_t asked4; /* 0: any address of any node */
	uint32_t to4;
	uint16_t asked_port, to_port;
	uint16_t udp;
	uint16_t to_container;
};

struct entrances {
	struct entrance *rows;
	size_t count, cap;
};
