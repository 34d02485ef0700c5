/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/data/recovery_file.h"

#include "roles/data/restic_words.h"
#include "tests/lib/test.h"

#define NEEDED "DCOS_CLUSTER_ID=c\nDCOS_BACKUP_PASSPHRASE=p\nRESTIC_REPOSITORY=r\n"

TEST(recovery_file, any_passphrase_comes_back_as_it_was_written)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf text = BUF_INIT;
	const char *odd = " it's \"$x\" '\\'' # = ";
	struct recovery_file read,
		written = recovery_file_make(&a, "s3:host/shop", odd, (char *[]){ "KEY=a=b" }, 1);
	struct err e = { 0 };
	written.cluster_id = "c1";
	recovery_file_write(&written, &text);
	EQ_INT(recovery_file_parse(&a, buf_view(&text), &read, &e), 0);
	EQ_STR(read.cluster_id, "c1");
	EQ_STR(read.passphrase, odd);
	EQ_STR(recovery_file_value(&read, "RESTIC_PASSWORD"), odd);
	EQ_STR(recovery_file_value(&read, "RESTIC_REPOSITORY"), "s3:host/shop");
	EQ_STR(recovery_file_value(&read, "KEY"), "a=b");
}

TEST(recovery_file, a_password_of_the_variables_is_kept_beside_the_passphrase)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct recovery_file f =
		recovery_file_make(&a, "r", "phrase", (char *[]){ "RESTIC_PASSWORD=other" }, 1);
	EQ_INT(f.env_count, 2);
	EQ_STR(f.passphrase, "phrase");
	EQ_STR(recovery_file_value(&f, "RESTIC_PASSWORD"), "other");
}

TEST(recovery_file, an_editors_habits_and_an_appended_key_change_nothing_else)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct recovery_file f;
	struct err e = { 0 };
	EQ_INT(recovery_file_parse(&a,
				   STR("\xef\xbb\xbf# note\r\n" NEEDED "RESTIC_PASSWORD='p' \r\n"
				       "KEY='old'\r\n\r\nexport KEY=\"new\""),
				   &f, &e),
	       0);
	EQ_INT(f.env_count, 3);
	EQ_STR(recovery_file_value(&f, "RESTIC_PASSWORD"), "p");
	EQ_STR(recovery_file_value(&f, "KEY"), "new");
}

TEST(recovery_file, a_cut_file_is_refused_with_the_cause)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct recovery_file f;
	struct err e = { 0 };
	EQ_INT(recovery_file_parse(&a, STR(NEEDED "RESTIC_PASSWORD='p"), &f, &e), E_INVALID);
	EQ_STR(e.text, "line 4 is not NAME='VALUE'; correct it");
	EQ_INT(recovery_file_parse(&a, STR(NEEDED), &f, &e), E_INVALID);
	EQ_STR(e.text, "it lacks RESTIC_PASSWORD; give the whole file that `dcos backup "
		       "recovery-file` wrote");
}

TEST(recovery_file, a_failure_of_sftp_quotes_ssh)
{
	struct err e = { 0 };
	EQ_INT(restic_words_explain("init",
				    "subprocess ssh: Warning: added\n"
				    "subprocess ssh: Host key verification failed.\r\nFatal: EOF\n",
				    &e),
	       E_IO);
	EQ_STR(e.text,
	       "`restic init` failed: ssh says \"Host key verification failed.\"; Fatal: EOF");
}

TEST(recovery_file, a_repository_inside_another_has_the_syntax_of_its_backend)
{
	static const char *const rows[][3] = {
		{ "/mnt/backups", "wal-1", "/mnt/backups/wal-1" },
		{ "s3:host/bucket/", "wal-1", "s3:host/bucket/wal-1" },
		{ "b2:bucket", "wal-1", "b2:bucket:wal-1" },
		{ "b2:bucket:path", "wal-1", "b2:bucket:path/wal-1" },
		{ "azure:container:/", "wal-1", "azure:container:/wal-1" },
		{ "rclone:remote:", "wal-1", "rclone:remote:wal-1" },
		{ "rest:https://host/me/shop/", ".wal-1", "rest:https://host/me/shop.wal-1" },
	};
	AUTO_ARENA struct arena a = ARENA_INIT;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		EQ_STR(restic_words_address(&a, rows[i][0], rows[i][1]), rows[i][2]);
}
