/* SPDX-License-Identifier: Apache-2.0 */
/* The copier's entry point; see copier.h. */
#include <signal.h>
#include <sys/resource.h>

#include "net/base/large.h"
#include "roles/agent/copier/copier.h"
#include "roles/trees/room.h"
#include "roles/trees/scan.h"
#include "roles/mesos/background.h"
#include "roles/roles.h"

/* clang-format off */
static copier_fn *const verbs[] = {
	[volume_Ask_Verb_SEND]    = copier_send,
	[volume_Ask_Verb_RECEIVE] = copier_receive,
	[volume_Ask_Verb_PACK]    = copier_pack,
	[volume_Ask_Verb_UNPACK]  = copier_unpack,
	[volume_Ask_Verb_PUT]     = copier_put,
	[volume_Ask_Verb_GET]     = copier_get,
	[volume_Ask_Verb_SUM]     = copier_sum,
	[volume_Ask_Verb_LIST]    = copier_list,
	[volume_Ask_Verb_DELETE]  = copier_delete,
	[volume_Ask_Verb_UPLOAD]  = copier_upload,
	[volume_Ask_Verb_DUMP]    = copier_dump,
	[volume_Ask_Verb_FILES]   = copier_files,
	[volume_Ask_Verb_CONSOLE] = copier_console,
	[volume_Ask_Verb_BASE]    = copier_base,
	[volume_Ask_Verb_RECOVER] = copier_recover,
	[volume_Ask_Verb_UNBLOCK] = copier_unblock,
	[volume_Ask_Verb_UPGRADE] = copier_upgrade,
	[volume_Ask_Verb_LOOK]    = copier_look,
	[volume_Ask_Verb_CONVERT] = copier_convert,
	[volume_Ask_Verb_LEAD]    = copier_lead,
	[volume_Ask_Verb_FOLLOW]  = copier_follow,
	[volume_Ask_Verb_PROMOTE] = copier_promote,
	[volume_Ask_Verb_DEMOTE]  = copier_demote,
	[volume_Ask_Verb_MIRROR]  = copier_mirror,
	[volume_Ask_Verb_RECALL]  = copier_recall,
	[volume_Ask_Verb_BORROW]  = copier_borrow,
	[volume_Ask_Verb_FLUSH]   = copier_flush,
	[volume_Ask_Verb_EXAMINE] = copier_examine,
	[volume_Ask_Verb_OPEN]    = copier_open,
	[volume_Ask_Verb_CHECK_PATH]    = copier_check_path,
	[volume_Ask_Verb_SAVE_IMAGE]    = copier_save_image,
	[volume_Ask_Verb_LOAD_IMAGE]    = copier_load_image,
	[volume_Ask_Verb_REHEARSE]      = copier_upgrade,
	[volume_Ask_Verb_TRY_IMAGE]     = copier_upgrade,
	[volume_Ask_Verb_SNAPSHOT]      = copier_snapshot,
	[volume_Ask_Verb_COPY_BEGIN]    = copier_copy_begin,
	[volume_Ask_Verb_COPY_SAVE]     = copier_copy_save,
	[volume_Ask_Verb_COPY_END]      = copier_copy_end,
	[volume_Ask_Verb_COPY_RESTORE]  = copier_copy_restore,
	[volume_Ask_Verb_COPY_PATCH]    = copier_copy_patch,
	[volume_Ask_Verb_COPY_PART]     = copier_copy_part,
	[volume_Ask_Verb_FIND_RESTIC]   = copier_find_restic,
	[volume_Ask_Verb_LIST_OFF_SITE] = copier_list_off_site,
	[volume_Ask_Verb_OPEN_OFF_SITE] = copier_open_off_site,
	[volume_Ask_Verb_PROVE_OFF_SITE] = copier_prove_off_site,
};
/* clang-format on */

static int serve(struct copier_channel *c, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const volume_Ask *work =
		channel_await(c, e) == 0 ? PB_DUP(&a, volume_Ask, &c->ask, e) : NULL;
	if (!work)
		return e->code;
	if (work->verb >= ARRAY_LEN(verbs) || !verbs[work->verb])
		return err_set(e, E_UNSUPPORTED, "this agent is older than the master; upgrade it");
	if (work->background) {
		background_yield_disk();
		(void)setpriority(PRIO_PROCESS, 0, PRIO_MAX);
	}
	const bool restores = work->verb == volume_Ask_Verb_COPY_RESTORE ||
			      (work->verb == volume_Ask_Verb_UNPACK && work->own_archive);
	if (!work->background && (restores || work->verb == volume_Ask_Verb_FILES ||
				  work->verb == volume_Ask_Verb_EXAMINE))
		room_open_reserve(work->bytes);
	return verbs[work->verb](c, work, e);
}

int agent_copier_main(int argc UNUSED, char **argv UNUSED)
{
	struct copier_channel c = { .arena = ARENA_INIT, .in = BUF_INIT, .out = BUF_INIT };
	struct err e = { 0 }, ignored = { 0 };
	(void)signal(SIGPIPE, SIG_IGN);
	arena_keep_spares(16);
	buf_keep_spares(true);
	large_keep_above(SCAN_BLOCK_BYTES);
	if (serve(&c, &e) == 0)
		return 0;
	(void)channel_answer(&c, &(volume_Piece){ .code = e.code, .error = e.text }, &ignored);
	return 1;
}
