/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Runs commands on many machines in parallel with the local ssh(1), so the user's agent, known
 * hosts and jump hosts apply.
 */
#pragma once

#include "roles/install/site.h"

struct remote_job {
	const struct site_host *host;
	const char *command;           /* remote shell command; NULL: skip this job */
	int input_fd;                  /* file for stdin, read from the start, or -1 */

	struct buf output;             /* stdout and stderr */
	int status;                    /* exit code; 255: ssh failed; -1: not started or timed out */
	pid_t pid;                     /* of ssh */
	double seconds;
};

/* Callbacks for job events. */
struct remote_watch {
	void (*started)(struct remote_watch *w, const struct remote_job *j);      /* may be NULL */
	void (*ended)(struct remote_watch *w, const struct remote_job *j);
};

/*
 * Run all jobs, s->parallelism at a time, and return how many failed. watch may be NULL. The caller
 * frees the outputs with buf_fini.
 */
size_t remote_run(const struct site *s, struct remote_job *jobs, size_t count, struct remote_watch *watch);
/* Return the last meaningful output line, plus a remedy if ssh failed. Allocated in the arena. */
const char *remote_reason(struct arena *a, const struct remote_job *j);
/* Quote `text` as one shell word. */
const char *shell_word(struct arena *a, const char *text);

/* ---- commands ---- */
#define REMOTE_TMP_DIR "/opt/dcos_install_tmp"
#define REMOTE_LOGIN_LINE "Log in as"      /* prefix of the line with the administrator's password */
const char *remote_as_root(struct arena *a, const char *script);
/* Flags of `install` for all machines. Unless `founding`, an unnamed cluster keeps its name. */
const char *remote_site_flags(struct arena *a, const struct site *s, bool founding);
/*
 * Build a command that unpacks the executable of remote_input into a temporary directory and runs
 * it as root with `words` as arguments and the token on stdin. The files of `s` (may be NULL) are
 * unpacked beside it. `setup` is "" or shell commands to run first, ending in "; ".
 */
const char *remote_with_file(struct arena *a, const struct site *s, const char *setup,
			     const char *words);
int remote_input(const struct site *s, struct str token, const char *file, int *out_fd,
		 struct err *e);
