/* SPDX-License-Identifier: Apache-2.0 */
/* The first line is a receiver of alerts, the rest its stored ledger. */
#include "roles/master/alerts/message.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct str rest = str_n((const char *)data, size), first = str_cut(&rest, '\n');
	struct alert_receiver r;
	struct alert_ledger ledger = { 0 };
	struct alert_message m;
	if (receiver_read(&a, first, &r, NULL) != 0)
		return 0;
	ledger_read(&ledger, rest.p ? rest : STR(""));
	message_init(&m, &r, rest.p ? &ledger : NULL, (struct alert_sender){ "dcos", DAY });
	for (size_t i = 0; i < m.header_count; i++)
		assert(!strpbrk(m.headers[i], "\r\n"));
	message_fini(&m);
	ledger_fini(&ledger);
	return 0;
}
