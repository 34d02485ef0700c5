/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Prints "TABLE PORT PATH" for each route of a master that answers GET, and "TABLE" alone for each
 * table. tests/e2e/masters/limits_cluster.sh requests them all.
 */
#include <stdio.h>

#include "net/http/http.h"

/* clang-format off */
#define TABLES(X) \
	X(address_hook_routes, 80)   X(alert_routes, 80)        X(build_routes, 80) \
	X(cosmos_routes, 80)         X(domains_routes, 80)      X(explain_routes, 80) \
	X(git_routes, 80)            X(history_routes, 80)      X(iam_ca_routes, 80) \
	X(iam_group_routes, 80)      X(iam_routes, 80)          X(keyval_routes, 80) \
	X(page_routes, 80)           X(project_routes, 80)      X(reboot_routes, 80) \
	X(safeguard_routes, 80)      X(secret_store_routes, 80) X(status_routes, 80) \
	X(storage_routes, 80)        X(tenant_routes, 80)       X(upgrade_routes, 80) \
	X(adminrouter_metrics_routes, 5050) X(domains_node_routes, 5050) X(exhibitor_metrics_routes, 5050) \
	X(mesos_routes, 5050)        X(overlay_routes, 5050)    X(reported_routes, 5050) \
	X(marathon_routes, 8080)     X(marathon_rebalance_routes, 8080) \
	X(exhibitor_routes, 8181)    X(metronome_routes, 9000)
/* clang-format on */

#define DECLARE(table, port) extern const struct route table[];
TABLES(DECLARE)

static void print_table(const char *name, const struct route *rows, int port)
{
	printf("%s\n", name);
	for (const struct route *row = rows; row->path; row++)
		if (row->methods & GET)
			printf("%s %d %s\n", name, port, row->path);
}

int main(void)
{
#define PRINT(table, port) print_table(#table, table, port);
	TABLES(PRINT)
	return 0;
}
