/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The rules that hold only for projects that began with a certain version or later. A version is a
 * feature level (store/features.h); 0 stands for an unknown one, and gets none of these rules.
 */
#pragma once

#include "net/json.h"

#define COMPOSE_BEFORE_RECORDS 4 /* 86a8e349 and earlier, whose masters stored no projects */
#define COMPOSE_FIRST_RECORDS  5 /* 0.4.0, which recorded only `isNew` */

/* clang-format off */
#define COMPOSE_RULES(X) \
	/* name             since */ \
	X(CADDY_EDGE,       5) /* sites get Caddy's paths, headers and timeouts */ \
	X(EDGE_HAS_HTTPS,   5) /* a site's port 443 is the edge's business */ \
	X(STRICT_HOSTS,     5) /* an invalid host in a rule of Traefik is refused */ \
	X(EXPOSED_PORT,     5) /* a site without a port takes the Dockerfile's EXPOSE, not 80 */ \
	X(AWAITED_PORT,     5) /* an update fails unless it listens where the old version did */ \
	X(BUILT_ROLLS_BACK, 5) /* a built service is rolled back although it has written data */ \
	X(PERIODIC_PULLS,   5) /* `pull_policy: daily` pulls before the project's first `pull` too */ \
	X(KEPT_IMAGES,      5) /* `image remove` refuses the images of earlier releases */ \
	X(BARE_EDGE_LINES,  5) /* `logs --no-log-prefix` has the edge's lines too */ \
	X(SHARED_BUILDS,    5) /* a service counts as built if another one builds its image */ \
	X(PREVIEW_INPUTS,   6) /* previews take production's files, and build without their variables */ \
	X(QUIET_PREVIEWS,   6) /* a broken preview is only a notice */ \
	X(PRIVATE_LOGINS,   6) /* only a service that names the stored registry logins gets them */ \
	X(LASTING_DOMAINS,  6) /* a rollback of code keeps today's --domain */ \
	X(INHERITED_FLAGS,  6) /* a push repeats the last `up`'s flags, and guards its shell's variables */ \
	X(QUESTIONS,        6) /* a command on a terminal asks before a loss */ \
	X(KEPT_PASSWORDS,   6) /* a rollback of code keeps a new password that no database has confirmed */ \
	X(LASTING_SOURCE,   7) /* no commit switches between a lone Dockerfile and Compose files */ \
	X(PUSHED_LOSSES,    7) /* a strict project refuses a push that ends a site or a stored variable's use */ \
	X(HIDDEN_DATABASE,  7) /* a strict project refuses a new volume over the VOLUME that has its database */ \
	X(EDITORS_RIGHTS,   7) /* `remote --set` limits pushes to its user's rights, as an edited file does */
/* clang-format on */

#define COMPOSE_RULE_ENUM(name, since) COMPOSE_RULE_##name,
enum compose_rule { COMPOSE_RULES(COMPOSE_RULE_ENUM) };

bool compose_rule_holds(uint32_t began, enum compose_rule rule);
/* The version in a project's record; 0 if the record has none yet. */
uint32_t compose_began_in(yyjson_val *record);
/* The same rules for a project as the API shows it. */
bool compose_rule_holds_for(yyjson_val *project, enum compose_rule rule);
/* For guards, which an older project gets by `strict on`. Takes either form of a project. */
bool compose_guard_holds(yyjson_val *project, enum compose_rule rule);
