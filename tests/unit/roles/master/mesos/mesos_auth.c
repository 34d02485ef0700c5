/* SPDX-License-Identifier: Apache-2.0 */
/* Whom an Authorization header proves. */
#include "roles/master/mesos/mesos_int.h"
#include "tests/lib/test.h"

static void proves(const char *header, const char *want)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	struct credentials c = { 0 };
	struct err e = { 0 };
	EQ_INT(credentials_parse(STR("ops s3cret\nempty\ncolon a:b\n"), &c, &e), 0);
	EQ_STR(credentials_check(&c, &arena, str_of(header)), want);
	credentials_fini(&c);
}

TEST(mesos_auth, the_right_secret_proves_a_principal)
{
	proves("Basic b3BzOnMzY3JldA==", "ops");             /* ops:s3cret */
	proves("basic  b3BzOnMzY3JldA==", "ops");
	proves("Basic Y29sb246YTpi", "colon");               /* colon:a:b */
	proves("Basic ZW1wdHk6", "empty");                   /* empty: */
}

TEST(mesos_auth, nothing_else_does)
{
	proves("Basic b3BzOnMzY3JldHM=", NULL);              /* ops:s3crets */
	proves("Basic b3BzOnMzY3JlMw==", NULL);              /* ops:s3cre3 */
	proves("Basic b3BzOg==", NULL);                      /* ops: */
	proves("Basic b3Bz", NULL);                          /* ops */
	proves("Basic ZW1wdHk=", NULL);                      /* empty */
	proves("Basic bm9ib2R5OnMzY3JldA==", NULL);          /* nobody:s3cret */
	proves("Basic ****", NULL);
	proves("Basic", NULL);
	proves("Bearer b3BzOnMzY3JldA==", NULL);
	proves("", NULL);
	proves(NULL, NULL);
}
