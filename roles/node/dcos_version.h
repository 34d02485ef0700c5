/* SPDX-License-Identifier: Apache-2.0 */
/* The version of DC/OS that this program reports to clients. */
#pragma once

#include "net/http/http.h"

void dcos_version_write(struct buf *out);
/* Serve dcos-version.json, from which clients infer the cluster's features. */
void dcos_version_get(struct http_req *r);
