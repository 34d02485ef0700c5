/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/wide.h"

#include "net/base/time.h"
#include "roles/discovery/vip_names.h"

const char *wide_age(struct arena *a, int64_t unix_us)
{
	static const struct {
		int64_t us;
		const char *name;
	} units[] = { { DAY, "days" }, { HOUR, "h" }, { MINUTE, "min" }, { SEC, "s" } };
	int64_t age_us = MAX(time_unix_us() - unix_us, (int64_t)0);
	size_t i = 0;
	while (i + 1 < ARRAY_LEN(units) && age_us < 2 * units[i].us)
		i++;
	return unix_us > 0 ? arena_printf(a, "%lld %s", (long long)(age_us / units[i].us),
					  units[i].name)
			   : "";
}

const char *wide_age_of_iso(struct arena *a, const char *time)
{
	int64_t unix_us;
	return time_parse_iso(str_of(time), &unix_us) ? wide_age(a, unix_us) : "";
}

static const char *virtual_address(struct arena *a, const char *vip)
{
	AUTO_BUF struct buf name = BUF_INIT;
	const char *colon = strrchr(vip, ':');
	if (vip[0] != '/' || !colon)
		return vip;
	dcos_name(&name, str_n(vip, (size_t)(colon - vip)));
	return arena_printf(a, "%s.marathon.l4lb.thisdcos.directory%s", buf_cstr(&name), colon);
}

const char *wide_app_address(struct arena *a, yyjson_val *app)
{
	yyjson_val *key, *value, *port = json_at(app, "container.portMappings.0");
	size_t i, n;
	yyjson_obj_foreach(json_at(app, "labels"), i, n, key, value) {
		struct str label = str_of(yyjson_get_str(key)),
			   hosts = str_of(yyjson_get_str(value));
		if (str_starts(label, STR("HAPROXY_")) && str_ends(label, STR("_VHOST")))
			return arena_str(a, str_trim(str_cut(&hosts, ',')));
	}
	return virtual_address(
		a, json_str(port ? port : json_at(app, "portDefinitions.0"), "labels.VIP_0", ""));
}
