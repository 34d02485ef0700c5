/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/install/acme_settings.h"

#include <stdio.h>

#include "net/base/file.h"
#include "net/base/parse.h"
#include "net/http/acme.h"
#include "net/http/http.h"
#include "net/tls/tls.h"
#include "roles/install/networks.h"

#define HTTPS_WANTED       STATE_DIR "/https-wanted" /* so that a repeated `install` completes it */
#define LETS_ENCRYPT_TERMS "https://letsencrypt.org/repository/"

bool acme_settings_is_email(const char *text)
{
	const char *at = strchr(text, '@');
	return at && at > text && strchr(at, '.') && !strpbrk(text, " ,<\n");
}

static int check_contact(const struct settings *s, struct err *e)
{
	static const char *const examples[] = { "@example.com", "@example.net", "@example.org" };
	AUTO_FREE char *directory = settings_role_flag(s->role_flags, "master.acme-directory");
	if (!acme_settings_is_email(s->acme_contact))
		return err_set(e, E_USAGE, "--acme-contact: expected one email address, not '%s'",
			       s->acme_contact);
	for (size_t i = 0; i < ARRAY_LEN(examples) && !s->acme_directory && !directory; i++)
		if (str_ends(str_of(s->acme_contact), str_of(examples[i])))
			return err_set(
				e, E_USAGE,
				"--acme-contact: Let's Encrypt refuses '%s'; give your own address",
				s->acme_contact);
	return 0;
}

static int check_authority(const struct settings *s, struct err *e)
{
	AUTO_FREE char *ca = NULL;
	uint8_t digest[32];
	struct url u;
	if (s->acme_directory && !url_parse(s->acme_directory, &u))
		return err_set(e, E_USAGE, "--acme-directory: expected a URL, not '%s'",
			       s->acme_directory);
	if (s->acme_ca &&
	    (file_read(s->acme_ca, &ca, e) != 0 || (ca[0] && pki_cert_sha256(ca, digest, e) != 0)))
		return err_wrap(e, "--acme-ca needs a file with PEM certificates");
	return 0;
}

static int check_names(const struct settings *s, struct err *e)
{
	for (struct str rest = str_of(s->page_names), one; parse_item(&rest, &one);) {
		AUTO_FREE char *name = str_dup(one);
		if (networks_check_name(name, s->public_ip, e) != 0)
			return err_wrap(e, "--domain");
	}
	return 0;
}

int acme_settings_check(const struct settings *s, enum machine_kind k, struct err *e)
{
	if (!has_master(k) && (s->acme_contact || s->acme_directory || s->acme_ca || s->page_names))
		return err_set(e, E_USAGE,
			       "an agent orders no certificates; give --domain and --acme-… to a "
			       "server or master");
	int rc = s->acme_contact ? check_contact(s, e) : 0;
	if (rc == 0)
		rc = check_authority(s, e);
	/* A further server gets its record only once it works. */
	return rc == 0 && s->page_names_are_new && !s->masters ? check_names(s, e) : rc;
}

/* config.yaml gives these settings as flags of the master. */
static char *setting_of(const struct settings *s, const char *own, const char *role_flag)
{
	return own ? xstrdup(own) : settings_role_flag(s->role_flags, role_flag);
}

/* A cluster that is joined or restored has its own settings. */
int acme_settings_plan(const struct settings *s, enum machine_kind k, struct err *e)
{
	if (!has_edge(k) || !s->https || s->masters || s->restore ||
	    access(STATE_DIR "/identity/cert.pem", F_OK) == 0)
		return 0;
	return file_write_text(HTTPS_WANTED, 0600, "", e);
}

static void print_terms(const char *directory)
{
	printf("Sites get certificates from %s.\n"
	       "Ordering one accepts %s, and makes its name public.\n"
	       "To order none, run `dcos domain disable`.\n",
	       directory ? directory : "Let's Encrypt",
	       directory ? "that authority's terms" : "its terms, " LETS_ENCRYPT_TERMS);
}

/* Saved values are not sent again: `dcos domain enable` may have replaced them. */
int acme_settings_apply(const struct settings *s, struct err *e)
{
	AUTO_FREE char *contact = setting_of(s, s->acme_contact, "master.acme-contact");
	AUTO_FREE char *directory = setting_of(s, s->acme_directory, "master.acme-directory");
	const bool is_default = access(HTTPS_WANTED, F_OK) == 0;
	const bool sets_directory = s->directory_is_new || (is_default && directory);
	const bool needs_ca = s->acme_ca || (sets_directory && directory);
	const struct {
		bool given;
		const char *flag, *value;
	} flags[] = {
		{ (s->contact_is_new || is_default) && contact, "--contact", contact },
		{ sets_directory, "--directory-url", directory ? directory : ACME_LETS_ENCRYPT },
		{ needs_ca && access(ACME_CA, F_OK) == 0, "--directory-ca-file", ACME_CA },
		{ s->page_names_are_new, "--cluster-names", s->page_names ? s->page_names : "" },
	};
	const char *argv[4 + 2 * ARRAY_LEN(flags)] = { (BIN_DIR "/dcos"), "domain", "enable" };
	AUTO_BUF struct buf said = BUF_INIT;
	size_t n = 3;
	for (size_t i = 0; i < ARRAY_LEN(flags); i++) {
		if (!flags[i].given)
			continue;
		argv[n++] = flags[i].flag;
		argv[n++] = flags[i].value;
	}
	const bool is_asked = n > 3 && (contact || s->page_names);
	if (n > 3 && !is_asked && !is_default && !s->join && !s->restore)
		printf("The settings of HTTPS stay as they are; `dcos domain enable` changes "
		       "them.\n");
	if (!is_asked && !is_default)
		return 0;
	int status = program_run_dcos(argv, &said, e);
	if (status != 0)
		return status < 0 ? status
				  : err_set(e, E_IO,
					    "the server runs, but the settings of HTTPS were not "
					    "changed, see above; repeat this command");
	if (is_default)
		print_terms(directory);
	return file_remove_tree(HTTPS_WANTED, e);
}
