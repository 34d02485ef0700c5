/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/trust.h"

#include <stdio.h>

#include "net/base/file.h"
#include "roles/node/machine/authorities.h"

char *trust_file(const char *toml)
{
	return xasprintf("%.*s" CA_FILE, (int)(strrchr(toml, '/') + 1 - toml), toml);
}

static bool is_https(const char *url)
{
	return strncasecmp(url, "https://", strlen("https://")) == 0;
}

/* DC/OS' command also takes "False" and "0". */
static const char *canonical(const char *setting)
{
	if (!setting || !setting[0])
		return NULL;
	if (strcasecmp(setting, "false") == 0 || cstr_eq(setting, "0"))
		return "false";
	return strcasecmp(setting, "true") == 0 || cstr_eq(setting, "1") ? "true" : setting;
}

/* What a `dcos` that runs this one as a plugin passes along with DCOS_URL. */
static const char *setting_of_parent(const char *url)
{
	if (!getenv("DCOS_URL"))
		return NULL;
	if (getenv("DCOS_TLS_INSECURE"))
		return is_https(url) ? "false" : NULL;
	return canonical(getenv("DCOS_TLS_CA_PATH"));
}

static const char *explicit_setting(const char *url, struct cli_settings *s)
{
	const char *setting = canonical(getenv("DCOS_SSL_VERIFY"));
	if (!setting)
		setting = setting_of_parent(url);
	return setting ? setting : canonical(settings_get(s, KEY_VERIFY, NULL));
}

const char *trust_setting(const char *url, struct cli_settings *s)
{
	const char *setting = explicit_setting(url, s);
	return setting || !is_https(url) ? setting : "true";
}

/* The system's authorities know only a cluster's public name, its own one the masters' addresses. */
static int read_usual(const char *toml, struct buf *pem, struct err *e)
{
	AUTO_FREE char *path = toml ? trust_file(toml) : NULL;
	AUTO_FREE char *own = NULL;
	(void)read_authorities(NULL, pem, &(struct err){ 0 }); /* small images have none */
	if (path && file_read(path, &own, NULL) == 0)
		buf_printf(pem, "\n%s", own);
	if (pem->len == 0)
		return err_set(e, E_NOTFOUND,
			       "this machine has no certificate authorities; install "
			       "ca-certificates, or " TRUST_ADVICE);
	return 0;
}

int trust_read(const char *setting, const char *toml, struct buf *pem, struct err *e)
{
	if (cstr_eq(setting, "true"))
		return read_usual(toml, pem, e);
	return cstr_eq(setting, "false") ? 0 : read_authorities(setting, pem, e);
}

int trust_apply(struct cli *c, const char *setting, const char *toml, const char *more_pem,
		struct err *e)
{
	AUTO_BUF struct buf pem = BUF_INIT;
	int rc = trust_read(setting, toml, &pem, e);
	if (more_pem)
		buf_printf(&pem, "\n%s", more_pem);
	if (rc == 0)
		rc = http_client_trust(c->loop, cstr_eq(setting, "false") ? NULL : buf_cstr(&pem),
				       e);
	c->verify_chosen = rc == 0;
	return rc != 0 ? err_wrap(e, KEY_VERIFY) : 0;
}

int trust_cluster(struct cli *c, struct cli_settings *s, const char *toml, struct err *e)
{
	const char *url = c->urls[0], *setting = trust_setting(url, s);
	if (cstr_eq(setting, "false") && !explicit_setting(url, s))
		(void)fprintf(stderr,
			      "Warning: the cluster's certificate is not verified; run `dcos "
			      "cluster setup %s`, or `dcos config set " KEY_VERIFY " false`\n",
			      url);
	c->verify_chosen = false;
	return setting ? trust_apply(c, setting, toml, NULL, e) : 0;
}

int trust_prepare(struct cli *c, const char *url, struct err *e)
{
	if (c->verify_chosen || !is_https(url))
		return 0;
	const char *setting = canonical(getenv("DCOS_SSL_VERIFY"));
	return trust_apply(c, setting ? setting : "true", NULL, NULL, e);
}
