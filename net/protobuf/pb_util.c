/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decodes with nanopb into an arena. nanopb grows a repeated field one element at a time, so blocks
 * here store their capacity in a header and grow by half; n elements then cost O(n) memory. nanopb
 * recurses into submessages without a limit, so the nesting depth is checked before decoding.
 */
#include <pb_common.h>
#include <pb_decode.h>

#include "net/protobuf/pb_util.h"

#include "net/limits.h"

/* Empty fields cost time but hardly any memory, so the arena's limit also bounds their number. */
#define FIELD_BYTES 32
#define FIELDS_MIN 1000000

thread_local struct arena *pb_arena;

struct pb_block {
	alignas(16) size_t cap;
	alignas(16) uint8_t data[];
};

void *arena_pb_realloc(void *p, size_t size)
{
	struct pb_block *old = p ? container_of(p, struct pb_block, data) : NULL;
	size_t cap = size, bytes;
	if (!pb_arena)
		return NULL;
	if (old && size <= old->cap)
		return p;
	if (old && size < old->cap + old->cap / 2)
		cap = old->cap + old->cap / 2;
	if (ckd_add(&bytes, cap, sizeof(struct pb_block)))
		return NULL;
	struct pb_block *b = old ? arena_grow(pb_arena, old, sizeof(*old) + old->cap, bytes) : arena_try(pb_arena, bytes);
	if (!b)
		return NULL;
	b->cap = cap;
	return b->data;
}

void arena_pb_free(void *p) { (void)p; }

/*
 * Whether the message is nested at most `depth` levels. Each level takes at least two bytes, so
 * short messages need no check. Malformed input is left for pb_decode to report. Also false when
 * *fields_left reaches 0.
 */
static bool depth_within(pb_istream_t *s, const pb_msgdesc_t *desc, int depth, size_t *fields_left)
{
	pb_field_iter_t it;
	pb_wire_type_t wire;
	uint32_t tag;
	bool eof;
	if (depth == 0)
		return false;
	if (s->bytes_left < 2 * (size_t)depth)
		return true;
	(void)pb_field_iter_begin(&it, desc, NULL);
	while (pb_decode_tag(s, &wire, &tag, &eof)) {
		pb_istream_t sub;
		if (--*fields_left == 0)
			return false;
		bool nested = wire == PB_WT_STRING && pb_field_iter_find(&it, tag) && PB_LTYPE_IS_SUBMSG(it.type);
		if (!nested) {
			if (!pb_skip_field(s, wire))
				return true;
			continue;
		}
		if (!pb_make_string_substream(s, &sub))
			return true;
		if (!depth_within(&sub, it.submsg_desc, depth - 1, fields_left))
			return false;
		if (!pb_close_string_substream(s, &sub))
			return true;
	}
	return true;
}

int pb_read(struct arena *a, const pb_msgdesc_t *desc, struct str bytes, void *out_msg, struct err *e)
{
	pb_istream_t walk = pb_istream_from_buffer((const pb_byte_t *)bytes.p, bytes.len);
	pb_istream_t s = walk;
	size_t fields = MAX(a->max / FIELD_BYTES, (size_t)FIELDS_MIN), left = fields;
	bool within = depth_within(&walk, desc, LIMIT_PB_DEPTH, &left);
	if (left == 0)
		return err_set(e, E_TOOBIG, "protobuf message has more than %zu fields; split it", fields);
	if (!within)
		return err_set(e, E_TOOBIG, "protobuf message is nested more than %d levels deep", LIMIT_PB_DEPTH);
	struct arena *outer = pb_arena;
	pb_arena = a;
	bool ok = pb_decode(&s, desc, out_msg);
	pb_arena = outer;
	if (ok)
		return 0;
	if (cstr_eq(PB_GET_ERROR(&s), "realloc failed"))
		return err_set(e, E_TOOBIG, "protobuf message of %zu bytes needs more than the %zu bytes of memory a request may use", bytes.len, a->max);
	return err_set(e, E_MALFORMED, "protobuf message of %zu bytes cannot be decoded: %s", bytes.len, PB_GET_ERROR(&s));
}

bool pb_next_field(struct str *rest, uint32_t *out_tag, struct str *out_value)
{
	pb_istream_t s = pb_istream_from_buffer((const pb_byte_t *)rest->p, rest->len);
	pb_wire_type_t wire;
	uint32_t len = 0;
	bool eof;
	*out_value = STR("");
	if (!pb_decode_tag(&s, &wire, out_tag, &eof))
		return false;
	if (wire != PB_WT_STRING) {
		bool ok = pb_skip_field(&s, wire);
		*rest = str_from(*rest, rest->len - s.bytes_left);
		return ok;
	}
	if (!pb_decode_varint32(&s, &len) || len > s.bytes_left)
		return false;
	*out_value = str_n(rest->p + rest->len - s.bytes_left, len);
	*rest = str_from(*rest, rest->len - s.bytes_left + len);
	return true;
}

void *pb_dup(struct arena *a, const pb_msgdesc_t *desc, size_t size, const void *msg, struct err *e)
{
	AUTO_BUF struct buf bytes = BUF_INIT;
	if (pb_write(desc, msg, &bytes, e) != 0)
		return NULL;
	void *copy = arena_try(a, size);
	if (!copy) {
		(void)err_set(e, E_TOOBIG,
			      "copy of a protobuf message exceeds the %zu bytes of memory a "
			      "request may use",
			      a->max);
		return NULL;
	}
	return pb_read(a, desc, buf_view(&bytes), copy, e) == 0 ? copy : NULL;
}

pb_bytes_array_t *pb_bytes_put(struct arena *a, struct str bytes)
{
	pb_bytes_array_t *b = arena_alloc(a, PB_BYTES_ARRAY_T_ALLOCSIZE(bytes.len));
	b->size = (pb_size_t)bytes.len;
	if (bytes.len)
		memcpy(b->bytes, bytes.p, bytes.len);
	return b;
}

bool pb_equal(const pb_msgdesc_t *desc, const void *a, const void *b)
{
	AUTO_BUF struct buf x = BUF_INIT;
	AUTO_BUF struct buf y = BUF_INIT;
	return pb_write(desc, a, &x, NULL) == 0 && pb_write(desc, b, &y, NULL) == 0 && str_eq(buf_view(&x), buf_view(&y));
}
