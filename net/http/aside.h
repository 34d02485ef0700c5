/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Answers a request in a fork of this process, so that a long answer keeps no other client waiting.
 * The handler sees all memory as it was at the fork, and whatever it changes is lost. It must reply
 * at once, and use no descriptor and no other thread. A few forks run at a time; other requests wait.
 */
#pragma once

#include "net/http/http.h"

/*
 * Call it from the handler of r's route, before that sets a header. Returns false in the process
 * that is to answer: the child, after `prepare` has run there, or this one if it cannot fork.
 * Otherwise the handler must return. If the request has had to wait, the handler is called again.
 */
bool aside_takes(struct http_req *r, void (*prepare)(void));
