/* SPDX-License-Identifier: Apache-2.0 */
#include "net/tls/htpasswd.h"

#include "tests/lib/test.h"

/* The hashes are those of `openssl passwd -apr1`. */
TEST(htpasswd, apaches_default_hash_fits_only_its_password)
{
	const struct str hash = STR("$apr1$H6uskkkW$IgXLP6ewTrSuBkTrqE8wj/");
	TRUE(htpasswd_is_hash(hash));
	TRUE(htpasswd_fits(STR("test"), hash));
	TRUE(!htpasswd_fits(STR("tesu"), hash));
	TRUE(!htpasswd_fits(STR("test\0more"), hash));
	TRUE(!htpasswd_fits(STR(""), hash));
	TRUE(htpasswd_fits(STR("longer than one digest"), STR("$apr1$a$/63ZZcOmj/PwtKAku6ARk0")));
}

TEST(htpasswd, a_damaged_hash_is_none)
{
	TRUE(!htpasswd_is_hash(STR("$apr1$")));
	TRUE(!htpasswd_is_hash(STR("$apr1$salt$short")));
	TRUE(!htpasswd_is_hash(STR("$apr1$ninebytes$IgXLP6ewTrSuBkTrqE8wj/")));
}
