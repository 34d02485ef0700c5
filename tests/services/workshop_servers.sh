#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# DC/OS' workshop on rented machines with ufw: the master s1, the agent s2 and the public agent s3. Then its
# second half on the server s4. After the installation, the test has only the machines' public addresses.
# alone: it boots four machines
. tests/lib/e2e.sh
. tests/lib/servers.sh
servers_start
e2e_before_end() { servers_end; }
MIRROR=http://$INTERNET:5000 AUTHORITY=https://$INTERNET:14000/dir API=http://127.0.0.1:9000/api/v1

page() { python3 tests/lib/browser.py "$@"; }
text() { echo "wait:document.body.innerText.includes('$1')"; }
press() { echo "do:[...document.querySelectorAll('button')].find(b => b.textContent === '$1').click()"; }
fill() { echo "do:document.querySelector('[name=$1]').value = \`$2\`"; }
has_passed() { expect 200 GET "$API/action/$1" && json '[.hosts[].host_status] == ["success", "success", "success"]'; }
is_well() { "$@" | jq -e '.result == "all is well"'; }
visit() { curl -sSf -m 5 "$@"; }
runs() { dcos marathon app show sise | jq -e ".tasksRunning == $1 and .deployments == []"; }
log_in() { dcos cluster setup "https://$(public_ip "$1")" --no-check --username admin --password "$(password)"; }
password() { sed -n 's/.*with the password \([^ ]*\).*/\1/p' "$WORK/installer" | sed -n 1p; }

rent_with_ssh() { # SERVER
	server "$1"
	tar -cC build/deps/services/sshd usr/sbin/sshd usr/lib/openssh usr/lib/x86_64-linux-gnu | on "$1" tar -xC / --skip-old-files
	put "$1" "$WORK"/key{,.pub}
	on "$1" useradd --system sshd
	on "$1" systemd-run -p RuntimeDirectory=sshd /usr/sbin/sshd -D -f /dev/null -h /root/key -o AuthorizedKeysFile=key.pub
}

run_scale_and_follow() { # SERVER that asks the virtual IP
	ask() { is_well on "$1" curl -sSf -m 5 sise.marathon.l4lb.thisdcos.directory/endpoint0; }
	all_have_logged() { ask "$1" && [ "$(awk '/^===> / { task = $2 } /GET .endpoint0/ && task { print task }' "$WORK/followed" | sort -u | wc -l)" = 3 ]; }
	dcos marathon app add tests/data/example-service.json
	eventually 20 runs 1
	eventually 10 ask "$1"
	timeout 300 dcos task log --follow sise stderr >"$WORK/followed" &
	dcos marathon app update sise instances=3
	eventually 20 runs 3
	eventually 20 all_have_logged "$1"
	kill $!
	dcos marathon app remove --wait sise
}

expose() { # SERVER with the edge
	dcos marathon app add tests/data/example-service-external.json 2>&1 | tee "$WORK/said"
	eventually 20 runs 3
	eventually 20 is_well visit -H 'Host: sise.example.com' "http://$(public_ip "$1")/endpoint0"
	not visit "http://$(public_ip "$1"):10010/endpoint0"
	on "$1" sh -c "$(grep -o 'ufw allow [^`]*' "$WORK/said")"
}

redirects_to_its_address() { # SERVER
	local address
	address=https://$(public_ip "$1")/
	for path in marathon/ service/marathon/ui/; do
		visit -kL -H "Authorization: token=$(dcos config show core.dcos_acs_token)" -o /dev/null -w '%{url_effective}\n' "$address$path" | grep -F "$address"
	done
}

test_the_web_installer_installs_three_machines() {
	local installer=http://localhost:9000/
	ssh-keygen -q -t ed25519 -N '' -f "$WORK/key"
	for host in s1 s2 s3; do rent_with_ssh $host; done
	ip addr add 10.9.0.254/24 dev private
	mkdir "$WORK/genconf"
	install -m 600 /dev/stdin "$WORK/genconf/config.yaml" <<-END
		extra_ssh_options: -oUserKnownHostsFile=$WORK/known_hosts
		cluster_docker_registry_url: $MIRROR
		role_flags: ["master.acme-directory=$AUTHORITY"]
	END
	env -C "$WORK" dcos-node install --web >"$WORK/installer" 2>&1 &
	trap 'kill $!; ip addr flush dev private' EXIT
	eventually 10 expect 200 GET $API/version
	page $installer "$(text 'What you need')" "$(press 'Begin Installation')" "$(text 'Describe the cluster')" \
		"$(fill master_list "$(private_ip s1)")" "$(fill agent_list "$(private_ip s2)")" "$(fill public_agent_list "$(private_ip s3)")" \
		"$(fill public_ip_address "$(public_ip s1)")" "$(fill ssh_key "$(<"$WORK/key")")" "$(fill resolvers "$INTERNET")" \
		"$(press 'Run Pre-Flight')" "wait:!document.forms[0]"
	eventually 30 has_passed preflight
	page $installer "$(text 'All machines are ready')" "$(press Deploy)" "wait:!document.body.innerText.includes('All machines are ready')"
	eventually 60 has_passed deploy
	page $installer "$(text 'All machines are installed')" "$(press 'Run Post-Flight')" "$(text 'All services are ready')" \
		"$(press Continue)" "$(text "$(password)")" "wait:document.querySelector('a.primary').hostname === '$(public_ip s1)'"
	grep -F "The page answers at $(public_ip s1)" "$WORK/installer"
}

test_the_page_and_the_command_log_in_from_outside() {
	type_into() { echo "do:{ const i = document.querySelector('$1'); i.value = '$2'; i.dispatchEvent(new Event('input', {bubbles: true})) }"; }
	BROWSER_FLAGS=--ignore-certificate-errors page "http://$(public_ip s1)/" "wait:!!document.querySelector('[type=password]')" \
		"$(type_into 'form input' admin)" "$(type_into '[type=password]' "$(password)")" 'do:document.forms[0].requestSubmit()' \
		"wait:!document.querySelector('[type=password]') && !!document.querySelector('nav a')" "shot:$WORK/page.png"
	log_in s1
	dcos node --json | jq -e 'map(select(.type == "agent")) | length == 2'
	redirects_to_its_address s1
}

test_the_components_run_under_their_names() {
	for unit in mesos-master marathon exhibitor metronome adminrouter cosmos 3dt history mesos-dns spartan epmd navstar minuteman; do
		on s1 systemctl is-active "dcos-$unit"
	done
	on s2 systemctl is-active dcos-mesos-slave
	on s3 systemctl is-active dcos-mesos-slave-public
}

test_sise_is_reached_at_its_virtual_ip_scaled_and_followed() {
	run_scale_and_follow s1
}

test_marathon_lb_serves_port_10010_after_the_printed_command() {
	dcos package install --yes marathon-lb
	expose s3
	eventually 10 is_well visit "http://$(public_ip s3):10010/endpoint0"
}

test_one_server_does_the_same_with_its_own_edge() {
	for host in s1 s2 s3; do server_cut $host; done
	server s4
	on s4 dcos-node install server --upstream "$INTERNET" --registry-mirror "$MIRROR" --acme-directory "$AUTHORITY" | tee "$WORK/installer"
	log_in s4
	redirects_to_its_address s4
	run_scale_and_follow s4
	dcos package install --yes marathon-lb | grep 'has an edge already'
	expose s4
	eval "$(grep -o 'dcos marathon app update [^`]*' "$WORK/said")"
	eventually 20 is_well visit "http://$(public_ip s4):10010/endpoint0"
}

run_tests
