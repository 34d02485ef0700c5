/* SPDX-License-Identifier: Apache-2.0 */
/* Who listens, as the kernel sees it. */
#include <arpa/inet.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "net/linux/sock_diag.h"
#include "tests/lib/test.h"

static uint16_t bound(int family, int *out_fd)
{
	struct sockaddr_storage a = { .ss_family = (sa_family_t)family };
	socklen_t len = family == AF_INET ? sizeof(struct sockaddr_in) : sizeof(struct sockaddr_in6);
	*out_fd = socket(family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	EQ_INT(bind(*out_fd, (struct sockaddr *)&a, len), 0);
	EQ_INT(getsockname(*out_fd, (struct sockaddr *)&a, &len), 0);
	return ntohs(family == AF_INET ? ((struct sockaddr_in *)&a)->sin_port : ((struct sockaddr_in6 *)&a)->sin6_port);
}

static bool listens(uint16_t port)
{
	struct err e = { 0 };
	bool yes = false;
	int rc = sock_listens(NULL, port, &yes, &e);
	if (rc != 0)
		FAIL("%s", e.text);
	return yes;
}

TEST(sock_diag, a_port_listens_from_listen_to_close_and_no_other_does)
{
	static const int families[] = { AF_INET, AF_INET6 };
	for (size_t i = 0; i < ARRAY_LEN(families); i++) {
		int fd, other;
		uint16_t port = bound(families[i], &fd), other_port = bound(families[i], &other);
		TRUE(!listens(port));
		EQ_INT(listen(fd, 1), 0);
		TRUE(listens(port));
		TRUE(!listens(other_port));
		EQ_INT(close(fd), 0);
		TRUE(!listens(port));
		EQ_INT(close(other), 0);
	}
}

TEST(sock_diag, a_connection_is_found_by_its_addresses_also_on_an_ipv6_socket)
{
	struct sock_addr server, client, mapped;
	struct err e = { 0 };
	struct stat st;
	uint32_t inode;
	AUTO_FD int listener = -1;
	AUTO_FD int fd = socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0);
	uint16_t port = bound(AF_INET, &listener);
	EQ_INT(listen(listener, 1), 0);
	EQ_INT(sock_addr_parse(&server, "127.0.0.1", port, &e), 0);
	EQ_INT(sock_addr_parse(&mapped, "::ffff:127.0.0.1", port, &e), 0);
	EQ_INT(connect(fd, &mapped.sa, mapped.len), 0);
	EQ_INT(sock_local_addr(fd, &mapped, &e), 0);
	EQ_INT(sock_addr_parse(&client, "127.0.0.1", sock_addr_port(&mapped), &e), 0);
	EQ_INT(fstat(fd, &st), 0);
	EQ_INT(sock_inode(NULL, &client, &server, &inode, &e), 0);
	EQ_INT(inode, st.st_ino);
	EQ_INT(sock_inode(NULL, &server, &server, &inode, &e), 0);       /* not the listener */
	EQ_INT(inode, 0);
}

TEST(sock_diag, a_listener_is_found_by_its_address_also_on_an_ipv6_socket)
{
	static const int families[] = { AF_INET, AF_INET6 };
	for (size_t i = 0; i < ARRAY_LEN(families); i++) {
		struct sock_addr at;
		struct err e = { 0 };
		struct stat st;
		uint32_t inode;
		AUTO_FD int fd = -1;
		EQ_INT(sock_addr_parse(&at, "127.0.0.1", bound(families[i], &fd), &e), 0);
		EQ_INT(sock_listener_inode(NULL, &at, &inode, &e), 0);
		EQ_INT(inode, 0);
		EQ_INT(listen(fd, 1), 0);
		EQ_INT(fstat(fd, &st), 0);
		EQ_INT(sock_listener_inode(NULL, &at, &inode, &e), 0);
		EQ_INT(inode, st.st_ino);
	}
}
