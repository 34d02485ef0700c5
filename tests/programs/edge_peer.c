/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Both ends for tests of the edge, in plain blocking code.
 *
 *   edge_peer server PORT                        an app: what it does depends on the path; SIGTERM ends it at once
 *   edge_peer client [IP:]PORT RATE CONNECTIONS SECONDS [METHOD [PATH]]
 *                                                keep-alive requests (GET /); prints "requests N failed M" and why the first ones did
 */
#include <arpa/inet.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <signal.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#define BUF 65536

/* A connection being read: bytes not yet taken. */
struct in {
	int fd;
	bool answered;
	size_t len;
	char bytes[BUF];
};

static bool more(struct in *in)
{
	if (in->len == sizeof(in->bytes) - 1)
		return false;
	ssize_t n = recv(in->fd, in->bytes + in->len, sizeof(in->bytes) - 1 - in->len, 0);
	if (n <= 0)
		return false;
	in->len += (size_t)n;
	in->bytes[in->len] = '\0';
	return true;
}

static void drop(struct in *in, size_t n)
{
	memmove(in->bytes, in->bytes + n, in->len - n + 1);
	in->len -= n;
}

/* Length of the head that stands in front, with its empty line; 0: none comes any more. */
static size_t head(struct in *in)
{
	for (;;) {
		in->bytes[in->len] = '\0';
		char *end = strstr(in->bytes, "\r\n\r\n");
		if (end)
			return (size_t)(end - in->bytes) + 4;
		if (!more(in))
			return 0;
	}
}

static const char *header(const char *text, const char *name)
{
	static thread_local char value[256];
	for (const char *line = strstr(text, "\r\n"); line && line[2] != '\r'; line = strstr(line + 2, "\r\n")) {
		size_t n = strlen(name);
		if (strncasecmp(line + 2, name, n) != 0 || line[2 + n] != ':')
			continue;
		const char *at = line + 3 + n;
		while (*at == ' ')
			at++;
		size_t len = strcspn(at, "\r");
		len = len < sizeof(value) ? len : sizeof(value) - 1;
		memcpy(value, at, len);
		value[len] = '\0';
		return value;
	}
	return NULL;
}

static bool say(int fd, const char *fmt, ...)
{
	char text[BUF];
	va_list ap;
	va_start(ap, fmt);
	int n = vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	for (int at = 0; at < n; ) {
		ssize_t sent = send(fd, text + at, (size_t)(n - at), MSG_NOSIGNAL);
		if (sent <= 0)
			return false;
		at += (int)sent;
	}
	return true;
}

static void pause_ms(int ms)
{
	struct timespec t = { ms / 1000, ms % 1000 * 1000000L };
	while (nanosleep(&t, &t) != 0)
		;
}

static uint64_t now_ms(void)
{
	struct timespec t;
	clock_gettime(CLOCK_MONOTONIC, &t);
	return (uint64_t)t.tv_sec * 1000 + (uint64_t)t.tv_nsec / 1000000;
}

/* ---- server ---- */

static int server_port;
static atomic_ulong served;

/* Bytes of the body and their sum; false: it did not come whole. */
static bool body(struct in *in, const char *text, size_t *out_len, unsigned *out_sum)
{
	const char *length = header(text, "Content-Length");
	size_t left = length ? strtoul(length, NULL, 10) : 0;
	bool chunked = header(text, "Transfer-Encoding") != NULL;
	*out_len = 0;
	*out_sum = 0;
	do {
		if (chunked) {
			char *end;
			while (!(end = strstr(in->bytes, "\r\n")))
				if (!more(in))
					return false;
			left = strtoul(in->bytes, NULL, 16);
			drop(in, (size_t)(end - in->bytes) + 2);
			chunked = left > 0;
		}
		*out_len += left;
		while (left > 0) {
			if (in->len == 0 && !more(in))
				return false;
			size_t n = in->len < left ? in->len : left;
			for (size_t i = 0; i < n; i++)
				*out_sum = *out_sum * 31 + (unsigned char)in->bytes[i];
			drop(in, n);
			left -= n;
		}
		while (header(text, "Transfer-Encoding") && in->len < 2)
			if (!more(in))
				return false;
		if (header(text, "Transfer-Encoding"))
			drop(in, 2);
	} while (chunked);
	return true;
}

static bool ok(int fd, const char *fmt, ...)
{
	char text[BUF / 2];
	va_list ap;
	va_start(ap, fmt);
	int n = vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	return say(fd, "HTTP/1.1 200 OK\r\nX-Server: %d\r\nContent-Length: %d\r\n\r\n%s", server_port, n, text);
}

static bool big(int fd)
{
	static const char piece[4096];
	bool fine = say(fd, "HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n", 4096 * 2048);
	for (int i = 0; i < 2048 && fine; i++)
		fine = send(fd, piece, sizeof(piece), MSG_NOSIGNAL) == (ssize_t)sizeof(piece);
	return fine;
}

static bool websocket(struct in *in, const char *text)
{
	char line[512];
	(void)snprintf(line, sizeof(line), "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: %s\r\n\r\n", header(text, "Upgrade"));
	if (!say(in->fd, "%s", line))
		return false;
	while (in->len > 0 || more(in)) {
		if (!say(in->fd, "%s", in->bytes))
			return false;
		drop(in, in->len);
	}
	return false;
}

/* False: the connection is over. */
static bool serve_one(struct in *in)
{
	char path[256] = "", text[BUF];
	size_t len = head(in), body_len;
	unsigned sum;
	if (len == 0 || sscanf(in->bytes, "%*15s %255s", path) != 1)
		return false;
	memcpy(text, in->bytes, len);
	text[len] = '\0';
	drop(in, len);
	served++;
	if (strcmp(path, "/drop") == 0 || (strcmp(path, "/drop-odd") == 0 && server_port % 2))
		return false;
	if (strcmp(path, "/early") == 0)
		return say(in->fd, "HTTP/1.1 413 Content Too Large\r\nContent-Length: 0\r\nConnection: close\r\n\r\n") && false;
	if (strcmp(path, "/ws") == 0)
		return websocket(in, text);
	if (header(text, "Expect"))
		(void)say(in->fd, "HTTP/1.1 100 Continue\r\n\r\n");
	if (!body(in, text, &body_len, &sum))
		return false;
	if (strcmp(path, "/echo") == 0)
		return ok(in->fd, "%zu %u\n", body_len, sum);
	if (strcmp(path, "/head") == 0)
		return ok(in->fd, "%s", text);
	if (strcmp(path, "/served") == 0)
		return ok(in->fd, "%lu\n", (unsigned long)served);
	if (strcmp(path, "/slow") == 0)
		pause_ms(400);
	if (strcmp(path, "/silent") == 0)
		pause_ms(60000);
	if (strcmp(path, "/big") == 0)
		return big(in->fd);
	if (strcmp(path, "/old") == 0)
		return say(in->fd, "HTTP/1.0 200 OK\r\n\r\nuntil the end\n") && false;
	if (strcmp(path, "/torn") == 0)
		return say(in->fd, "HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\nnot all of it") && false;
	if (strcmp(path, "/garbage") == 0)
		return say(in->fd, "this is no HTTP\r\n\r\n") && false;
	if (strcmp(path, "/error-even") == 0 && server_port % 2 == 0)
		return say(in->fd, "HTTP/1.1 500 Internal Server Error\r\nContent-Length: 0\r\n\r\n");
	if (strcmp(path, "/hints") == 0)
		return say(in->fd, "HTTP/1.1 103 Early Hints\r\nLink: </style.css>\r\nContent-Length: 0\r\n\r\n"
				   "HTTP/1.1 200 Quite Fine\nContent-Length: 3\nContent-Length: 3\n\nok\n");
	while (strcmp(path, "/only-hints") == 0)
		if (!say(in->fd, "HTTP/1.1 103 Early Hints\r\nLink: </%01000d>\r\n\r\n", 0))
			return false;
	if (strcmp(path, "/moved") == 0)
		return say(in->fd, "HTTP/1.1 302 Found\r\nLocation: http://%s/new\r\nContent-Length: 0\r\n\r\n",
			   header(text, "Host"));
	if (strcmp(path, "/first-only") == 0 && in->answered)
		return false;
	in->answered = true;
	if (strcmp(path, "/chunked") == 0)
		return say(in->fd, "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n6\r\nfirst \r\n") &&
		       say(in->fd, "6\r\nsecond\r\n0\r\nX-Sum: 12\r\nContent-Length: 7\r\n\r\n");
	return ok(in->fd, "%d\n", server_port);
}

static void *serve(void *arg)
{
	struct in *in = arg;
	while (serve_one(in))
		;
	close(in->fd);
	free(in);
	return NULL;
}

static int listen_on(int port)
{
	struct sockaddr_in a = { .sin_family = AF_INET, .sin_port = htons((uint16_t)port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	int fd = socket(AF_INET, SOCK_STREAM, 0), on = 1;
	setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
	if (bind(fd, (struct sockaddr *)&a, sizeof(a)) != 0 || listen(fd, 500) != 0) {
		perror("listen");
		exit(1);
	}
	return fd;
}

static void server_main(int port)
{
	int fd = listen_on(port);
	pthread_attr_t attr;
	pthread_attr_init(&attr);
	pthread_attr_setstacksize(&attr, 8 * BUF);
	server_port = port;
	for (;;) {
		pthread_t thread;
		struct in *in = calloc(1, sizeof(*in));
		in->fd = accept(fd, NULL, NULL);
		int on = 1;
		if (in->fd < 0) {
			free(in);
			continue;
		}
		setsockopt(in->fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
		if (pthread_create(&thread, &attr, serve, in) == 0)
			pthread_detach(thread);
	}
}

/* ---- client ---- */

static struct sockaddr_in client_to;
static int gap_ms;
static const char *client_method = "GET", *client_path = "/";
static uint64_t client_end_ms;
static atomic_ulong requests, failed;
static atomic_int complaints;

static void complain(const char *what, int detail)
{
	failed++;
	if (complaints++ < 10)
		fprintf(stderr, "%llu ms: %s (%d)\n", (unsigned long long)now_ms(), what, detail);
}

static int connect_to(const struct sockaddr_in *a)
{
	int fd = socket(AF_INET, SOCK_STREAM, 0), on = 1;
	setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
	if (connect(fd, (const struct sockaddr *)a, sizeof(*a)) != 0) {
		close(fd);
		return -1;
	}
	return fd;
}

/* One request and its answer; false: the connection cannot go on. */
static bool ask(struct in *in)
{
	int status = 0;
	requests++;
	if (!say(in->fd, "%s %s HTTP/1.1\r\nHost: edge\r\n%s\r\n", client_method, client_path, strcmp(client_method, "GET") ? "Content-Length: 0\r\n" : "")) {
		complain("the request could not be sent", errno);
		return false;
	}
	size_t len = head(in);
	if (len == 0 || sscanf(in->bytes, "HTTP/1.1 %d", &status) != 1) {
		complain("no answer", errno);
		return false;
	}
	const char *length = header(in->bytes, "Content-Length");
	size_t left = length ? strtoul(length, NULL, 10) : 0;
	bool close_after = header(in->bytes, "Connection") && strcasecmp(header(in->bytes, "Connection"), "close") == 0;
	if (status != 200)
		complain("not 200", status);
	drop(in, len);
	while (in->len < left)
		if (!more(in)) {
			complain("the answer is torn", (int)left);
			return false;
		}
	drop(in, left);
	return !close_after;
}

static void *client(void *arg)
{
	struct in *in = calloc(1, sizeof(*in));
	uint64_t next = now_ms() + (uint64_t)(uintptr_t)arg % (uint64_t)gap_ms;
	in->fd = -1;
	while (now_ms() < client_end_ms) {
		uint64_t now = now_ms();
		if (now < next)
			pause_ms((int)(next - now));
		next += (uint64_t)gap_ms;
		if (in->fd < 0) {
			in->fd = connect_to(&client_to);
			in->len = 0;
		}
		if (in->fd < 0) {
			requests++;
			complain("cannot connect", errno);
		} else if (!ask(in)) {
			close(in->fd);
			in->fd = -1;
		}
	}
	free(in);
	return NULL;
}

static int client_main(char **argv)
{
	pthread_t threads[200];
	int rate = atoi(argv[1]), count = atoi(argv[2]);
	char *colon = strchr(argv[0], ':');
	client_to = (struct sockaddr_in){ .sin_family = AF_INET, .sin_port = htons((uint16_t)atoi(colon ? colon + 1 : argv[0])) };
	if (colon)
		*colon = '\0';
	client_to.sin_addr.s_addr = inet_addr(colon ? argv[0] : "127.0.0.1");
	count = count > 200 ? 200 : count;
	gap_ms = count * 1000 / rate > 0 ? count * 1000 / rate : 1;
	client_end_ms = now_ms() + (uint64_t)(atof(argv[3]) * 1000);
	if (argv[4])
		client_method = argv[4];
	if (argv[4] && argv[5])
		client_path = argv[5];
	for (int i = 0; i < count; i++)
		pthread_create(&threads[i], NULL, client, (void *)(uintptr_t)i);
	for (int i = 0; i < count; i++)
		pthread_join(threads[i], NULL);
	printf("requests %lu failed %lu\n", (unsigned long)requests, (unsigned long)failed);
	return failed > 0;
}

int main(int argc, char **argv)
{
	signal(SIGPIPE, SIG_IGN);
	if (argc == 3 && strcmp(argv[1], "server") == 0)
		server_main(atoi(argv[2]));
	if (argc >= 6 && strcmp(argv[1], "client") == 0)
		return client_main(argv + 2);
	fprintf(stderr, "usage: edge_peer server PORT | client [IP:]PORT RATE CONNECTIONS SECONDS [METHOD [PATH]]\n");
	return 2;
}
