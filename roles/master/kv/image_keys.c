/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/kv/image_keys.h"

#include "roles/runtime/image/names.h"

#define IMAGE_KEYS "dcos/registry/"

static const struct image_key_kind {
	const char *prefix;
	int segments; /* that follow the repository */
} kinds[] = { { META_REPOS, 0 }, { META_TAGS, 1 }, { META_MANIFESTS, 1 }, { META_REFERRERS, 2 } };

/* Empty if the key names none. */
static struct str repository_of(const char *key)
{
	for (const struct image_key_kind *k = kinds; k < kinds + ARRAY_LEN(kinds); k++) {
		if (!cstr_starts(key, k->prefix))
			continue;
		struct str name = str_of(key + strlen(k->prefix));
		for (int i = 0; i < k->segments; i++)
			name.len = (size_t)MAX(str_rfind(name, '/'), (ssize_t)0);
		return name;
	}
	return STR("");
}

static bool may_push(struct access *access, const char *login, const char *key)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *uid = login ? access_identify(access, &a, str_of(login)) : NULL;
	const struct str name = repository_of(key);
	const char *rid = arena_printf(&a, "dcos:registry:/" STR_FMT, STR_ARG(name));
	return uid && policy_allows(access_policy(access), uid, rid, MAY_UPDATE, NULL);
}

int image_keys_authorize(struct access *access, const keyval_Call *call, struct err *e)
{
	if (!call->change || access_mode(access) != iam_Mode_STRICT)
		return 0;
	for (size_t i = 0; i < call->change->ops_count; i++) {
		const keyval_Op *op = &call->change->ops[i];
		if (op->kind != keyval_OpKind_CHECK && op->key &&
		    cstr_starts(op->key, IMAGE_KEYS) && !may_push(access, call->login, op->key))
			return err_set(e, E_DENIED,
				       "a node cannot change images by itself; push with the login "
				       "of a user");
	}
	return 0;
}
