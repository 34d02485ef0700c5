/* SPDX-License-Identifier: Apache-2.0 */
/* Looks at a path of the server for a backup or a restore. Its disk may hang, so the agent does not. */
#include "roles/agent/copier/copier.h"
#include "roles/agent/copier/server_path.h"
#include "roles/runtime/host/dir_tree.h"

int copier_check_path(struct copier_channel *c, const volume_Ask *work, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const volume_ServerPath *named = work->server_paths;
	if (work->server_paths_count != 1)
		return err_set(e, E_MALFORMED, "one path must be named");
	const struct server_path_wish wish = { .home = work->top,
					       .state_dir = work->state_dir,
					       .dir = named->dir,
					       .path = named->mounted_as,
					       .stores = work->copies,
					       .store_count = work->copies_count };
	volume_Piece found = { 0 };
	if (server_path_resolve(&a, &wish, &found.path, e) != 0)
		return e->code;
	found.absent = access(found.path, F_OK) != 0;
	/* A container that may write a directory above the path can make it lead anywhere. */
	if (work->last && !cstr_eq(found.path, named->path) &&
	    !cstr_eq(found.path, named->mounted_as))
		return err_set(e, E_DENIED,
			       "'%s' now leads to '%s', which is not the directory that was saved; "
			       "remove that symlink",
			       named->mounted_as, found.path);
	if (work->last && server_path_check(&a, found.path, e) != 0)
		return e->code;
	if (work->prepares && server_path_prepare(&a, &wish, found.path, e) != 0)
		return e->code;
	if (!work->last && !found.absent)
		found.bytes = dir_tree_measure_across(found.path).bytes;
	return channel_answer(c, &found, e);
}
