/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/node/known_masters.h"

#include <fcntl.h>
#include <stdio.h>

#include "net/base/address.h"
#include "net/base/file.h"
#include "net/base/log.h"
#include "net/base/parse.h"


static void add_line(struct buf *out, struct str line)
{
	if (out->len > 0)
		(void)buf_putc(out, '\n');
	(void)buf_str(out, line);
}

char *known_masters_lines(const char *masters)
{
	AUTO_BUF struct buf out = BUF_INIT;
	for (struct str rest = str_of(masters); rest.p;) {
		struct str line = str_cut(&rest, '\n');
		if (!str_starts(line, STR("zk://"))) {
			for (struct str one; parse_item(&line, &one); add_line(&out, one))
				(void)address_is(&one, ADDRESS_HOST_PORT);       /* strips decoration; node.c validates */
			continue;
		}
		struct str path = str_from(line, 5), hosts = str_cut(&path, '/');
		hosts = str_from(hosts, (size_t)(str_rfind(hosts, '@') + 1));
		while (hosts.p) {
			struct str host = str_cut(&hosts, ',');
			add_line(&out, str_cut(&host, ':'));
		}
	}
	return buf_take(&out);
}

bool known_masters_same(const struct sock_addr *a, const struct sock_addr *b)
{
	return a->len == b->len && memcmp(&a->sa, &b->sa, a->len) == 0;
}

static size_t add(struct sock_addr *out, size_t count, const struct sock_addr *a)
{
	for (size_t i = 0; i < count; i++)
		if (known_masters_same(&out[i], a))
			return count;
	if (count == KNOWN_MASTERS_MAX)
		return count;
	out[count] = *a;
	return count + 1;
}

/* Returns the file's text on the heap; it is empty if the file cannot be read. */
static char *read_file(const struct node *n)
{
	AUTO_FREE char *path = node_path(n, "masters");
	struct err e;
	char *text = NULL;
	return file_read(path, &text, &e) == 0 ? text : xstrdup("");
}

static size_t add_file(const struct node *n, struct sock_addr *out, size_t count)
{
	AUTO_FREE char *text = read_file(n);
	struct err e;
	struct sock_addr a;
	for (struct str rest = str_of(text); rest.p && rest.len > 0;) {
		AUTO_FREE char *line = str_dup(str_cut(&rest, '\n'));
		if (line[0] && sock_addr_parse_hostport(&a, line, RPC_PORT_MASTER, &e) == 0)
			count = add(out, count, &a);
	}
	return count;
}

size_t known_masters_file(const struct node *n, struct sock_addr out[KNOWN_MASTERS_MAX]) { return add_file(n, out, 0); }

size_t known_masters_read(const struct node *n, struct sock_addr out[KNOWN_MASTERS_MAX])
{
	size_t count = 0;
	struct sock_addr a;
	struct err e;
	for (size_t i = 0; i < node_master_count(n); i++)
		if (node_master_addr(n, i, &a, &e) == 0)
			count = add(out, count, &a);
	return add_file(n, out, count);
}

void known_masters_write(const struct node *n, const struct sock_addr *addrs, size_t count)
{
	AUTO_FREE char *path = node_path(n, "masters");
	AUTO_BUF struct buf text = BUF_INIT;
	AUTO_FREE char *old = read_file(n);
	struct err e;
	for (size_t i = 0; i < count; i++) {
		char line[SOCK_ADDR_TEXT];
		sock_addr_text(&addrs[i], line);
		buf_printf(&text, "%s\n", line);
	}
	if (text.len == 0 || strcmp(old, buf_cstr(&text)) == 0)
		return;
	if (file_write(path, 0644, buf_view(&text), &e) != 0)
		LOG(WARN, "cannot store the masters' addresses", "%s", e.text);
}
