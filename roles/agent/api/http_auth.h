/* SPDX-License-Identifier: Apache-2.0 */
/*
 * HTTP basic authentication (RFC 7617) of the agent's endpoints, with the principals of
 * --http-credentials. As in Mesos there are two realms, each with a flag.
 */
#pragma once

#include "roles/agent/agent.h"

/* Reads --http-credentials. E_USAGE if a realm needs it and it is not given. */
int agent_auth_read(struct agent *a, struct err *e);
void agent_auth_free(struct agent *a);
/* The principal that r has proved to be, or NULL. */
const char *agent_auth_principal(void *agent, struct http_req *r);
/* Guard for struct http_routes: refuses a request without a principal if its realm needs one. */
const struct route *agent_auth_guard(void *agent, struct http_req *r);
