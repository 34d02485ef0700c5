/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Whether a service works. Pure. Releases, trials, proofs, problems and the history all ask
 * verdict_of, and differ only in the facts that they give. A release gives no visits, for example,
 * so strangers cannot roll it back.
 */
#pragma once

#include "roles/master/problems/rules.h"
#include "roles/master/problems/site_health.h"
#include "roles/master/verdicts/sites.h"

/* The end of one probe, after its redirects. */
struct site_answer {
	int status; /* 0: none came */
	bool lacks_text, loops;
	char path[96]; /* of the last request, without its query */
};

/* One site of one instance. Times are of the loop. */
struct site_facts {
	const struct probed_site *site;
	int usual; /* the status of the service's last working state; 0: none is known */
	struct site_answer answer;
	int64_t began_us;     /* when the probe with that answer began */
	int64_t asked_us;     /* when that probe ended; 0: there was none */
	int64_t since_us;     /* since when the answers have had this grade */
	int64_t starts_by_us; /* the instance's deadline; 0 once the site has answered */
	int64_t checked_us; /* when its health check first passed, or now if it has not; 0: unknown */
};

enum site_grade {
	GRADE_GOOD,
	GRADE_INCOMPARABLE, /* an error, but no better answer is known */
	GRADE_SILENT,       /* no answer, or 502 to 504 */
	GRADE_WRONG,
};
enum site_grade verdict_grade(const struct site_facts *s);
/* False for a guessed port that has not answered in HTTP, or refuses the probe's kind of request. */
bool verdict_is_site(const struct site_facts *s);
/* Takes the answer of a probe that has run from began_us to now_us. */
void verdict_note_answer(struct site_facts *s, const struct site_answer *a, int64_t began_us,
			 int64_t now_us);
/* The status with which later answers are to be compared. */
int verdict_learn(const struct site_facts *s);

struct verdict_facts {
	int64_t now_us;
	struct app_condition instances;
	int64_t steady_us;  /* for how long they have run without a crash */
	int64_t watched_us; /* for how long they must have */
	bool has_own_check;
	bool has_worked; /* the probe knows a usual answer, even if no instance serves */
	const struct site_facts *sites; /* of the instances that serve */
	size_t site_count;
	const struct site_visits *visits; /* NULL: none count */
};

enum service_state { SERVICE_WORKING, SERVICE_UNKNOWN, SERVICE_FAILING };

/* The verdict is the last row that applies. `passes`: time alone will change the verdict. */
/* clang-format off */
#define EVIDENCE_TABLE(X) \
	/* name         for programs    state    passes */ \
	X(RUNS,         "runs",         WORKING, false) \
	X(ANSWERS,      "answers",      WORKING, false) \
	X(IDLE,         "idle",         UNKNOWN, false) \
	X(FOREIGN,      "unaskable",    UNKNOWN, false) \
	X(INCOMPARABLE, "incomparable", UNKNOWN, false) \
	X(YOUNG,        "young",        UNKNOWN, true) \
	X(UNASKED,      "unasked",      UNKNOWN, true) \
	X(STARTING,     "starting",     UNKNOWN, true) \
	X(DOUBTFUL,     "doubtful",     UNKNOWN, true) \
	X(PROBE,        "probe",        FAILING, false) \
	X(MISSING,      "missing",      FAILING, false) \
	X(CRASHES,      "crashes",      FAILING, false) \
	X(VISITORS,     "visitors",     FAILING, false)
#define EVIDENCE_ENUM(name, ...) EVIDENCE_##name,
enum service_evidence { EVIDENCE_TABLE(EVIDENCE_ENUM) };
/* clang-format on */

struct service_verdict {
	enum service_state state;
	enum service_evidence evidence;
	bool is_pending;
	const struct site_facts *site; /* among the facts, if the evidence is a site's; else NULL */
};

struct service_verdict verdict_of(const struct verdict_facts *f);

const char *verdict_state_name(enum service_state state);
const char *verdict_evidence_name(enum service_evidence evidence);
/* The evidence as a sentence. */
const char *verdict_say(struct arena *a, const struct verdict_facts *f, struct service_verdict v);
/* "500", "200 without the expected text", or "nothing"; with the path at the end of redirects. */
const char *verdict_say_answer(struct arena *a, const struct site_facts *s);
