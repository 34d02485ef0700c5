/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One non-blocking probe of a task: an HTTP request, a TCP connection or a command in its
 * container. Runs in supervisors, where the first HTTPS probe allocates a TLS client.
 */
#pragma once

#include "net/loop/loop.h"
#include "proto/container.pb.h"
#include "roles/runtime/container/container.h"

#define PROBE_WHY_BYTES 256

struct probe_result {
	bool ok;                         /* 2xx or 3xx; connected; exit status 0 */
	bool answered;                   /* code is valid */
	int code;                        /* HTTP status, exit status */
	char why[PROBE_WHY_BYTES];       /* set unless ok */
};

struct probe;
/*
 * Starts a probe, which fails after what->timeout_us. what and place are borrowed until it ends.
 * done(arg, result) runs once, asynchronously, after the probe is freed.
 */
struct probe *probe_start(struct loop *l, const dcos_ContainerCheck *what, const struct container_place *place,
			  void (*done)(void *arg, const struct probe_result *r), void *arg);
void probe_cancel(struct probe *p);      /* NULL ok; kills a running command */

#define PROBE_PORT_LOOK_US (20 * MSEC)
/* Returns the first of the check's awaited_ports that listens, or 0. */
uint16_t probe_open_port(const dcos_ContainerCheck *what, const struct container_place *place);
/* Whether the check has awaited_ports, and none of them listens. */
bool probe_awaits_port(const dcos_ContainerCheck *what, const struct container_place *place);
