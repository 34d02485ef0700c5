/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/marathon/api/sealing.h"

#include "net/base/base64.h"
#include "net/limits.h"
#include "roles/master/iam/iam.h"
#include "roles/master/secrets/sealed.h"
#include "roles/mesos/secrets.h"
#include "roles/node/access/permissions.h"

#define SEAL_BYTES 64 /* what a value costs besides its own size */

struct sealing {
	struct secret_store *store;
	struct arena *arena;
	yyjson_mut_doc *doc;
	const char *id;
	size_t bytes;
};

/* out->p is NULL if the row has no value. */
static int take_value(struct sealing *s, yyjson_mut_val *row, struct str *out, struct err *e)
{
	yyjson_mut_val *text = yyjson_mut_obj_remove_key(row, "value");
	yyjson_mut_val *base64 = yyjson_mut_obj_remove_key(row, "base64"),
		       *given = text ? text : base64;
	*out = str_n(yyjson_mut_get_str(given), yyjson_mut_get_len(given));
	if (given && (!out->p || (text && base64)))
		return err_set(e, E_INVALID, "give one of source, value and base64, as a string");
	if (!base64)
		return 0;
	uint8_t *bytes = arena_alloc(s->arena, base64_room(out->len));
	if (!base64_read(*out, bytes, &out->len))
		return err_set(e, E_INVALID, "base64 is not Base64; write it in one line");
	out->p = (const char *)bytes;
	return 0;
}

static bool holds(struct sealing *s, const char *source, struct str value)
{
	struct str old;
	return source && cstr_starts(source, SECRET_SEALED) &&
	       sealed_open(s->store, s->arena, s->id, source, &old, &(struct err){ 0 }) == 0 &&
	       str_eq(old, value);
}

/* An unchanged value keeps its old source, so that the app does not change. */
static int seal_row(struct sealing *s, yyjson_mut_val *row, const char *old_source, struct err *e)
{
	const char *source = yyjson_mut_get_str(yyjson_mut_obj_get(row, "source"));
	struct str value = { 0 };
	if (source && !cstr_starts(source, SECRET_SEALED))
		return 0;
	int rc = take_value(s, row, &value, e);
	if (rc == 0 && !value.p && source) {
		rc = sealed_open(s->store, s->arena, s->id, source, &value, e);
		old_source = source;
	}
	if (rc != 0 || !value.p)
		return rc;
	if ((s->bytes += SEAL_BYTES + value.len) > LIMIT_APP_SEALED_BYTES)
		return err_set(e, E_TOOBIG,
			       "the values in one app are limited to %d KiB; put large ones into "
			       "`dcos security secrets`",
			       LIMIT_APP_SEALED_BYTES / (int)KIB);
	source = old_source;
	if (!holds(s, old_source, value) &&
	    sealed_write(s->store, s->arena, s->id, value, &source, e) != 0)
		return e->code;
	(void)yyjson_mut_obj_put(row, yyjson_mut_str(s->doc, "source"),
				 yyjson_mut_strcpy(s->doc, source));
	return 0;
}

/* Whoever may only read the app must not learn from "nothing changes" that a guess is right. */
static bool may_compare_values(const struct change *c, const char *id)
{
	const char *rid = arena_printf(&c->req->arena, PERMISSION_APPS ":%s", id);
	return access_sees(iam_door(c->ma->master->iam, IAM_MARATHON), c->req, rid, MAY_UPDATE);
}

void sealing_apply(struct change *c, yyjson_mut_doc *doc, yyjson_mut_val *app, const char *id,
		   const struct spec *before, struct faults *f)
{
	struct sealing s = { c->ma->master->secret_store, f->arena, doc, id, 0 };
	yyjson_mut_val *secrets = yyjson_mut_obj_get(app, "secrets"), *old = NULL, *name, *row;
	size_t i, n;
	if (yyjson_mut_obj_size(secrets) == 0 || yyjson_mut_obj_size(secrets) > LIMIT_APP_ELEMENTS)
		return;
	if (before && before->has_extensions && may_compare_values(c, id))
		old = yyjson_mut_obj_get(spec_definition(doc, before), "secrets");
	yyjson_mut_obj_foreach(secrets, i, n, name, row) {
		yyjson_mut_val *was = yyjson_mut_obj_get(old, yyjson_mut_get_str(name));
		struct err e = { 0 };
		if (seal_row(&s, row, yyjson_mut_get_str(yyjson_mut_obj_get(was, "source")), &e) ==
		    0)
			continue;
		f->id = id;
		fault_add(f, arena_printf(f->arena, "/secrets/%s", yyjson_mut_get_str(name)), "%s",
			  e.text);
		return;
	}
}
