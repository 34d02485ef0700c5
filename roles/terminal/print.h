/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps other people's text from steering a terminal. Names, labels and the output of checks come
 * from the cluster's users, and can be part of any message. So in a file that includes this header,
 * printf, fprintf, puts and fputs spell out control characters on standard output and error, as
 * text_escape does. Data that must arrive unchanged, such as a log or a secret, goes through fwrite.
 */
#pragma once

#include <stdio.h>

#include "roles/terminal/term.h"

int term_fputs(const char *text, FILE *to);
int term_puts(const char *text);
int term_fprintf(FILE *to, const char *fmt, ...) PRINTF(2, 3);
/* Like term_fputs, in the given colour if `on` is true. */
void term_print(FILE *to, bool on, enum colour c, const char *text);
/* Erase the cursor's row and those above it, `rows` in all. */
void term_erase(FILE *to, size_t rows);

#define fputs(text, to) term_fputs(text, to)
#define puts(text)      term_puts(text)
#define fprintf(...)    term_fprintf(__VA_ARGS__)
#define printf(...)     term_fprintf(stdout, __VA_ARGS__)
