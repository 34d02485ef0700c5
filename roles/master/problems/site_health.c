/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/problems/site_health.h"

#define FAILURES_MIN 5
#define REPORT_US    (12 * SEC)    /* edges report every 10 s */
#define LASTING_US   (35 * SEC)    /* five reports */
#define SILENCE_US   (30 * MINUTE) /* a site without visitors has not recovered */

static void prolong(struct bad_spell *s, double failures, int64_t pause_us, int64_t now_us)
{
	if (s->failures == 0 || now_us - s->last_us > pause_us)
		*s = (struct bad_spell){ .first_us = now_us };
	s->failures += failures;
	s->last_us = now_us;
}

static void note(struct site_health *h, double requests, double failures, int64_t now_us)
{
	if (2 * failures > requests) {
		prolong(&h->burst, failures, 2 * REPORT_US, now_us);
		prolong(&h->quiet, failures, SILENCE_US, now_us);
	} else if (requests > 0) {
		h->quiet.failures = 0;
	}
}

void site_visits_note(struct site_visits *v, struct visit_report r, int64_t now_us)
{
	if (r.errors + r.unanswered > 0)
		v->trouble_us = now_us;
	if (2 * r.failed_pages > r.pages)
		r = (struct visit_report){ .answers = r.pages, .errors = r.failed_pages };
	note(&v->of[VISITS_CERTAIN], r.answers - r.doubtful, r.errors - r.doubtful, now_us);
	note(&v->of[VISITS_ANSWERED], r.answers, r.errors, now_us);
	note(&v->of[VISITS_ALL], r.answers + r.unanswered, r.errors + r.unanswered, now_us);
}

static bool lasts(const struct bad_spell *s, int64_t pause_us, int64_t now_us)
{
	return s->failures >= FAILURES_MIN && s->last_us - s->first_us >= LASTING_US &&
	       now_us - s->last_us <= pause_us;
}

bool site_health_fails(const struct site_health *h, int64_t mended_us, int64_t now_us)
{
	if (mended_us != 0 && h->burst.last_us <= mended_us + REPORT_US)
		return false;
	return lasts(&h->burst, 2 * REPORT_US, now_us) || lasts(&h->quiet, SILENCE_US, now_us);
}
