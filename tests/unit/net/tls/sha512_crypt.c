/* SPDX-License-Identifier: Apache-2.0 */
/* Hashes of crypt(3) of glibc and openssl passwd -6. */
#include "net/tls/scram.h"
#include "net/tls/sha512_crypt.h"
#include "tests/lib/test.h"

static const struct { const char *password, *hash; } known[] = {
	{ "Hello world!", "$6$saltstring$svn8UoSVapNtMuq1ukKS4tPQd8iKwSMHWjl/O817G3uBnIFNjnQJuesI68u4OTLiBFdcbYEdFCoEOfaS35inz1" },
	{ "This is just a test",
	  "$6$rounds=5000$toolongsaltstrin$lQ8jolhgVRVhY4b5pZKaysCLi0QBxGoNeKQzQ3glMhwllF7oGDZxUhx1yxdYcz/e1JSbq3y6JMxxl8audkUEm0" },
	{ "we have a short salt string but not a short password",
	  "$6$rounds=77777$short$WuQyW2YR.hBNpjjRhpYD/ifIw05xdfeEyQoMxIXbkvr0gge1a1x3yRULJ5CCaUeOxFmtlcGZelFl5CxtgfiAc0" },
	{ "", "$6$rounds=1000$a$q/ZSdy9IBSzcpbaIjdRTOu569QiYiP4n7Ab08Oq1Ir6J.GD1xR3BAwRIYHnavtE1Wzodknd9BxknlHhFBP/az1" },
};

TEST(sha512_crypt, hashes_are_those_of_crypt)
{
	char out[SHA512_CRYPT_TEXT];
	for (size_t i = 0; i < ARRAY_LEN(known); i++) {
		TRUE(sha512_crypt(str_of(known[i].password), str_of(known[i].hash), out));
		EQ_STR(out, known[i].hash);
	}
}

TEST(sha512_crypt, what_is_no_hash_is_refused)
{
	static const char *const wrong[] = {
		"", "$6$", "$6$salt", "$6$salt$", "$6$$x", "$5$saltstring$abc", "admin", "$6$rounds=999$a$x", "$6$rounds=10000001$a$x", "$6$rounds=5000",
		"$6$saltstringsaltstring$svn8UoSVapNtMuq1ukKS4tPQd8iKwSMHWjl/O817G3uBnIFNjnQJuesI68u4OTLiBFdcbYEdFCoEOfaS35inz1",
		"$6$salt,tring$svn8UoSVapNtMuq1ukKS4tPQd8iKwSMHWjl/O817G3uBnIFNjnQJuesI68u4OTLiBFdcbYEdFCoEOfaS35inz1",
		"$6$saltstring$svn8UoSVapNtMuq1ukKS4tPQd8iKwSMHWjl/O817G3uBnIFNjnQJuesI68u4OTLiBFdcbYEdFCoEOfaS35inz",
	};
	struct str setting;
	for (size_t i = 0; i < ARRAY_LEN(wrong); i++)
		FALSE(sha512_crypt_is_hash(str_of(wrong[i]), &setting));
	TRUE(sha512_crypt_is_hash(str_of(known[0].hash), &setting));
	TRUE(str_eq(setting, STR("$6$saltstring")));
}

TEST(sha512_crypt, a_password_is_known_by_its_imported_hash)
{
	struct scram_keys k = { .rounds = SCRAM_ROUNDS_MIN, .salt = { 1, 2, 3 } };
	scram_keys_make(str_of(known[0].hash), &k);
	k.crypt = "$6$saltstring";
	TRUE(scram_keys_check(STR("Hello world!"), &k));
	FALSE(scram_keys_check(STR("Hello world"), &k));
	FALSE(scram_keys_check(str_of(known[0].hash), &k));
}
