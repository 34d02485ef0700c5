#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# public_ip_address of config.yaml: the page answers there, on an interface of the master or forwarded by a provider.
. tests/lib/e2e.sh
. tests/lib/machines.sh

machines_start
machine m1 10.9.0.1
machine m2 10.9.0.2
machine m3 10.9.0.3
on m2 ip addr add 203.0.113.12/32 dev lo
ip route add 203.0.113.12 via 10.9.0.2
ip route add unreachable 203.0.113.99
mkdir -p "$WORK/site/genconf"
cp "$WORK/ssh/key" "$WORK/site/genconf/ssh_key"

install_with() { # PUBLIC-ADDRESS [STEP]
	cd "$WORK/site"
	cat >genconf/config.yaml <<-END
		master_list: [10.9.0.1, 10.9.0.2, 10.9.0.3]
		public_ip_address: $1
		resolvers: [10.9.0.254]
		ssh_user: root
		extra_ssh_options: -oUserKnownHostsFile=$WORK/ssh/known_hosts
	END
	dcos-node install --config genconf/config.yaml "${@:2}" | tee said
}
page() { curl -sSf -m 20 -o /dev/null --cacert authority.pem "$@"; }

test_the_master_that_has_the_address_serves_the_page_there() {
	install_with 203.0.113.12
	grep -x 'The page answers at 203.0.113.12.' said
	curl -sSf -o authority.pem http://10.9.0.1/ca/dcos-ca.crt
	page https://203.0.113.12/
}

test_a_new_address_gets_a_warning_whose_remedy_enters_it_into_the_certificate() {
	local forwarded=(--connect-to 203.0.113.99:443:10.9.0.1:443 https://203.0.113.99/)
	install_with 203.0.113.99 --postflight
	grep '^Warning: the page does not answer at 203.0.113.99' said
	refused 'subject name' page "${forwarded[@]}"
	on m1 sh -c "$(grep -o 'dcos-node install [^`]*' said)"
	eventually 5 page "${forwarded[@]}"
}

run_tests
ip route del unreachable 203.0.113.99
machines_end
