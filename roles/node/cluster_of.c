/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/node/cluster_of.h"

#include "net/base/file.h"
#include "net/protobuf/pb_util.h"
#include "proto/cluster.pb.h"

static bool take_id(void *arg, struct str key UNUSED, struct str row)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	char *id = arg;
	dcos_ViewMaster master;
	if (pb_read(&a, dcos_ViewMaster_fields, row, &master, NULL) == 0 && master.cluster_id)
		(void)str_put(id, CLUSTER_ID_BYTES, str_of(master.cluster_id));
	return !id[0];
}

static void read_saved_id(const struct node *n, char out[CLUSTER_ID_BYTES])
{
	AUTO_FREE char *path = node_path(n, "cluster-id");
	AUTO_FREE char *text = NULL;
	if (file_read(path, &text, NULL) == 0)
		(void)str_put(out, CLUSTER_ID_BYTES, str_n(text, strcspn(text, "\n")));
}

void cluster_of_node(const struct node *n, char out_id[CLUSTER_ID_BYTES])
{
	AUTO_TXN struct kv_txn *txn = NULL;
	out_id[0] = '\0';
	if (n->view && view_begin(n->view, &txn, NULL) == 0)
		(void)view_each(txn, dcos_ViewTable_VIEW_MASTER, take_id, out_id, NULL);
	if (!out_id[0])
		read_saved_id(n, out_id);
}
