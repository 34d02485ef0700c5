/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/storage/job/pg_stall.h"

#include "net/base/time.h"

/* A dead machine is lost sooner, so no probe delays its failover. */
#define PROBE_AFTER_US (6 * SEC)
#define PROBE_US       (8 * SEC)
/* A round counts for at most one query and one probe, as a pause of the keeper proves nothing. */
#define ROUND_MOST_US  (PG_QUICK_US + PROBE_US)
static_assert(PROBE_AFTER_US + ROUND_MOST_US < FAILOVER_STALLED_US,
	      "a takeover needs two failed probes");

/* While the primary is not silent: */
#define ROUTINE_PROBE_US (2 * SEC) /* likewise, less than a dead machine needs to be lost */
#define ROUTINE_REST_US  (10 * SEC)
#define DOUBT_REST_US    SEC
#define DOUBTFUL_PROBES  2
#define REFUSED_PROBES   6
#define RECONNECT_US     MINUTE

/*
 * A temporary slot is written and synced in the data directory, and ends with its connection. It
 * needs no table, no WAL and none of max_connections. The padding fills a packet of any network.
 * A server whose slots are all in use (53400) has taken the connection. Any other error is repeated,
 * and then ends psql with its message.
 */
#define PROBE_SQL                                                                                  \
	"SELECT current_setting('primary_conninfo') ||"                                            \
	" ' replication=true connect_timeout=0 application_name=dcos options=-cdcos.padding='"     \
	" || repeat('x', 9000) AS probe \\gset\n"                                                  \
	"\\connect -reuse-previous=off :probe\n"                                                   \
	"SHOW dcos.padding \\g /dev/null\n"                                                        \
	"\\set slot dcos_probe_%lld\n"                                                             \
	"\\set ON_ERROR_STOP off\n"                                                                \
	"CREATE_REPLICATION_SLOT :slot TEMPORARY PHYSICAL;\n"                                      \
	"\\set :SQLSTATE seen\n"                                                                   \
	"\\set ON_ERROR_STOP on\n"                                                                 \
	"\\if :{?00000}\n\\elif :{?53400}\n\\else\n"                                               \
	"CREATE_REPLICATION_SLOT :slot TEMPORARY PHYSICAL;\n"                                      \
	"\\endif\n"

#define STREAMS_SQL                                                                                \
	"SELECT json_build_object('streams',"                                                      \
	" EXISTS (SELECT FROM pg_stat_wal_receiver WHERE status = 'streaming'));"

static int open_witness(struct volume_job *j, const struct volume_watch *w, struct pg_console *out)
{
	return pg_console_poll(j, out, w->standby, w->is.standby->task);
}

/* Afterwards the console is of no further use. */
static int probe(struct pg_console *witness, int64_t patience_us)
{
	return pg_console_run(witness, patience_us, PROBE_SQL, (long long)time_unix_us());
}

static bool has_moved_lately(const protect_Record *r, enum takeover_reason reason)
{
	for (size_t i = 0; i < r->takeovers_count; i++)
		if (cstr_eq(r->takeovers[i].reason, reason_code(reason)) &&
		    time_unix_us() - r->takeovers[i].unix_us < FAILOVER_REPEAT_US)
			return true;
	return false;
}

/* A job that holds the volume may have frozen or stopped the primary. */
static bool is_due_to_serve(const struct volume_watch *w, const struct failover_facts *f)
{
	return w->is.app_wanted && !f->primary.lost && !w->is.held && !w->record->promoted;
}

/* ---- while the primary answers or refuses its keeper ---- */

/* A session on the primary's own machine tells a hung server from a broken way to it. */
static void renew_session(struct volume_job *j, const struct volume_watch *w,
			  struct pg_console *primary, struct failover_facts *f)
{
	AUTO_CONSOLE struct pg_console fresh = { 0 };
	if (pg_console_poll(j, &fresh, w->primary, w->is.primary->task) != E_TIMEOUT)
		return;
	primary->failure = fresh.failure;
	pg_console_close(primary);
	f->primary.answers = false;
}

/* A standby that cannot even be asked proves nothing. */
static void probe_routinely(struct volume_job *j, struct pg_stall *s, const struct volume_watch *w,
			    struct pg_console *primary, struct failover_facts *f)
{
	AUTO_CONSOLE struct pg_console witness = { 0 };
	const int rc = open_witness(j, w, &witness) == 0 ? probe(&witness, ROUTINE_PROBE_US) : 0;
	s->failed_probes = rc != 0 ? s->failed_probes + 1 : 0;
	if (rc != 0)
		s->failure = j->err;
	s->failed_us = rc != 0 ? time_now_us() : s->failed_us;
	s->starved_until_us = rc != 0 && f->primary.lacks ? time_now_us() : 0;
	if (s->starved_since_us == 0 || s->starved_until_us == 0)
		s->starved_since_us = s->starved_until_us;
	if (rc == E_TIMEOUT && s->failed_probes >= DOUBTFUL_PROBES && f->primary.answers)
		renew_session(j, w, primary, f);

	const bool is_in_doubt = s->starved_since_us != 0
					 ? s->starved_until_us - s->starved_since_us < MINUTE
					 : rc != 0 && s->failed_probes < DOUBTFUL_PROBES;
	s->probe_after_us = time_now_us() + (is_in_doubt ? DOUBT_REST_US : ROUTINE_REST_US);
}

/* ---- while it is silent ---- */

/*
 * A standby that is slow itself confirms nothing. A primary that still streams may refuse the probe,
 * as for lack of slots; without a stream, a refusal means that the primary has died.
 */
static bool standby_confirms_stall(struct volume_job *j, const struct pg_stall *s,
				   const struct volume_watch *w)
{
	AUTO_CONSOLE struct pg_console witness = { 0 };
	yyjson_val *receiver;
	if (open_witness(j, w, &witness) != 0 || witness.end.lsn != s->standby_lsn ||
	    pg_console_ask(&witness, j->arena, STREAMS_SQL, &receiver) != 0)
		return false;
	const int rc = probe(&witness, PROBE_US);
	return rc == E_TIMEOUT || (rc != 0 && !json_bool(receiver, "streams", true));
}

static int64_t stalled_by_now_us(const struct pg_stall *s)
{
	return s->stalled_us + MIN(time_now_us() - s->looked_us, (int64_t)ROUND_MOST_US);
}

static void follow_stall(struct volume_job *j, struct pg_stall *s, const struct volume_watch *w,
			 const struct failover_facts *f)
{
	const bool counts =
		f->unresponsive && f->standby.answers && is_due_to_serve(w, f) && s->looked_us != 0;
	if (s->stalled_us == 0)
		s->standby_lsn = f->standby.end.lsn;
	const bool goes_on = counts && (stalled_by_now_us(s) < PROBE_AFTER_US ||
					standby_confirms_stall(j, s, w));
	s->stalled_us = goes_on ? stalled_by_now_us(s) : 0;
	s->looked_us = time_now_us();
}

static bool is_unresponsive(const struct volume_watch *w, const struct pg_console *primary,
			    const struct failover_facts *f)
{
	const bool is_silent = !f->connected || primary->failure.code == E_TIMEOUT ||
			       primary->failure.code == E_CLOSED;
	return w->is.app_wanted && !f->primary.answers && !f->primary.lost && is_silent;
}

void pg_stall_gather(struct volume_job *j, struct pg_stall *s, const struct volume_watch *w,
		     struct pg_console *primary, struct failover_facts *f)
{
	const bool is_probed = f->standby.answers && f->admitted && is_due_to_serve(w, f) &&
			       (f->primary.lacks || f->primary.answers);
	if (!is_probed)
		s->failed_probes = 0;
	if (!is_probed || !f->primary.lacks)
		s->starved_since_us = s->starved_until_us = 0;
	if (s->probe_after_us == 0) /* a new keeper has more urgent work */
		s->probe_after_us = time_now_us() + ROUTINE_REST_US;
	/* The nodes' reports outlast a repair, so only a new probe confirms them. */
	const bool seems_cut_off =
		w->is.primary->cut_off && !has_moved_lately(w->record, BECAUSE_CUT_OFF);
	if (is_probed && !s->commits_wait &&
	    (seems_cut_off || time_now_us() >= s->probe_after_us)) {
		probe_routinely(j, s, w, primary, f);
		f->cut_off = seems_cut_off && s->failed_probes > 0;
	}
	f->starved_us = s->starved_until_us - s->starved_since_us;
	f->starved_lately = has_moved_lately(w->record, f->primary.lacks);

	f->unresponsive = is_unresponsive(w, primary, f);
	follow_stall(j, s, w, f);
	f->stalled_us = s->stalled_us;
	f->hung_lately = has_moved_lately(w->record, BECAUSE_DATABASE_HUNG);
}

const char *pg_stall_refusal(const struct pg_stall *s)
{
	return s->failed_probes >= REFUSED_PROBES ? s->failure.text : NULL;
}

bool pg_stall_hinders_standby(const struct pg_stall *s)
{
	return s->failed_us != 0 && time_now_us() - s->failed_us < RECONNECT_US;
}
