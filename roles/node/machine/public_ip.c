/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/node/machine/public_ip.h"

#include "net/base/file.h"
#include "roles/node/node.h"

char *public_ip_read(const struct node *n, char out[INET_ADDRSTRLEN])
{
	AUTO_FREE char *path = node_path(n, PUBLIC_IP_FILE), *text = NULL;
	struct in_addr in;
	bool valid = file_read(path, &text, NULL) == 0 &&
		     str_put(out, INET_ADDRSTRLEN, str_n(text, strcspn(text, "\n"))) &&
		     inet_pton(AF_INET, out, &in) == 1;
	return valid ? out : NULL;
}
