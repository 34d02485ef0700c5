/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Tells the leader about problems that only this node can see. A report is repeated while its
 * problems last, and the leader forgets them soon after; a healthy node sends nothing.
 */
#pragma once

#include "net/json.h"
#include "roles/node/node.h"

#define PROBLEM_REPORT_PATH "/dcos/v1/node-problems"
#define PROBLEM_REPORT_US   (10 * SEC)

/* In its owner's storage. */
struct problem_report {
	struct node *node;                      /* borrowed */
	void (*find)(struct problem_report *r); /* calls problem_report_add */
	struct loop_timer timer;
	struct http_call *call;
	struct jw writer;
	size_t count;
};

void problem_report_start(struct problem_report *r, struct node *n,
			  void (*find)(struct problem_report *r));
void problem_report_stop(struct problem_report *r); /* also of a zeroed one */
/* code: of roles/master/problems/rules.h */
void problem_report_add(struct problem_report *r, const char *code, const char *object,
			const char *cause);
/* A `find` that reports the unsafe values of roles/node/kept_flags.h. */
void problem_report_unsafe_flags(struct problem_report *r);
