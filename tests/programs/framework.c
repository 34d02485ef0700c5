/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A scheduler in C that speaks protobuf to /api/v1/scheduler over plain sockets: framework IP PORT. It runs one task on the first offer,
 * acknowledges what it hears, ends the task once it runs and then itself. Ends with 0 when all of that happened.
 */
#include <arpa/inet.h>
#include <stdio.h>
#include <sys/socket.h>

#include "net/base/buf.h"
#include "net/protobuf/pb_util.h"
#include "proto/mesos_scheduler.pb.h"

#define E(name) mesos_v1_scheduler_Event_Type_##name
#define C(name) mesos_v1_scheduler_Call_Type_##name

static struct sockaddr_in master;
static char stream_id[64];
static mesos_v1_FrameworkID framework;

static void need(bool ok, const char *what)
{
	if (ok)
		return;
	(void)fprintf(stderr, "framework: %s\n", what);
	exit(1);
}

/* ---- HTTP, just enough ---- */

/* Send a call; the answer is read from the stream. */
static FILE *post(const mesos_v1_scheduler_Call *call)
{
	AUTO_BUF struct buf body = BUF_INIT, request = BUF_INIT;
	struct err e = { 0 };
	int fd = socket(AF_INET, SOCK_STREAM, 0);
	need(pb_write(mesos_v1_scheduler_Call_fields, call, &body, &e) == 0, e.text);
	buf_printf(&request, "POST /api/v1/scheduler HTTP/1.1\r\nHost: m\r\nContent-Type: application/x-protobuf\r\nAccept: application/x-protobuf\r\n"
		   "Content-Length: %zu\r\n", body.len);
	if (stream_id[0])
		buf_printf(&request, "Mesos-Stream-Id: %s\r\n", stream_id);
	buf_puts(&request, "\r\n");
	buf_str(&request, buf_view(&body));
	need(connect(fd, (struct sockaddr *)&master, sizeof(master)) == 0, "the master cannot be reached");
	need(write(fd, request.data, request.len) == (ssize_t)request.len, "the call cannot be sent");
	return fdopen(fd, "r");
}

/* Status of the answer; keeps the stream id. */
static int read_head(FILE *in)
{
	char line[1024];
	int status = 0;
	need(fgets(line, sizeof(line), in) && sscanf(line, "HTTP/1.1 %d", &status) == 1, "no answer");
	while (fgets(line, sizeof(line), in) && line[0] != '\r')
		(void)sscanf(line, "Mesos-Stream-Id: %63[^\r]", stream_id);
	return status;
}

static void call(mesos_v1_scheduler_Call *c, mesos_v1_scheduler_Call_Type type)
{
	c->framework_id = &framework;
	c->has_type = true;
	c->type = type;
	FILE *in = post(c);
	need(read_head(in) == 202, "a call was refused");
	(void)fclose(in);
}

/* The next event: a chunk holds one record, "<length>\n<bytes>". */
static void next_event(FILE *in, struct arena *a, mesos_v1_scheduler_Event *ev)
{
	struct err e = { 0 };
	size_t chunk = 0, len = 0;
	need(fscanf(in, "%zx\r\n%zu", &chunk, &len) == 2 && fgetc(in) == '\n', "the stream ended");
	char *bytes = arena_alloc(a, len + 1);
	need(fread(bytes, 1, len, in) == len && pb_read(a, mesos_v1_scheduler_Event_fields, str_n(bytes, len), ev, &e) == 0, "no event");
	need(ev->type != E(ERROR), ev->error ? ev->error->message : "error");
}

/* ---- the scheduler ---- */

static FILE *subscribe(void)
{
	mesos_v1_FrameworkInfo info = { .user = "root", .name = "c" };
	mesos_v1_scheduler_Call_Subscribe subscribe = { .framework_info = &info };
	mesos_v1_scheduler_Call c = { .has_type = true, .type = C(SUBSCRIBE), .subscribe = &subscribe };
	FILE *in = post(&c);
	need(read_head(in) == 200 && stream_id[0], "SUBSCRIBE was refused");
	return in;
}

static void launch(const mesos_v1_Offer *offer)
{
	mesos_v1_Value_Scalar cpus = { 0.1 }, mem = { 32 };
	mesos_v1_Resource resources[] = {
		{ .name = "cpus", .type = mesos_v1_Value_Type_SCALAR, .scalar = &cpus },
		{ .name = "mem", .type = mesos_v1_Value_Type_SCALAR, .scalar = &mem },
	};
	mesos_v1_TaskID id = { "c-1" };
	mesos_v1_CommandInfo command = { .value = "exec sleep 100000" };
	mesos_v1_TaskInfo task = { .name = "c", .task_id = &id, .agent_id = offer->agent_id, .command = &command,
				   .resources_count = 2, .resources = resources };
	mesos_v1_Offer_Operation_Launch launch = { 1, &task };
	mesos_v1_Offer_Operation op = { .has_type = true, .type = mesos_v1_Offer_Operation_Type_LAUNCH, .launch = &launch };
	mesos_v1_scheduler_Call_Accept accept = { .offer_ids_count = 1, .offer_ids = offer->id, .operations_count = 1, .operations = &op };
	call(&(mesos_v1_scheduler_Call){ .accept = &accept }, C(ACCEPT));
}

static void on_update(const mesos_v1_TaskStatus *s)
{
	mesos_v1_scheduler_Call_Acknowledge ack = { s->agent_id, s->task_id, s->uuid };
	mesos_v1_scheduler_Call_Kill kill = { .task_id = s->task_id };
	need(s->uuid != NULL, "an update without uuid");
	call(&(mesos_v1_scheduler_Call){ .acknowledge = &ack }, C(ACKNOWLEDGE));
	if (s->state == mesos_v1_TaskState_TASK_RUNNING)
		call(&(mesos_v1_scheduler_Call){ .kill = &kill }, C(KILL));
}

int main(int argc, char **argv)
{
	mesos_v1_TaskState state = mesos_v1_TaskState_TASK_STAGING;
	struct arena arena = ARENA_INIT;
	need(argc == 3 && inet_pton(AF_INET, argv[1], &master.sin_addr) == 1, "usage: framework IP PORT");
	master.sin_family = AF_INET;
	master.sin_port = htons((uint16_t)atoi(argv[2]));
	FILE *in = subscribe();
	for (bool launched = false; state != mesos_v1_TaskState_TASK_KILLED;) {
		mesos_v1_scheduler_Event ev;
		next_event(in, &arena, &ev);
		if (ev.type == E(SUBSCRIBED))
			framework = *ev.subscribed->framework_id;
		if (ev.type == E(OFFERS) && !launched)
			launch(&ev.offers->offers[0]);
		launched |= ev.type == E(OFFERS);
		if (ev.type == E(UPDATE)) {
			state = ev.update->status->state;
			on_update(ev.update->status);
		}
	}
	call(&(mesos_v1_scheduler_Call){ 0 }, C(TEARDOWN));
	(void)fclose(in);
	arena_fini(&arena);
	return 0;
}
