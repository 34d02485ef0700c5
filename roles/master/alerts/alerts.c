/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/alerts/alerts_int.h"

#include "net/base/file.h"
#include "net/base/log.h"
#include "net/base/time.h"
#include "net/limits.h"
#include "net/protobuf/pb_util.h"
#include "net/tls/tls.h"
#include "roles/master/alerts/takeovers.h"
#include "roles/master/kv/table.h"
#include "roles/master/problems/news.h"
#include "roles/master/projects/updates.h"
#include "roles/master/safeguards/defaults.h"
#include "roles/node/machine/authorities.h"
#include "roles/node/rehearsal.h"

#define BACKOFF_MIN_US  (2 * SEC)
#define BACKOFF_MAX_US  (30 * SEC)
#define MAIL_BACKOFF_US (10 * MINUTE) /* servers lock an account that keeps failing */
#define MUTE_US         (10 * MINUTE) /* without any working receiver, until heartbeats stop */
#define WARM_UP_US      (45 * SEC) /* after a reboot or an election, for nodes and apps to return */

/* ---- loading ---- */

int alerts_key(const struct alerts *al, uint8_t out[SEAL_KEY_BYTES], struct err *e)
{
	return identity_derive(&al->master->node, IDENTITY_CLUSTER, "alert receivers", out, e);
}

static int open_receiver(struct alert_channel *ch, const keyval_Item *item, struct err *e)
{
	AUTO_BUF struct buf json = BUF_INIT;
	uint8_t key[SEAL_KEY_BYTES];
	int rc = alerts_key(ch->owner, key, e);
	if (rc == 0)
		rc = seal_open_by_key(key, str_of(ch->name), pb_bytes_view(item->value), &json, e);
	return rc != 0 ? rc : receiver_read(&ch->arena, buf_view(&json), &ch->receiver, e);
}

/* The caller frees it. */
static char *ledger_path(const struct alert_channel *ch)
{
	AUTO_FREE char *name = xasprintf("alerts-%s.json", ch->name);
	return node_path(&ch->owner->master->node, name);
}

static void read_ledger_file(struct alert_channel *ch)
{
	AUTO_FREE char *path = ledger_path(ch), *json = NULL;
	if (file_read(path, &json, NULL) == 0)
		ledger_read(&ch->ledger, str_of(json));
}

static struct alert_channel *channel_new(struct alerts *al, struct kv_txn *txn,
					 const keyval_Item *item)
{
	struct alert_channel *ch = xcalloc(1, sizeof(*ch));
	keyval_Item ledger;
	ch->owner = al;
	ch->arena = (struct arena)ARENA_INIT_LASTING;
	ch->name = arena_strdup(&ch->arena, item->key + strlen(RECEIVER_KEYS));
	ch->revision = item->revision;
	ch->quiet_until_us =
		al->loaded || al->is_local ? 0 : al->master->elected_unix_us + WARM_UP_US;
	ch->ledger.no_ends_until_us = ch->quiet_until_us;
	(void)open_receiver(ch, item, &ch->failure);
	const char *key = arena_printf(&al->arena, LEDGER_KEYS "%s", ch->name);
	if (al->is_local)
		read_ledger_file(ch);
	else if (table_get(txn, &al->arena, key, &ledger, &(struct err){ 0 }) == 0)
		ledger_read(&ch->ledger, pb_bytes_view(ledger.value));
	return ch;
}

static void channels_free(struct map *channels)
{
	map_each(channels, entry) {
		struct alert_channel *ch = entry->value;
		delivery_cancel(&ch->delivery);
		call_cancel(ch->saving);
		ledger_fini(&ch->ledger);
		arena_fini(&ch->arena);
		free(ch);
	}
	map_fini(channels);
	*channels = (struct map){ 0 };
}

static void take_receivers(struct alerts *al, struct kv_txn *txn, const keyval_Answer *stored)
{
	struct map current = { 0 };
	for (size_t i = 0; i < stored->items_count; i++) {
		const keyval_Item *item = &stored->items[i];
		struct alert_channel *ch =
			map_find_c(&al->channels, item->key + strlen(RECEIVER_KEYS));
		if (ch && ch->revision == item->revision)
			(void)map_remove_c(&al->channels, ch->name);
		else
			ch = channel_new(al, txn, item);
		(void)map_put_c(&current, ch->name, ch);
	}
	channels_free(&al->channels);
	al->channels = current;
}

/* A new leader starts each time to live again, so a key may outlast its silence. */
static void take_silences(struct alerts *al, const keyval_Answer *stored)
{
	for (size_t i = 0; i < stored->items_count; i++) {
		struct alert_silence *s = arena_new(&al->arena, struct alert_silence);
		yyjson_val *json;
		if (json_parse_in(&al->arena, pb_bytes_view(stored->items[i].value), &json, NULL) !=
			    0 ||
		    !time_parse_iso(str_of(json_str(json, "until", "")), &s->until_us) ||
		    s->until_us <= loop_unix_us(al->master->node.loop))
			continue;
		s->object = json_str(json, "object", "");
		s->next = al->silences;
		al->silences = s;
	}
}

static int list_keys(struct kv_txn *txn, struct arena *a, const char *prefix, keyval_Answer *out,
		     struct err *e)
{
	keyval_List list = {
		.prefix = (char *)prefix, .values = true, .has_limit = true, .limit = LIMIT_KV_LIST
	};
	return table_list(txn, a, &list, out, e);
}

int alerts_load(struct alerts *al, struct err *e)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	keyval_Answer receivers = { 0 }, silences = { 0 };
	al->silences = NULL;
	arena_reset(&al->arena);
	int rc = store_read(al->master->store, &txn, e);
	if (rc == 0)
		rc = list_keys(txn, &al->arena, RECEIVER_KEYS, &receivers, e);
	if (rc == 0)
		rc = list_keys(txn, &al->arena, SILENCE_KEYS, &silences, e);
	if (rc != 0)
		return rc;
	take_receivers(al, txn, &receivers);
	take_silences(al, &silences);
	al->loaded = true;
	return 0;
}

/* ---- saving. Sending does not wait for it: a full disk is worth an alert too. ---- */

static void channel_save(struct alert_channel *ch);

static void channel_on_saved(struct call *c, const keyval_Answer *a UNUSED, const struct err *e)
{
	struct alert_channel *ch = c->user;
	ch->saving = NULL;
	if (e->code != 0)
		ch->ledger.changed = true;
	else
		channel_save(ch); /* a delivery may have ended meanwhile */
}

static void write_ledger_file(struct alert_channel *ch, struct str json)
{
	AUTO_FREE char *path = ledger_path(ch);
	AUTO_FREE char *next = xasprintf("%s.next", path);
	ch->ledger.changed = file_replace(next, path, 0600, json, &(struct err){ 0 }) != 0;
}

static void channel_save(struct alert_channel *ch)
{
	AUTO_BUF struct buf json = BUF_INIT;
	if (ch->saving || !ch->ledger.changed)
		return;
	ch->ledger.changed = false;
	ledger_write(&ch->ledger, &json);
	if (ch->owner->is_local) {
		write_ledger_file(ch, buf_view(&json));
		return;
	}
	struct call *c = ch->saving = call_new(ch->owner->master->keyval);
	keyval_Op *exists =
		call_add_op(c, keyval_OpKind_CHECK,
			    arena_printf(&c->arena, RECEIVER_KEYS "%s", ch->name), str_of(NULL));
	exists->has_if_revision = true;
	exists->if_revision = ch->revision;
	call_add_op(c, keyval_OpKind_PUT, arena_printf(&c->arena, LEDGER_KEYS "%s", ch->name),
		    buf_view(&json));
	c->done = channel_on_saved;
	c->user = ch;
	call_start(c);
}

/* ---- sending ---- */

int alerts_send(struct alert_channel *ch, const struct alert_ledger *l, struct alert_delivery *d,
		void (*done)(struct alert_delivery *d, const struct err *e), struct err *e)
{
	struct alerts *al = ch->owner;
	const struct node *n = &al->master->node;
	const struct alert_receiver *r = &ch->receiver;
	struct url url;
	if (rehearsal_forbids(n, "sends no alerts", e) != 0)
		return e->code;
	if (!r->host)
		return err_set(e, E_CORRUPT, "its settings cannot be read");
	if (!al->tls && url_parse(r->address.url, &url) && url.tls &&
	    authorities_client(NULL, &al->tls, e) != 0)
		return e->code;

	struct alert_message m;
	const char *cluster = n->config->cluster ? n->config->cluster : "dcos";
	message_init(&m, r, l, (struct alert_sender){ cluster, loop_unix_us(n->loop) });
	int rc = delivery_start(d, n->loop, al->tls, r, &m, done, e);
	message_fini(&m);
	return rc;
}

static void channel_on_delivery(struct alert_delivery *d, const struct err *e)
{
	struct alert_channel *ch = container_of(d, struct alert_channel, delivery);
	if (e->code != 0 && ch->failure.code == 0)
		LOG(WARN, "alerts wait until their receiver takes them",
		    "receiver=%s reason=\"%s\"", ch->name, e->text);
	if (ch->failure.code == 0)
		ch->failing_since_us = ch->tried_us;
	ch->failure = *e;
	if (e->code != 0) {
		int64_t max_us =
			ch->receiver.format == ALERT_EMAIL ? MAIL_BACKOFF_US : BACKOFF_MAX_US;
		ch->backoff_us = MIN(MAX(2 * ch->backoff_us, BACKOFF_MIN_US), max_us);
		ch->backoff_us = MAX(ch->backoff_us, d->retry_after_us);
		return;
	}
	if (ledger_has_news(&ch->ledger))
		LOG(INFO, "alert sent", "receiver=%s", ch->name);
	ch->backoff_us = 0;
	ch->sent_us = loop_unix_us(ch->owner->master->node.loop);
	ledger_delivered(&ch->ledger);
	channel_save(ch);
}

static bool channel_is_due(const struct alert_channel *ch, int64_t now_us)
{
	if (ledger_has_news(&ch->ledger))
		return now_us - ch->tried_us >= ch->backoff_us;
	return message_repeats(&ch->receiver, &ch->ledger) &&
	       (ch->tried_us == 0 || now_us - ch->tried_us >= ALERT_REPEAT_US);
}

/* Whether no alert can get out. Then only a missing heartbeat can tell anybody. */
static bool is_mute(const struct alerts *al, int64_t now_us)
{
	bool any = false;
	map_each(&al->channels, entry) {
		const struct alert_channel *ch = entry->value;
		if (ch->receiver.format == ALERT_HEARTBEAT || ch->receiver.group)
			continue;
		if (ch->failure.code == 0 || now_us - ch->failing_since_us < MUTE_US)
			return false;
		any = true;
	}
	return any;
}

/* A master that could reach nobody, and is back, tells only of the end of its problem. */
static bool is_outdated(const struct alert_channel *ch)
{
	map_each(&ch->ledger.alerts, entry) {
		const struct alert *a = entry->value;
		if (a->pending && a->absent_us != 0 && !a->ended)
			return ch->owner->is_local;
	}
	return false;
}

static void update_with_news(struct alert_channel *ch, const struct problem_list *problems,
			     const struct problem_list *news, const struct alert_silence *silences)
{
	struct problem_list all;
	news_join(&all, problems, news);
	ledger_update(&ch->ledger, &ch->receiver, &all, silences);
	problems_fini(&all);
}

/* A master without a leader has only one thing to say, and has waited long enough. */
static void update_ledger(struct alert_channel *ch, const struct problem_list *problems,
			  const struct problem_list *news, const struct alert_silence *silences)
{
	const struct master *m = ch->owner->master;
	if (ch->owner->is_local || ch->receiver.format == ALERT_HEARTBEAT ||
	    !(ch->receiver.is_calm || safeguards_hold_now(m, GUARD_CALM, NULL))) {
		update_with_news(ch, problems, news, silences);
		return;
	}
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct calm_facts facts = { problems, takeovers_list(m, &a), silences };
	struct problem_list calm;
	calm_list(&calm, &facts, &ch->receiver, &ch->ledger);
	update_with_news(ch, &calm, news, silences);
	problems_fini(&calm);
}

static void channel_step(struct alert_channel *ch, const struct problem_list *problems,
			 const struct problem_list *news)
{
	const struct alert_silence warm_up = { "", ch->quiet_until_us, ch->owner->silences };
	int64_t now_us = loop_now_us(ch->owner->master->node.loop);
	struct err e = { 0 };
	if (ch->delivery.done || !ch->receiver.host || ch->owner->master->node.rehearsal)
		return;
	/* Leaders that never outlive the warm-up send no alerts, and must not look healthy. */
	if (ch->receiver.format == ALERT_HEARTBEAT &&
	    (ch->owner->is_local || problems->unix_us < ch->quiet_until_us ||
	     is_mute(ch->owner, now_us)))
		return;
	update_ledger(ch, problems, news, &warm_up);
	channel_save(ch);
	if (!channel_is_due(ch, now_us) || is_outdated(ch))
		return;
	ch->tried_us = now_us;
	if (alerts_send(ch, &ch->ledger, &ch->delivery, channel_on_delivery, &e) != 0)
		channel_on_delivery(&ch->delivery, &e);
}

void alerts_step(struct alerts *al, const struct problem_list *problems)
{
	(void)alerts_load(al, &(struct err){ 0 }); /* else the receivers stay as they were */
	struct problem_list news;
	problems_init(&news, problems->unix_us);
	if (!al->is_local && map_count(&al->channels) > 0)
		updates_find_news(al->master, &news);
	map_each(&al->channels, entry) {
		channel_step(entry->value, problems, &news);
	}
	problems_fini(&news);
}

bool alerts_are_open(const struct alerts *al)
{
	map_each(&al->channels, entry) {
		const struct alert_channel *ch = entry->value;
		if (map_count(&ch->ledger.alerts) > 0)
			return true;
	}
	return !al->loaded;
}

struct alert_coverage alerts_coverage(struct alerts *al, bool of_heartbeats)
{
	struct alert_coverage out = { 0 };
	(void)alerts_load(al, &(struct err){ 0 }); /* else the receivers stay as they were */
	map_each(&al->channels, entry) {
		const struct alert_channel *ch = entry->value;
		if ((ch->receiver.format == ALERT_HEARTBEAT) != of_heartbeats || ch->receiver.group)
			continue;
		out.count++;
		out.working += ch->failure.code == 0;
		out.calm += ch->receiver.is_calm;
	}
	return out;
}

void alerts_find_problems(const struct alerts *al, struct problem_list *l)
{
	map_each(&al->channels, entry) {
		const struct alert_channel *ch = entry->value;
		if (ch->failure.code != 0)
			problems_add(l, PROBLEM_RECEIVER_FAILING, ch->name,
				     "this receiver of alerts gets nothing: %s", ch->failure.text);
	}
}

/* ---- life cycle ---- */

struct alerts *alerts_new(struct master *m)
{
	struct alerts *al = xcalloc(1, sizeof(*al));
	*al = (struct alerts){ .master = m, .arena = ARENA_INIT_LASTING };
	return al;
}

struct alerts *alerts_new_local(struct master *m)
{
	struct alerts *al = alerts_new(m);
	al->is_local = true;
	return al;
}

void alerts_stop(struct alerts *al)
{
	channels_free(&al->channels);
	al->loaded = false;
}

void alerts_free(struct alerts *al)
{
	alerts_stop(al);
	tls_ctx_free(al->tls);
	arena_fini(&al->arena);
	free(al);
}
