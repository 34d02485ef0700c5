/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Talks to agents and their copiers. Everything passes through the leader's connections to them, one
 * piece at a time, so that copying needs no further port and no credentials between agents.
 */
#include "net/base/time.h"
#include "net/limits.h"
#include "roles/master/storage/job/job.h"

#define CLOSE_US    SEC
#define FLUSH_US    (3 * MINUTE)
#define FLUSH_TRIES 15

static int ask_node(struct volume_job *j, struct job_node node, volume_Ask *ask, struct arena *a,
		    volume_Piece *out)
{
	volume_Call call = { .verb = volume_Call_Verb_ASK, .agent_id = node.agent_id, .ask = ask };
	volume_Answer answer;
	int rc = leader_call(j, &call, a, &answer);
	if (rc == 0)
		rc = pb_read(a, volume_Piece_fields, pb_bytes_view(answer.data), out, &j->err);
	if (rc == 0 && out->error && (out->error[0] || out->code != 0))
		rc = err_set(&j->err, out->code < 0 ? out->code : E_IO, "%s", out->error);
	return rc != 0 ? err_wrap(&j->err, "server %s", node.name) : 0;
}

int remote_ask(struct volume_job *j, struct job_node node, volume_Ask ask)
{
	struct remote_copier unused;
	return remote_open(j, node, ask, &unused);
}

int remote_open(struct volume_job *j, struct job_node node, volume_Ask ask,
		struct remote_copier *out)
{
	volume_Piece first;
	ask.session = arena_alloc(j->arena, 37);
	rnd_uuid4(ask.session);
	ask.background = j->background;
	const int rc = ask_node(j, node, &ask, j->arena, &first);
	struct remote_copier c = {
		.job = j, .node = node, .session = ask.session, .patience_us = ask.patience_us
	};
	if (rc == E_TIMEOUT) /* it may still start */
		remote_close(&c);
	if (rc != 0)
		return rc;
	c.first = first;
	c.bytes = first.bytes;
	*out = c;
	return 0;
}

int remote_open_lasting(struct volume_job *j, struct arena *a, struct job_node node, volume_Ask ask,
			struct remote_copier *out)
{
	struct arena *const passing = j->arena;
	node = (struct job_node){ arena_strdup(a, node.agent_id), arena_strdup(a, node.name),
				  NULL };
	j->arena = a;
	const int rc = remote_open(j, node, ask, out);
	j->arena = passing;
	return rc;
}

static int exchange(struct remote_copier *c, volume_Ask ask, struct arena *a, volume_Piece *out)
{
	ask.session = c->session;
	ask.last |= c->last;
	ask.patience_us = ask.patience_us != 0 ? ask.patience_us : c->patience_us;
	return ask_node(c->job, c->node, &ask, a, out);
}

void remote_close(struct remote_copier *c)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct err before = c->job->err;
	volume_Piece closed;
	/* An agent that does not answer closes all sessions when it loses the leader. */
	(void)exchange(c, (volume_Ask){ .verb = volume_Ask_Verb_CLOSE, .patience_us = CLOSE_US },
		       &a, &closed);
	c->job->err = before;
}

void remote_name_path(struct volume_job *j, volume_Ask *ask, const volume_Volume *v)
{
	const size_t bytes = ask->server_paths_count * sizeof(*ask->server_paths);
	if (!v->server_path)
		return;
	ask->server_paths = arena_resize(j->arena, ask->server_paths, bytes,
					 bytes + sizeof(*ask->server_paths));
	ask->server_paths[ask->server_paths_count++] =
		(volume_ServerPath){ .dir = v->dir,
				     .path = v->real_path ? v->real_path : v->server_path,
				     .mounted_as = v->server_path,
				     .anchor_dir = volume_dir_of_name(j->arena, v->anchor) };
}

void remote_flush(struct volume_job *j, const struct volume_list *volumes)
{
	const struct err before = j->err;
	volume_each(volumes, v) {
		const volume_Ask flush = { .verb = volume_Ask_Verb_FLUSH,
					   .sources = &v->dir,
					   .sources_count = 1,
					   .patience_us = FLUSH_US };
		if (v->state != volume_Volume_State_READY || v->users_count == 0 || v->server_path)
			continue;
		int rc = remote_ask(j, job_node_of(v), flush);
		/* A database that is starting or stopping soon runs, or has saved by itself. */
		for (int tries = 0; rc == E_BUSY && tries < FLUSH_TRIES; tries++) {
			master_client_pause(&j->client, SEC);
			rc = remote_ask(j, job_node_of(v), flush);
		}
		if (rc == 0 || rc == E_NOTFOUND || rc == E_UNSUPPORTED)
			continue;
		v->unflushed = arena_strdup(j->arena, j->err.text);
		leader_say(j, "The copy of %s lacks what its database has only in memory: %s",
			   v->name, v->unflushed);
	}
	j->err = before;
}

int remote_open_instant(struct volume_job *j, const struct volume_list *volumes, volume_Ask ask,
			struct remote_copier *out)
{
	ask.sources = arena_array(j->arena, char *, volumes->count);
	volume_each(volumes, v) {
		ask.sources[ask.sources_count++] = select_source(j->arena, v);
		remote_name_path(j, &ask, v);
	}
	remote_flush(j, volumes);
	return remote_open(j, job_node_of(volumes->rows), ask, out);
}

int remote_take_instant(struct remote_copier *c, const struct volume_list *volumes)
{
	struct volume_job *j = c->job;
	volume_Piece done;
	bool freezes = false; /* a protected database does not pause for its dumps */
	volume_each(volumes, v)
		freezes |= !v->follows;
	if (select_is_live(volumes->rows) && leader_await(j, volume_Call_Verb_HOLD, volumes) != 0)
		return j->err.code;
	const int64_t begun_us = time_now_us();
	if (exchange(c, (volume_Ask){ .last = freezes }, j->arena, &done) != 0)
		return j->err.code;
	c->frozen_us = time_now_us() - begun_us;
	return leader_order(j, volume_Call_Verb_RESUME, NULL, NULL);
}

int remote_snapshot(struct volume_job *j, const struct volume_list *volumes,
		    struct remote_copier *out)
{
	const volume_Ask pack = { .verb = volume_Ask_Verb_PACK };
	return remote_open_instant(j, volumes, pack, out) != 0 ? j->err.code
							       : remote_take_instant(out, volumes);
}

int remote_read(struct remote_copier *c, remote_sink *sink, void *arg)
{
	for (volume_Piece piece = { 0 }; !piece.end;) {
		AUTO_ARENA struct arena a = ARENA_INIT;
		if (exchange(c, (volume_Ask){ 0 }, &a, &piece) != 0)
			return c->job->err.code;
		struct str data = pb_bytes_view(piece.data);
		if (data.len > 0 && sink(arg, data, &c->job->err) != 0)
			return c->job->err.code;
	}
	return 0;
}

int remote_write(void *copier, struct str bytes, struct err *e)
{
	while (bytes.len > 0) {
		AUTO_ARENA struct arena a = ARENA_INIT;
		struct str piece =
			str_head(bytes, MIN(bytes.len, (size_t)LIMIT_VOLUME_PIECE_BYTES));
		volume_Piece taken;
		if (exchange(copier, (volume_Ask){ .data = pb_bytes_put(&a, piece) }, &a, &taken) !=
		    0)
			return e->code;
		bytes = str_from(bytes, piece.len);
	}
	return 0;
}

int remote_end(struct remote_copier *c)
{
	volume_Piece done;
	return exchange(c, (volume_Ask){ .end = true }, c->job->arena, &done);
}

int remote_relay(struct remote_copier *from, struct remote_copier *to)
{
	struct volume_job *j = from->job;
	volume_Ask next = { .session = from->session, .last = from->last, .data = to->first.data };
	volume_Call call = { .verb = volume_Call_Verb_RELAY,
			     .agent_id = from->node.agent_id,
			     .ask = &next,
			     .to_agent_id = to->node.agent_id,
			     .to_session = to->session };
	volume_Answer answer;
	if (leader_call(j, &call, j->arena, &answer) != 0)
		return j->err.code;
	to->bytes = answer.bytes;
	return remote_end(to);
}

char *remote_stage(const struct remote_copier *c)
{
	return arena_printf(c->job->arena, VOLUME_DIR_INCOMING "%s", c->session);
}

/* ---- steps on files ---- */

int remote_step(struct remote_copier *c, volume_Ask ask, struct arena *a, volume_Piece *out)
{
	return exchange(c, ask, a, out);
}

int remote_file_read(struct remote_copier *c, const char *path, int64_t offset, size_t most,
		     struct arena *a, struct str *out)
{
	const volume_Ask read = { .path = (char *)path, .offset = offset, .bytes = (int64_t)most };
	volume_Piece piece;
	if (exchange(c, read, a, &piece) != 0)
		return c->job->err.code;
	if (piece.absent)
		return err_set(&c->job->err, E_NOTFOUND, "server %s has no file '%s'", c->node.name,
			       path);
	*out = pb_bytes_view(piece.data);
	return 0;
}

static int change_file(struct remote_copier *c, volume_Ask ask, const char *path, struct str bytes)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	volume_Piece done;
	ask.path = (char *)path;
	ask.data = pb_bytes_put(&a, bytes);
	return exchange(c, ask, &a, &done);
}

int remote_file_write(struct remote_copier *c, const char *path, int64_t offset, struct str bytes,
		      bool durably)
{
	const volume_Ask write = { .step = volume_Ask_Step_WRITE,
				   .offset = offset,
				   .last = durably };
	return change_file(c, write, path, bytes);
}

int remote_file_replace(struct remote_copier *c, const char *path, struct str bytes)
{
	return change_file(c, (volume_Ask){ .step = volume_Ask_Step_REPLACE }, path, bytes);
}

int remote_file_remove(struct remote_copier *c, const char *path)
{
	return change_file(c, (volume_Ask){ .step = volume_Ask_Step_REMOVE }, path, STR(""));
}

int remote_file_names(struct remote_copier *c, const char *dir, struct str *out_lines)
{
	AUTO_BUF struct buf lines = BUF_INIT;
	volume_Ask list = { .step = volume_Ask_Step_NAMES, .path = (char *)dir };
	for (size_t len = LIMIT_VOLUME_PIECE_BYTES; len == LIMIT_VOLUME_PIECE_BYTES;) {
		AUTO_ARENA struct arena a = ARENA_INIT;
		volume_Piece piece;
		list.offset = (int64_t)lines.len;
		if (exchange(c, list, &a, &piece) != 0)
			return c->job->err.code;
		len = pb_bytes_view(piece.data).len;
		if (!buf_str(&lines, pb_bytes_view(piece.data)))
			return err_set(&c->job->err, E_TOOBIG, "'%s' has too many files", dir);
	}
	*out_lines = str_of(arena_strdup(c->job->arena, buf_cstr(&lines)));
	return 0;
}
