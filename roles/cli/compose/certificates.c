/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/compose/certificates.h"

#include <stdio.h>

#include "net/base/time.h"

#define WAIT_US (15 * SEC)
#define LOOK_US (200 * MSEC)

static bool redirects_to_https(yyjson_val *app)
{
	yyjson_val *name, *value;
	size_t i, n;
	yyjson_obj_foreach(json_at(app, "labels"), i, n, name, value)
		if (str_ends(str_of(yyjson_get_str(name)), STR("_REDIRECT_TO_HTTPS")) &&
		    cstr_eq(yyjson_get_str(value), "true"))
			return true;
	return false;
}

/* `domain` is a row of GET /dcos/v1/domains. */
static bool lacks_certificate(const struct project *p, yyjson_val *sites, yyjson_val *domain)
{
	const char *app = json_str(domain, "app", "");
	yyjson_val *site, *id;
	size_t i, n;
	if (cstr_eq(json_str(domain, "state", ""), "valid") ||
	    cstr_eq(json_str(domain, "source", ""), "service"))
		return false;
	yyjson_obj_foreach(sites, i, n, site, id)
		if (cstr_eq(yyjson_get_str(id), app))
			return redirects_to_https(compose_find_app(&p->to, app));
	return false;
}

static bool is_ordering(const struct project *p, yyjson_val *sites, yyjson_val *domains)
{
	yyjson_val *domain;
	size_t i, n;
	yyjson_arr_foreach(domains, i, n, domain)
		if (cstr_eq(json_str(domain, "state", ""), "ordering") &&
		    lacks_certificate(p, sites, domain))
			return true;
	return false;
}

/* The edge redirects to HTTPS once it has any certificate. */
static bool has_any_certificate(yyjson_val *domains)
{
	yyjson_val *domain;
	size_t i, n;
	yyjson_arr_foreach(domains, i, n, domain)
		if (cstr_eq(json_str(domain, "state", ""), "valid") &&
		    !cstr_eq(json_str(domain, "source", ""), "service"))
			return true;
	return false;
}

static void warn_of(yyjson_val *domain, bool orders)
{
	const char *name = json_str(domain, "name", "");
	const char *usual = !orders ? "automatic HTTPS is off; run `dcos domain enable`"
			    : json_bool(domain, "automatic", false)
				    ? "its order has not ended"
				    : "none is ordered for this name";
	(void)fprintf(stderr,
		      "Warning: %s has no certificate, so browsers refuse it: %s\n"
		      "To serve it by plain HTTP, give its service "
		      "'x-dcos: {domain: %s, edge: {REDIRECT_TO_HTTPS: false, ACME: false}}'\n",
		      name, json_str(domain, "failure", usual), name);
}

void certificates_warn(struct project *p, yyjson_val *sites)
{
	const int64_t until_us = time_now_us() + WAIT_US;
	while (yyjson_obj_size(sites) > 0) {
		AUTO_ANSWER struct answer a = { 0 };
		if (client_get(p->cli, "/dcos/v1/domains", &a, &(struct err){ 0 }) != 0)
			return;
		const bool orders = json_bool(answer_json(&a), "enabled", false);
		yyjson_val *domains = json_at(answer_json(&a), "domains"), *domain;
		size_t i, n;
		if (!orders && !has_any_certificate(domains))
			return;
		if (orders && time_now_us() < until_us && is_ordering(p, sites, domains)) {
			(void)usleep(LOOK_US);
			continue;
		}
		yyjson_arr_foreach(domains, i, n, domain)
			if (lacks_certificate(p, sites, domain))
				warn_of(domain, orders);
		return;
	}
}
