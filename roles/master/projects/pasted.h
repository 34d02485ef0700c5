/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the lines of NAME=VALUE that a client has no parser for, as `dcos` reads such a file. */
#pragma once

#include "net/http/http.h"

/*
 * The body is the text. With ?literal=true nothing is interpolated, as for --restic-env. With
 * ?previews=true the variables of a preview's address stay as they are.
 */
void pasted_reply(struct http_req *r);
