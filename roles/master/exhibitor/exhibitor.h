/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Exhibitor's API, on port 8181 of every master and below /exhibitor/ of Admin Router. It serves
 * DC/OS' own programs, framework janitors and operators from the replicated state. There is no
 * ZooKeeper process to start, stop or configure.
 */
#pragma once

#include "net/http/http.h"
#include "roles/master/master.h"

struct exhibitor;

struct exhibitor *exhibitor_new(struct master *m);   /* after zookeeper_new */
void exhibitor_free(struct exhibitor *ex);           /* NULL ok; after the servers */
void exhibitor_routes_add(struct http_routes *rs, struct exhibitor *ex);
/* For the log role's scrape, on the Mesos port. --authenticate-http-readonly applies. */
void exhibitor_metrics_routes_add(struct http_routes *rs, struct exhibitor *ex);
extern const struct route exhibitor_routes[], exhibitor_metrics_routes[];    /* added by these two */
