/* SPDX-License-Identifier: Apache-2.0 */
/* The leader's verdicts on a project's services, as dist/docs/verdicts.md describes them. */
#pragma once

#include "net/dom.h"
#include "roles/cli/cli.h"

struct verdicts_wait {
	const char *project; /* its id */
	int64_t steady_us;   /* for how long each service must have run without a crash */
	int64_t began_us;    /* of the loop: earlier crashes do not count; 0: all do */
	int64_t mend_us;    /* for how long instances may be missing or crash, as after a restore */
	int64_t support_us; /* for how long a site may fail while other services may be starting */
	int64_t gateway_us; /* the same for 502 to 504, from a proxy before such a service */
	int64_t timeout_us; /* after that, verdicts may still be pending */
	bool awaits_starts; /* no failure counts while a container of a missing service starts */
};

/*
 * Has the sites probed, and waits until no verdict is pending or a service fails. *out maps services
 * to the rows of the API, in the arena.
 */
int verdicts_await(struct cli *c, const struct verdicts_wait *w, struct arena *a, struct dom **out,
		   struct err *e);
bool verdicts_row_is(const struct dom *row, const char *verdict);
/* Names the project's services that fail after a restore, and then sets the exit code. */
void verdicts_check_restored(struct cli *c, const char *project);
/* `dcos compose probe` without an argument. */
int verdicts_print(struct cli *c, const char *project, struct err *e);
