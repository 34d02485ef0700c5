/* SPDX-License-Identifier: Apache-2.0 */
/* Adds the time for which this machine was off to the history of the services that ran on it. */
#pragma once

#include "roles/log/log_int.h"

/* Call it once at the start. last_sec is the time of the machine's last sample, or 0. */
void off_time_record(const struct logs *lg, int64_t last_sec);
