/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/edge/stall.h"

#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>

#include "net/base/log.h"
#include "net/sock.h"

/* Looks are counted, not timed, so that a pause of the whole machine is no stall. */
#define LOOK_SECONDS 3
#define STALL_LOOKS  5

/* Process-wide, because the thread outlives the edge's structures. */
static atomic_uint looks_without_progress;
static uint16_t web_ports[2];

void edge_stall_note_progress(void)
{
	looks_without_progress = 0;
}

static void shut_down_if_web(int number)
{
	AUTO_FD int fd =
		fcntl(number, F_DUPFD_CLOEXEC, 0); /* the loop may wake and reuse `number` */
	struct sock_addr local;
	if (fd < 0 || sock_local_addr(fd, &local, NULL) != 0 ||
	    (local.sa.sa_family != AF_INET && local.sa.sa_family != AF_INET6))
		return;
	const uint16_t port = ntohs(local.in.sin_port);
	if (port == web_ports[0] || port == web_ports[1])
		(void)shutdown(fd, SHUT_RDWR);
}

/* Must not log, or it would block too. */
static void *watch(void *arg UNUSED)
{
	for (;;) {
		(void)sleep(LOOK_SECONDS);
		if (++looks_without_progress != STALL_LOOKS)
			continue;
		const int count = getdtablesize();
		for (int fd = 0; fd < count && looks_without_progress > 0; fd++)
			shut_down_if_web(fd);
	}
	return NULL;
}

void edge_stall_watch(uint16_t http_port, uint16_t https_port)
{
	sigset_t all, before;
	pthread_t thread;
	web_ports[0] = http_port;
	web_ports[1] = https_port;
	(void)sigfillset(&all);
	(void)pthread_sigmask(SIG_SETMASK, &all, &before);
	const int rc = pthread_create(&thread, NULL, watch, NULL);
	(void)pthread_sigmask(SIG_SETMASK, &before, NULL);
	if (rc == 0)
		(void)pthread_detach(thread);
	else
		LOG(WARN, "the ports will stay open if this worker hangs", "reason=\"%s\"",
		    strerror(rc));
}
