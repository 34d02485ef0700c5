/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/node/machine/unconfined.h"

#include "roles/node/notify.h"

#define PREFIX_WORDS 5

int unconfined_start(struct loop *l, struct child *c, const char *const argv[], int fd,
		     void (*exited)(struct child *c, int wait_status), struct err *e)
{
	const char *words[PREFIX_WORDS + UNCONFINED_WORDS_MAX + 1] = {
		"systemd-run", "--quiet", "--collect", "--wait", "--pipe",
	};
	for (size_t i = 0; argv[i]; i++) {
		assert(i < UNCONFINED_WORDS_MAX);
		words[PREFIX_WORDS + i] = argv[i];
	}
	bool confined = systemd_runs();
	struct child_spec spec = CHILD_SPEC_INIT;
	spec.path = confined ? "/usr/bin/systemd-run" : argv[0];
	spec.argv = (char *const *)(confined ? words : words + PREFIX_WORDS);
	spec.stdout_fd = spec.stderr_fd = fd;
	spec.new_session = true;
	return child_start(l, c, &spec, exited, e);
}
