/* SPDX-License-Identifier: Apache-2.0 */
/* See render.h. The steps follow Cosmos' PackageDefinitionRenderer. */
#include "roles/master/cosmos/render.h"

#include "net/limits.h"
#include "roles/discovery/vip_names.h"
#include "roles/master/cosmos/mustache.h"

#define ADDRESS_NAME "service.address"
#define GROUP_TAG    "{{service.group}}"

yyjson_mut_val *render_options(yyjson_mut_doc *doc, const struct package *p, yyjson_val *options)
{
	yyjson_mut_val *defaults = options_defaults(doc, yyjson_obj_get(p->definition, "config"));
	return options_merge(doc, defaults, options ? yyjson_val_mut_copy(doc, options) : NULL);
}

/*
 * Sets service.name to the requested app ID, overriding the options. Packages also derive addresses
 * and the framework name from it, which two apps installed from one options file must not share.
 */
static void name_service(yyjson_mut_doc *doc, const struct render_wish *wish, yyjson_mut_val *options)
{
	yyjson_mut_val *service = yyjson_mut_obj_get(options, "service");
	const char *name = yyjson_mut_get_str(yyjson_mut_obj_get(service, "name")), *id = wish->app_id;
	if (!name || !id)
		return;
	/* Keep the option's style of leading slash, so that an update renders the same app. */
	AUTO_FREE char *value = xasprintf("%s%s", name[0] == '/' ? "/" : "", id + (id[0] == '/'));
	yyjson_mut_obj_put(service, yyjson_mut_str(doc, "name"), yyjson_mut_strcpy(doc, value));
}

/* Extension: sets {{service.address}} to the app's virtual address, unless it is an option. */
static void add_address(yyjson_mut_doc *doc, const struct package *p, yyjson_mut_val *options)
{
	yyjson_mut_val *service = yyjson_mut_obj_get(options, "service");
	const char *name = yyjson_mut_get_str(yyjson_mut_obj_get(service, "name")), *vip = yyjson_mut_get_str(yyjson_mut_obj_get(service, "vip"));
	AUTO_BUF struct buf out = BUF_INIT;
	if (!name || json_at(p->definition, "config.properties.service.properties.address") ||
	    !memmem(p->template.p, p->template.len, ADDRESS_NAME, strlen(ADDRESS_NAME)))
		return;
	dcos_name(&out, str_of(vip && vip[0] ? vip : name));
	buf_puts(&out, VIP_DOMAIN);
	yyjson_mut_obj_put(service, yyjson_mut_str(doc, "address"), yyjson_mut_strcpy(doc, buf_cstr(&out)));
}

/* Extension: sets {{service.group}} to "shop" for the app /shop/db, unless it is an option. */
static int add_group(yyjson_mut_doc *doc, const struct package *p, yyjson_mut_val *options, struct err *e)
{
	yyjson_mut_val *service = yyjson_mut_obj_get(options, "service");
	const char *name = yyjson_mut_get_str(yyjson_mut_obj_get(service, "name"));
	if (!name || json_at(p->definition, "config.properties.service.properties.group") ||
	    !memmem(p->template.p, p->template.len, GROUP_TAG, strlen(GROUP_TAG)))
		return 0;
	name += name[0] == '/';
	const char *slash = strrchr(name, '/');
	if (!slash)
		return err_set(e, E_INVALID, "Package [%s] works only in a group: install it with --app-id /GROUP/%s", p->name, name);
	yyjson_mut_obj_put(service, yyjson_mut_str(doc, "group"), yyjson_mut_strncpy(doc, name, (size_t)(slash - name)));
	return 0;
}

/* Returns the template's context (merged options and resource.json), or NULL if invalid. */
static yyjson_val *context_of(yyjson_mut_doc *doc, const struct render_wish *wish, struct option_faults *faults,
			      enum cosmos_error *out_why, struct err *e)
{
	yyjson_val *schema = yyjson_obj_get(wish->package->definition, "config");
	yyjson_val *resource = yyjson_obj_get(wish->package->definition, "resource");
	yyjson_mut_val *merged = render_options(doc, wish->package, wish->options);
	yyjson_alc memory = json_memory(faults->arena);
	if (yyjson_mut_obj_size(merged) > 0 && !schema) {
		(void)err_set(e, E_INVALID, "No schema available to validate the provided options");
		*out_why = COSMOS_OPTIONS_NOT_ALLOWED;
		return NULL;
	}
	if (schema)
		options_check(schema, yyjson_doc_get_root(yyjson_mut_val_imut_copy(merged, &memory)), faults);
	if (faults->count > 0) {
		(void)err_set(e, E_INVALID, "Options JSON failed validation");
		*out_why = COSMOS_JSON_SCHEMA_MISMATCH;
		return NULL;
	}
	name_service(doc, wish, merged);
	add_address(doc, wish->package, merged);
	if (add_group(doc, wish->package, merged, e) != 0) {
		*out_why = COSMOS_OPTIONS_NOT_ALLOWED;
		return NULL;
	}
	if (resource) {                          /* merge: options may be named "resource" too */
		yyjson_mut_val *beside = yyjson_mut_obj(doc);
		yyjson_mut_obj_add_val(doc, beside, "resource", yyjson_val_mut_copy(doc, resource));
		merged = options_merge(doc, merged, beside);
	}
	return yyjson_doc_get_root(yyjson_mut_val_imut_copy(merged, &memory));
}

/* Copies the labels, converting numbers and booleans to strings. */
static yyjson_mut_val *labels_of(yyjson_mut_doc *doc, yyjson_mut_val *app)
{
	yyjson_mut_val *out = yyjson_mut_obj(doc);
	yyjson_mut_val *key, *value;
	size_t i, n;
	yyjson_mut_obj_foreach(yyjson_mut_obj_get(app, "labels"), i, n, key, value) {
		bool bare = yyjson_mut_is_num(value) || yyjson_mut_is_bool(value);
		AUTO_FREE char *text = bare ? yyjson_mut_val_write(value, 0, NULL) : NULL;
		yyjson_mut_val *name = yyjson_mut_val_mut_copy(doc, key);
		if (text)
			yyjson_mut_obj_add(out, name, yyjson_mut_strcpy(doc, text));
		else if (yyjson_mut_is_str(value))
			yyjson_mut_obj_add(out, name, yyjson_mut_val_mut_copy(doc, value));
	}
	return out;
}

enum cosmos_error render_app(yyjson_mut_doc *doc, const struct render_wish *wish, struct option_faults *faults,
			     yyjson_mut_val **out, struct err *e)
{
	const struct package *p = wish->package;
	enum cosmos_error why = COSMOS_OK;
	yyjson_val *app;
	AUTO_BUF struct buf text = { .max = LIMIT_PACKAGE_BYTES };
	if (!p->template.p) {
		(void)err_set(e, E_INVALID,
			      "Package: [%s] version: [%s] does not have a Marathon template defined and can not be rendered",
			      p->name, p->version);
		return COSMOS_TEMPLATE_NOT_FOUND;
	}
	yyjson_val *context = context_of(doc, wish, faults, &why, e);
	if (!context)
		return why;
	if (mustache_render(p->template, context, &text, e) != 0 || json_parse_in(faults->arena, buf_view(&text), &app, e) != 0) {
		(void)err_wrap(e,
			       "the template of package [%s] version [%s] does not produce a valid "
			       "app with these options",
			       p->name, p->version);
		return COSMOS_TEMPLATE_MUST_BE_JSON_OBJECT;
	}
	if (!yyjson_is_obj(app)) {
		(void)err_set(e, E_INVALID, "Rendered Marathon JSON must be a JSON object");
		return COSMOS_TEMPLATE_MUST_BE_JSON_OBJECT;
	}
	*out = yyjson_val_mut_copy(doc, app);
	json_keep_last(*out, NULL, NULL);        /* as Cosmos does, if "labels" appears twice */
	if (wish->app_id)
		yyjson_mut_obj_put(*out, yyjson_mut_str(doc, "id"), yyjson_mut_strcpy(doc, wish->app_id));
	yyjson_mut_val *labels = labels_of(doc, *out);
	origin_write(doc, labels, faults->arena, wish);
	yyjson_mut_obj_put(*out, yyjson_mut_str(doc, "labels"), labels);
	return COSMOS_OK;
}
