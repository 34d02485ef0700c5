/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Calls to the key-value service from within the master: its HTTP and RPC handlers and other parts.
 */
#pragma once

#include "net/http/http.h"
#include "net/rpc.h"
#include "proto/keyval.pb.h"
#include "store/state.h"

struct keyval;

/* One call in progress. The request is decoded into `arena` and answered through done. */
struct call {
	struct list link;
	struct keyval *kv;
	struct arena arena;              /* its memory is reused with the call */
	keyval_Call in;                  /* filled by the caller, in the arena */
	struct propose propose;
	struct store_fresh fresh;
	struct rpc_call forward;
	/* a: valid if e->code is 0; c is freed afterwards */
	void (*done)(struct call *c, const keyval_Answer *a, const struct err *e);
	void *user;                      /* the caller's */
};
struct call *call_new(struct keyval *kv);
/*
 * Makes the call a change, and adds an operation with copies of key and value (p NULL: none). The
 * result is valid until the next one is added.
 */
keyval_Op *call_add_op(struct call *c, keyval_OpKind kind, const char *key, struct str value);
/* Runs the call. done may be called before this returns. */
void call_start(struct call *c);
void call_cancel(struct call *c);        /* NULL ok; done is not called, but a proposed change may still apply */

/*
 * Creates a call for r that is cancelled if the client disconnects. done must first get r back with
 * call_request.
 */
struct call *call_new_for(struct keyval *kv, struct http_req *r, void (*done)(struct call *c, const keyval_Answer *a, const struct err *e));
struct http_req *call_request(struct call *c);
