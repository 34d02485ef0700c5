/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/backup/take.h"

#include "proto/cluster.pb.h"
#include "roles/master/backup/blobs.h"
#include "roles/master/backup/cmd.h"

/* The master dumps its whole state before its first answer. */
static const struct master_method method = { dcos_Method_BACKUP, backup_Read_fields,
					     backup_Piece_fields, 10 * MINUTE };

static bool keys_are_complete(const backup_Keys *k)
{
	return k && k->ca_pem && k->ca_key_pem && k->token;
}

int backup_take_begin(struct backup_take *t, struct err *e)
{
	bool keys = t->passphrase != NULL;
	backup_Read in = { .has_begin = true, .begin = true, .has_keys = true, .keys = keys };
	if (master_client_call(t->client, &method, &in, t->arena, &t->begun, e) != 0)
		return e->code;
	const backup_Head *h = t->begun.head;
	if (!h || !h->cluster_id || h->keys != keys || (keys && !keys_are_complete(t->begun.keys)))
		return err_set(e, E_MALFORMED, "the master's reply is incomplete");
	return 0;
}

static int write_dump(struct backup_take *t, struct backup_writer *w,
		      struct backup_progress *progress, struct err *e)
{
	for (backup_Read in = { .has_offset = true }; in.offset < progress->total;) {
		AUTO_ARENA struct arena a = ARENA_INIT;
		backup_Piece piece;
		if (master_client_call(t->client, &method, &in, &a, &piece, e) != 0 ||
		    backup_writer_add(w, pb_bytes_view(piece.data), e) != 0)
			return err_wrap(e, "after %llu of %llu bytes",
					(unsigned long long)in.offset,
					(unsigned long long)progress->total);
		in.offset += pb_bytes_view(piece.data).len;
		progress_show(progress, in.offset);
	}
	return 0;
}

struct key_sealing {
	struct work work;
	const struct backup_take *take;
	struct backup_writer *writer;
	struct err *err;
	int rc;
	bool done;
};

static void sealing_run(struct work *w)
{
	struct key_sealing *s = container_of(w, struct key_sealing, work);
	s->rc = backup_writer_seal(s->writer, s->take->begun.keys, str_of(s->take->passphrase),
				   s->err);
}

static void sealing_on_done(struct work *w)
{
	struct key_sealing *s = container_of(w, struct key_sealing, work);
	s->done = true;
	loop_stop(s->take->client->node->loop);
}

/* On a busy machine this takes so long that the master would drop a silent connection. */
static int seal_keys(const struct backup_take *t, struct backup_writer *w, struct err *e)
{
	struct key_sealing s = { .take = t, .writer = w, .err = e };
	work_submit(t->client->node->loop, &s.work, sealing_run, sealing_on_done);
	while (!s.done)
		loop_run(t->client->node->loop);
	return s.rc;
}

int backup_take_write(struct backup_take *t, struct backup_writer *w, struct err *e)
{
	backup_Head *head = t->begun.head;
	struct backup_progress progress = { .verb = "backing up", .total = head->dump_bytes };
	struct backup_blobs blobs = { .client = t->client,
				      .port = t->registry_port,
				      .arena = ARENA_INIT };
	int rc = t->registry_port != 0 ? backup_blobs_find(&blobs, e) : 0;
	head->has_blob_bytes = blobs.bytes > 0;
	head->blob_bytes = blobs.bytes;
	t->lacking = blobs.lacking;
	if (rc == 0)
		rc = backup_writer_head(w, head, e);
	if (rc == 0)
		rc = write_dump(t, w, &progress, e);
	if (rc == 0)
		rc = backup_blobs_write(&blobs, w, e);
	if (rc == 0 && head->keys)
		rc = seal_keys(t, w, e);
	if (rc == 0)
		rc = backup_writer_end(w, e);
	progress_end(&progress);
	backup_blobs_fini(&blobs);
	return rc;
}
