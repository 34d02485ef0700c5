/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/runtime/network/pool.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/stat.h>

#include "net/base/file.h"
#include "roles/runtime/network/result.h"
#include "roles/runtime/host/read.h"
#include "roles/node/node.h"

#define LAST "last_reserved_ip.0"        /* the last address assigned; delays reuse */
#define NEW "new"                        /* temporary file, renamed to the address */
#define ROW_MAX 1024

/* ---- ranges ---- */

static int read_ip(yyjson_val *in, const char *key, uint32_t *io, const struct pool_range *r, struct err *e)
{
	const char *text = json_str(in, key, NULL);
	uint32_t mask = ~0u << (32 - r->prefix);
	if (!text)
		return 0;
	if (!cni_ip4(text, io) || (*io & mask) != r->net4)
		return err_set(e, E_INVALID, "'%s' is '%s', which is not an address in the subnet", key, text);
	return 0;
}

int pool_range_read(yyjson_val *in, struct pool_range *out, struct err *e)
{
	const char *subnet = json_str(in, "subnet", "");
	struct pool_range r;
	if (!cni_net4(subnet, &r.net4, &r.prefix) || r.prefix < 1 || r.prefix > 30)
		return err_set(e, E_INVALID, "the subnet '%s' is not an IPv4 network with room for addresses, such as 10.1.0.0/16", subnet);
	r.net4 &= ~0u << (32 - r.prefix);
	r.first = r.gateway = r.net4 + 1;
	r.last = r.net4 + (1u << (32 - r.prefix)) - 2;
	int rc = read_ip(in, "rangeStart", &r.first, &r, e);
	if (rc == 0)
		rc = read_ip(in, "rangeEnd", &r.last, &r, e);
	if (rc == 0)
		rc = read_ip(in, "gateway", &r.gateway, &r, e);
	if (rc == 0 && r.first > r.last)
		rc = err_set(e, E_INVALID, "the range of addresses ends before it begins");
	if (rc == 0)
		*out = r;
	return rc;
}

uint32_t pool_next(const struct pool_range *r, uint32_t before)
{
	uint32_t next = before < r->first || before >= r->last ? r->first : before + 1;
	if (next == r->gateway)
		next = next == r->last ? r->first : next + 1;
	return next;
}

/* ---- files ---- */

/* Lock a network's directory until the returned fd is closed. Returns -1 and sets *e on error. */
static int open_network(const char *dir, const char *network, bool make, char **out_path, struct err *e)
{
	AUTO_FREE char *path = xasprintf("%s/%s", dir, network);
	AUTO_FREE char *lock = xasprintf("%s/lock", path);
	if (make && node_mkdirs(path, 0755, e) != 0)
		return -1;
	AUTO_FD int fd = open(lock, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (fd < 0 || flock(fd, LOCK_EX) != 0) {
		(void)err_sys(e, "open the address pool of network '%s' in '%s'", network, dir);
		return -1;
	}
	*out_path = MOVE(path);
	return MOVE_FD(fd);
}

static char *row_of(const char *owner, const char *interface) { return xasprintf("%s\r\n%s", owner, interface); }

static bool is_row(const char *path, const char *name, const char *row)
{
	AUTO_BUF struct buf text = BUF_INIT;
	uint32_t ip4;
	return cni_ip4(name, &ip4) && read_below(path, name, ROW_MAX, &text, NULL) == 0 && str_eq_c(buf_view(&text), row);
}

static int write_file(const char *path, const char *name, int flags, const char *text)
{
	AUTO_FREE char *file = xasprintf("%s/%s", path, name);
	AUTO_FD int fd = open(file, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC | flags, 0600);
	if (fd < 0)
		return -errno;
	if (file_write_all(fd, str_of(text)) == 0)
		return 0;
	int error = errno;
	(void)unlink(file);
	return -error;
}

static uint32_t read_last(const char *path)
{
	AUTO_BUF struct buf text = BUF_INIT;
	uint32_t ip4 = 0;
	return read_below(path, LAST, ROW_MAX, &text, NULL) == 0 && cni_ip4(buf_cstr(&text), &ip4) ? ip4 : 0;
}

/* Allocate *out_ip4 from the range. Returns E_NOSPACE, without setting *e, if it is full. */
static int take_from(const char *path, const struct pool_range *r, uint32_t last, uint32_t *out_ip4, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_FREE char *new = xasprintf("%s/" NEW, path);
	uint32_t ip4 = last;
	for (uint32_t tries = r->last - r->first + 1; tries > 0; tries--) {
		ip4 = pool_next(r, ip4);
		if (ip4 == r->gateway)
			break;                   /* the range has only the gateway */
		const char *name = arena_printf(&a, "%s/%s", path, cni_ip4_text(&a, ip4));
		if (access(name, F_OK) == 0) {
			arena_reset(&a);
			continue;
		}
		*out_ip4 = ip4;
		return rename(new, name) == 0 ? 0 : err_sys(e, "record an address in '%s'", path);
	}
	return E_NOSPACE;
}

int pool_take(const char *dir, const char *network, const char *owner, const char *interface, const struct pool_range *ranges, size_t count,
	      uint32_t *out_ip4, const struct pool_range **out_range, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_FREE char *path = NULL;
	AUTO_FREE char *row = row_of(owner, interface);
	AUTO_FD int lock = open_network(dir, network, true, &path, e);
	int rc = lock < 0 ? e->code : E_NOSPACE;
	uint32_t last = lock < 0 ? 0 : read_last(path);
	int error = lock < 0 ? 0 : -write_file(path, NEW, O_TRUNC, row);
	if (error != 0) {
		errno = error;
		rc = err_sys(e, "record an address in '%s'", path);
	}
	size_t start = 0;
	while (start < count && (last < ranges[start].first || last > ranges[start].last))
		start++;
	for (size_t i = 0; i < count && rc == E_NOSPACE; i++) {
		*out_range = &ranges[(start + i) % count];
		rc = take_from(path, *out_range, last, out_ip4, e);
	}
	if (rc == E_NOSPACE)
		return err_set(e, E_NOSPACE, "all addresses of network '%s' are taken", network);
	if (rc == 0)
		(void)write_file(path, LAST, O_TRUNC, cni_ip4_text(&a, *out_ip4));       /* without it the search starts at the first address */
	return rc;
}

int pool_offer(const char *dir, const char *network, const char *address, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_FREE char *path = NULL;
	AUTO_FD int lock = open_network(dir, network, true, &path, e);
	uint32_t ip4;
	if (lock < 0)
		return e->code;
	if (!cni_ip4(address, &ip4))
		return err_set(e, E_INVALID, "'%s' is not an IPv4 address", address);
	errno = -write_file(path, LAST, O_TRUNC, cni_ip4_text(&a, ip4 - 1));
	return errno != 0 ? err_sys(e, "record an address in '%s'", path) : 0;
}

static size_t each_of(const char *path, const char *row, bool remove)
{
	DIR *d = opendir(path);
	struct dirent *entry;
	size_t n = 0;
	while (d && (entry = readdir(d))) {
		if (!is_row(path, entry->d_name, row))
			continue;
		n++;
		if (remove)
			(void)unlinkat(dirfd(d), entry->d_name, 0);
	}
	if (d)
		(void)closedir(d);
	return n;
}

int pool_give_back(const char *dir, const char *network, const char *owner, const char *interface, struct err *e)
{
	AUTO_FREE char *path = xasprintf("%s/%s", dir, network);
	AUTO_FREE char *locked = NULL;
	AUTO_FREE char *row = row_of(owner, interface);
	if (access(path, F_OK) != 0)
		return 0;
	AUTO_FD int lock = open_network(dir, network, false, &locked, e);
	if (lock < 0)
		return e->code;
	(void)each_of(path, row, true);
	return 0;
}

static bool is_valid(yyjson_val *valid, struct str owner, struct str interface)
{
	size_t i, count;
	yyjson_val *row;
	yyjson_arr_foreach(valid, i, count, row)
		if (str_eq_c(owner, json_str(row, "containerID", "")) && str_eq_c(interface, json_str(row, "ifname", "")))
			return true;
	return false;
}

int pool_sweep(const char *dir, const char *network, yyjson_val *valid, struct err *e)
{
	AUTO_FREE char *path = xasprintf("%s/%s", dir, network);
	AUTO_FREE char *locked = NULL;
	struct dirent *entry;
	if (access(path, F_OK) != 0)
		return 0;
	AUTO_FD int lock = open_network(dir, network, false, &locked, e);
	DIR *d = lock < 0 ? NULL : opendir(path);
	while (d && (entry = readdir(d))) {
		AUTO_BUF struct buf text = BUF_INIT;
		uint32_t ip4;
		if (!cni_ip4(entry->d_name, &ip4) || read_below(path, entry->d_name, ROW_MAX, &text, NULL) != 0)
			continue;
		struct str interface = buf_view(&text), owner = str_cut(&interface, '\r');
		if (!is_valid(valid, owner, interface.len > 0 ? str_from(interface, 1) : STR("")))
			(void)unlinkat(dirfd(d), entry->d_name, 0);
	}
	if (d)
		(void)closedir(d);
	return lock < 0 ? e->code : 0;
}

bool pool_has(const char *dir, const char *network, const char *owner, const char *interface)
{
	AUTO_FREE char *path = xasprintf("%s/%s", dir, network);
	AUTO_FREE char *row = row_of(owner, interface);
	return each_of(path, row, false) > 0;
}
