/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/marathon/stored/version_rows.h"

#include "net/json.h"
#include "net/protobuf/pb_util.h"
#include "roles/master/marathon/definition/files.h"
#include "roles/mesos/hidden.h"

const struct kv_table version_table = { .name = "marathon_app_versions", .version = 1 };

struct str version_key(struct arena *a, const char *id, const char *version)
{
	size_t n = strlen(id);
	char *key = arena_printf(a, "%s.%s", id, version);
	key[n] = '\0';
	return str_n(key, n + 1 + strlen(version));
}

int version_read(struct kv_txn *txn, struct arena *a, const char *id, const char *version,
		 rec_App *out, struct err *e)
{
	struct str bytes;
	int rc = kv_get(txn, &version_table, version_key(a, id, version), &bytes, e);
	return rc != 0 ? rc : pb_read(a, rec_App_fields, bytes, out, e);
}

static bool has_lost_contents(const dcos_FileTree *tree)
{
	for (size_t i = 0; i < tree->entries_count; i++)
		if (str_eq_c(pb_bytes_view(tree->entries[i].data), HIDDEN_VALUE))
			return true;
	return false;
}

int version_write_files(const rec_App *row, struct buf *out, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_JSON yyjson_doc *doc = NULL;
	struct faults f = { .arena = &a };
	dcos_FileTrees trees;
	if (json_parse(row->json, str_of(row->json).len, &doc, e) != 0 ||
	    !files_read(json_at(yyjson_doc_get_root(doc), "files"), &f, &trees))
		return err_set(e, E_CORRUPT, "the stored files of %s are invalid; deploy it again",
			       row->id);
	for (size_t i = 0; i < trees.trees_count; i++) {
		if (has_lost_contents(&trees.trees[i]))
			return err_set(
				e, E_DENIED,
				"the files of %s were sealed under other keys, or exported by "
				"a reader; deploy it again from the original files",
				row->id);
		trees.trees[i].app = row->id;
		trees.trees[i].config = row->last_config_change_at;
	}
	return pb_write(dcos_FileTrees_fields, &trees, out, e);
}
