/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/alerts/message.h"

#include <time.h>

#include "net/base/base64.h"
#include "roles/master/problems/news.h"
#include "roles/terminal/remedies.h"

#define CHAT_BYTES      1800 /* Discord takes 2,000 characters, and ntfy 4,096 bytes */
#define MAIL_BYTES      (64 * KIB)
#define MAIL_LINE_BYTES 57 /* 76 in base64 (RFC 2045, 6.8) */
#define OWN_HEADERS_MAX 6
#define JSON_TYPE       "Content-Type: application/json"

struct alert_draft {
	struct alert_message *out;
	const struct alert_receiver *to;
	struct alert_sender sender;
	const struct alert **alerts; /* the worst first */
	size_t count;
};

static void add_header(struct alert_message *m, const char *line)
{
	if (line)
		m->headers[m->header_count++] = line;
}

/* ---- text ---- */

static const char *state_of(const struct alert *a)
{
	return a->ended ? "resolved" : severity_name(a->rule->severity);
}

/* In printable ASCII, so that it can be a header. */
static const char *title_of(const struct alert_draft *d)
{
	struct arena *arena = &d->out->arena;
	const struct alert *a = d->alerts[0];
	char *title = arena_printf(
		arena, "[%.60s] %s: %.100s %s%s", d->sender.cluster, state_of(a), a->object,
		a->rule->code,
		d->count > 1 ? arena_printf(arena, ", and %zu more", d->count - 1) : "");
	for (char *c = title; *c; c++)
		if ((unsigned char)*c < ' ' || (unsigned char)*c > '~')
			*c = '?';
	return title;
}

static void put_advice(struct buf *out, struct arena *arena, const struct alert *a)
{
	yyjson_val *remedies = NULL;
	(void)json_parse_in(arena, str_of(a->remedies), &remedies, NULL); /* the ledger wrote it */
	buf_printf(out, "%s\n", a->cause);
	remedies_print(out, 0, a->remedy, remedies);
}

static const char *text_of(const struct alert_draft *d, size_t bytes_max)
{
	AUTO_BUF struct buf text = BUF_INIT, one = BUF_INIT;
	for (size_t i = 0; i < d->count; i++) {
		const struct alert *a = d->alerts[i];
		buf_reset(&one);
		buf_printf(&one, "%s%s: %s %s\n", i > 0 ? "\n" : "", state_of(a), a->object,
			   a->rule->code);
		if (!a->ended)
			put_advice(&one, &d->out->arena, a);
		if (text.len + one.len > bytes_max) {
			buf_printf(&text, "\nand %zu more; see `dcos status`\n", d->count - i);
			break;
		}
		buf_str(&text, buf_view(&one));
	}
	return arena_str(&d->out->arena, buf_view(&text));
}

/* A code block, in which no chat sees markup or mentions. Slack decodes entities even there. */
static const char *chat_text_of(const struct alert_draft *d, bool entities)
{
	AUTO_BUF struct buf out = BUF_INIT;
	const char *text = arena_printf(&d->out->arena, "[%.60s] %s", d->sender.cluster,
					text_of(d, CHAT_BYTES));
	buf_puts(&out, "```\n");
	for (const char *c = text; *c; c++) {
		if (entities && strchr("&<>", *c))
			buf_puts(&out, *c == '&' ? "&amp;" : *c == '<' ? "&lt;" : "&gt;");
		else if (*c == '`')
			buf_putc(&out, '\'');
		else
			buf_putc(&out, *c);
	}
	buf_puts(&out, "```");
	return arena_str(&d->out->arena, buf_view(&out));
}

/* ---- the formats ---- */

static struct jw start_json(const struct alert_draft *d)
{
	add_header(d->out, JSON_TYPE);
	return jw_start(&d->out->body);
}

static void write_subject(struct jw *w, const struct alert *a)
{
	jw_str(w, "severity", severity_name(a->rule->severity));
	jw_str(w, "kind", problem_kind_name(a->rule->kind));
	jw_str(w, "object", a->object);
}

static void write_members(struct jw *w, const struct alert_draft *d)
{
	jw_str(w, "cluster", d->sender.cluster);
	jw_str(w, "title", title_of(d));
	jw_arr(w, "alerts");
	for (size_t i = 0; i < d->count; i++) {
		const struct alert *a = d->alerts[i];
		jw_obj(w, NULL);
		jw_str(w, "status",
		       a->ended                 ? "resolved"
		       : news_has_rule(a->rule) ? "announced"
						: "firing");
		jw_str(w, "code", a->rule->code);
		write_subject(w, a);
		jw_str(w, "topic", a->rule->topic);
		jw_time(w, "since", a->since_us);
		if (a->ended)
			jw_time(w, "until", a->absent_us);
		jw_str(w, "cause", a->cause);
		jw_str(w, "remedy", a->remedy);
		jw_raw(w, "remedies", str_of(a->remedies));
		jw_end(w);
	}
	jw_end(w);
}

static void write_json(const struct alert_draft *d)
{
	struct jw w = start_json(d);
	jw_obj(&w, NULL);
	write_members(&w, d);
	jw_end(&w);
}

/* In a TextRun, Teams sees no Markdown. */
static void write_card(struct jw *w, const struct alert_draft *d)
{
	const char *text = arena_printf(&d->out->arena, "[%.60s] %s", d->sender.cluster,
					text_of(d, CHAT_BYTES));
	jw_str(w, "type", "AdaptiveCard");
	jw_str(w, "version", "1.2");
	jw_arr(w, "body");
	for (struct str rest = str_of(text); rest.len > 0;) {
		const char *line = arena_str(&d->out->arena, str_cut(&rest, '\n'));
		if (!line[0])
			continue;
		jw_obj(w, NULL);
		jw_str(w, "type", "RichTextBlock");
		jw_arr(w, "inlines");
		jw_obj(w, NULL);
		jw_str(w, "type", "TextRun");
		jw_str(w, "text", line);
		jw_end(w);
		jw_end(w);
		jw_end(w);
	}
	jw_end(w);
}

/*
 * Teams' workflows answer 202 to anything, and then post only Adaptive Cards. Other flows have the
 * same kind of address and may read the members of the format json, so those are included.
 */
static void write_teams(const struct alert_draft *d)
{
	struct jw w = start_json(d);
	jw_obj(&w, NULL);
	jw_str(&w, "type", "message");
	jw_arr(&w, "attachments");
	jw_obj(&w, NULL);
	jw_str(&w, "contentType", "application/vnd.microsoft.card.adaptive");
	jw_obj(&w, "content");
	write_card(&w, d);
	jw_end(&w);
	jw_end(&w);
	jw_end(&w);
	write_members(&w, d);
	jw_end(&w);
}

static void write_slack(const struct alert_draft *d)
{
	struct jw w = start_json(d);
	jw_obj(&w, NULL);
	jw_str(&w, "text", chat_text_of(d, true));
	jw_end(&w);
}

static void write_discord(const struct alert_draft *d)
{
	struct jw w = start_json(d);
	jw_obj(&w, NULL);
	jw_str(&w, "content", chat_text_of(d, false));
	jw_raw(&w, "allowed_mentions", STR("{\"parse\":[]}"));
	jw_end(&w);
}

/* Without a parse_mode, Telegram sees no markup. */
static void write_telegram(const struct alert_draft *d)
{
	struct jw w = start_json(d);
	jw_obj(&w, NULL);
	jw_str(&w, "chat_id", d->to->chat);
	jw_str(&w, "text",
	       arena_printf(&d->out->arena, "[%.60s] %s", d->sender.cluster,
			    text_of(d, CHAT_BYTES)));
	jw_raw(&w, "link_preview_options", STR("{\"is_disabled\":true}"));
	jw_end(&w);
}

static void write_ntfy(const struct alert_draft *d)
{
	const struct alert *worst = d->alerts[0];
	add_header(d->out, "Content-Type: text/plain; charset=utf-8");
	add_header(d->out, arena_printf(&d->out->arena, "Title: %s", title_of(d)));
	if (!worst->ended && worst->rule->severity == SEVERITY_CRITICAL)
		add_header(d->out, "Priority: high");
	buf_puts(&d->out->body, text_of(d, CHAT_BYTES));
}

static void write_labelled(struct jw *w, const struct alert_draft *d, const struct alert *a)
{
	int64_t ends_us = a->ended ? a->absent_us : d->sender.unix_us + 8 * ALERT_REPEAT_US;
	jw_obj(w, NULL);
	jw_obj(w, "labels");
	jw_str(w, "alertname", a->rule->code);
	jw_str(w, "cluster", d->sender.cluster);
	write_subject(w, a);
	jw_end(w);
	jw_obj(w, "annotations");
	jw_str(w, "summary", a->cause);
	jw_str(w, "description", a->remedy);
	jw_str(w, "remedies", a->remedies); /* annotations must be strings */
	jw_end(w);
	jw_time(w, "startsAt", MIN(a->since_us, ends_us)); /* a clock may be set back */
	jw_time(w, "endsAt", ends_us);
	jw_end(w);
}

/* Labels identify an alert there, so the milder one has to go on, or it would count as resolved. */
static void write_alertmanager(const struct alert_draft *d)
{
	struct jw w = start_json(d);
	jw_arr(&w, NULL);
	for (size_t i = 0; i < d->count; i++) {
		struct alert a = *d->alerts[i];
		write_labelled(&w, d, &a);
		if (!a.milder || a.milder == a.rule)
			continue;
		a.rule = a.milder;
		write_labelled(&w, d, &a);
	}
	jw_end(&w);
}

static void write_mail_head(const struct alert_draft *d, struct buf *out)
{
	const struct alert_receiver *r = d->to;
	time_t now = d->sender.unix_us / SEC;
	struct tm parts;
	char date[40];
	(void)strftime(date, sizeof(date), "%a, %d %b %Y %H:%M:%S +0000", gmtime_r(&now, &parts));
	buf_printf(out, "Date: %s\r\nFrom: %s\r\nTo:", date, r->from);
	for (const char **to = r->to; *to; to++)
		buf_printf(out, " %s%s\r\n", *to, to[1] ? "," : "");
	const char *title = title_of(d);
	buf_printf(out, "Subject: %s\r\nMessage-ID: <%lld.%x%s>\r\n", title,
		   (long long)d->sender.unix_us, map_hash(title, strlen(title)),
		   strrchr(r->from, '@'));
	for (const char **line = r->headers; *line; line++)
		buf_printf(out, "%s\r\n", *line);
	buf_puts(out, "Auto-Submitted: auto-generated\r\n"
		      "MIME-Version: 1.0\r\n"
		      "Content-Type: text/plain; charset=utf-8\r\n"
		      "Content-Transfer-Encoding: base64\r\n\r\n");
}

static void write_mail(const struct alert_draft *d)
{
	struct buf *out = &d->out->body;
	write_mail_head(d, out);
	for (struct str rest = str_of(text_of(d, MAIL_BYTES)); rest.len > 0;) {
		size_t len = MIN(rest.len, (size_t)MAIL_LINE_BYTES);
		base64_write(out, str_head(rest, len));
		buf_puts(out, "\r\n");
		rest = str_from(rest, len);
	}
}

/* A heartbeat has no body. */
static void (*const writers[ALERT_FORMATS])(const struct alert_draft *d) = {
	[ALERT_JSON] = write_json,
	[ALERT_SLACK] = write_slack,
	[ALERT_DISCORD] = write_discord,
	[ALERT_NTFY] = write_ntfy,
	[ALERT_ALERTMANAGER] = write_alertmanager,
	[ALERT_EMAIL] = write_mail,
	[ALERT_TEAMS] = write_teams,
	[ALERT_TELEGRAM] = write_telegram,
};

/* ---- choosing the alerts ---- */

static int worst_first(const void *left, const void *right)
{
	const struct alert *a = *(const struct alert *const *)left;
	const struct alert *b = *(const struct alert *const *)right;
	int order =
		a->ended != b->ended ? a->ended - b->ended : problem_rule_order(a->rule, b->rule);
	return order != 0 ? order : strcmp(a->object, b->object);
}

static void choose_news(struct alert_draft *d, const struct alert_ledger *l)
{
	d->alerts = arena_array(&d->out->arena, const struct alert *, map_count(&l->alerts) + 1);
	map_each(&l->alerts, entry) {
		const struct alert *a = entry->value;
		if (a->pending || message_repeats(d->to, l))
			d->alerts[d->count++] = a;
	}
	qsort(d->alerts, d->count, sizeof(const struct alert *), worst_first);
}

static void choose_test(struct alert_draft *d)
{
	static const struct problem_rule rule = { .code = "test", .topic = "test" };
	struct alert *a = arena_new(&d->out->arena, struct alert);
	*a = (struct alert){
		.rule = &rule,
		.object = (char *)"alerts",
		.cause = (char *)"somebody has tested this receiver",
		.remedy = (char *)"nothing is wrong",
		.remedies = (char *)"[]",
		.since_us = d->sender.unix_us,
	};
	d->alerts = arena_new(&d->out->arena, const struct alert *);
	d->alerts[d->count++] = a;
}

void message_init(struct alert_message *m, const struct alert_receiver *r,
		  const struct alert_ledger *l, struct alert_sender sender)
{
	struct alert_draft d = { .out = m, .to = r, .sender = sender };
	size_t given = 0;
	while (r->headers[given])
		given++;
	*m = (struct alert_message){ .arena = ARENA_INIT, .body = BUF_INIT, .is_test = !l };
	m->headers = arena_array(&m->arena, const char *, given + OWN_HEADERS_MAX + 1);
	for (size_t i = 0; i < given; i++)
		add_header(m, r->headers[i]);
	add_header(m, outside_login_header(&m->arena, &r->address));

	if (l)
		choose_news(&d, l);
	else
		choose_test(&d);
	if (writers[r->format] && d.count > 0)
		writers[r->format](&d);
}

void message_fini(struct alert_message *m)
{
	buf_fini(&m->body);
	arena_fini(&m->arena);
}

bool message_repeats(const struct alert_receiver *r, const struct alert_ledger *l)
{
	return r->format == ALERT_HEARTBEAT ||
	       (r->format == ALERT_ALERTMANAGER && map_count(&l->alerts) > 0);
}
