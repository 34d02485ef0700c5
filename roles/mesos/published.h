/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Published ports: every node's lb listens on them and forwards to the app's tasks. Marathon passes
 * them to the nodes in a label of the task's port. Pure.
 */
#pragma once

#include "net/base/str.h"
#include "proto/mesos.pb.h"

#define PUBLISHED_LABEL       "dcos-published" /* "8000,127.0.0.1:8001" */
/* A label that users write: those of the published ports that only the task's own node serves. */
#define PUBLISHED_LOCAL_LABEL "PUBLISH_LOCAL" /* "8000,8001" */

struct published_port {
	uint32_t ip4; /* host byte order; 0: all addresses */
	uint16_t port;
	bool udp;
};

/* Reads "PORT" or "ADDRESS:PORT" into ip4 and port. */
bool published_parse(struct str text, struct published_port *out);
/* Reads "8080/tcp" or "53/udp". */
bool published_parse_number(struct str text, struct published_port *out);
bool published_overlap(const struct published_port *a, const struct published_port *b);
/* The value of that label among a port's, or NULL. */
const char *published_label(const mesos_v1_Label *labels, size_t count);
