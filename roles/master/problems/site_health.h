/* SPDX-License-Identifier: Apache-2.0 */
/* What a site's visitors got, from the reports of its edges. Pure. */
#pragma once

#include "net/base/base.h"

/* Bad reports in a row. A report is bad if most of its requests have failed. */
struct bad_spell {
	int64_t first_us, last_us;
	double failures;
};

struct site_health {
	struct bad_spell burst; /* without a pause, whatever other edges say meanwhile */
	struct bad_spell quiet; /* without a good report, however few visitors come */
};

enum visit_view {
	VISITS_CERTAIN,  /* without what may be scanners and long polls (roles/edge/outcomes.c) */
	VISITS_ANSWERED, /* with all errors */
	VISITS_ALL,      /* also with all that got no answer */
	VISIT_VIEWS
};

/* All zero at first. */
struct site_visits {
	struct site_health of[VISIT_VIEWS];
	int64_t trouble_us; /* of the last report with any error, or with a request without an answer */
};

/* `doubtful` are among the errors, and those among the answers. */
struct visit_report {
	double answers, errors, doubtful, unanswered;
	double pages, failed_pages; /* among the answers; none is doubtful */
};

void site_visits_note(struct site_visits *v, struct visit_report r, int64_t now_us);
/* Whether visitors have mostly failed for about a minute, and also after mended_us unless that is 0. */
bool site_health_fails(const struct site_health *h, int64_t mended_us, int64_t now_us);
