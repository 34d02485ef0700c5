/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/data/backup_passphrase.h"

#include <unistd.h>

#include "net/base/base64.h"
#include "net/base/file.h"
#include "net/base/rnd.h"

int backup_passphrase_make(const char *path, struct err *e)
{
	AUTO_BUF struct buf line = BUF_INIT;
	char secret[18];
	rnd_bytes(secret, sizeof(secret));
	base64url_write(&line, str_n(secret, sizeof(secret)));
	buf_puts(&line, "\n");
	return file_write(path, 0600, buf_view(&line), e);
}

int backup_passphrase_open(const char *path, char **out, struct err *e)
{
	AUTO_FREE char *text = NULL;
	if ((access(path, F_OK) != 0 && backup_passphrase_make(path, e) != 0) ||
	    file_read(path, &text, e) != 0)
		return e->code;
	text[strcspn(text, "\r\n")] = '\0';
	if (!text[0])
		return err_set(e, E_INVALID,
			       "the first line of '%s' should be a passphrase; write one there, or "
			       "remove the file",
			       path);
	*out = MOVE(text);
	return 0;
}
