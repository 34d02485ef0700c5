#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Volumes with any files survive their node. tests/faults/second_copy*.sh have the lease and the rarer faults.
. tests/lib/e2e.sh
. tests/lib/volumes.sh
. tests/lib/second_copy.sh
exec </dev/null
e2e_cluster=1

test_protect_takes_all_volumes_that_share_services() {
	start_cluster --agents 2 --public-agents 0
	add_shop
	dcos volume protect --dry-run /shop/rows | tee "$WORK/plan"
	grep '^/shop/files, /shop/rows on' "$WORK/plan"
	grep 'one restart of /shop/.*, /shop/' "$WORK/plan"
	not is_on_btrfs /shop/rows
	dcos volume protect --yes /shop/rows
	is_on_btrfs /shop/rows
	is_on_btrfs /shop/files
	no_row_is_lost
	dcos volume list | grep '/shop/files .*files .*following'
}

test_an_export_has_every_row_from_before() {
	least=$(last_row)
	dcos volume export /shop/rows "$WORK/rows.tar"
	[ "$(rows_in_archive "$WORK/rows.tar")" -ge "$least" ]
}

test_a_move_swaps_the_roles_and_loses_nothing() {
	old=$(node_of /shop/rows) next=$(copy_node /shop/rows)
	pools=$(echo "$WORK"/state/*/slave/volumes/pools/*)
	dcos volume move /shop/files
	shop_is_on "$next"
	no_row_is_lost
	mark_row
	copy_catches_up /shop/rows
	[ "$(copy_node /shop/rows)" = "$old" ]
	[ "$(echo "$WORK"/state/*/slave/volumes/pools/*)" = "$pools" ] # so only changes were sent
}

test_one_command_takes_over_and_states_the_age() {
	old=$(node_of /shop/rows) next=$(copy_node /shop/rows)
	cut_off "$old"
	eventually 20 copy_state_is /shop/rows UNDECIDED
	dcos volume list | grep -E '^/shop/rows +files .* undecided +[0-9]+ (second|minute)'
	refused 'may need its copy' dcos volume unprotect --yes /shop/rows
	refused 'may be the only one' dcos volume remove --yes /shop/rows
	dcos volume takeover --yes /shop/rows | tee "$WORK/said"
	grep -E "on $next is [0-9]+ (second|minute)s? old" "$WORK/said"
	shop_is_on "$next"
	ledger_has_the_mark
	reconnect "$old"
	forget_lost_rows
	eventually 10 remove_returned_copies
}

test_unprotect_leaves_plain_directories() {
	dcos volume unprotect --yes /shop/files
	not is_on_btrfs /shop/rows
	no_row_is_lost
	ledger_has_the_mark
	empty_the_trash
	eventually 10 has_nothing_in copies
	eventually 10 has_nothing_in pools
}

test_an_empty_volume_returns_from_the_trash() {
	dcos volume create /shop/empty 8
	dcos volume remove /shop/empty
	dcos volume restore --yes /shop/empty
	[ "$(volume /shop/empty READY size_mb)" = 8 ]
}

run_tests
