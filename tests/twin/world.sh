# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
#
# The twin's machines, as the first line of a test: s1 (with LAYOUT=three also s2 and s3) runs dcos-node, and s9 runs
# Docker behind Caddy. All are rented alike. Public images come from a mirror, and private ones from $PRIVATE.
#
#   start_world, end_world; play_seeds does both
#   with_docker SERVER             starts its Docker, with docker-compose and a login for $PRIVATE
#   on SERVER COMMAND...           also a program, for twin.py; so is server_reboot
. tests/lib/bench.sh
[ -n "${E2E_INSIDE:-}" ] || { conda_peer docker-compose && peer caddy caddy; } || exit
. tests/lib/e2e.sh
. tests/lib/servers.sh
. tests/production/outside.sh
. tests/production/team.sh
exec </dev/null
umask 022
export PRIVATE=$INTERNET:5001 LAYOUT=${LAYOUT:-one}

# Both registries have the same images. The password is "secret".
start_registries() {
	python3 -W ignore -c 'import crypt; print("user:" + crypt.crypt("secret", "$2y$04$" + "." * 22))' >"$WORK/htpasswd"
	jq -n '{version: 0.1, storage: {filesystem: {rootdirectory: "\(env.WORK)/mirror"}}, http: {addr: "\(env.INTERNET):5000"}}' >"$WORK/mirror.yaml"
	jq '.http = {addr: env.PRIVATE, tls: {certificate: "\(env.WORK)/pebble.pem", key: "\(env.WORK)/pebble.key"}} |
		.auth.htpasswd = {realm: "private", path: "\(env.WORK)/htpasswd"}' "$WORK/mirror.yaml" >"$WORK/private.yaml"
	daemon mirror docker-registry serve "$WORK/mirror.yaml"
	daemon private docker-registry serve "$WORK/private.yaml"
	eventually 10 curl -sSf "http://$INTERNET:5000/v2/"
	eventually 10 curl -sSf -u user:secret --cacert "$WORK/pebble.pem" "https://$PRIVATE/v2/"
}

rent_trusting() { # SERVER
	server "$1"
	put "$1" "$WORK/pebble.pem"
	on "$1" sh -c 'cat pebble.pem >>/etc/ssl/certs/ca-certificates.crt; ufw allow 8100:8999/tcp'
	on "$1" tee /etc/profile.d/twin.sh <<<"export DOCKER_BUILDKIT=0 DCOS_REGISTRY_MIRROR=http://$INTERNET:5000"
}

with_docker() { # SERVER
	on "$1" install -D /dev/stdin /etc/docker/daemon.json <<<"{\"registry-mirrors\": [\"http://$INTERNET:5000\"]}"
	on "$1" install /dev/stdin /usr/local/bin/docker-compose <"$PEERS/docker-compose/bin/docker-compose"
	on "$1" systemctl enable --now docker
	on "$1" docker login --username user --password-stdin "$PRIVATE" <<<secret
}

# The site PORT.example.com leads to that published port.
start_caddy_on() { # SERVER
	on "$1" install /dev/stdin /usr/local/bin/caddy <"$PEERS/caddy/usr/bin/caddy"
	on "$1" tee /etc/Caddyfile <<<$':80 {\nreverse_proxy 127.0.0.1:{labels.2}\n}'
	printf '%s\n' '[Service]' 'Environment=HOME=/root' 'ExecStart=/usr/local/bin/caddy run --config /etc/Caddyfile' \
		'[Install]' 'WantedBy=multi-user.target' | on "$1" tee /etc/systemd/system/caddy.service
	on "$1" sh -c 'ufw allow 80/tcp && systemctl enable --now caddy'
}

# box:1 and box:2 differ in /version. Those of `declared` also have a user, a working directory and a VOLUME.
push_images() {
	local version name
	cp -r tests/twin/image "$WORK/image"
	cp /bin/busybox "$WORK/image"
	put s9 "$WORK/image"
	for version in 1 2; do
		for name in box declared; do
			on s9 docker build --quiet --build-arg VERSION=$version --target $name --tag "$PRIVATE/library/$name:$version" image
			on s9 docker push --quiet "$PRIVATE/library/$name:$version"
		done
	done
	on s9 docker image prune --all --force
}

install_servers() {
	local host
	on s1 dcos-node install server "${OWN_SERVICES[@]}"
	[ "$LAYOUT" = three ] || return 0
	for host in s2 s3; do
		rent_trusting $host
		on s1 dcos-node install token server >"$WORK/token"
		on $host dcos-node install server --masters "$(private_ip s1)" --join - "${OWN_SERVICES[@]}" <"$WORK/token"
	done
}

export_commands() {
	local command
	for command in on server_reboot; do
		{
			echo '#!/bin/bash'
			declare -f on server_reboot server_has_booted eventually
			echo "server_cgroups() { echo $(server_cgroups '$1' | xargs); }" # saves two programs a command
			echo "$command \"\$@\""
		} | install /dev/stdin "$WORK/bin/$command"
	done
}

start_world() {
	start_internet
	start_registries
	export_commands
	rent_trusting s9
	with_docker s9
	start_caddy_on s9
	push_images
	rent_trusting s1
	[ "$LAYOUT" = three ] || on s1 sh -c 'rm /etc/systemd/network/eth1.network; networkctl reload; ip address flush eth1'
	with_docker s1
	install_servers
}

end_world() { outside_end; }

play_seeds() { # DEFAULT: the seeds of $SEEDS, as FROM-TO
	local range=${SEEDS:-$1}
	unset DCOS_SAFEGUARDS
	test_case "$LAYOUT: the servers" start_world
	# shellcheck disable=SC2046
	[ "$e2e_failed" != 0 ] || python3 -B tests/twin/twin.py $(seq "${range%-*}" "${range#*-}") || e2e_failed=1
	end_world
}
