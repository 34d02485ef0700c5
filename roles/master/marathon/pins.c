/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/marathon/pins.h"

#include "roles/master/kv/table.h"
#include "roles/master/marathon/data_image.h"
#include "roles/master/volume_index/volume_index.h"

static void add_digest(struct buf *out, struct str image)
{
	(void)str_cut(&image, '@');
	if (image.len > 0)
		buf_printf(out, STR_FMT "\n", STR_ARG(image));
}

struct pin_search {
	const struct marathon *ma;
	struct str prefix;
	struct buf *out;
};

/* Each line of the value is an image, and may name the volume for which alone it is kept. */
static bool add_row(void *arg, struct str key, struct str row)
{
	const struct pin_search *s = arg;
	AUTO_ARENA struct arena a = ARENA_INIT;
	keyval_Item item;
	if (!str_starts(key, s->prefix) || table_item(&a, key, row, &item, &(struct err){ 0 }) != 0)
		return false;
	for (struct str rest = pb_bytes_view(item.value); rest.len > 0;) {
		struct str volume = str_cut(&rest, '\n'), image = str_cut(&volume, ' ');
		if (!volume.p || map_find(&s->ma->master->volumes->homes, volume))
			add_digest(s->out, image);
	}
	return true;
}

static int add_rows(const struct marathon *ma, struct buf *out, struct err *e)
{
	static const char *const prefixes[] = { DATA_IMAGE_KEYS, PROJECT_PIN_KEYS };
	AUTO_TXN struct kv_txn *txn = NULL;
	int rc = store_read(ma->store, &txn, e);
	for (size_t i = 0; i < ARRAY_LEN(prefixes) && rc == 0; i++) {
		struct pin_search s = { ma, str_of(prefixes[i]), out };
		rc = kv_each(txn, &keyval_rows, s.prefix, add_row, &s, e);
	}
	return rc;
}

static int write_pins(const struct marathon *ma, struct buf *out, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	if (!ma->loaded || !ma->master->volumes->loaded)
		return err_set(e, E_NOTLEADER, "this master has not loaded the apps");
	map_each(&ma->apps, entry) {
		const struct spec *spec = ((const struct app *)entry->value)->spec;
		if (spec && spec->image)
			add_digest(out, str_of(data_image_of(ma, &a, spec)));
	}
	return add_rows(ma, out, e);
}

void pins_serve(struct rpc_peer *p, struct rpc_req *req, struct str payload UNUSED)
{
	const struct master *m = rpc_peer_arg(p);
	AUTO_BUF struct buf digests = BUF_INIT;
	struct err e = { 0 };
	if (!req)
		return;
	if (write_pins(m->marathon, &digests, &e) != 0)
		rpc_fail(req, &e);
	else
		rpc_reply(req, buf_view(&digests));
}
