#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# WordPress and the Django stack by HTTPS: behind the edge on s1 with the defaults, and under Docker
# behind Caddy on s9.
# Both servers pull the images during `up`. The stack's own Traefik is left out.
# shellcheck disable=SC1090
export E2E_NAME=bench-applications
. tests/twin/world.sh
. tests/applications/mirror.sh
. tests/applications/stages.sh
unset DCOS_STEADY DCOS_SAFEGUARDS
e2e_before_end() { outside_end; }
set -eo pipefail

prepare_servers() {
	start_internet
	start_registries
	for image in wordpress mariadb django postgres redis; do publish $image; done
	rent_trusting s1
	install_servers
	on s1 dcos domain enable --contact admin@example.com
	rent_trusting s9
	with_docker s9
	on s9 install /dev/stdin /usr/local/bin/caddy <"$PEERS/caddy/usr/bin/caddy"
	on s9 ufw allow 80,443/tcp
	printf '%s\n' '{' "acme_ca https://$INTERNET:14000/dir" '}' "$SITE" 'reverse_proxy 127.0.0.1:8100' | on s9 tee Caddyfile
}

compose_s1() { on s1 env -C "$APP" dcos compose "$@"; }
compose_s9() { on s9 env -C "$APP" docker-compose "$@"; }
up_s1() { compose_s1 up -d --domain "$APP=$SITE:$PORT"; }
up_s9() { on s9 systemd-run -u caddy -E HOME=/root caddy run --config /root/Caddyfile && compose_s9 up -d; }

ms_to_first_page() { # SERVER
	local start
	tar -cC "tests/applications/$APP/project" . | on "$1" tar -x --one-top-level="$APP"
	on "$1" tee "$APP/compose.override.yaml" >&2 <<-END
		services: {$APP: {ports: !override ["8100:$PORT"]}, traefik: {image: traefik, profiles: [unused]}}
	END
	site_points_to "$1"
	start=$(now_ms)
	"up_$1" >&2 &
	eventually 50 browse "$PAGE" -o /dev/null >&2
	echo $(($(now_ms) - start))
	wait $!
	[ "$APP" != wordpress ] || run_installer >&2
}

rate() { # SERVER: of successful requests
	h2load -c 4 -D 3 --connect-to "$(public_ip "$1"):443" "https://$SITE$PAGE" | awk '/^status codes/ { printf "%.1f\n", $3 / 3 }'
}

compare() { # APP PORT PAGE
	APP=$1 PORT=$2 PAGE=$3
	. "tests/applications/$APP/user.sh"
	for host in s1 s9; do ms_to_first_page $host >"$WORK/$host.ms"; done
	figure "$APP: up until the first page" "$(<"$WORK/s1.ms")" ms 'Docker, Caddy' "$(<"$WORK/s9.ms")" '<= 1'
	for _ in {1..7}; do
		for host in s1 s9; do rate $host >>"$WORK/$APP.$host"; done
	done
	figure "$APP: requests" "$(median <"$WORK/$APP.s1")" /s 'Docker, Caddy' "$(median <"$WORK/$APP.s9")" '>= 0.95'
	for host in s1 s9; do compose_$host down -t 0 >&2; done
	on s9 systemctl stop caddy
}

prepare_servers >&2
compare wordpress 80 /wp-login.php
compare django 5000 /admin/login/
