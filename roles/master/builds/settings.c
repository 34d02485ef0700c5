/* SPDX-License-Identifier: Apache-2.0 */
/* The settings that all builds of a cluster share. Pure. */
#include "net/base/parse.h"
#include "net/base/time.h"
#include "roles/master/builds/builds_int.h"
#include "roles/runtime/image/image.h"

#define BYTES_MIN (64 * MIB)

static bool read_image(const char *text, void *out)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	char *full;
	*(const char **)out = text;
	return image_ref_normalize(&a, str_of(text), &full, &(struct err){ 0 }) == 0;
}

static bool read_nodes(const char *text, void *out)
{
	*(const char **)out = cstr_eq(text, "any") ? NULL : text;
	return text[0] != '\0';
}

static bool read_size(const char *text, void *out)
{
	return parse_size(str_of(text), out) && *(int64_t *)out >= BYTES_MIN;
}

static bool read_memory(const char *text, void *out)
{
	*(int64_t *)out = 0;
	return cstr_eq(text, "auto") || read_size(text, out);
}

static bool read_duration(const char *text, void *out)
{
	int64_t *us = out;
	return time_parse_duration(str_of(text), us) && *us >= SEC && *us <= 366 * DAY;
}

/* clang-format off */
#define AT(field) offsetof(struct build_settings_in_force, field)
static const struct build_setting {
	const char *name, *usual;
	size_t at;
	bool (*read)(const char *text, void *out);
	const char *takes;
} settings[] = {
	{ "cache",  "10GB",  AT(cache_bytes),  read_size,     "a size from 64MB" },
	{ "disk",   "20GB",  AT(disk_bytes),   read_size,     "a size from 64MB" },
	{ "image",  "quay.io/buildah/stable:v1.43", AT(image), read_image, "the name of an image" },
	{ "keep",   "7days", AT(keep_us),      read_duration, "a duration from a second to a year" },
	{ "memory", "auto",  AT(memory_bytes), read_memory,   "auto, or a size from 64MB" },
	{ "nodes",  "any",   AT(nodes),        read_nodes,    "any, or host names or addresses with commas" },
	{ "time",   "1h",    AT(time_us),      read_duration, "a duration from a second to a year" },
};
/* clang-format on */

int build_settings_complete(struct dom *given, struct build_settings_in_force *out, struct err *e)
{
	const struct build_setting *const end = settings + ARRAY_LEN(settings);
	for (const struct build_setting *s = settings; s < end; s++) {
		if (!dom_find(given, s->name))
			dom_put_text(given, s->name, s->usual);
		const char *text = dom_text(given, s->name, "");
		if (!s->read(text, (char *)out + s->at))
			return err_set(e, E_INVALID, "'%.100s' is no value for %s; give %s", text,
				       s->name, s->takes);
	}
	dom_each(given, one) {
		const struct build_setting *s = settings;
		while (s < end && !cstr_eq(s->name, one->key))
			s++;
		if (s == end)
			return err_set(e, E_INVALID,
				       "builds have no setting '%.100s'; `dcos compose builds "
				       "settings` lists them",
				       one->key);
	}
	dom_sort(given);
	return 0;
}
