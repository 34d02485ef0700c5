/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/terminal/goes_on.h"

#include <signal.h>
#include <stdarg.h>

#include "net/base/format.h"

static char note[1024];
static volatile sig_atomic_t note_bytes; /* 0 while `note` is being written */
static volatile sig_atomic_t at_terminal;

void goes_on_clear(void)
{
	note_bytes = 0;
}

/* Safe in a signal handler. */
void goes_on_tell(void)
{
	if (note_bytes == 0)
		return;
	if (at_terminal)
		(void)!write(STDERR_FILENO, "\n", 1); /* after the terminal's ^C */
	(void)!write(STDERR_FILENO, note, (size_t)note_bytes);
	(void)!write(STDERR_FILENO, "\n", 1);
	goes_on_clear();
}

/* Dying by the signal tells a shell to stop its script too. */
static void goes_on_on_interrupt(int signo)
{
	goes_on_tell();
	(void)signal(signo, SIG_DFL);
	(void)raise(signo);
}

void goes_on_note(const char *fmt, ...)
{
	struct sigaction before;
	va_list ap;
	goes_on_clear();
	va_start(ap, fmt);
	(void)format_list(note, sizeof(note), fmt, ap);
	va_end(ap);
	at_terminal = isatty(STDERR_FILENO);
	note_bytes = (sig_atomic_t)strlen(note);
	if (sigaction(SIGINT, NULL, &before) == 0 && before.sa_handler == SIG_DFL)
		(void)signal(SIGINT, goes_on_on_interrupt);
}
