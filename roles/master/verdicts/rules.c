/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/verdicts/rules.h"

#define CONFIRM_US   (10 * SEC) /* from the first bad probe's start to the deciding one's */
#define SILENT_US    (20 * SEC) /* longer than one probe waits */
#define CHECKED_US   MINUTE /* for 502 to 504 after a health check, which may ask only the proxy */
#define UNPACKING_US MINUTE /* servers of applications answer 404 until those are loaded */

#define EVIDENCE_ROW(name, word, state, passes) { word, SERVICE_##state, passes },
static const struct {
	const char *name;
	enum service_state state;
	bool passes;
} evidences[] = { EVIDENCE_TABLE(EVIDENCE_ROW) };

/* ---- one site ---- */

/* A proxy inside the container answers 502 or 504 until its program listens. */
static bool is_silence(int status)
{
	return status == 0 || (status >= 502 && status <= 504);
}

/* A new version may put its front page behind a login, and may limit the probe's rate. */
static bool is_deliberate(int status)
{
	return status == 401 || status == 429;
}

enum site_grade verdict_grade(const struct site_facts *s)
{
	const struct site_answer *a = &s->answer;
	const bool is_exacting = s->site->is_named || s->site->is_tried;
	const bool must_answer = s->usual != 0 || is_exacting || s->site->text;
	if (is_silence(a->status))
		return must_answer ? GRADE_SILENT : GRADE_INCOMPARABLE;
	if (a->lacks_text)
		return GRADE_WRONG;
	if (s->site->is_guessed && (a->status < 500 || a->status == 501))
		return GRADE_GOOD; /* the probe does not know which requests its visitors send */
	if (a->status >= 500)
		return must_answer && s->usual < 500 ? GRADE_WRONG : GRADE_INCOMPARABLE;
	if (a->loops)
		return s->usual / 100 == 2 ? GRADE_WRONG : GRADE_INCOMPARABLE;
	const bool was_open = s->usual != 0 && s->usual < 400;
	if (a->status == 404 && s->site->is_named && !was_open)
		return GRADE_INCOMPARABLE;
	return a->status >= 400 && was_open && (is_exacting || !is_deliberate(a->status))
		       ? GRADE_WRONG
		       : GRADE_GOOD;
}

bool verdict_is_site(const struct site_facts *s)
{
	return !s->site->is_guessed || s->usual != 0 ||
	       (s->answer.status != 0 && s->answer.status != 400);
}

void verdict_note_answer(struct site_facts *s, const struct site_answer *a, int64_t began_us,
			 int64_t now_us)
{
	const bool was_good = verdict_grade(s) == GRADE_GOOD;
	const bool has_started = s->starts_by_us != 0 && !is_silence(a->status);
	s->answer = *a;
	if (s->asked_us == 0 || has_started || was_good != (verdict_grade(s) == GRADE_GOOD))
		s->since_us = began_us;
	if (has_started)
		s->starts_by_us = 0;
	s->began_us = began_us;
	s->asked_us = now_us;
}

int verdict_learn(const struct site_facts *s)
{
	const enum site_grade grade = verdict_grade(s);
	if (is_silence(s->answer.status))
		return s->usual;
	if (s->site->is_guessed && s->answer.status == 400)
		return 0;
	return grade == GRADE_GOOD || (grade == GRADE_INCOMPARABLE && s->usual == 0)
		       ? s->answer.status
		       : s->usual;
}

static enum service_evidence judge_site(const struct verdict_facts *f, const struct site_facts *s)
{
	const bool is_other_protocol =
		s->site->has_tls && s->usual == 0 && s->asked_us != 0 && s->answer.status == 0;
	if (s->site->is_foreign || is_other_protocol)
		return f->has_own_check ? EVIDENCE_RUNS : EVIDENCE_FOREIGN;
	if (s->asked_us == 0)
		return EVIDENCE_UNASKED;
	const enum site_grade grade = verdict_grade(s);
	const int64_t watch_end_us = f->now_us - f->steady_us + f->watched_us;
	const bool is_stale =
		f->watched_us > 0 && s->asked_us < watch_end_us && watch_end_us <= f->now_us;
	if (grade == GRADE_GOOD)
		return is_stale ? EVIDENCE_UNASKED : EVIDENCE_ANSWERS;
	if (grade == GRADE_INCOMPARABLE)
		return EVIDENCE_INCOMPARABLE;
	const bool is_up = f->has_own_check && s->answer.status != 0 && s->checked_us != 0 &&
			   s->asked_us - s->checked_us > CHECKED_US;
	if (s->asked_us < s->starts_by_us && !is_up)
		return EVIDENCE_STARTING;
	if (grade == GRADE_SILENT && s->usual == 0 && s->site->is_tried)
		return EVIDENCE_INCOMPARABLE;
	const bool may_unpack =
		(s->site->is_tried || !s->site->is_named) && s->answer.status == 404;
	return s->began_us - MAX(s->since_us, s->checked_us) <
			       (may_unpack ? UNPACKING_US : CONFIRM_US)
		       ? EVIDENCE_DOUBTFUL
		       : EVIDENCE_PROBE;
}

/* ---- the service ---- */

static enum service_evidence judge_instances(const struct verdict_facts *f)
{
	const struct app_condition *c = &f->instances;
	const bool has_problem = problem_of_app(c) != PROBLEM_NONE;
	if (c->wanted == 0)
		return EVIDENCE_IDLE;
	if (has_problem && (c->fails || c->relapses))
		return EVIDENCE_CRASHES;
	if (c->ready < c->wanted)
		return has_problem ? EVIDENCE_MISSING : EVIDENCE_STARTING;
	return f->steady_us < f->watched_us ? EVIDENCE_YOUNG : EVIDENCE_RUNS;
}

/*
 * Where the probe knows a last working state, it decides about the failures that may be those of
 * scanners and long polls. A site that has begun to answer well since its last visitor has recovered.
 */
static bool visitors_fail(const struct verdict_facts *f)
{
	const struct site_facts *s = f->site_count > 0 ? &f->sites[0] : NULL;
	const bool was_asked = s && s->asked_us != 0;
	const bool has_lasted = was_asked && s->asked_us - s->since_us > SILENT_US;
	const bool knows_usual = s ? s->usual != 0 : f->has_worked;
	enum visit_view view = VISITS_ANSWERED;
	if (has_lasted && s->answer.status == 0)
		view = VISITS_ALL;
	else if (knows_usual && !(has_lasted && verdict_grade(s) > GRADE_INCOMPARABLE))
		view = VISITS_CERTAIN;
	const int64_t mended_us = was_asked && verdict_grade(s) == GRADE_GOOD ? s->since_us : 0;
	return site_health_fails(&f->visits->of[view], mended_us, f->now_us);
}

struct service_verdict verdict_of(const struct verdict_facts *f)
{
	struct service_verdict v = { .evidence = judge_instances(f) };
	for (size_t i = 0; i < f->site_count && f->instances.wanted > 0; i++) {
		const enum service_evidence evidence = judge_site(f, &f->sites[i]);
		if (evidence > v.evidence)
			v = (struct service_verdict){ .evidence = evidence, .site = &f->sites[i] };
	}
	if (f->visits && visitors_fail(f))
		v = (struct service_verdict){ .evidence = EVIDENCE_VISITORS };
	v.state = evidences[v.evidence].state;
	v.is_pending = evidences[v.evidence].passes;
	assert(v.state != SERVICE_WORKING || f->instances.ready >= f->instances.wanted);
	return v;
}

/* ---- words ---- */

const char *verdict_state_name(enum service_state state)
{
	static const char *const names[] = { "working", "unknown", "failing" };
	return names[state];
}

const char *verdict_evidence_name(enum service_evidence evidence)
{
	return evidences[evidence].name;
}

const char *verdict_say_answer(struct arena *a, const struct site_facts *s)
{
	const struct site_answer *got = &s->answer;
	const bool has_moved = !cstr_starts(sites_path(s->site->url), got->path);
	const char *flaw = got->loops                             ? " in a loop of redirects"
			   : got->lacks_text && got->status < 400 ? " without the expected text"
								  : "";
	return arena_printf(a, "%s%s%s%s",
			    got->status != 0 ? arena_printf(a, "%d", got->status) : "nothing",
			    has_moved ? " at " : "", has_moved ? got->path : "", flaw);
}

static const char *say_site(struct arena *a, struct service_verdict v)
{
	const char *name = sites_name(v.site->site->url);
	if (v.evidence == EVIDENCE_UNASKED)
		return arena_printf(a, "%s has not answered yet", name);
	if (v.evidence == EVIDENCE_FOREIGN)
		return arena_printf(a, "%s cannot be asked in HTTP/1, and has no health check",
				    name);
	const char *text = v.site->answer.status == 0 ? arena_printf(a, "%s does not answer", name)
						      : arena_printf(a, "%s answers %s", name,
								     verdict_say_answer(a, v.site));
	if (v.evidence == EVIDENCE_INCOMPARABLE)
		return arena_printf(a, "%s, and was never seen to do better", text);
	return v.evidence == EVIDENCE_STARTING ? arena_printf(a, "%s, and may be starting", text)
					       : text;
}

const char *verdict_say(struct arena *a, const struct verdict_facts *f, struct service_verdict v)
{
	if (v.site)
		return say_site(a, v);
	switch (v.evidence) {
	case EVIDENCE_IDLE:
		return "the service has finished, is stopped, or waits for its schedule";
	case EVIDENCE_YOUNG:
		return arena_printf(a, "the service has run for %lld of %lld s without a crash",
				    (long long)(f->steady_us / SEC),
				    (long long)(f->watched_us / SEC));
	case EVIDENCE_CRASHES:
		return f->instances.out_of_memory ? "the service runs out of memory"
						  : "the service keeps crashing";
	case EVIDENCE_VISITORS:
		return "most of its requests at an edge end with a status of 500 or more, "
		       "or get no answer";
	default:
		if (f->instances.wanted == 1)
			return f->instances.ready > 0 ? "its container is ready"
						      : "its container is not ready";
		return arena_printf(a, "%lld of %lld containers are ready",
				    (long long)f->instances.ready, (long long)f->instances.wanted);
	}
}
