/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/node/machine/forward_chain.h"

#include "net/base/time.h"
#include "roles/node/machine/program_output.h"

#define IPTABLES_US (5 * SEC)

static bool run(const char *const argv[], struct buf *out)
{
	struct err ignored;
	int status;
	return program_output((char *const *)argv, NULL, IPTABLES_US, out, &status, &ignored) == 0 && status == 0;
}

bool forward_chain_list(const char *program, struct buf *out)
{
	return run((const char *[]){ program, "-w", "-S", "FORWARD", NULL }, out);
}

bool forward_chain_accept(const char *program, const char *action, const char *const match[FORWARD_MATCH_WORDS])
{
	const char *argv[] = { program, "-w", action, "FORWARD", "-j", "ACCEPT", match[0], match[1], match[2], match[3], match[4], match[5], NULL };
	AUTO_BUF struct buf said = BUF_INIT;
	return run(argv, &said);
}
