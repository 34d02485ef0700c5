/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/domains/plan.h"

#include <ctype.h>

#include "net/base/time.h"
#include "net/tls/issue.h"
#include "net/tls/public.h"

#define LABEL_MAX 63

/* Let's Encrypt allows a name five failures an hour: these four, and one when its DNS is mended. */
static const int64_t pauses_us[] = { MINUTE,   5 * MINUTE, 15 * MINUTE, HOUR,
				     3 * HOUR, 6 * HOUR,   12 * HOUR,   DAY };

static bool is_label(struct str label)
{
	for (size_t i = 0; i < label.len; i++)
		if (!isalnum((unsigned char)label.p[i]) && label.p[i] != '-')
			return false;
	return label.len > 0 && label.len <= LABEL_MAX;
}

bool domain_is_certifiable(const char *name)
{
	const struct str base = str_of(cstr_starts(name, "*.") ? name + 2 : name);
	const char *last = strrchr(base.p, '.');
	for (struct str rest = base; rest.p;)
		if (!is_label(str_cut(&rest, '.')))
			return false;
	return last && isalpha((unsigned char)last[1]) && strlen(name) < DOMAIN_NAME_SIZE &&
	       !cstr_eq(last, ".mesos") && !cstr_eq(last, ".localhost") &&
	       !str_ends(base, STR(".thisdcos.directory"));
}

static bool has_name(const domains_Record *r, const char *name)
{
	for (struct str rest = str_of(r->hosts); rest.p;)
		if (tls_name_fits(str_cut(&rest, ','), str_of(name)))
			return true;
	return false;
}

static const domains_Record *lasts_longer(const domains_Record *best, const domains_Record *r)
{
	return r && r->pem && (!best || r->until_us > best->until_us) ? r : best;
}

static const domains_Record *own_for(const struct domain_shelf *s, const char *name, int64_t now_us)
{
	const domains_Record *best = NULL;
	map_each(&s->own, entry) {
		const domains_Record *r = entry->value;
		if (r->from_us <= now_us && has_name(r, name))
			best = lasts_longer(best, r);
	}
	return best;
}

static const domains_Record *wildcard_for(const struct domain_shelf *s, const char *name)
{
	const char *parent = strchr(name, '.');
	AUTO_FREE char *wildcard = parent && name[0] != '*' ? xasprintf("*%s", parent) : NULL;
	return wildcard ? lasts_longer(NULL, map_find_c(&s->ordered, wildcard)) : NULL;
}

const domains_Record *domain_served(const struct domain_shelf *s, const char *name, int64_t now_us)
{
	const domains_Record *own = own_for(s, name, now_us);
	if (own && own->until_us > now_us)
		return own;
	return lasts_longer(lasts_longer(own, wildcard_for(s, name)),
			    map_find_c(&s->ordered, name));
}

/* A name relies on another certificate until it is plain that nobody renews that. */
static int64_t relied_on_until_us(const domains_Record *r)
{
	return r ? r->until_us - MIN((r->until_us - r->from_us) / 10, 7 * DAY) : 0;
}

int64_t domain_covered_until_us(const struct domain_shelf *s, const char *name, int64_t now_us)
{
	return MAX(relied_on_until_us(wildcard_for(s, name)),
		   relied_on_until_us(own_for(s, name, now_us)));
}

int64_t domain_due_us(const struct domain_shelf *s, const char *name, int64_t now_us)
{
	const domains_Record *r = map_find_c(&s->ordered, name);
	int64_t due_us =
		r && r->pem && cstr_eq(r->directory, s->settings.directory) ? r->renew_us : 0;
	return MAX(due_us, domain_covered_until_us(s, name, now_us));
}

int64_t domain_allowed_us(const domains_Record *r, bool reached)
{
	return r ? MAX(r->held_us, r->astray && reached ? 0 : r->retry_us) : 0;
}

void domain_note_attempt(domains_Record *r, bool reached, int64_t now_us)
{
	r->astray = !reached && (r->attempts == 0 || r->astray);
	r->retry_us = now_us + pauses_us[MIN((size_t)r->attempts, ARRAY_LEN(pauses_us) - 1)];
	r->attempts++;
}

int domain_record_of(struct arena *a, const char *pem, const char *directory, domains_Record *out,
		     struct err *e)
{
	struct issue_facts f;
	int rc = issue_read(a, pem, &f, e);
	if (rc != 0)
		return rc;
	*out = (domains_Record){
		.pem = arena_strdup(a, pem),
		.hosts = arena_strdup(a, f.hosts && f.hosts[0] ? f.hosts : f.subject.cn),
		.issuer = arena_strdup(a, f.issuer.o ? f.issuer.o : f.issuer.cn),
		.from_us = f.from_us,
		.until_us = f.until_us,
		.renew_us = f.from_us + (f.until_us - f.from_us) / 3 * 2,
		.directory = arena_strdup(a, directory),
		.renewal_id = arena_strdup(a, f.renewal_id),
	};
	return 0;
}
