/* SPDX-License-Identifier: Apache-2.0 */
/* Terminal helpers: size, colours, prompts and the display width of text. */
#pragma once

#include "net/base/buf.h"
#include "net/base/err.h"

enum colour { COLOUR_NONE, COLOUR_BOLD, COLOUR_DIM, COLOUR_RED, COLOUR_GREEN, COLOUR_YELLOW, COLOUR_BLUE };

/* Whether `fd` is a terminal with colours. False if NO_COLOR is set or TERM=dumb. */
bool term_coloured(int fd);
/* The width of the terminal `fd`; 0 if unknown or not a terminal. */
size_t term_columns(int fd);
/* Append s in the given colour, or plain if `on` is false. */
void term_paint(struct buf *out, bool on, enum colour c, const char *s);

/*
 * Prompt for one line on standard input, without echo if `hidden`. The caller frees *out. E_USAGE
 * at the end of input.
 */
int term_ask(const char *question, bool hidden, char **out, struct err *e);

/* The display width of UTF-8 text: wide characters count two, combining ones zero. Pure. */
size_t text_width(const char *s);
/* How many bytes of s fit into `columns`. Pure. */
size_t text_fit(const char *s, size_t columns);
/*
 * Return a copy of the text with its control characters spelled as in JSON ("\u001b"), so JSON
 * keeps its meaning. Tabs and line ends (LF, CR LF) stay. The caller frees the copy. Pure.
 */
char *text_escape(struct str text);
/* Like text_escape, but also spells out tabs and line ends, so the text cannot forge a row. */
char *text_escape_line(struct str text);
/*
 * The length of the control character at the start of non-empty s, or 0 if text_escape keeps that
 * byte. The character's last byte is its code. Pure.
 */
size_t text_control_length(struct str s);
