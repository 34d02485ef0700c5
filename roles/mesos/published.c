/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/mesos/published.h"

#include "net/base/parse.h"

bool published_parse(struct str text, struct published_port *out)
{
	struct str address = str_find(text, ':') >= 0 ? str_cut(&text, ':') : STR("0.0.0.0");
	uint64_t port;
	int prefix = 32;
	if (!str_u64(text, &port) || port == 0 || port > UINT16_MAX ||
	    str_find(address, '/') >= 0 || !parse_ip4_range(address, &out->ip4, &prefix))
		return false;
	out->port = (uint16_t)port;
	return true;
}

bool published_parse_number(struct str text, struct published_port *out)
{
	const struct str number = str_cut(&text, '/');
	out->udp = str_eq_c(text, "udp");
	return published_parse(number, out);
}

bool published_overlap(const struct published_port *a, const struct published_port *b)
{
	return a->port == b->port && a->udp == b->udp &&
	       (a->ip4 == b->ip4 || a->ip4 == 0 || b->ip4 == 0);
}

const char *published_label(const mesos_v1_Label *labels, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (cstr_eq(labels[i].key, PUBLISHED_LABEL))
			return labels[i].value;
	return NULL;
}
