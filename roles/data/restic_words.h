/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the cause in what a failed restic has printed. */
#pragma once

#include "net/base/err.h"

/* Sets E_IO. restic's own verdict on an SFTP server is only "EOF", so ssh's last line comes too. */
int restic_words_explain(const char *verb, const char *said, struct err *e);
