#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The page "laptop", followed through a real sshd, by a user whose `dcos` is the wrapper.
# deep: git_production.sh has the same commands without ssh
# shellcheck disable=SC2016
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/git.sh
exec </dev/null

e2e_cluster=1
start_cluster --agents 1 --public-agents 0 >/dev/null
push_box >/dev/null 2>&1
PAGE=$PWD/dist/docs/laptop.md

mkdir -p /run/sshd "$HOME/bin"
ssh-keygen -q -t ed25519 -N '' -f "$WORK/key"
/usr/sbin/sshd -f /dev/null -h "$WORK/key" -o ListenAddress=127.0.0.1 -o "PidFile=$WORK/sshd.pid" -o StrictModes=no -o UsePAM=yes \
	-o "AuthorizedKeysFile=$WORK/key.pub" -o "SetEnv=HOME=$HOME PATH=$WORK/bin:/usr/bin:/bin"
e2e_before_end() { kill "$(<"$WORK/sshd.pid")"; }
install /dev/stdin "$HOME/bin/ssh" <<END
#!/bin/sh
exec /usr/bin/ssh -F none -i $WORK/key -o HostName=127.0.0.1 -o StrictHostKeyChecking=no -o UserKnownHostsFile=$WORK/hosts "\$@"
END
on_laptop() { PATH=$HOME/bin:/usr/bin:/bin "$@"; }

test_the_steps_print_what_the_page_shows() {
	project shop <<END
x-box: &box {image: '$BOX', init: true, restart: always, healthcheck: {test: 'true'}}
services:
  web: {<<: *box, env_file: .env}
  db: {<<: *box, command: httpd -f -p 5432, volumes: ['./config/app.ini:/app.ini:ro']}
END
	git init -q -b main
	commit
	git remote add dcos http://192.168.65.90/git/shop.git
	printf 'MAPS_KEY=live\r\n' >.env
	install -D /dev/stdin config/app.ini <<<stored
	head -c 300000 /dev/urandom >logo.png
	on_laptop python3 "$E2E_TOP/tests/lib/guide.py" <"$PAGE"
}

test_words_the_exit_status_and_the_terminal_arrive() {
	local shell words=('' "it's ''" '$HOME `id` \ * ; "ä"' $'two\nlines\n')
	for shell in dash bash 'busybox sh'; do
		on_laptop $shell "$HOME/bin/dcos" compose -p shop exec web sh -c 'printf "[%s]" "$@"' - "${words[@]}" |
			cmp - <(printf '[%s]' "${words[@]}")
	done
	COMPOSE_PROJECT_NAME=shop on_laptop sh -c 'dcos compose exec web sh -c "exit 7"; [ $? = 7 ]'
	on_laptop script -qec 'dcos compose -p shop exec web test -t 0' /dev/null
}

test_the_tunnel_reaches_a_private_port() {
	mkfifo "$WORK/keys"
	on_laptop script -qc "$(grep '^ssh -t -L' "$PAGE")" /dev/null <>"$WORK/keys" &
	eventually 10 curl -fsS http://127.0.0.1:15432/app.ini | grep -x stored
	printf '\3' >"$WORK/keys"
	wait $!
}

run_tests
