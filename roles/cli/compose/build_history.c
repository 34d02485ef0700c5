/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/compose/build_history.h"

#include <stdio.h>

#define TELLING_BYTES 8 /* a shorter value may be a part of an argument by chance */

/* The name of the stored variable from which the argument has its value, or NULL. */
static const char *origin_of(const struct compose *c, const struct dom *argument)
{
	dom_each(argument->text && argument->text[0] ? c->stored : NULL, variable)
		if (strlen(variable->text) >= TELLING_BYTES
			    ? strstr(argument->text, variable->text) != NULL
			    : cstr_eq(argument->key, variable->key) &&
				      cstr_eq(argument->text, variable->text))
			return variable->key;
	return NULL;
}

static int fetch_config(struct project *p, const char *image, struct answer *out, struct err *e)
{
	AUTO_ANSWER struct answer manifest = { 0 };
	struct str digest = str_of(strchr(image, '/'));
	const char *repository = arena_str(&p->facts, str_cut(&digest, '@'));
	p->cli->accept = "Accept: */*";
	int rc = client_call(
		p->cli, GET,
		arena_printf(&p->facts, "/v2%s/manifests/" STR_FMT, repository, STR_ARG(digest)),
		NULL, NULL, &manifest, e);
	if (rc == 0)
		rc = client_call(
			p->cli, GET,
			arena_printf(&p->facts, "/v2%s/blobs/%s", repository,
				     json_str(answer_json(&manifest), "config.digest", "")),
			NULL, NULL, out, e);
	p->cli->accept = NULL;
	return rc;
}

static bool is_in_history(yyjson_val *config, const char *value)
{
	yyjson_val *step;
	size_t i, n;
	yyjson_arr_foreach(json_at(config, "history"), i, n, step)
		if (strstr(json_str(step, "created_by", ""), value))
			return true;
	return false;
}

void build_history_warn(struct project *p, const struct dom *service, const char *image)
{
	AUTO_ANSWER struct answer config = { 0 };
	struct err e = { 0 };
	dom_each(dom_at(service, "build.args"), argument) {
		const char *variable = origin_of(&p->compose, argument);
		if (variable && config.status == 0 && fetch_config(p, image, &config, &e) != 0) {
			(void)fprintf(stderr,
				      "Warning: the image of %s was not checked for stored "
				      "variables: %s\n",
				      service->key, e.text);
			return;
		}
		if (variable && is_in_history(answer_json(&config),
					      arena_printf(&p->facts, "=%s", argument->text)))
			(void)fprintf(
				stderr,
				"Warning: the stored variable %s is in the history of the image of "
				"%s, where all who may pull it can see it. "
				"If the value is secret, change it, and pass it in build.secrets\n",
				variable, service->key);
	}
}
