/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/storage/job/kept_images.h"

#include "roles/master/storage/job/stored.h"
#include "roles/master/storage/job/unpack.h"
#include "roles/terminal/amounts.h"

#define LOOK_US (200 * MSEC)
#define STAGE_DIR                                                                                  \
	VOLUME_DIR_NAMED "dcos+image" /* of no volume, so it is staged on the usual disk */

int kept_images_ask_registry(struct volume_job *j, char *app, struct job_node node)
{
	const volume_Call call = { .verb = volume_Call_Verb_FIND_IMAGE,
				   .text = app,
				   .agent_id = node.agent_id };
	for (volume_Answer answer; leader_call(j, &call, j->arena, &answer) == 0;
	     master_client_pause(&j->client, LOOK_US))
		if (!answer.app)
			return 0;
	return j->err.code;
}

/* An image that does not run is sought on all nodes. E_NOTFOUND: none has it. */
static int open_image(struct volume_job *j, const volume_Volume *image, struct remote_copier *out)
{
	const volume_Ask pack = { .verb = volume_Ask_Verb_SAVE_IMAGE, .image = image->name };
	if (image->agent_id)
		return remote_open(j, job_node_of(image), pack, out);
	for (struct job_node node = { 0 }; leader_next_node(j, &node) == 0;)
		if (remote_open(j, node, pack, out) == 0)
			return 0;
	return j->err.code;
}

static int save_image(const struct shelf *store, char *const *earlier, volume_Backup *b,
		      volume_Volume *image, struct remote_copier *archive)
{
	struct volume_job *j = store->job;
	struct stored_target t;
	image->file = arena_printf(j->arena, "image.%s" BACKUP_COPY_ENDING,
				   select_id(j->arena, image->name, ""));
	volume_Ask begin = { .path = shelf_path(store, b->id, image->file), .sweeps = true };
	shelf_add_earlier(store, earlier, image->file, &begin);
	const bool is_near = cstr_eq(archive->node.agent_id, store->node.agent_id);
	const volume_Ask into = { .copies = &begin.path, .copies_count = is_near };
	volume_Piece taken;
	if (stored_begin(j, store->node, begin, NULL, &t) != 0 ||
	    remote_step(archive, into, j->arena, &taken) != 0 ||
	    (is_near ? stored_await : stored_take_archive)(&t, archive) != 0)
		return j->err.code;
	image->sha256 = t.done.sha256;
	image->used_bytes = t.done.bytes;
	b->bytes += t.done.bytes;
	b->new_bytes += t.done.new_bytes;
	leader_say(j, "Saved the image %s (%s), which its registry has deleted", image->name,
		   amounts_bytes(j->arena, t.done.bytes));
	b->images[b->images_count++] = *image;
	return 0;
}

/* The last whole backup; empty if there is none. */
static volume_Backup read_last(const struct shelf *store, char *const *earlier)
{
	for (volume_Backup last; earlier && *earlier; earlier++)
		if (shelf_read(store, *earlier, &last) == 0 && !last.base_only)
			return last;
	return (volume_Backup){ 0 };
}

/* No later backup could have an image that is gone everywhere, so this one is not to blame. */
static int keep_if_deleted(const struct shelf *store, char *const *earlier, volume_Backup *b,
			   volume_Volume *image)
{
	struct volume_job *j = store->job;
	struct remote_copier archive;
	const struct job_node node = image->agent_id ? job_node_of(image) : store->node;
	if (!image->file && kept_images_ask_registry(j, image->users[0], node) != E_IO)
		return 0;
	int rc = open_image(j, image, &archive);
	if (rc == E_NOTFOUND && !image->agent_id) {
		const volume_Warning w = { .kind = "image-gone",
					   .subject = image->users[0],
					   .remedy =
						   "`dcos compose up -d --pull always` takes what "
						   "its tag means today" };
		leader_warn(j, w, "neither its registry nor a node has the image %s of %s",
			    image->name, image->users[0]);
		return 0;
	}
	if (rc == 0)
		rc = save_image(store, earlier, b, image, &archive);
	return rc != 0 ? err_wrap(&j->err, "the image %s, which its registry has deleted",
				  image->name)
		       : 0;
}

/* One row for each image, with all its users. */
static struct volume_list join_users(struct arena *a, const volume_Answer *running)
{
	struct volume_list images = { 0 };
	for (size_t i = 0; i < running->volumes_count; i++) {
		const volume_Volume *one = &running->volumes[i];
		volume_Volume *row = NULL;
		volume_each(&images, known)
			row = cstr_eq(known->name, one->name) ? known : row;
		if (!row) {
			(void)select_add(a, &images, one);
			continue;
		}
		const size_t bytes = row->users_count * sizeof(char *);
		char **users = arena_alloc(a, bytes + sizeof(char *));
		row->users = memcpy(users, row->users, bytes);
		row->users[row->users_count++] = one->users[0];
		if (!row->agent_id) {
			row->agent_id = one->agent_id;
			row->node = one->node;
		}
	}
	return images;
}

int kept_images_save(const struct shelf *store, char *const *earlier, volume_Backup *b)
{
	struct volume_job *j = store->job;
	struct err first = { 0 };
	volume_Answer running;
	if (leader_call(j, &(volume_Call){ .verb = volume_Call_Verb_RUNNING_IMAGES }, j->arena,
			&running) != 0)
		return j->err.code;
	const struct volume_list images = join_users(j->arena, &running);
	b->images = arena_array(j->arena, volume_Volume, images.count + 1);
	const volume_Backup last = read_last(store, earlier);
	volume_each(&images, image) {
		/* What was kept stays so, as its registry may not answer tonight. */
		for (size_t i = 0; i < last.images_count; i++)
			if (cstr_eq(last.images[i].name, image->name))
				image->file = last.images[i].file;
		if (keep_if_deleted(store, earlier, b, image) != 0 && first.code == 0)
			first = j->err;
		leader_unlock(j); /* ends its copiers */
	}
	j->err = first;
	return first.code;
}

static int load_image(const struct shelf *store, const volume_Backup *b, const volume_Volume *image)
{
	struct volume_job *j = store->job;
	volume_Volume target = { .dir = STAGE_DIR };
	const struct replacement r = { .volumes = { .rows = &target, .count = 1 },
				       .to = store->node };
	struct remote_copier stage;
	if (unpack_saved(j, store, b, image, &r, 0, &stage) != 0)
		return j->err.code;
	char *source = remote_stage(&stage);
	return remote_ask(j, r.to,
			  (volume_Ask){ .verb = volume_Ask_Verb_LOAD_IMAGE,
					.image = image->name,
					.sources = &source,
					.sources_count = 1 });
}

size_t kept_images_load(struct volume_job *j, const struct saved_backups *all)
{
	const volume_Backup *b = all->rows, *end = all->rows + all->count;
	size_t failed = 0;
	while (b < end && (b->base_only || !cstr_eq(b->cluster_id, j->cluster_id)))
		b++;
	for (size_t i = 0; b < end && i < b->images_count; i++) {
		const char *name = b->images[i].name;
		const bool has_failed = load_image(&all->shelf, b, &b->images[i]) != 0;
		if (has_failed)
			leader_say(j, "Not restored: the image %s: %s", name, j->err.text);
		else
			leader_say(j, "Restored the image %s, which its registry has deleted",
				   name);
		failed += has_failed;
		leader_unlock(j); /* deletes the stage */
	}
	return failed;
}
