#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What a small team does to its cluster in a year, judged from outside. It types what the manual prints, with default settings.
# STEP="NAME..." runs only these steps, on a cluster that has grown to three servers. SEED=N mixes the routine (mixed.sh).
. tests/lib/e2e.sh
. tests/lib/servers.sh
. tests/production/outside.sh
. tests/production/team.sh
. tests/production/steps.sh
. tests/production/albums_step.sh
. tests/production/push_step.sh
. tests/production/data_steps.sh
. tests/production/tenant_step.sh
. tests/production/mixed.sh
. tests/production/promise_steps.sh
unset DCOS_SAFEGUARDS

routine=(release bad_releases drain crowd edge upgrade full_disks no_pulls power retire mistake tenant)
steps="install reboot grow small_things password package_password leave albums push ${routine[*]} database_dies calm all_lost"
case ${STEP:-} in
'') ;;
install) steps=install ;;
reboot | grow) steps="install $STEP" ;;
promises) steps="install grow $PROMISES" ;;
*) steps="install grow $STEP" ;;
esac
if is_mixed; then
	steps="install grow $(mixed_order "${routine[@]}") calm"
	echo "# seed $SEED: $steps"
fi

test_case 'the outside world' outside_start
for each in $steps; do
	[ "$e2e_failed" != 0 ] || step "$each"
done
outside_end
