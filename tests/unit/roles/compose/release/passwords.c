/* SPDX-License-Identifier: Apache-2.0 */
/* Which variables hold a password that a rollback must not bring back. */
#include "roles/compose/release/passwords.h"

#include "tests/lib/test.h"

static const struct database_login *login_in(struct arena *a, const char *words, const char *name)
{
	struct compose c = { .variables = dom_new(a, DOM_MAP) };
	for (struct str rest = str_of(words); rest.p;) {
		struct str value = str_cut(&rest, ' ');
		const char *key = arena_str(a, str_cut(&value, '='));
		dom_put_text(c.variables, key, arena_str(a, value));
	}
	return passwords_find_login(passwords_list_logins(a, &c), name);
}

TEST(database_logins, a_password_belongs_to_the_nearest_names)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *all = "SMTP_HOST=mail DB_HOST=db DB_USER=web DB_PASS=1 MYSQL_USER=old "
			  "MYSQL_PASSWORD=2 MYSQL_ROOT_PASSWORD=3";
	EQ_STR(login_in(&a, all, "DB_PASS")->account, "web@db:/");
	EQ_STR(login_in(&a, all, "MYSQL_PASSWORD")->account, "old@db:/");
	EQ_STR(login_in(&a, all, "MYSQL_ROOT_PASSWORD")->account, "root@db:/");
}

TEST(database_logins, a_url_has_all_parts)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct database_login *login =
		login_in(&a, "URL=postgres://web:a%40b@db:6432/shop?x=1", "URL");
	EQ_STR(login->account, "web@db:6432/shop");
	EQ_STR(login->parts[LOGIN_PASSWORD], "a@b");
}

TEST(release_passwords, a_database_s_password_is_found_by_its_name_or_in_its_url)
{
	TRUE(str_eq_c(passwords_find("POSTGRES_PASSWORD", "a"), "a"));
	TRUE(str_eq_c(passwords_find("GITEA__database__PASSWD", "a"), "a"));
	TRUE(str_eq_c(passwords_find("WORDPRESS_DB_PASSWORD", "a"), "a"));
	TRUE(str_eq_c(passwords_find("DSN", "postgresql+psycopg://app:a:b@db:5432/x"), "a:b"));
}

TEST(release_passwords, other_values_are_not_taken_for_one)
{
	TRUE(!passwords_find("SMTP_PASSWORD", "a").p);
	TRUE(!passwords_find("POSTGRES_PASSWORD_FILE", "/run/secrets/a").p);
	TRUE(!passwords_find("DATABASE_URL", "postgres://app@db:5432/x").p);
	TRUE(!passwords_find("HOOK", "https://app:a@postgres/").p);
	TRUE(!passwords_find("DB_PASSWORD", NULL).p);
}
