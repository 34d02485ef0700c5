/* SPDX-License-Identifier: Apache-2.0 */
/* Access to the keys of config.yaml, for site.c and site_keys.c. */
#pragma once

#include "roles/install/site.h"

static inline void site_problem(struct site_problems *p, const char *key, const char *message)
{
	if (p->count < SITE_PROBLEMS_MAX)
		p->rows[p->count++] = (struct site_problem){ key, message };
}

static inline yyjson_val *site_get(const struct site *s, const char *key)
{
	return yyjson_obj_get(yyjson_doc_get_root(s->config), key);
}

/* Return a value as text. Non-strings come as JSON, since a cluster may be called 2024. */
const char *site_text_of(struct site *s, yyjson_val *v, const char *fallback);

static inline const char *site_text(struct site *s, const char *key, const char *fallback)
{
	return site_text_of(s, site_get(s, key), fallback);
}

/* Return a list or map. DC/OS also takes them as JSON in a string. */
yyjson_val *site_structure(struct site *s, const char *key);
/* Whether the key is "true" in any spelling. */
bool site_is_true(struct site *s, const char *key);

/* Fill in role_flags, unused, advice, and all files except scripts. Needs the hosts. */
void site_read_keys(struct site *s, struct site_problems *p);
