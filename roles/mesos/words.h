/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Clients of DC/OS know apps, tasks and agents; users of Compose know services, containers and servers.
 * A template for both readers spells out each choice: "the disk of its [agent|server] is full".
 * Choose before a program's output is put into the template, so that the output stays as it is. Pure.
 */
#pragma once

#include "net/base/arena.h"

enum words { WORDS_OF_DCOS, WORDS_OF_COMPOSE };

/* Returns `template` itself if it has no choice, and otherwise a text in the arena. */
const char *words_choose(struct arena *a, enum words words, const char *template)
	__attribute__((format_arg(3)));
