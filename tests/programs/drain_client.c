/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A client of tests/e2e/apps/drain.sh: opens new connections at a steady rate, asks each for "/endpoint0" and reads the answer.
 *
 *   drain_client IP PORT RATE FILE
 *
 * Until SIGTERM. Each connection that failed is a line of FILE: its time, how far it got (connect, request, answer, late) and why.
 * Then it prints "CONNECTIONS FAILED AT-CONNECT WORST-MS" and ends with 0 when all answered 200. It takes no turn with others: when
 * answers are slow, connections go on beginning.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

#define CLIENTS_MAX 2048                  /* further ones begin later, as after this process had to wait for a CPU */
#define LATE_US 20000000LL                /* an answer that is lost never comes; one on a busy machine may take seconds */

struct client {
	int64_t start_us;
	size_t got;
	int sent;                        /* the request has been */
};

static struct pollfd fds[CLIENTS_MAX + 1];     /* 0: the clock */
static struct client clients[CLIENTS_MAX + 1];
static nfds_t count = 1;
static unsigned long begun, failed, at_connect;
static int64_t worst_us;
static volatile sig_atomic_t ended;
static FILE *out;

static int64_t now_us(void)
{
	struct timespec t;
	(void)clock_gettime(CLOCK_MONOTONIC, &t);
	return (int64_t)t.tv_sec * 1000000 + t.tv_nsec / 1000;
}

static void on_term(int signo)
{
	(void)signo;
	ended = 1;
}

static void fail(const struct client *c, const char *where, int code)
{
	struct timespec t;
	struct tm tm;
	char text[32];
	(void)clock_gettime(CLOCK_REALTIME, &t);
	(void)strftime(text, sizeof(text), "%T", gmtime_r(&t.tv_sec, &tm));
	(void)fprintf(out, "%s.%03ld %s %s after %lld us\n", text, t.tv_nsec / 1000000, where, strerror(code),
		      (long long)(now_us() - c->start_us));
	(void)fflush(out);
	failed++;
	at_connect += !c->sent;
}

static void drop(nfds_t i)
{
	int64_t took = now_us() - clients[i].start_us;
	worst_us = took > worst_us ? took : worst_us;
	(void)close(fds[i].fd);
	count--;
	fds[i] = fds[count];
	clients[i] = clients[count];
}

static void begin(const struct sockaddr_in *to)
{
	struct client c = { .start_us = now_us() };
	begun++;
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (fd < 0 || (connect(fd, (const struct sockaddr *)to, sizeof(*to)) != 0 && errno != EINPROGRESS)) {
		fail(&c, "connect", errno);
		if (fd >= 0)
			(void)close(fd);
		return;
	}
	clients[count] = c;
	fds[count++] = (struct pollfd){ .fd = fd, .events = POLLOUT };
}

static void send_request(nfds_t i)
{
	static const char request[] = "GET /endpoint0 HTTP/1.0\r\nConnection: close\r\n\r\n";
	int code = 0;
	socklen_t len = sizeof(code);
	if (getsockopt(fds[i].fd, SOL_SOCKET, SO_ERROR, &code, &len) == 0 && code == 0 &&
	    send(fds[i].fd, request, sizeof(request) - 1, MSG_NOSIGNAL) == (ssize_t)sizeof(request) - 1) {
		clients[i].sent = 1;
		fds[i].events = POLLIN;
		return;
	}
	fail(&clients[i], "connect", code != 0 ? code : errno);
	drop(i);
}

static void read_answer(nfds_t i)
{
	char bytes[4096];
	ssize_t n = recv(fds[i].fd, bytes, sizeof(bytes), 0);
	bool refused = clients[i].got == 0 && n >= 12 && memcmp(bytes + 8, " 200", 4) != 0;
	if (n > 0 && !refused) {
		clients[i].got += (size_t)n;
		return;
	}
	if (refused)
		fail(&clients[i], "answer", EBADMSG);
	else if (n < 0)
		fail(&clients[i], clients[i].got > 0 ? "answer" : "request", errno);
	else if (clients[i].got == 0)
		fail(&clients[i], "request", ECONNRESET);
	drop(i);
}

static void give_up_late(void)
{
	int64_t now = now_us();
	for (nfds_t i = count - 1; i > 0; i--)
		if (now - clients[i].start_us > LATE_US) {
			fail(&clients[i], clients[i].sent ? "late answer" : "connect", ETIMEDOUT);
			drop(i);
		}
}

int main(int argc, char **argv)
{
	struct sockaddr_in to = { .sin_family = AF_INET };
	long rate = argc == 5 ? strtol(argv[3], NULL, 10) : 0;
	if (rate <= 0 || inet_pton(AF_INET, argv[1], &to.sin_addr) != 1 || !(out = fopen(argv[4], "w"))) {
		(void)fprintf(stderr, "usage: drain_client IP PORT RATE FILE\n");
		return 2;
	}
	to.sin_port = htons((uint16_t)strtol(argv[2], NULL, 10));
	(void)signal(SIGTERM, on_term);
	fds[0] = (struct pollfd){ .fd = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC), .events = POLLIN };
	struct itimerspec every = { .it_interval.tv_nsec = 1000000000 / rate, .it_value.tv_nsec = 1 };
	if (rate == 1)
		every.it_interval = (struct timespec){ .tv_sec = 1 };
	(void)timerfd_settime(fds[0].fd, 0, &every, NULL);
	for (uint64_t due = 0; !ended || count > 1 || due > 0;) {
		uint64_t ticks = 0;
		if (poll(fds, count, 100) < 0)
			continue;
		for (nfds_t i = count - 1; i > 0; i--)
			if (fds[i].revents != 0 && fds[i].events == POLLOUT)
				send_request(i);
			else if (fds[i].revents != 0)
				read_answer(i);
		if (read(fds[0].fd, &ticks, sizeof(ticks)) == sizeof(ticks) && !ended)
			due += ticks;
		for (; due > 0 && count <= CLIENTS_MAX; due--)
			begin(&to);
		give_up_late();
	}
	(void)printf("%lu %lu %lu %lld\n", begun, failed, at_connect, (long long)(worst_us / 1000));
	return failed != 0;
}
