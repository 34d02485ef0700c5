/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/runtime/image/installed.h"

#include "net/base/file.h"
#include "roles/node/machine/versions.h"
#include "roles/node/access/root_token.h"

static char *setting(struct arena *a, const char *role, const char *name)
{
	char value[2048];
	return installed_setting(role, name, value, sizeof(value)) ? arena_strdup(a, value) : NULL;
}

static void export_proxy(struct arena *a)
{
	AUTO_FREE char *text = NULL;
	if (getenv("https_proxy") || getenv("HTTPS_PROXY") ||
	    file_read(CONF_DIR "/proxy.env", &text, NULL) != 0)
		return;
	for (struct str rest = str_of(text); rest.p;) {
		struct str value = str_cut(&rest, '\n'), name = str_cut(&value, '=');
		if (value.p)
			(void)setenv(arena_str(a, name), arena_str(a, value), 0);
	}
}

void installed_agent_settings(struct arena *a, dcos_ImageJob *job)
{
	const struct {
		const char *flag;
		char **value;
	} rows[] = {
		{ "registry-mirror", &job->mirrors },
		{ "insecure-registry", &job->insecure },
		{ "docker-config", &job->docker_config },
		{ "ca-bundle", &job->ca_bundle },
	};
	if (geteuid() != 0)
		return; /* the files that they name are root's */
	AUTO_FREE char *home = file_home();
	bool own_logins =
		getenv("DOCKER_CONFIG") ||
		(home && access(arena_printf(a, "%s/.docker/config.json", home), F_OK) == 0);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		if (!*rows[i].value && !(own_logins && rows[i].value == &job->docker_config))
			*rows[i].value = setting(a, "agent", rows[i].flag);
	export_proxy(a);
}

void installed_own_registry(struct arena *a, dcos_ImageJob *job)
{
	const char *ip = setting(a, "master", "ip"), *port = setting(a, "registry", "port");
	AUTO_FREE char *token = ip ? root_token_await(ROOT_TOKEN_OF_ANY) : NULL;
	if (!token)
		return;
	job->own_registry = arena_printf(a, "%s:%s", ip, port ? port : "5000");
	job->own_login = arena_printf(a, "Authorization: token=%s", token);
}
