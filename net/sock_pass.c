/* SPDX-License-Identifier: Apache-2.0 */
#include "net/sock_pass.h"

#include <errno.h>

union pass_control {
	struct cmsghdr head;
	char room[CMSG_SPACE(sizeof(int))];
};

bool sock_pass(int via, const struct sock_addr *to, int fd, struct str note)
{
	union pass_control control = { .room = { 0 } };
	struct iovec one = { .iov_base = (void *)(uintptr_t)note.p, .iov_len = note.len };
	const struct msghdr m = {
		.msg_name = to ? (void *)(uintptr_t)&to->sa : NULL,
		.msg_namelen = to ? to->len : 0,
		.msg_iov = &one,
		.msg_iovlen = 1,
		.msg_control = &control,
		.msg_controllen = sizeof(control),
	};
	control.head.cmsg_level = SOL_SOCKET;
	control.head.cmsg_type = SCM_RIGHTS;
	control.head.cmsg_len = CMSG_LEN(sizeof(fd));
	memcpy(CMSG_DATA(&control.head), &fd, sizeof(fd));
	return sendmsg(via, &m, MSG_NOSIGNAL) >= 0;
}

ssize_t sock_pass_receive(int via, void *note, size_t size, int *out_fd)
{
	union pass_control control;
	struct iovec one = { .iov_base = note, .iov_len = size };
	struct msghdr m = {
		.msg_iov = &one,
		.msg_iovlen = 1,
		.msg_control = &control,
		.msg_controllen = CMSG_LEN(sizeof(int)), /* the padding would take a second one */
	};
	ssize_t n;
	do
		n = recvmsg(via, &m, MSG_CMSG_CLOEXEC);
	while (n < 0 && errno == EINTR);
	const struct cmsghdr *c = n >= 0 ? CMSG_FIRSTHDR(&m) : NULL;
	*out_fd = -1;
	if (c && c->cmsg_type == SCM_RIGHTS)
		memcpy(out_fd, CMSG_DATA(c), sizeof(*out_fd));
	return n;
}
