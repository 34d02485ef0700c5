/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/runtime/cli/attend.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <sys/signalfd.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <termios.h>

#include "net/base/file.h"
#include "roles/runtime/supervisor/recipients.h"

#define PIECE_BYTES (64 * KIB)
#define REST_MS 20                       /* time to drain output after the exit */
#define LATE_MAX (3 * 64 * KIB)          /* more than pipes hold: another process is writing */
#define TYPED_MAX (64 * KIB)             /* maximum buffered input */

enum { STDOUT, STDERR, REPORT, END, SIGNALS, INSIDE, TYPED, WATCHES };

struct attend_watch {
	struct attended *a;
	struct pollfd fds[WATCHES];      /* fd -1: closed. INSIDE: our end of its terminal or stdin */
	struct buf typed;
	bool typed_all, ended;
	size_t late;                     /* bytes read since the exit */
	struct termios before;
	bool raw;
};

static void drop(struct attend_watch *w, int which)
{
	if (w->fds[which].fd >= 0)
		(void)close(w->fds[which].fd);
	w->fds[which].fd = -1;
}

/* ---- our terminal ---- */

dcos_ContainerTty *attend_terminal(struct arena *a)
{
	struct winsize size;
	if (ioctl(STDIN_FILENO, TIOCGWINSZ, &size) != 0)
		return NULL;
	dcos_ContainerTty *out = arena_new(a, dcos_ContainerTty);
	*out = (dcos_ContainerTty){ .has_rows = true, .rows = size.ws_row, .has_columns = true, .columns = size.ws_col };
	return out;
}

static void make_raw(struct attend_watch *w)
{
	struct termios raw;
	if (!w->a->here || !w->a->is_terminal || !w->a->takes_input || tcgetattr(STDIN_FILENO, &w->before) != 0)
		return;
	raw = w->before;
	cfmakeraw(&raw);
	w->raw = tcsetattr(STDIN_FILENO, TCSADRAIN, &raw) == 0;
}

/* ---- output ---- */

/* Writes all of text. Returns false if the reader is gone. */
static bool show(int fd, struct str text) { return file_write_all(fd, text) == 0; }

static void on_output(struct attend_watch *w, int which)
{
	char piece[PIECE_BYTES];
	ssize_t n = read(w->fds[which].fd, piece, sizeof(piece));
	if (n < 0 && (errno == EINTR || errno == EAGAIN))
		return;
	if (n <= 0) {                    /* a terminal reports EOF as an error */
		drop(w, which);
		return;
	}
	w->late += w->ended ? (size_t)n : 0;
	if (w->a->wrote)
		w->a->wrote(w->a->arg, which == STDERR, str_n(piece, (size_t)n));
	if (w->a->here && !show(which == STDERR ? STDERR_FILENO : STDOUT_FILENO, str_n(piece, (size_t)n)))
		drop(w, which);          /* the program gets SIGPIPE, as in any pipe */
}

/* ---- input ---- */

static void on_typed(struct attend_watch *w)
{
	uint8_t *room = buf_room(&w->typed, PIECE_BYTES);
	ssize_t n = room ? read(STDIN_FILENO, room, PIECE_BYTES) : 0;
	buf_grew(&w->typed, n > 0 ? (size_t)n : 0);
	w->typed_all = n == 0 || (n < 0 && errno != EINTR && errno != EAGAIN);
}

static void hand_on(struct attend_watch *w)
{
	ssize_t n = w->typed.len > 0 ? write(w->fds[INSIDE].fd, w->typed.data, w->typed.len) : 0;
	if (n > 0)
		buf_drop(&w->typed, (size_t)n);
	if (n < 0 && errno != EAGAIN && errno != EINTR)
		buf_reset(&w->typed);    /* the program closed its stdin */
	if (w->typed_all && w->typed.len == 0 && !w->a->is_terminal)
		drop(w, INSIDE);
}

/* ---- start and exit ---- */

static void on_report(struct attend_watch *w)
{
	char text[512];
	int fd;
	ssize_t n = container_report(w->fds[REPORT].fd, text, sizeof(text), &fd);
	if (fd >= 0) {
		(void)fcntl(fd, F_SETFL, O_NONBLOCK);        /* cannot fail on our own pipe or terminal */
		w->fds[INSIDE].fd = fd;
	} else if (n > 0) {
		(void)buf_str(&w->a->report, str_n(text, (size_t)n));
	} else if (n == 0 || errno != EINTR) {
		drop(w, REPORT);
		if (w->a->report.len == 0 && w->a->runs)
			w->a->runs(w->a->arg);
	}
}

static void on_signal(struct attend_watch *w)
{
	struct signalfd_siginfo info;
	struct winsize size;
	pid_t pid = w->a->seed->pid;
	if (read(w->fds[SIGNALS].fd, &info, sizeof(info)) != sizeof(info))
		return;
	if (info.ssi_signo != SIGWINCH)
		(void)kill(w->a->below_init ? recipients_below_init(pid) : pid, (int)info.ssi_signo);
	else if (w->fds[INSIDE].fd >= 0 && ioctl(STDIN_FILENO, TIOCGWINSZ, &size) == 0)
		(void)ioctl(w->fds[INSIDE].fd, TIOCSWINSZ, &size);
}

static void on_end(struct attend_watch *w)
{
	while (waitpid(w->a->seed->pid, &w->a->status, 0) < 0 && errno == EINTR)
		;
	w->ended = true;
	drop(w, END);
}

static int signals_fd(void)
{
	static const int passed_on[] = { SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2, SIGWINCH };
	sigset_t set;
	(void)sigemptyset(&set);
	for (size_t i = 0; i < ARRAY_LEN(passed_on); i++)
		(void)sigaddset(&set, passed_on[i]);
	(void)sigprocmask(SIG_BLOCK, &set, NULL);
	return signalfd(-1, &set, SFD_CLOEXEC);
}

/* Updates the poll set to match the current state. */
static void choose(struct attend_watch *w)
{
	const bool wants = w->fds[INSIDE].fd >= 0 && w->a->takes_input && w->a->here;
	w->fds[TYPED].fd = wants && !w->typed_all && w->typed.len < TYPED_MAX ? STDIN_FILENO : -1;
	w->fds[INSIDE].events = (short)((w->a->is_terminal ? POLLIN : 0) | (wants && (w->typed.len > 0 || w->typed_all) ? POLLOUT : 0));
}

static void handle(struct attend_watch *w, int which, short events)
{
	switch (which) {
	case STDOUT:
	case STDERR:
		on_output(w, which);
		break;
	case REPORT:
		on_report(w);
		break;
	case END:
		on_end(w);
		break;
	case SIGNALS:
		on_signal(w);
		break;
	case TYPED:
		on_typed(w);
		break;
	case INSIDE:
		if (events & POLLOUT)
			hand_on(w);
		if (w->a->is_terminal && (events & (POLLIN | POLLHUP | POLLERR)))
			on_output(w, which);
		else if (events & POLLERR)
			drop(w, which);
		break;
	}
}

static bool over(const struct attend_watch *w)
{
	return w->ended && w->fds[STDOUT].fd < 0 && w->fds[STDERR].fd < 0 && w->fds[REPORT].fd < 0 && (!w->a->is_terminal || w->fds[INSIDE].fd < 0);
}

void attend(struct attended *a)
{
	struct attend_watch w = { .a = a, .typed = BUF_INIT };
	const int fds[WATCHES] = {
		[STDOUT] = a->seed->output_fds[0], [STDERR] = a->seed->output_fds[1], [REPORT] = a->seed->report_fd,
		[END] = (int)syscall(SYS_pidfd_open, a->seed->pid, 0), [SIGNALS] = signals_fd(), [INSIDE] = -1, [TYPED] = -1,
	};
	for (int i = 0; i < WATCHES; i++)
		w.fds[i] = (struct pollfd){ .fd = fds[i], .events = POLLIN };
	make_raw(&w);
	(void)signal(SIGPIPE, SIG_IGN);
	while (!over(&w)) {
		choose(&w);
		int ready = poll(w.fds, WATCHES, w.ended && a->leaves ? REST_MS : -1);
		if (ready == 0 || (a->leaves && w.late > LATE_MAX))
			break;
		if (ready < 0)
			continue;        /* interrupted */
		for (int i = 0; i < WATCHES; i++)
			if (w.fds[i].fd >= 0 && w.fds[i].revents != 0)
				handle(&w, i, w.fds[i].revents);
	}
	if (w.raw)
		(void)tcsetattr(STDIN_FILENO, TCSADRAIN, &w.before);
	drop(&w, INSIDE);
	drop(&w, SIGNALS);
	buf_fini(&w.typed);
}

int attend_exit_code(const struct attended *a)
{
	const char *report = a->report.len > 0 ? (const char *)a->report.data : NULL;
	if (report && !str_starts(buf_view(&a->report), STR("run '")))
		return EXIT_NOT_MADE;
	if (report && !memmem(report, a->report.len, "No such file", strlen("No such file")))
		return EXIT_NOT_RUNNABLE;
	return WIFEXITED(a->status) ? WEXITSTATUS(a->status) : 128 + WTERMSIG(a->status);
}
