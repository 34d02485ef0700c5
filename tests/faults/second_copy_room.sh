#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A service that demands free space at its start survives `protect`.
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
exec </dev/null
e2e_cluster=1

serves() { inside media test -e /tmp/started; }
has_free_mb() { [ "$(df --output=avail -BM "$(files_of /shop/config)/" | tr -dc 0-9)" -gt "$1" ]; }

test_a_protect_that_breaks_its_service_is_undone() {
	start_cluster --agents 1 --public-agents 0
	BOX=master.mesos:5000/redis:1
	push_box
	project shop <<END
services:
  media:
    image: $BOX
    command: sh /start
    stop_signal: SIGKILL
    volumes: ["config:/config", "./start:/start:ro"]
    restart: always
volumes: {config: }
END
	cat >start <<'END'
sleep 3
test $(($(stat -f -c '%a * %S' /config) / 1048576)) -ge 1200 && echo >/tmp/started && exec sleep 100000
echo refused >>/config/log
exit 1
END
	up
	eventually 10 serves
	refused 'dcos volume resize /shop/config' dcos compose protect --yes
	eventually 20 serves
	grep refused "$(files_of /shop/config)/log"
}

test_the_plan_warns_of_a_redis_with_default_settings() {
	eventually 10 dcos volume protect --dry-run /shop/config | grep 'may save only once an hour'
}

test_the_size_of_a_volume_sets_its_room() {
	cd "$WORK/shop"
	dcos volume resize /shop/config 1300MB
	dcos compose protect --yes
	eventually 10 serves
	dcos volume resize /shop/config 1800MB
	eventually 10 has_free_mb 1800
	eventually 10 has_problem takeover-loses
}

run_tests
