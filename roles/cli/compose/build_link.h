/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The client's link to one build on the cluster. Whenever one of these functions waits, it also prints
 * the builder's log and reports that to the leader, whose answer says whether the build goes on.
 */
#pragma once

#include "roles/cli/attached.h"
#include "roles/cli/compose/project_int.h"

/* A file in memory that the session appends to. */
struct build_output {
	int fd;
	off_t taken;
	struct buf unread;
};

struct build_link {
	struct project *project;
	char key[37];
	struct answer status; /* the leader's last */
	int64_t asked_us, answered_us;
	bool lost; /* through no fault of the build, so another try may work */
	mesos_v1_ContainerID container;
	struct attached_spec spec;
	struct attached *session;
	int fds[3], input_fd;
	struct build_output questions, log;
	struct buf tail; /* of the printed log */
	int64_t log_bytes;
};

/* Queues the build, and waits until its builder runs. Call build_link_close also after a failure. */
int build_link_open(struct build_link *l, struct project *p, struct dom *request, struct err *e);
int build_link_send(struct build_link *l, struct str bytes, struct err *e);
/* Waits for the builder's next line. */
int build_link_receive(struct build_link *l, struct arena *a, yyjson_val **out, struct err *e);
/* Waits without reading. Like the two above, it fails once the build has ended. */
int build_link_pause(struct build_link *l, int64_t delay_us, struct err *e);
/* The path of one of the build's routes, such as "layers", with ?key=. The caller frees it. */
char *build_link_path(const struct build_link *l, const char *route, const char *more);
/* Ends the build: with the manifest's digest, or if that is NULL with the failure in *e. */
int build_link_close(struct build_link *l, const char *digest, struct err *e);
