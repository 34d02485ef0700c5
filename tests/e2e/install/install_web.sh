#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# `dcos_generate_config.sh --web`: the installer's page in Chromium and its HTTP API, on bare machines, one of which first fails its checks.
# deep: install_ssh.sh takes the same steps without the page
. tests/lib/e2e.sh
. tests/lib/machines.sh

machines_start
machine m1 10.9.0.1
machine a1 10.9.0.2
mkdir -p "$WORK/site/genconf"
printf 'gc_delay: 2days\nextra_ssh_options: -oUserKnownHostsFile=%s\n' "$WORK/ssh/known_hosts" >"$WORK/site/genconf/config.yaml"
printf 'security: disabled\nip_detect_contents: exit 1\npublic_agent_list: "[]"\n' >>"$WORK/site/genconf/config.yaml"
chmod 600 "$WORK/site/genconf/config.yaml"
(cd "$WORK/site" && exec bash "$E2E_TOP/dist/dcos_generate_config.sh" --web -v) >"$WORK/web.out" 2>&1 9>&- &
web=$!
api=http://127.0.0.1:9000/api/v1
serves() { expect 200 GET $api/version; }
page() { python3 "$E2E_TOP/tests/lib/browser.py" http://localhost:9000/ size:1000x900 "$@"; }
text() { echo "wait:document.body.innerText.includes('$1')"; }
press() { echo "do:[...document.querySelectorAll('button')].find(b => b.textContent === '$1').click()"; }
fill() { echo "do:document.querySelector('[name=$1]').value = \`$2\`"; }

test_case 'it serves the API of DC/OS on this machine' '
	eventually 20 serves
	json "keys == [\"version\"]"
	expect 302 GET $api
	expect 200 GET $api/configure/type
	json ".type == \"advanced\" and (.message | length > 0)"
	expect 400 GET $api/configure/status
	json ".master_list | startswith(\"Must set\")"
	expect 400 GET $api/success
	json ".master_count == 0"
	expect 200 GET $api/action/deploy
	json ". == {}"
	expect 400 POST $api/action/preflight ""
	json ".errors | contains(\"master_list\")"
	expect 400 POST $api/configure "{\"ssh_port\": \"many\"}"
	json "keys == [\"ssh_port\"]"
	expect 400 POST $api/configure "{\"ssh_key\": \"secret\", \"ssh_port\": \"many\"}"
	json "(.ssh_key | startswith(\"is not a private key\")) and has(\"ssh_port\")"
	ssh-keygen -q -t ed25519 -N passphrase -f "$WORK/closed"
	expect 400 POST $api/configure "$(jq -n --rawfile key "$WORK/closed" "{ssh_key: \$key}")"
	json ".ssh_key | startswith(\"has a passphrase\")"
	expect 400 POST $api/configure "no JSON"
	expect 405 DELETE $api/configure
'

test_case 'PORT chooses the port' '
	mkdir "$WORK/other"
	(cd "$WORK/other" && PORT=9001 DCOS_INSTALLER_DAEMONIZE=true bash "$E2E_TOP/dist/dcos_generate_config.sh" --web) 9>&- >"$WORK/said"
	expect 200 GET http://127.0.0.1:9001/api/v1/version
	kill "$(sed -n "s/.*kill \([0-9]*\).*/\1/p" "$WORK/said")"
'

test_case 'other machines need the code, which works once; pages of other sites get nothing' '
	expect 403 GET http://10.9.0.254:9000/api/v1/configure
	[ "$(setpriv --reuid 65534 curl -sS -o /dev/null -w "%{http_code}" $api/configure)" = 403 ]
	expect 403 GET http://10.9.0.254:9000/?code=0123456789abcdef0123456789abcdef
	for host in evil.example 127.evil.example:9000 127.0.0.1.evil.example localhost.evil.example; do
		CURL_FLAGS="-H Host:$host" expect 403 GET $api/configure
	done
	CURL_FLAGS="-H Origin:http://evil.example" expect 403 POST $api/configure "{\"ssh_user\": \"x\"}"
	link=$(sed -n "s/^From another machine: \(.*code=[0-9a-f]*\).*/\1/p" "$WORK/web.out")
	on a1 curl -sSf -L -c /root/cookies -o /dev/null "$link"
	on a1 curl -sSf -b /root/cookies http://10.9.0.254:9000/api/v1/configure | grep extra_ssh_options
	not on a1 curl -sSf "$link"
'

test_case 'a mistake is shown beside its field, and a machine that is not ready with what to do' '
	on a1 python3 -c "import socket, time; s = socket.create_server((\"\", 5051)); time.sleep(600)" &
	eventually 20 on a1 bash -c "exec 3<>/dev/tcp/127.0.0.1/5051"
	page "$(text "What you need")" shot:"$WORK/begin.png" "$(press "Begin Installation")" "$(text "Describe the cluster")" \
		"wait:ip_detect_script.value === \"exit 1\" && document.forms[0].security.value === \"disabled\"" \
		"do:document.forms[0].security.value = \"strict\"" \
		"do:document.querySelector(\"select\").value = \"\"" "do:document.querySelector(\"select\").dispatchEvent(new Event(\"change\"))" \
		"wait:!document.querySelector(\"[name=ip_detect_script]\").checkVisibility()" \
		"$(fill master_list 10.9.0.1)" "$(fill agent_list 10.9.0.1)" "$(fill ssh_key "$(cat "$WORK/ssh/key")")" "$(fill resolvers 10.9.0.254)" \
		"$(press "Run Pre-Flight")" "$(text "10.9.0.1 is given twice")" shot:"$WORK/setup.png" \
		"$(fill agent_list 10.9.0.2)" "$(press "Run Pre-Flight")" "$(text "1 of 2 machines failed")" \
		"$(text "FAIL (in use: 5051")" shot:"$WORK/preflight.png"
	[ "$(stat -c %a "$WORK/site/genconf/ssh_key")" = 600 ]
	[ "$(stat -c %a "$WORK/site/genconf/config.yaml")" = 600 ]
	on a1 pkill -x python3
'

test_case 'the machines are installed from the page, which ends with the way into the cluster' '
	page "$(text "1 of 2 machines failed")" "$(press "Check again")" "$(text "All machines are ready")" "$(press "Back to Setup")" \
		"$(text "Describe the cluster")" "$(press "Run Pre-Flight")" "$(text "All machines are ready")" "$(press Deploy)" \
		"$(text "All machines are installed")" shot:"$WORK/deploy.png" "$(press "Run Post-Flight")" "$(text "All services are ready")" \
		"$(press Continue)" "$(text "DC/OS is installed")" "$(text "with the password")" scheme:dark shot:"$WORK/success.png" \
		"wait:document.querySelector(\"a.primary\").href === \"http://10.9.0.1/\""
	expect 200 GET $api/success
	json ". == {success: \"http://10.9.0.1\", master_count: 1, agent_count: 1}"
	expect 200 GET $api/action/deploy
	json ".total_hosts == 2 and .hosts[\"10.9.0.2:22\"].host_status == \"success\" and .hosts[\"10.9.0.2:22\"].tags.dcos_install_param == \"slave\""
	expect 200 POST $api/action/deploy ""
	json ".status == \"deploy was already executed, skipping\""
	on a1 dcos-node services status
'

test_case 'a step that is repeated has none of the results before' '
	ended() { expect 200 GET $api/action/current && json ".current_action == \"\""; }
	on a1 dcos-node services stop
	expect 200 POST $api/action/postflight ""
	eventually 60 ended
	expect 200 GET $api/action/postflight
	json ".hosts[\"10.9.0.2:22\"].host_status == \"failed\""
	on a1 setsid dcos-node services start
	expect 200 POST $api/action/postflight ""
	expect 200 GET $api/action/postflight
	json "(.hosts | length) == 2 and all(.hosts[]; .host_status != \"failed\")"
	eventually 60 ended
'

test_case 'a step that is started before another one has ended follows it' '
	curl -sSf -X POST $api/action/preflight $api/action/postflight | jq -se "map(.status) == [\"preflight started\", \"postflight started\"]"
	passed() { expect 200 GET "$api/action/$1" && json "all(.hosts[]; .host_status == \"success\")"; }
	eventually 60 passed preflight
	eventually 60 passed postflight
'

test_case 'the log has all steps, without the password' '
	curl -sSfL $api/logs -o "$WORK/body"
	json "map(.chain_name) == [\"preflight\", \"deploy\", \"postflight\"]"
	password=$(sed -n "s/^Log in as .admin. with the password //p" "$WORK/web.out" | head -1)
	[ -n "$password" ] && not grep -rqF "$password" "$WORK/body" "$WORK/site"
'

test_case 'a result ends when an earlier step is repeated or the configuration changes' '
	ended() { expect 200 GET $api/action/current && json ".current_action == \"\""; }
	has() { expect 200 GET "$api/action/$1" && json "has(\"hosts\")"; }
	eventually 60 ended
	has postflight
	expect 200 POST $api/action/deploy ""
	json ".status == \"deploy started\""
	not has postflight
	expect 200 POST $api/configure "{\"ssh_port\": 22}"
	has preflight
	expect 200 POST $api/configure "{\"agent_list\": []}"       # while it runs
	eventually 60 ended
	not has preflight
	not has deploy
	page "$(text "What you need")"
'

test_a_server_is_installed_from_the_page() {
	machine s1 10.9.0.3
	page "$(text "What you need")" "$(press "Begin Installation")" "$(text "Describe the cluster")" \
		"$(fill master_list '')" "$(fill server_list 10.9.0.3)" shot:"$WORK/servers.png" "$(press "Run Pre-Flight")" \
		"$(text "All machines are ready")" "$(press Deploy)" "$(text "All machines are installed")" \
		"$(press "Run Post-Flight")" "$(text "All services are ready")" "$(press Continue)" "$(text "with the password")" \
		shot:"$WORK/server.png" 'wait:document.querySelector("a.primary").href === "https://10.9.0.3/"'
	on s1 dcos security status | grep -x strict
	on s1 dcos marathon app add --wait <<<'{"id": "first", "cmd": "sleep 600", "cpus": 0.1, "mem": 32}'
	on s1 dcos marathon app remove --wait first
}

run_tests
kill -INT -- "$(pgrep -P "$web" -f "install --web")" && wait "$web"
machines_end
