/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/alerts/receiver.h"

#include "net/http/http.h"
#include "roles/master/problems/news.h"

#define GROUP_LETTERS   "abcdefghijklmnopqrstuvwxyz0123456789.-/"
#define MAILBOX_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.+-_='@"

const char *const alert_format_names[ALERT_FORMATS] = {
	"json",  "slack",     "discord", "ntfy",     "alertmanager",
	"email", "heartbeat", "teams",   "telegram",
};

static int check_members(yyjson_val *root, struct err *e)
{
	static const char *const texts[] = { "url", "format", "group", "severity", "from", "to" };
	yyjson_val *key, *value;
	size_t i, n;
	yyjson_obj_foreach(root, i, n, key, value) {
		bool good =
			(yyjson_equals_str(key, "headers") && yyjson_is_arr(value)) ||
			((yyjson_equals_str(key, "calm") || yyjson_equals_str(key, "releases")) &&
			 yyjson_is_bool(value));
		for (size_t k = 0; k < ARRAY_LEN(texts); k++)
			good |= yyjson_equals_str(key, texts[k]) && yyjson_is_str(value);
		if (!good)
			return err_set(
				e, E_INVALID,
				"the member \"%.40s\" is unknown or of the wrong type; a "
				"receiver has the texts url, format, group, severity, from "
				"and to, the switches calm and releases, and the list headers",
				yyjson_get_str(key));
	}
	return 0;
}

static bool is_smtp(const char *url)
{
	return cstr_starts(url, "smtp://") || cstr_starts(url, "smtps://");
}

static int read_address(struct arena *a, const char *text, struct alert_receiver *r, struct err *e)
{
	struct url parts;
	int rc = outside_url_read(a, text, &r->address, e);
	if (rc != 0)
		return rc;
	const char *url = r->address.url;
	if (!url_parse(is_smtp(url) ? arena_printf(a, "http%s", url + strlen("smtp")) : url,
		       &parts))
		return err_set(e, E_INVALID,
			       "the URL is not valid; begin it with https://, http://, smtp:// or "
			       "smtps://, and write / ? # in a password as %%2F %%3F %%23");
	r->host = arena_str(a, parts.host);
	return 0;
}

static enum alert_format guess_format(const char *url)
{
	static const struct {
		const char *part;
		enum alert_format format;
	} signs[] = {
		{ "://hooks.slack.com/", ALERT_SLACK },     { "://discord.com/", ALERT_DISCORD },
		{ ".api.powerplatform.com", ALERT_TEAMS },  { ".logic.azure.com", ALERT_TEAMS },
		{ ".webhook.office.com", ALERT_TEAMS },     { "://ntfy.", ALERT_NTFY },
		{ "/api/v2/alerts", ALERT_ALERTMANAGER },   { "://hc-ping.com/", ALERT_HEARTBEAT },
		{ "://api.telegram.org/", ALERT_TELEGRAM },
	};
	for (size_t i = 0; i < ARRAY_LEN(signs); i++)
		if (strstr(url, signs[i].part))
			return signs[i].format;
	return is_smtp(url) ? ALERT_EMAIL : ALERT_JSON;
}

static int read_format(const char *name, struct alert_receiver *r, struct err *e)
{
	r->format = name ? ALERT_FORMATS : guess_format(r->address.url);
	for (enum alert_format f = 0; f < ALERT_FORMATS; f++)
		if (cstr_eq(name, alert_format_names[f]))
			r->format = f;
	if (r->format == ALERT_FORMATS)
		return err_set(e, E_INVALID,
			       "there is no format '%.40s'; choose json, slack, discord, teams, "
			       "telegram, ntfy, alertmanager, email or heartbeat",
			       name);
	if ((r->format == ALERT_EMAIL) != is_smtp(r->address.url))
		return err_set(e, E_INVALID,
			       "the format does not fit the URL; use smtp:// or smtps:// for "
			       "e-mail, and https:// for the others");
	return 0;
}

static int read_chat(struct arena *a, struct alert_receiver *r, struct err *e)
{
	const char *chat = strstr(r->address.url, "/sendMessage?chat_id=");
	struct str rest = str_of(chat ? strchr(chat, '=') + 1 : "");
	r->chat = arena_str(a, str_cut(&rest, '&'));
	if (r->format == ALERT_TELEGRAM && !r->chat[0])
		return err_set(e, E_INVALID,
			       "the URL names no chat; write it as "
			       "https://api.telegram.org/botTOKEN/sendMessage?chat_id=CHAT");
	return 0;
}

static int read_filter(struct arena *a, yyjson_val *root, struct alert_receiver *r, struct err *e)
{
	const char *severity = json_str(root, "severity", "warning"),
		   *group = json_str(root, "group", "");
	r->least = cstr_eq(severity, "critical") ? SEVERITY_CRITICAL : SEVERITY_WARNING;
	r->is_calm = json_bool(root, "calm", false);
	r->wants_releases = json_bool(root, "releases", false);
	if (!cstr_eq(severity, severity_name(r->least)))
		return err_set(e, E_INVALID,
			       "no alerts have the severity '%.40s'; choose warning or critical",
			       severity);
	if (group[strspn(group, GROUP_LETTERS)])
		return err_set(e, E_INVALID, "'%.80s' is not a group's id; write it as /shop",
			       group);
	struct str path = str_of(group + strspn(group, "/"));
	while (str_ends(path, STR("/")))
		path.len--;
	r->group = path.len > 0 ? arena_printf(a, "/" STR_FMT, STR_ARG(path)) : NULL;
	if (r->format == ALERT_HEARTBEAT && (r->group || r->least != SEVERITY_WARNING))
		return err_set(
			e, E_INVALID,
			"a heartbeat carries no problems; leave out the group and the severity");
	return 0;
}

static int read_headers(struct arena *a, yyjson_val *list, struct alert_receiver *r, struct err *e)
{
	yyjson_val *one;
	size_t i, n;
	r->headers = arena_array(a, const char *, yyjson_arr_size(list) + 1);
	yyjson_arr_foreach(list, i, n, one) {
		int rc = outside_header_read(a, str_of(yyjson_get_str(one)), &r->headers[i], e);
		if (rc != 0)
			return rc;
	}
	return 0;
}

static int check_mailbox(const char *text, struct err *e)
{
	const char *at = strchr(text, '@');
	if (!at || at == text || !at[1] || text[strspn(text, MAILBOX_LETTERS)])
		return err_set(e, E_INVALID,
			       "'%.80s' is not an e-mail address; write it as NAME@DOMAIN", text);
	return 0;
}

static int read_mailboxes(struct arena *a, yyjson_val *root, struct alert_receiver *r,
			  struct err *e)
{
	struct str rest = str_of(json_str(root, "to", NULL));
	const char *user = r->address.user;
	r->from = json_str(root, "from", NULL);
	if (r->format != ALERT_EMAIL && (rest.p || r->from))
		return err_set(e, E_INVALID,
			       "only e-mail has a sender and recipients; give a URL such as "
			       "smtp://USER:PASSWORD@HOST:587");
	if (r->format != ALERT_EMAIL)
		return 0;
	if (!rest.p)
		return err_set(e, E_INVALID, "the e-mail has no recipient; name one with --to");
	int rc = 0;
	r->to = arena_array(a, const char *, rest.len + 2);
	for (size_t i = 0; rest.p && rc == 0; i++) {
		r->to[i] = arena_str(a, str_trim(str_cut(&rest, ',')));
		rc = check_mailbox(r->to[i], e);
	}
	if (!r->from)
		r->from = user && strchr(user, '@') ? user : r->to[0];
	return rc != 0 ? rc : check_mailbox(r->from, e);
}

int receiver_read(struct arena *a, struct str json, struct alert_receiver *out, struct err *e)
{
	struct alert_receiver r = { 0 };
	yyjson_val *root;
	int rc = json_parse_in(a, json, &root, e);
	if (rc == 0)
		rc = check_members(root, e);
	if (rc == 0)
		rc = read_address(a, json_str(root, "url", ""), &r, e);
	if (rc == 0)
		rc = read_format(json_str(root, "format", NULL), &r, e);
	if (rc == 0)
		rc = read_chat(a, &r, e);
	if (rc == 0)
		rc = read_filter(a, root, &r, e);
	if (rc == 0)
		rc = read_headers(a, yyjson_obj_get(root, "headers"), &r, e);
	if (rc == 0)
		rc = read_mailboxes(a, root, &r, e);
	if (rc == 0)
		*out = r;
	return rc;
}

void receiver_write(struct jw *w, const struct alert_receiver *r)
{
	jw_str(w, "format", alert_format_names[r->format]);
	jw_str(w, "host", r->host);
	jw_str(w, "group", r->group);
	jw_str(w, "severity", severity_name(r->least));
	if (r->is_calm)
		jw_bool(w, "calm", true);
	if (r->wants_releases)
		jw_bool(w, "releases", true);
}

bool receiver_is_report(const struct problem_rule *rule)
{
	return rule == &problem_rules[PROBLEM_UPDATE_DEPLOYED] ||
	       rule == &problem_rules[PROBLEM_IMAGE_MOVED] || news_has_rule(rule);
}

bool receiver_wants(const struct alert_receiver *r, const struct problem *p)
{
	const enum severity severity =
		receiver_is_report(p->rule) ? SEVERITY_WARNING : p->rule->severity;
	const bool is_enough =
		(news_has_rule(p->rule) && r->wants_releases) ||
		(severity >= r->least && p->rule != &news_rules[NEWS_RELEASE_DEPLOYED]);
	return r->format != ALERT_HEARTBEAT && is_enough && !p->is_announced &&
	       (!r->group || problem_is_in_group(p, r->group));
}
