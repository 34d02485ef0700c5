/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Turns the /metrics/snapshot of a master or an agent into the series that DC/OS' Telegraf makes of
 * it, which its dashboards query. Pure.
 */
#pragma once

#include "net/json.h"
#include "roles/log/metrics/families.h"

/*
 * "master/uptime_secs" becomes mesos_master_uptime_secs. Frameworks and roles move from the name
 * into labels. A master's series have the label `state`: leader or standby.
 */
void mesos_series_add(struct families *fs, yyjson_val *snapshot, const char *host,
		      const char *type);
