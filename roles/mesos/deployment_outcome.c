/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/mesos/deployment_outcome.h"

#include "net/dom_json.h"
#include "roles/mesos/causes.h"

#define FAILED "new instance [{task}|of {app}] failed: "

/* clang-format off */
static const struct {
	const char *name, *sentence;
} causes[] = {
	[BLAME_UNKNOWN]        = { "unknown",       "an instance failed" },
	[BLAME_HIDDEN]         = { "hidden",        "ask a user who may read all its [apps|services]" },
	[BLAME_INSTANCE_ENDED] = { "instanceEnded", FAILED "{output}" },
	[BLAME_INSTANCE_LOST]  = { "instanceLost",  FAILED "[{output}|its server has lost the container]" },
	[BLAME_DISK_FULL]      = { "diskFull",      FAILED "the disk of its [agent|server] is full" },
	[BLAME_UNREADY]        = { "unready",       FAILED "it was not ready within {seconds} s" },
	[BLAME_UNHEALTHY]      = { "unhealthy",     FAILED "it was not ready within {seconds} s; health check: {output}" },
	[BLAME_PULL]           = { "pullFailed",    "{app} was not stopped: {output}" },
	[BLAME_STANDBY]        = { "standbyFailed", "{app} was not stopped, as its standby fails with the new image: {output}" },
	[BLAME_DEADLINE]       = { "deadline",      "{app} was not deployed within {seconds} s" },
	[BLAME_SITE]           = { "siteFailed",    "the change has broken {app}: {output}" },
};

static const char *const kinds[] = {
	[ENDED_FINISHED]           = "finished",
	[ENDED_ROLLED_BACK]        = "rolledBack",
	[ENDED_PARTLY_ROLLED_BACK] = "partlyRolledBack",
	[ENDED_CANCELLED]          = "cancelled",
	[ENDED_REPLACED]           = "replaced",
};
/* clang-format on */

void deployment_cause_say(struct buf *out, const struct deployment_cause *c, const char *service)
{
	const struct dom no_names = { .kind = DOM_MAP };
	const struct cause arguments = {
		.app = service ? service : c->app,
		.task = c->task,
		.output = c->output && c->output[0] ? c->output : "it ended",
		.seconds = (double)c->seconds,
	};
	causes_fill(out, causes[c->code].sentence, &arguments, service ? &no_names : NULL);
}

/* Copies the text to *at, which it advances. */
static const char *copy_to(char **at, const char *text)
{
	char *copy = *at;
	if (!text)
		return NULL;
	*at = mempcpy(copy, text, strlen(text) + 1);
	return copy;
}

struct deployment_cause *deployment_cause_dup(const struct deployment_cause *c)
{
	const size_t bytes = str_of(c->app).len + str_of(c->task).len + str_of(c->output).len + 3;
	struct deployment_cause *copy = xmalloc(sizeof(*copy) + bytes);
	char *texts = (char *)(copy + 1);
	*copy = *c;
	copy->app = copy_to(&texts, c->app);
	copy->task = copy_to(&texts, c->task);
	copy->output = copy_to(&texts, c->output);
	return copy;
}

bool deployment_outcome_is_rollback(const struct deployment_outcome *o)
{
	return o->kind == ENDED_ROLLED_BACK || o->kind == ENDED_PARTLY_ROLLED_BACK;
}

void deployment_outcome_say_kept(struct buf *out, const struct deployment_outcome *o,
				 const char *id, const struct dom *names)
{
	const char *sibling = dom_text(dom_find(o->siblings, id), "", NULL);
	buf_printf(out, "; %s was not rolled back, because ", causes_name(names, id));
	if (sibling)
		buf_printf(out, "it shares its image with %s", causes_name(names, sibling));
	else
		buf_puts(out, "its new version may have changed its data");
}

static void write_text(struct jw *w, const char *key, const char *text)
{
	if (text)
		jw_str(w, key, text);
}

static void write_cause(struct jw *w, const struct deployment_cause *c)
{
	jw_obj(w, "cause");
	jw_str(w, "code", causes[c->code].name);
	write_text(w, "app", c->app);
	write_text(w, "task", c->task);
	write_text(w, "output", c->output);
	if (c->seconds != 0)
		jw_int(w, "seconds", c->seconds);
	jw_end(w);
}

void deployment_outcome_write(struct jw *w, const char *key, const struct deployment_outcome *o)
{
	jw_obj(w, key);
	jw_str(w, "kind", kinds[o->kind]);
	if (deployment_outcome_is_rollback(o))
		write_cause(w, &o->cause);
	jw_int(w, "reverted", o->reverted);
	jw_int(w, "replaced", o->replaced);
	if (o->kind != ENDED_FINISHED)
		jw_int(w, "remaining", o->remaining);
	jw_arr(w, "kept");
	dom_each(o->kept, id)
		jw_str(w, NULL, id->text);
	jw_end(w);
	jw_obj(w, "siblings");
	dom_each(o->siblings, id)
		jw_str(w, id->key, id->text);
	jw_end(w);
	write_text(w, "undoneBy", o->undone_by);
	write_text(w, "undoneAt", o->undone_at);
	jw_end(w);
}

static struct deployment_cause read_cause(struct arena *a, yyjson_val *v)
{
	struct deployment_cause c = {
		.app = arena_strdup(a, json_str(v, "app", NULL)),
		.task = arena_strdup(a, json_str(v, "task", NULL)),
		.output = arena_strdup(a, json_str(v, "output", NULL)),
		.seconds = json_int(v, "seconds", 0),
	};
	for (size_t i = 0; i < ARRAY_LEN(causes); i++)
		if (cstr_eq(causes[i].name, json_str(v, "code", "")))
			c.code = (enum deployment_cause_code)i;
	return c;
}

struct deployment_outcome *deployment_outcome_read(struct arena *a, yyjson_val *v)
{
	size_t kind = 0;
	while (kind < ARRAY_LEN(kinds) && !cstr_eq(kinds[kind], json_str(v, "kind", "")))
		kind++;
	if (kind == ARRAY_LEN(kinds))
		return NULL;
	struct deployment_outcome *o = arena_new(a, struct deployment_outcome);
	*o = (struct deployment_outcome){
		.kind = (enum deployment_end)kind,
		.cause = read_cause(a, json_at(v, "cause")),
		.reverted = json_int(v, "reverted", 0),
		.remaining = json_int(v, "remaining", 0),
		.replaced = json_int(v, "replaced", 0),
		.kept = dom_json_read(a, json_at(v, "kept")),
		.siblings = dom_json_read(a, json_at(v, "siblings")),
		.undone_by = arena_strdup(a, json_str(v, "undoneBy", NULL)),
		.undone_at = arena_strdup(a, json_str(v, "undoneAt", NULL)),
	};
	return o;
}
