/* SPDX-License-Identifier: Apache-2.0 */
/* Follows a sandbox file of several tasks at once. Reports tasks that end and adds new ones. */
#pragma once

#include "roles/cli/tasks.h"

struct source {
	char *id;                    /* of the task */
	char *agent_id;
	char *path;                  /* in the agent's files API */
	bool completed;
	struct buf held;             /* read, not printed yet */
	int64_t end;                 /* offset after the last byte read */
	char *file;                  /* the agent's file ID, stable across renames; or NULL */
	/* private to follow.c */
	struct client_stream stream; /* long poll for appended data */
	struct buf answer;           /* the partial response */
	bool gone;                   /* the task has ended; read the rest */
	bool over;                   /* fully read or abandoned */
	int missed;                  /* consecutive polls without the task running */
	int64_t failed_us, retry_us; /* first of consecutive failures (0: none); next retry */
	struct sources *all;
};

/* For commands that choose and print by themselves. They get each task's stderr too. */
struct source_reader {
	bool (*wants)(void *arg, const char *task_id);      /* NULL: all that match the filter */
	void (*print)(void *arg, const struct source *s, struct str text);
	void *arg;
	void (*poll)(void *arg);         /* while following: at first, and then every two seconds; may be NULL */
};

struct sources {
	const struct source_reader *reader;      /* or NULL */
	struct cli *cli;
	const char *filter, *file;
	struct source **rows;
	size_t count;
	const struct source *last;   /* printed last */
	bool line_ended;             /* the last output ended with a newline */
	struct client_streams *streams;
};
void sources_add(struct sources *all, struct source *s);      /* takes ownership of s */
void sources_add_task(struct sources *all, const struct task_ref *t);
void sources_fini(struct sources *all);

struct source *source_new(struct sources *all, const struct task_ref *t);
void source_free(struct source *s);
char *source_url(const struct source *s);                     /* the read URL; caller frees */
/* Seeks to the end of the file, setting s->end and s->file. */
int source_seek(struct cli *c, struct source *s, struct err *e);
/* Reads the last lines into s->held. For stdout and stderr, that includes their rotated files. */
int source_tail(struct cli *c, struct source *s, int64_t lines, struct err *e);
/* Prints "===> task:ID:FILE <===" if there are several sources and the source has changed. */
void source_header(struct sources *all, const struct source *s);
/* Prints the held data up to the last newline, or all of it. */
void source_print(struct sources *all, struct source *s, bool all_of_it);

/*
 * Prints held and new data until no task is left or expected, or Ctrl-C. E_UNAUTHORIZED or E_DENIED
 * if a login or a grant has ended; tasks that may still be read are followed to their end first.
 */
int follow_sources(struct sources *all, struct err *e);
