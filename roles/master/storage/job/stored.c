/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/storage/job/stored.h"

#include <sys/stat.h>

#include "net/base/time.h"
#include "net/limits.h"
#include "roles/trees/block_dir.h"
#include "roles/trees/frame.h"
#include "roles/master/backup/blobs.h"

bool stored_is_copy_file(const char *file)
{
	return file && str_ends(str_of(file), STR(BACKUP_COPY_ENDING));
}

int stored_begin(struct volume_job *j, struct job_node node, volume_Ask ask, const volume_Volume *v,
		 struct stored_target *out)
{
	ask.verb = volume_Ask_Verb_COPY_BEGIN;
	volume_each(&j->all, point) {
		if (!v || !point->stored || !cstr_eq(point->name, v->name) ||
		    !cstr_eq(point->agent_id, node.agent_id))
			continue;
		ask.sources =
			arena_resize(j->arena, ask.sources, ask.sources_count * sizeof(char *),
				     (ask.sources_count + 1) * sizeof(char *));
		ask.sources[ask.sources_count++] = select_source(j->arena, point);
	}
	*out = (struct stored_target){ 0 };
	const int rc = remote_open(j, node, ask, &out->begun);
	if (rc == 0 && out->begun.first.damage) {
		j->found_rot = true;
		leader_warn(
			j,
			(volume_Warning){ .kind = "damaged-copy",
					  .subject = v ? v->name : "/",
					  .remedy = arena_printf(j->arena, "check the disk of %s",
								 node.name) },
			"%s: %s, which this copy does not share", v ? v->name : "the images",
			out->begun.first.damage);
	}
	return rc;
}

/* ---- ending ---- */

static int open_end(const struct stored_target *t, volume_Ask_Input input,
		    struct remote_copier *out)
{
	const volume_Ask end = { .verb = volume_Ask_Verb_COPY_END,
				 .path = t->begun.first.path,
				 .input = input };
	return remote_open(t->begun.job, t->begun.node, end, out);
}

static int read_outcome(struct stored_target *t, struct remote_copier *end)
{
	return remote_step(end, (volume_Ask){ 0 }, end->job->arena, &t->done);
}

static int relay_into(struct stored_target *t, volume_Ask_Input input, struct remote_copier *from)
{
	struct remote_copier end;
	return open_end(t, input, &end) != 0 || remote_relay(from, &end) != 0
		       ? from->job->err.code
		       : read_outcome(t, &end);
}

int stored_take_archive(struct stored_target *t, struct remote_copier *archive)
{
	return relay_into(t, volume_Ask_Input_TAR, archive);
}

int stored_await(struct stored_target *t, struct remote_copier *writer)
{
	return relay_into(t, volume_Ask_Input_WRITTEN, writer); /* its one piece is empty */
}

/* ---- volumes ---- */

static int send_basis(const struct stored_target *t, struct remote_copier *saver)
{
	struct volume_job *j = saver->job;
	const volume_Ask get = { .verb = volume_Ask_Verb_GET,
				 .path = arena_printf(
					 j->arena, "%s" BLOCK_PARTIAL_ENDING "/" BLOCK_BASIS_FILE,
					 t->begun.first.path) };
	struct remote_copier basis;
	return remote_open(j, t->begun.node, get, &basis) != 0 ? j->err.code
							       : remote_relay(&basis, saver);
}

/* An agent of the release before this one sends whole archives. */
static int save_archives(struct volume_job *j, const struct volume_list *volumes,
			 struct stored_target *targets, int64_t *out_frozen_us)
{
	struct remote_copier archives;
	if (remote_snapshot(j, volumes, &archives) != 0)
		return j->err.code;
	*out_frozen_us = archives.frozen_us;
	for (size_t i = 0; i < volumes->count; i++)
		if (stored_take_archive(&targets[i], &archives) != 0)
			return j->err.code;
	return 0;
}

int stored_save(struct volume_job *j, const struct volume_list *volumes,
		struct stored_target *targets, int64_t *out_frozen_us)
{
	const bool is_local = cstr_eq(targets->begun.node.agent_id, volumes->rows->agent_id);
	volume_Ask save = { .verb = volume_Ask_Verb_COPY_SAVE,
			    .copies = arena_array(j->arena, char *, volumes->count) };
	struct remote_copier saver;
	volume_Piece warm;
	for (size_t i = 0; is_local && i < volumes->count; i++)
		save.copies[save.copies_count++] = targets[i].begun.first.path;
	const int rc = remote_open_instant(j, volumes, save, &saver);
	if (rc != 0)
		return rc == E_UNSUPPORTED ? save_archives(j, volumes, targets, out_frozen_us) : rc;
	for (size_t i = 0; !is_local && i < volumes->count; i++)
		if (send_basis(&targets[i], &saver) != 0)
			return j->err.code;
	if (remote_step(&saver, (volume_Ask){ 0 }, j->arena, &warm) != 0 ||
	    remote_take_instant(&saver, volumes) != 0)
		return j->err.code;
	*out_frozen_us = saver.frozen_us;
	for (size_t i = 0; i < volumes->count; i++)
		if (relay_into(&targets[i],
			       is_local ? volume_Ask_Input_WRITTEN : volume_Ask_Input_PACKS,
			       &saver) != 0)
			return j->err.code;
	return 0;
}

/* ---- images ---- */

struct image_sender {
	struct remote_copier end;
	struct buf frames;
	int64_t offset; /* in the current blob */
};

static int send_record(struct image_sender *s, const volume_Record *r, struct err *e)
{
	if (frame_put(&s->frames, volume_Record_fields, r, e) != 0)
		return e->code;
	const size_t whole = s->frames.len - s->frames.len % LIMIT_VOLUME_PIECE_BYTES;
	if (remote_write(&s->end, str_head(buf_view(&s->frames), whole), e) != 0)
		return e->code;
	buf_drop(&s->frames, whole);
	return 0;
}

static int images_on_bytes(void *sender, struct str bytes, struct err *e)
{
	struct image_sender *s = sender;
	while (bytes.len > 0) {
		AUTO_ARENA struct arena a = ARENA_INIT;
		const size_t len = MIN(bytes.len, (size_t)LIMIT_VOLUME_PIECE_BYTES);
		const volume_Record data = { .type = volume_Record_Type_DATA,
					     .offset = s->offset,
					     .data = pb_bytes_put(&a, str_head(bytes, len)) };
		if (send_record(s, &data, e) != 0)
			return e->code;
		s->offset += (int64_t)len;
		bytes = str_from(bytes, len);
	}
	return 0;
}

static int send_blobs(struct image_sender *s, struct backup_blobs *blobs, const struct map *stored,
		      struct err *e)
{
	if (send_record(s, &(volume_Record){ .path = ".", .mode = S_IFDIR | 0700 }, e) != 0)
		return e->code;
	map_each(&blobs->by_digest, row) {
		const struct backup_blob *blob = row->value;
		AUTO_FREE char *path = xasprintf("./%s", row->key);
		const volume_Record entry = { .path = path,
					      .mode = S_IFREG | 0644,
					      .size = blob->bytes,
					      .mtime_s = time_unix_us() / SEC,
					      .patch = map_find_c(stored, path) != NULL };
		s->offset = 0;
		if (blob->bytes >= 0 &&
		    (send_record(s, &entry, e) != 0 ||
		     (!entry.patch &&
		      backup_blobs_read(blobs, row->key, images_on_bytes, s, e) != 0)))
			return e->code;
	}
	return remote_write(&s->end, buf_view(&s->frames), e) != 0 ? e->code : remote_end(&s->end);
}

static int collect(void *buf, struct str bytes, struct err *e)
{
	return buf_str(buf, bytes) ? 0 : err_set(e, E_TOOBIG, "the list of images is too long");
}

int stored_save_images(struct volume_job *j, struct stored_target *t, struct err *out_lacking)
{
	AUTO_BUF struct buf names = BUF_INIT;
	struct backup_blobs blobs = { .client = &j->client,
				      .port = j->registry_port,
				      .arena = ARENA_INIT };
	struct image_sender s = { .frames = BUF_INIT };
	struct map stored = { .borrows = true };
	int rc = remote_read(&t->begun, collect, &names);
	for (struct str rest = buf_view(&names); rest.len > 0;)
		(void)map_put(&stored, str_cut(&rest, '\n'), t);
	if (rc == 0 &&
	    (backup_blobs_find(&blobs, &j->err) != 0 ||
	     open_end(t, volume_Ask_Input_RECORDS, &s.end) != 0 ||
	     send_blobs(&s, &blobs, &stored, &j->err) != 0 || read_outcome(t, &s.end) != 0))
		rc = j->err.code;
	*out_lacking = blobs.lacking;
	map_fini(&stored);
	buf_fini(&s.frames);
	backup_blobs_fini(&blobs);
	return rc;
}
