/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A server of tests/e2e/apps/drain.sh that knows nothing of ending gracefully: `drain_server PORT` answers every request with its
 * process id, and is gone in the moment a SIGTERM comes, with whatever was open.
 */
#include <arpa/inet.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#define CLIENTS_MAX 1024

static struct pollfd fds[CLIENTS_MAX + 1];     /* 0: where clients come */
static char answer[128];
static size_t answer_len;

static void on_term(int signo)
{
	(void)signo;
	_exit(0);
}

/* Answers the first bytes, and closes when the client has. False: it is over. */
static int serve(struct pollfd *p)
{
	char request[1024];
	ssize_t n = recv(p->fd, request, sizeof(request), MSG_DONTWAIT);
	if (n <= 0)
		return 0;
	(void)send(p->fd, answer, answer_len, MSG_NOSIGNAL);
	(void)shutdown(p->fd, SHUT_WR);
	return 1;
}

int main(int argc, char **argv)
{
	struct sockaddr_in a = { .sin_family = AF_INET };
	const int on = 1;
	nfds_t count = 1;
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	a.sin_port = htons((uint16_t)strtol(argc == 2 ? argv[1] : "", NULL, 10));
	(void)signal(SIGTERM, on_term);          /* process 1 of its container: without a handler it would not end */
	(void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
	if (bind(fd, (const struct sockaddr *)&a, sizeof(a)) != 0 || listen(fd, 1024) != 0) {
		perror("drain_server");
		return 1;
	}
	answer_len = (size_t)snprintf(answer, sizeof(answer), "HTTP/1.0 200 OK\r\nConnection: close\r\n\r\n%d\n", (int)getpid());
	fds[0] = (struct pollfd){ .fd = fd, .events = POLLIN };
	for (;;) {
		if (poll(fds, count, -1) <= 0)
			continue;
		for (nfds_t i = count - 1; i > 0; i--)
			if (fds[i].revents != 0 && !serve(&fds[i])) {
				(void)close(fds[i].fd);
				fds[i] = fds[--count];
			}
		if (fds[0].revents == 0 || count > CLIENTS_MAX)
			continue;
		int client = accept4(fd, NULL, NULL, SOCK_CLOEXEC);
		if (client >= 0)
			fds[count++] = (struct pollfd){ .fd = client, .events = POLLIN };
	}
}
