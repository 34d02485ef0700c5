/* SPDX-License-Identifier: Apache-2.0 */
/* See templates.h. Values may be secret, so messages have only names. */
#include "roles/edge/templates.h"

#include <dirent.h>
#include <unistd.h>

#include "net/base/file.h"
#include "net/base/log.h"
#include "roles/discovery/edge_rules.h"

static int check(const char *kind, struct str name, struct str value, bool say, bool *sets_source,
		 struct err *e)
{
	*sets_source |= edge_template_sets_source(value);
	bool restricts = edge_global_template_restricts(name, value);
	/* This template guards only the statistics, which is no reason to take all apps down. */
	if (restricts && str_ends(name, STR("HAPROXY_HEAD"))) {
		if (say)
			LOG(WARN, "the statistics port stays open although a template restricts it",
			    "%s=" STR_FMT " next=%s", kind, STR_ARG(name), "close it with a firewall");
		return 0;
	}
	if (restricts)
		return err_set(e, E_USAGE,
			       "the %s " STR_FMT " restricts access with HAProxy configuration, "
			       "which this edge cannot apply; remove it, and use a firewall or the "
			       "labels AUTH and BACKEND_NETWORK_ALLOWED_ACL",
			       kind, STR_ARG(name));
	if (say)
		LOG(WARN, "ignoring a setting of Marathon-LB", "%s=" STR_FMT, kind, STR_ARG(name));
	return 0;
}

static int check_files(bool say, bool *sets_source, struct err *e)
{
	DIR *dir = opendir("templates");
	int rc = 0;
	if (!dir)
		return 0;
	for (const struct dirent *entry; rc == 0 && (entry = readdir(dir)); ) {
		if (!cstr_starts(entry->d_name, "HAPROXY_"))
			continue;
		AUTO_FREE char *path = xasprintf("templates/%s", entry->d_name);
		AUTO_FREE char *text = NULL;
		rc = file_read(path, &text, e);
		if (rc == 0)
			rc = check("file", str_of(path), str_of(text), say, sets_source, e);
	}
	(void)closedir(dir);
	return rc;
}

int edge_templates_check(bool say, bool *sets_source, struct err *e)
{
	int rc = check_files(say, sets_source, e);
	for (char **at = environ; rc == 0 && *at; at++) {
		struct str value = str_of(*at), name = str_cut(&value, '=');
		if (cstr_starts(*at, "HAPROXY_") && !cstr_starts(*at, "HAPROXY_SSL_CERT") &&
		    !str_eq_c(name, "HAPROXY_ACME_SECRET"))
			rc = check("variable", name, value, say, sets_source, e);
	}
	return rc;
}
