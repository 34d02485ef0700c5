/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/mesos/update_labels.h"

#include "net/base/str.h"

const char *update_label(const mesos_v1_Labels *labels, const char *key)
{
	for (size_t i = 0; labels && i < labels->labels_count; i++)
		if (cstr_eq(labels->labels[i].key, key))
			return labels->labels[i].value;
	return NULL;
}

uint16_t update_label_port(const mesos_v1_Labels *labels, const char *key)
{
	const char *value = update_label(labels, key);
	uint64_t port;
	return value && str_u64(str_of(value), &port) && port <= UINT16_MAX ? (uint16_t)port : 0;
}

void update_label_add(struct arena *a, mesos_v1_TaskStatus *s, char *key, char *value)
{
	mesos_v1_Labels *all = arena_new(a, mesos_v1_Labels);
	size_t count = s->labels ? s->labels->labels_count : 0;
	all->labels = arena_array(a, mesos_v1_Label, count + 1);
	while (all->labels_count < count) {
		all->labels[all->labels_count] = s->labels->labels[all->labels_count];
		all->labels_count++;
	}
	all->labels[all->labels_count++] = (mesos_v1_Label){ .key = key, .value = value };
	s->labels = all;
}
