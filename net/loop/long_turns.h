/* SPDX-License-Identifier: Apache-2.0 */
/* Names what has kept a loop from its other clients. */
#pragma once

struct loop;

/*
 * From now on, logs each turn that takes over 30 ms of CPU time, with the address of its longest
 * callback. Other programs on a busy machine do not add to that time. Call it on the loop's thread.
 */
void long_turns_log(struct loop *l);
