/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/compose/translate/closed_ports.h"

const char *const closed_ports_labels[] = { "AUTH", "BACKEND_NETWORK_ALLOWED_ACL", "FORWARD_AUTH",
					    NULL };

/* clang-format off */
static const struct {
	uint16_t port;
	const char *name;
} database_ports[] = {
	{ 1433, "SQL Server" }, { 1521, "Oracle" },         { 2379, "etcd" },       { 3306, "MySQL" },
	{ 5432, "PostgreSQL" }, { 5984, "CouchDB" },        { 6379, "Redis" },      { 7687, "Neo4j" },
	{ 9042, "Cassandra" },  { 9200, "Elasticsearch" },  { 11211, "Memcached" }, { 26257, "CockroachDB" },
	{ 27017, "MongoDB" },
};
/* clang-format on */

const char *closed_ports_database(int64_t port)
{
	for (size_t i = 0; i < ARRAY_LEN(database_ports); i++)
		if (database_ports[i].port == port)
			return database_ports[i].name;
	return NULL;
}

static bool is_restricted(yyjson_val *app, size_t port_index)
{
	for (const char *const *label = closed_ports_labels; *label; label++) {
		AUTO_FREE char *name = xasprintf("HAPROXY_%zu_%s", port_index, *label);
		if (yyjson_obj_get(json_at(app, "labels"), name))
			return true;
	}
	return false;
}

int64_t closed_ports_find_open(yyjson_val *app)
{
	yyjson_val *row, *where;
	size_t i, n, k, m;
	yyjson_arr_foreach(json_at(app, "container.portMappings"), i, n, row) {
		if (!closed_ports_database(json_int(row, "containerPort", 0)) &&
		    !is_restricted(app, i))
			continue;
		yyjson_arr_foreach(json_at(row, "publish"), k, m, where)
			if (yyjson_is_str(where) && !strchr(yyjson_get_str(where), ':'))
				return strtol(yyjson_get_str(where), NULL, 10);
	}
	return 0;
}
