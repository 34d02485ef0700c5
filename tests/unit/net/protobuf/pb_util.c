/* SPDX-License-Identifier: Apache-2.0 */
/* Protobuf bytes and arenas: memory of long lists, bounds on nesting and memory, copies. */
#include <pb_encode.h>

#include "net/protobuf/pb_util.h"

#include "net/limits.h"
#include "proto/mesos_scheduler.pb.h"
#include "tests/lib/test.h"

static struct arena arena = ARENA_INIT;    /* a test is a process of its own */

/* `levels` container ids, one in another. */
static void write_nested(struct buf *out, int levels)
{
	mesos_v1_ContainerID *ids = arena_array(&arena, mesos_v1_ContainerID, levels);
	for (int i = 0; i < levels; i++)
		ids[i] = (mesos_v1_ContainerID){ .value = "c", .parent = i > 0 ? &ids[i - 1] : NULL };
	EQ_INT(pb_write(mesos_v1_ContainerID_fields, &ids[levels - 1], out, NULL), 0);
}

TEST(pb_util, long_list_of_messages_costs_memory_in_proportion)
{
	enum { N = 20000 };
	static mesos_v1_Parameter items[N];
	mesos_v1_Parameters list = { .parameter_count = N, .parameter = items }, back;
	AUTO_BUF struct buf bytes = BUF_INIT;
	struct err e;
	for (int i = 0; i < N; i++)
		items[i] = (mesos_v1_Parameter){ .key = "key", .value = arena_printf(&arena, "%d", i) };
	EQ_INT(pb_write(mesos_v1_Parameters_fields, &list, &bytes, &e), 0);
	AUTO_ARENA struct arena a = { .max = N * 256 };
	EQ_INT(pb_read(&a, mesos_v1_Parameters_fields, buf_view(&bytes), &back, &e), 0);
	EQ_INT(back.parameter_count, N);
	EQ_STR(back.parameter[0].value, "0");
	EQ_STR(back.parameter[N - 1].value, "19999");
}

TEST(pb_util, message_past_the_arena_is_too_big)
{
	mesos_v1_TaskID id = { .value = arena_printf(&arena, "%04096d", 7) }, back;
	AUTO_BUF struct buf bytes = BUF_INIT;
	AUTO_ARENA struct arena a = { .max = 4096 };
	struct err e;
	EQ_INT(pb_write(mesos_v1_TaskID_fields, &id, &bytes, &e), 0);
	EQ_INT(pb_read(&a, mesos_v1_TaskID_fields, buf_view(&bytes), &back, &e), E_TOOBIG);
	HAS(e.text, "more than the 4096 bytes");
}

TEST(pb_util, nesting_ends_at_the_limit)
{
	AUTO_BUF struct buf bytes = BUF_INIT;
	mesos_v1_ContainerID back;
	struct err e;
	write_nested(&bytes, LIMIT_PB_DEPTH);
	EQ_INT(pb_read(&arena, mesos_v1_ContainerID_fields, buf_view(&bytes), &back, &e), 0);
	buf_reset(&bytes);
	write_nested(&bytes, LIMIT_PB_DEPTH + 1);
	EQ_INT(pb_read(&arena, mesos_v1_ContainerID_fields, buf_view(&bytes), &back, &e), E_TOOBIG);
	EQ_STR(e.text, "protobuf message is nested more than 64 levels deep");
}

TEST(pb_util, broken_bytes_are_malformed)
{
	mesos_v1_TaskID back;
	struct err e;
	EQ_INT(pb_read(&arena, mesos_v1_TaskID_fields, STR("\x0a\x05" "abc"), &back, &e), E_MALFORMED);
	EQ_STR(e.text, "protobuf message of 5 bytes cannot be decoded: end-of-stream");
	EQ_INT(pb_read(&arena, mesos_v1_TaskID_fields, STR(""), &back, &e), E_MALFORMED);
	EQ_STR(e.text, "protobuf message of 0 bytes cannot be decoded: missing required field");
}

TEST(pb_util, entry_of_a_map_without_its_value_is_malformed)
{
	mesos_v1_OfferFilters_ResourceQuantities back;
	struct err e;
	EQ_INT(pb_read(&arena, mesos_v1_OfferFilters_ResourceQuantities_fields, STR("\x0a\x06\x0a\x04" "cpus"), &back, &e), E_MALFORMED);
	HAS(e.text, "missing required field");
}

TEST(pb_util, unknown_fields_are_skipped)
{
	mesos_v1_TaskID back;
	EQ_INT(pb_read(&arena, mesos_v1_TaskID_fields, STR("\x18\x05\x0a\x01" "a\x7a\x03xyz"), &back, NULL), 0);
	EQ_STR(back.value, "a");
}

TEST(pb_util, field_seen_twice_has_its_last_value)
{
	mesos_v1_TaskID back;
	EQ_INT(pb_read(&arena, mesos_v1_TaskID_fields, STR("\x0a\x01" "a\x0a\x03" "bcd"), &back, NULL), 0);
	EQ_STR(back.value, "bcd");
}

TEST(pb_util, message_without_a_required_field_is_not_written)
{
	mesos_v1_TaskID id = mesos_v1_TaskID_init_zero;
	AUTO_BUF struct buf out = BUF_INIT;
	struct err e;
	buf_puts(&out, "x");
	EQ_INT(pb_write(mesos_v1_TaskID_fields, &id, &out, &e), E_MALFORMED);
	EQ_INT(out.len, 1);
}

TEST(pb_util, copy_shares_nothing)
{
	char value[] = "a";
	mesos_v1_TaskID id = { .value = value };
	mesos_v1_TaskID *copy = PB_DUP(&arena, mesos_v1_TaskID, &id, NULL);
	TRUE(pb_equal(mesos_v1_TaskID_fields, &id, copy));
	value[0] = 'b';
	EQ_STR(copy->value, "a");
	FALSE(pb_equal(mesos_v1_TaskID_fields, &id, copy));
}

/* ---- encoding: the bytes that nanopb makes ---- */

static void same_bytes(const pb_msgdesc_t *desc, const void *msg)
{
	AUTO_BUF struct buf ours = BUF_INIT;
	AUTO_BUF struct buf theirs = BUF_INIT;
	size_t size;
	TRUE(pb_get_encoded_size(&size, desc, msg));
	pb_ostream_t s = pb_ostream_from_buffer(buf_room(&theirs, size), size);
	TRUE(pb_encode(&s, desc, msg));
	buf_grew(&theirs, s.bytes_written);
	EQ_INT(pb_write(desc, msg, &ours, NULL), 0);
	TRUE(str_eq(buf_view(&ours), buf_view(&theirs)));
}

TEST(pb_util, numbers_of_every_kind_and_size_are_encoded_as_by_nanopb)
{
	static const int64_t numbers[] = { 0, 1, -1, 127, 128, 16383, 16384, INT32_MAX, INT32_MIN, INT64_MAX, INT64_MIN };
	for (size_t i = 0; i < ARRAY_LEN(numbers); i++) {
		mesos_v1_DurationInfo duration = { numbers[i] };
		mesos_v1_Value_Range range = { (uint64_t)numbers[i], 5 };
		mesos_v1_Value_Scalar scalar = { (double)numbers[i] };
		mesos_v1_HealthCheck_HTTPCheckInfo http = { .port = (uint32_t)numbers[i], .statuses_count = ARRAY_LEN(numbers),
			.statuses = (uint32_t[ARRAY_LEN(numbers)]){ 200, (uint32_t)numbers[i] } };
		mesos_v1_TaskStatus status = { .task_id = &(mesos_v1_TaskID){ "t" }, .state = (mesos_v1_TaskState)numbers[i], .has_healthy = true,
			.healthy = i % 2 == 0, .has_timestamp = true, .timestamp = 1.5 };
		same_bytes(mesos_v1_DurationInfo_fields, &duration);
		same_bytes(mesos_v1_Value_Range_fields, &range);
		same_bytes(mesos_v1_Value_Scalar_fields, &scalar);
		same_bytes(mesos_v1_HealthCheck_HTTPCheckInfo_fields, &http);
		same_bytes(mesos_v1_TaskStatus_fields, &status);
	}
}

/* Lengths of one, two and three bytes, one inside the other. */
TEST(pb_util, submessages_of_every_length_are_encoded_as_by_nanopb)
{
	for (int len = 0; len < 20000; len = len < 300 ? len + 1 : len + 1237) {
		AUTO_FREE char *text = xasprintf("%0*d", len, 0);
		mesos_v1_ContainerID inner = { .value = text }, middle = { .value = "m", .parent = &inner }, outer = { .value = "o", .parent = &middle };
		mesos_v1_Label labels[] = { { .key = text, .value = "" }, { .key = "k" } };
		mesos_v1_Labels all = { 2, labels };
		same_bytes(mesos_v1_ContainerID_fields, &outer);
		same_bytes(mesos_v1_Labels_fields, &all);
	}
}

TEST(pb_util, message_without_a_required_field_or_past_the_buffer_leaves_nothing)
{
	struct buf out = { .max = 16 };
	struct err e;
	mesos_v1_TaskID id = { .value = "a text that is too long" };
	mesos_v1_ContainerID incomplete = { .value = "x", .parent = &(mesos_v1_ContainerID){ .value = NULL } };
	TRUE(buf_puts(&out, "before"));
	EQ_INT(pb_write(mesos_v1_ContainerID_fields, &incomplete, &out, &e), E_MALFORMED);
	EQ_STR(e.text, "protobuf message cannot be encoded: missing required field");
	EQ_INT(pb_write(mesos_v1_TaskID_fields, &id, &out, &e), E_TOOBIG);
	EQ_INT(out.len, 6);
	buf_fini(&out);
}

TEST(pb_util, a_message_put_together_from_parts_is_the_one_written_whole)
{
	AUTO_BUF struct buf whole = BUF_INIT;
	AUTO_BUF struct buf parts = BUF_INIT;
	AUTO_BUF struct buf id = BUF_INIT;
	mesos_v1_TaskID task_id = { "a task" };
	mesos_v1_TaskStatus status = { .task_id = &task_id, .state = mesos_v1_TaskState_TASK_RUNNING, .message = "text" };
	mesos_v1_scheduler_Event_Update update = { &status };
	EQ_INT(pb_write(mesos_v1_TaskStatus_fields, &status, &id, NULL), 0);
	EQ_INT(pb_write(mesos_v1_scheduler_Event_Update_fields, &update, &whole, NULL), 0);
	pb_put_encoded(&parts, mesos_v1_scheduler_Event_Update_status_tag, buf_view(&id));
	TRUE(str_eq(buf_view(&parts), buf_view(&whole)));
}

TEST(pb_util, fields_are_walked_over_until_the_end_or_what_is_broken)
{
	struct str rest = str_n("\x08\x96\x01" "\x12\x03" "abc" "\x1d" "1234" "\x22\x00" "\x2a\x05" "ab", 19), value;
	uint32_t tag;
	TRUE(pb_next_field(&rest, &tag, &value) && tag == 1 && value.len == 0);
	TRUE(pb_next_field(&rest, &tag, &value) && tag == 2);
	EQ_STR(value, "abc");
	TRUE(pb_next_field(&rest, &tag, &value) && tag == 3 && value.len == 0);
	TRUE(pb_next_field(&rest, &tag, &value) && tag == 4 && value.len == 0);
	EQ_INT(rest.len, 4);
	FALSE(pb_next_field(&rest, &tag, &value));         /* it says that it is longer than it is */
	EQ_INT(rest.len, 4);
	rest = STR("");
	FALSE(pb_next_field(&rest, &tag, &value));
}
