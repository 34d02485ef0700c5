#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The switch drops large packets at the server of a protected database, while small ones pass.
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
. tests/lib/postgres.sh
exec </dev/null
e2e_cluster=1
A2=192.168.65.112

test_the_standby_takes_over() {
	start_cluster --masters 3 --agents 2 --public-agents 0
	dcos volume create /shop/rows --node a1
	push_postgres
	start_shop
	dcos compose protect --yes
	eventually 30 copy_is STANDBY IN_SYNC
	echo $A2 >"$WORK/door"
	trap 'stop_buyer; nft delete table bridge narrow' EXIT
	start_buyer
	buyer_buys
	nft 'table bridge narrow { chain frames { type filter hook forward priority 0;
		iifname "dcos0-a1" ip length gt 1400 drop; oifname "dcos0-a1" ip length gt 1400 drop; }; }'
	eventually 30 runs_on $A2
	no_order_is_lost
}

run_tests
