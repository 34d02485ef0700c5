/* SPDX-License-Identifier: Apache-2.0 */
/* Shared by pod.c, which parses pods, and pod_apps.c, which translates them into apps. */
#pragma once

#include "roles/master/marathon/definition/app.h"

struct pod_reader {
	yyjson_mut_doc *doc;
	struct faults *f;
	yyjson_mut_val *pod;      /* in canonical form */
	const char *id;
	const struct app_roles *roles;
	bool own_network, bridged;
};

static inline yyjson_mut_val *get(yyjson_mut_val *obj, const char *key) { return yyjson_mut_obj_get(obj, key); }
static inline const char *text(yyjson_mut_val *obj, const char *key) { return yyjson_mut_get_str(get(obj, key)); }
static inline size_t length(yyjson_mut_val *list) { return list ? yyjson_mut_arr_size(list) : 0; }

/*
 * Returns the stored form: the pod as an app, with an app per container. Faults are reported at the
 * pod's paths. Returns NULL if they prevent the translation.
 */
yyjson_mut_val *pod_as_app(const struct pod_reader *p);
