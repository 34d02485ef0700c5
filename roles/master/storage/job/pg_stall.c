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

/*
 * A temporary slot is written and synced in the data directory, and ends with its connection. It
 * needs no table, no WAL and none of max_connections.
 */
#define PROBE_SQL                                                                                  \
	"SELECT current_setting('primary_conninfo') ||"                                            \
	" ' replication=true connect_timeout=0 application_name=dcos' AS probe \\gset\n"           \
	"\\connect -reuse-previous=off :probe\n"                                                   \
	"CREATE_REPLICATION_SLOT dcos_probe_%lld TEMPORARY PHYSICAL;"

#define STREAMS_SQL                                                                                \
	"SELECT json_build_object('streams',"                                                      \
	" EXISTS (SELECT FROM pg_stat_wal_receiver WHERE status = 'streaming'));"

/*
 * A standby that is slow itself confirms nothing. A primary that still streams may refuse the probe,
 * as for lack of slots; without a stream, a refusal means that the primary has died.
 */
static bool standby_confirms_stall(struct volume_job *j, const struct pg_stall *s,
				   const struct volume_watch *w)
{
	AUTO_CONSOLE struct pg_console witness = { 0 };
	yyjson_val *receiver;
	if (pg_console_poll(j, &witness, w->standby, w->is.standby->task) != 0 ||
	    witness.end.lsn != s->standby_lsn ||
	    pg_console_ask(&witness, j->arena, STREAMS_SQL, &receiver) != 0)
		return false;
	const int rc = pg_console_run(&witness, PROBE_US, PROBE_SQL, (long long)time_unix_us());
	return rc == E_TIMEOUT || (rc != 0 && !json_bool(receiver, "streams", true));
}

static bool has_hung_lately(const protect_Record *r)
{
	for (size_t i = 0; i < r->takeovers_count; i++)
		if (cstr_eq(r->takeovers[i].reason, reason_code(BECAUSE_DATABASE_HUNG)) &&
		    time_unix_us() - r->takeovers[i].unix_us < FAILOVER_REPEAT_US)
			return true;
	return false;
}

static int64_t stalled_by_now_us(const struct pg_stall *s)
{
	return s->stalled_us + MIN(time_now_us() - s->looked_us, (int64_t)ROUND_MOST_US);
}

void pg_stall_gather(struct volume_job *j, struct pg_stall *s, const struct volume_watch *w,
		     const struct pg_console *primary, struct failover_facts *f)
{
	const bool is_silent = !f->connected || primary->failure.code == E_TIMEOUT ||
			       primary->failure.code == E_CLOSED;
	f->unresponsive = w->is.app_wanted && !f->primary.answers && !f->primary.lost && is_silent;
	f->hung_lately = has_hung_lately(w->record);

	/* A job that holds the volume may have frozen or stopped the primary. */
	const bool counts = f->unresponsive && f->standby.answers && !w->is.held &&
			    !w->record->promoted && s->looked_us != 0;
	if (s->stalled_us == 0)
		s->standby_lsn = f->standby.end.lsn;
	const bool goes_on = counts && (stalled_by_now_us(s) < PROBE_AFTER_US ||
					standby_confirms_stall(j, s, w));
	s->stalled_us = goes_on ? stalled_by_now_us(s) : 0;
	s->looked_us = time_now_us();
	f->stalled_us = s->stalled_us;
}
