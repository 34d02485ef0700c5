/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Terminal statuses, see outcome.h. The first cause that applies wins: launch failure, memory
 * limit, disk quota, time limit, kill, exit status.
 */
#include "roles/runtime/supervisor/outcome.h"

#include "roles/mesos/task_cause.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>

#define MESSAGE_MAX (8 * KIB)

static void say_exit(int status, struct buf *out)
{
	if (status != -1 && WIFEXITED(status))
		buf_printf(out, SAYS_EXITED "%d", WEXITSTATUS(status));
	else if (status != -1 && WIFSIGNALED(status))
		buf_printf(out, SAYS_SIGNALLED "%s%s", strsignal(WTERMSIG(status)),
			   WCOREDUMP(status) ? " (core dumped)" : "");
	else
		buf_puts(out, "Command ended with an unknown status");
}

static void set_reason(struct outcome *o, mesos_v1_TaskStatus_Reason reason)
{
	o->has_reason = true;
	o->reason = reason;
}

/* Formats a size as Mesos does: in the largest unit that leaves no fraction. */
static const char *bytes_text(int64_t bytes, char out[32])
{
	static const char *const units[] = { "B", "KB", "MB", "GB", "TB" };
	size_t unit = 0;
	for (; unit + 1 < ARRAY_LEN(units) && bytes > 0 && bytes % KIB == 0; unit++)
		bytes /= KIB;
	(void)snprintf(out, 32, "%lld%s", (long long)bytes, units[unit]);
	return out;
}

void outcome_of(const struct outcome_facts *f, struct outcome *out)
{
	*out = (struct outcome){ .state = mesos_v1_TaskState_TASK_FAILED, .message = { .max = MESSAGE_MAX } };
	if (f->start_error) {
		buf_printf(&out->message, SAYS_LAUNCH_FAILED "%s", f->start_error);
		set_reason(out, mesos_v1_TaskStatus_Reason_REASON_CONTAINER_LAUNCH_FAILED);
		return;
	}
	if (f->out_of_memory) {
		buf_printf(&out->message, SAYS_OUT_OF_MEMORY ": Requested: %lldMB Maximum Used: %lldMB%s\n\nMEMORY STATISTICS: \n",
			   (long long)(f->mem_bytes / MIB), (long long)(f->mem_max_bytes / MIB), f->is_below_limit ? SAYS_NODE_IS_SHORT : "");
		buf_puts(&out->message, f->memory_stat ? f->memory_stat : "");
		set_reason(out, mesos_v1_TaskStatus_Reason_REASON_CONTAINER_LIMITATION_MEMORY);
		return;
	}
	if (f->disk_bytes > 0) {
		char held[32], may[32];
		buf_printf(&out->message, "Disk usage (%s) exceeds quota (%s)", bytes_text(f->disk_bytes, held), bytes_text(f->disk_limit_bytes, may));
		set_reason(out, mesos_v1_TaskStatus_Reason_REASON_CONTAINER_LIMITATION_DISK);
		return;
	}
	if (f->unhealthy)
		buf_printf(&out->message, "%s (", f->unhealthy);
	say_exit(f->wait_status, &out->message);
	if (f->unhealthy)
		buf_putc(&out->message, ')');
	if (f->out_of_time)
		set_reason(out, mesos_v1_TaskStatus_Reason_REASON_MAX_COMPLETION_TIME_REACHED);
	else if (f->kill_wanted)
		out->state = mesos_v1_TaskState_TASK_KILLED;
	else if (f->wait_status != -1 && WIFEXITED(f->wait_status) && WEXITSTATUS(f->wait_status) == 0)
		out->state = mesos_v1_TaskState_TASK_FINISHED;
}

/* Parses the hexadecimal signal mask of the line "<key>:\t<mask>". */
static bool find_mask(struct str text, const char *key, uint64_t *out)
{
	while (text.p && text.len > 0) {
		struct str line = str_cut(&text, '\n');
		struct str name = str_cut(&line, ':');
		if (!str_eq_c(name, key) || !line.p)
			continue;
		*out = 0;
		line = str_trim(line);
		for (size_t i = 0; i < line.len && i < 16; i++) {
			const char *digits = "0123456789abcdef", *at = strchr(digits, line.p[i]);
			*out = *out << 4 | (at ? (uint64_t)(at - digits) : 0);
		}
		return true;
	}
	return false;
}

bool outcome_dies_of(struct str proc_status, int signo)
{
	static const int harmless[] = { SIGCHLD, SIGCONT, SIGURG, SIGWINCH, SIGSTOP, SIGTSTP, SIGTTIN, SIGTTOU };
	const uint64_t bit = 1ULL << (signo - 1);
	uint64_t caught, ignored, blocked;
	for (size_t i = 0; i < ARRAY_LEN(harmless); i++)
		if (harmless[i] == signo)
			return false;
	return find_mask(proc_status, "SigCgt", &caught) && find_mask(proc_status, "SigIgn", &ignored) &&
	       find_mask(proc_status, "SigBlk", &blocked) && !((caught | ignored | blocked) & bit);
}

mesos_v1_TaskResourceLimitation *outcome_limitation(struct arena *a, char *name, int64_t bytes)
{
	mesos_v1_TaskResourceLimitation *out = arena_new(a, mesos_v1_TaskResourceLimitation);
	mesos_v1_Resource *r = arena_new(a, mesos_v1_Resource);
	r->name = name;
	r->type = mesos_v1_Value_Type_SCALAR;
	r->role = "*";
	r->scalar = arena_new(a, mesos_v1_Value_Scalar);
	r->scalar->value = (double)bytes / (double)MIB;
	out->resources = r;
	out->resources_count = 1;
	return out;
}
