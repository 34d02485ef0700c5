/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A client of tests/e2e/apps/workshop_storm.sh: asks at a steady rate over connections that it keeps.
 *
 *   keepalive_client IP PORT RATE CONNECTIONS PATH FILE
 *
 * Until SIGTERM. Each request that was not answered with 200 and its whole body is a line of FILE: its time, how far it got and
 * why; so is a connection that could not be made. One that the other side closes between two requests is opened again, as every
 * HTTP client does. At the end it prints "REQUESTS FAILED WORST-MS" and ends with 0 when none failed.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

#define CONNECTIONS_MAX 256
#define LATE_US 20000000LL                /* an answer that is lost never comes; one on a busy machine may take seconds */
#define ANSWER_MAX 16384

struct connection {
	int64_t asked_us;                /* 0: idle */
	size_t len;
	int fresh;                       /* nothing was answered on it yet */
	char answer[ANSWER_MAX];
};

static struct pollfd fds[CONNECTIONS_MAX + 1];         /* 0: the clock; fd -1: not connected */
static struct connection connections[CONNECTIONS_MAX + 1];
static nfds_t count;
static char request[512];
static struct sockaddr_in to;
static unsigned long asked, failed;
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

static void fail(const struct connection *c, const char *what, int code)
{
	struct timespec t;
	struct tm tm;
	char text[32];
	(void)clock_gettime(CLOCK_REALTIME, &t);
	(void)strftime(text, sizeof(text), "%T", gmtime_r(&t.tv_sec, &tm));
	(void)fprintf(out, "%s.%03ld %s: %s after %lld us\n", text, t.tv_nsec / 1000000, what, code != 0 ? strerror(code) : "closed",
		      c->asked_us != 0 ? (long long)(now_us() - c->asked_us) : 0LL);
	(void)fflush(out);
	failed++;
}

static void drop(nfds_t i)
{
	(void)close(fds[i].fd);
	fds[i].fd = -1;
	connections[i].asked_us = 0;
	connections[i].len = 0;
}

static int open_connection(nfds_t i)
{
	fds[i] = (struct pollfd){ .fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0), .events = POLLIN };
	connections[i].fresh = 1;
	if (fds[i].fd >= 0 && connect(fds[i].fd, (struct sockaddr *)&to, sizeof(to)) == 0)
		return 1;
	fail(&connections[i], "connect", errno);
	drop(i);
	return 0;
}

static int send_request(nfds_t i)
{
	return send(fds[i].fd, request, strlen(request), MSG_NOSIGNAL) == (ssize_t)strlen(request);
}

/* On an idle connection; all are busy: the next tick asks again. */
static void ask(void)
{
	static nfds_t turn;
	for (nfds_t k = 0; k < count; k++) {
		nfds_t i = 1 + (turn + k) % count;
		struct connection *c = &connections[i];
		if (c->asked_us != 0)
			continue;
		turn = i;
		asked++;
		if (fds[i].fd < 0 && !open_connection(i))
			return;
		c->asked_us = now_us();
		if (!send_request(i)) {
			fail(c, "send", errno);
			drop(i);
		}
		return;
	}
}

/* Bytes of a whole answer at the start of the text; 0: not yet, -1: it is none that we understand. */
static long whole(const char *text, size_t len)
{
	const char *body = memmem(text, len, "\r\n\r\n", 4);
	const char *length = body ? strcasestr(text, "\r\nContent-Length:") : NULL;
	if (!body)
		return len == ANSWER_MAX - 1 ? -1 : 0;
	if (strncmp(text, "HTTP/1.1 200", 12) != 0 || !length || length > body)
		return -1;
	long total = (body - text) + 4 + strtol(length + 17, NULL, 10);
	return total > ANSWER_MAX - 1 ? -1 : (long)len >= total ? total : 0;
}

static void take(nfds_t i)
{
	struct connection *c = &connections[i];
	ssize_t n = recv(fds[i].fd, c->answer + c->len, ANSWER_MAX - 1 - c->len, 0);
	if (n <= 0) {
		if (c->asked_us != 0)
			fail(c, c->len > 0 ? "torn answer" : c->fresh ? "first answer" : "answer", n < 0 ? errno : 0);
		drop(i);
		return;
	}
	c->len += (size_t)n;
	c->answer[c->len] = '\0';
	long total = whole(c->answer, c->len);
	if (total == 0)
		return;
	int64_t took = now_us() - c->asked_us;
	worst_us = took > worst_us ? took : worst_us;
	c->fresh = 0;
	if (total > 0 && (size_t)total == c->len) {
		c->asked_us = 0;
		c->len = 0;
		if (strcasestr(c->answer, "\r\nConnection: close\r\n"))
			drop(i);
		return;
	}
	c->answer[strcspn(c->answer, "\r\n")] = '\0';
	fail(c, c->answer, EBADMSG);
	drop(i);
}

static void give_up_late(void)
{
	for (nfds_t i = 1; i <= count; i++)
		if (connections[i].asked_us != 0 && now_us() - connections[i].asked_us > LATE_US) {
			fail(&connections[i], "late answer", ETIMEDOUT);
			drop(i);
		}
}

static int busy(void)
{
	for (nfds_t i = 1; i <= count; i++)
		if (connections[i].asked_us != 0)
			return 1;
	return 0;
}

int main(int argc, char **argv)
{
	long rate = argc == 7 ? strtol(argv[3], NULL, 10) : 0;
	to.sin_family = AF_INET;
	if (rate < 2 || rate > 100000 || inet_pton(AF_INET, argv[1], &to.sin_addr) != 1 || !(out = fopen(argv[6], "w"))) {
		(void)fprintf(stderr, "usage: keepalive_client IP PORT RATE CONNECTIONS PATH FILE\n");
		return 2;
	}
	to.sin_port = htons((uint16_t)strtol(argv[2], NULL, 10));
	count = strtoul(argv[4], NULL, 10);
	count = count == 0 ? 1 : count > CONNECTIONS_MAX ? CONNECTIONS_MAX : count;
	(void)snprintf(request, sizeof(request), "GET %s HTTP/1.1\r\nHost: %s:%s\r\n\r\n", argv[5], argv[1], argv[2]);
	(void)signal(SIGTERM, on_term);
	for (nfds_t i = 1; i <= count; i++)
		fds[i].fd = -1;
	fds[0] = (struct pollfd){ .fd = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC), .events = POLLIN };
	struct itimerspec every = { .it_interval.tv_nsec = 1000000000 / rate, .it_value.tv_nsec = 1 };
	(void)timerfd_settime(fds[0].fd, 0, &every, NULL);
	while (!ended || busy()) {
		uint64_t ticks = 0;
		if (poll(fds, count + 1, 100) < 0)
			continue;
		for (nfds_t i = 1; i <= count; i++)
			if (fds[i].fd >= 0 && fds[i].revents != 0)
				take(i);
		if (read(fds[0].fd, &ticks, sizeof(ticks)) == sizeof(ticks) && !ended)
			for (; ticks > 0; ticks--)
				ask();
		give_up_late();
	}
	(void)printf("%lu %lu %lld\n", asked, failed, (long long)(worst_us / 1000));
	return failed != 0;
}
