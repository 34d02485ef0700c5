/* SPDX-License-Identifier: Apache-2.0 */
/* Renders a package and its options into a Marathon app, and reads them back from its labels. */
#pragma once

#include "roles/master/cosmos/catalogue.h"
#include "roles/master/cosmos/errors.h"
#include "roles/master/cosmos/options.h"

struct render_wish {
	const struct package *package;
	yyjson_val *options;         /* the user's; NULL: none */
	const char *app_id;          /* also sets service.name; NULL: the default */
};
/* Renders the app into doc. On failure sets e and, for a schema mismatch, `faults`. */
enum cosmos_error render_app(yyjson_mut_doc *doc, const struct render_wish *wish, struct option_faults *faults,
			     yyjson_mut_val **out, struct err *e);
/* Merges the user's options over the defaults. */
yyjson_mut_val *render_options(yyjson_mut_doc *doc, const struct package *p, yyjson_val *options);

/* The package of an app, as recorded in its labels. */
struct origin {
	const char *name, *version;
	const char *source;          /* URI of its repository; NULL: not known */
	yyjson_val *definition;      /* as installed; NULL: not stored */
	yyjson_val *options;         /* the user's; NULL: not stored */
};
/* Returns false if the app was not installed by Cosmos. */
bool origin_read(struct arena *a, yyjson_val *labels, struct origin *out);
/*
 * Records in the new labels which app version an update replaces, for `dcos package rollback`. If
 * the package and options are unchanged, keeps the old label so that the app does not restart.
 * `app` is the current definition in Marathon.
 */
void origin_follow(yyjson_mut_doc *doc, yyjson_mut_val *labels, yyjson_val *app);
void origin_write(yyjson_mut_doc *doc, yyjson_mut_val *labels, struct arena *a, const struct render_wish *wish);
