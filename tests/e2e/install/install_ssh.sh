#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# `dcos-node install --config config.yaml`: a cluster of five bare machines over SSH, with the keys and steps of DC/OS' installer; what goes wrong on
# the way, and doing it again.
. tests/lib/e2e.sh
. tests/lib/machines.sh

machines_start
hosts='m1 m2 m3 a1 p1'
machine m1 10.9.0.1; machine m2 10.9.0.2; machine m3 10.9.0.3; machine a1 10.9.0.4; machine p1 10.9.0.5
for m in $hosts; do machine_world $m >"$WORK/$m.before"; done
mkdir -p "$HOME/.ssh" "$WORK/site/genconf"
cp "$WORK/ssh/key" "$WORK/site/genconf/ssh_key"
cat >"$WORK/site/genconf/config.yaml" <<END
---
bootstrap_url: file:///opt/dcos_install_tmp
cluster_name: 'Kaffee & Kuchen'
exhibitor_storage_backend: static
master_discovery: static
master_list:
- 10.9.0.1
- 10.9.0.2
- 10.9.0.3
agent_list: [10.9.0.4]
public_agent_list: 10.9.0.5
resolvers:
- 10.9.0.254
ssh_user: root
ssh_port: 22
extra_ssh_options: -oUserKnownHostsFile=$WORK/ssh/known_hosts
process_timeout: 60
security: permissive
END
cd "$WORK/site" || exit 1

test_case 'a config that cannot work is refused key by key' '
	sed -e "s/10.9.0.3/10.9.0.4/" -e "s/^ssh_port: 22/ssh_port: many/" genconf/config.yaml >bad.yaml
	not dcos-node install --config bad.yaml --validate-config >out
	grep "^agent_list: 10.9.0.4 is given twice" out
	grep "^ssh_port: has to be a number" out
	sed "s/^agent_list:/agents_list:/" genconf/config.yaml >typing.yaml
	not dcos-node install --config typing.yaml --validate-config >out
	grep "^agents_list: is not a known key; did you mean .agent_list." out
	printf "superuser_username: boss\nsecurity: disabled\n" | cat genconf/config.yaml - >boss.yaml
	not dcos-node install --config boss.yaml --validate-config >out
	grep "^superuser_password_hash: is missing" out
	echo "superuser_password_hash: $(openssl passwd -6 secret)" >>boss.yaml
	not dcos-node install --config boss.yaml --validate-config >out
	grep "^security: is disabled, .* superuser_username names an administrator" out
	printf "master_list:\n  - 1\n bad" >broken.yaml
	not dcos-node install --config broken.yaml 2>err
	grep "broken.yaml: line 3" err
	echo "agent_list: [10.9.0.5]" | cat genconf/config.yaml - | sed "/^public_agent_list/d" >twice.yaml
	dcos-node install --config twice.yaml --validate-config | grep "agent_list is given twice, in lines 10 and 18; the last one counts"
	for line in "fault_domain_enabled: true" "ip_detect_public_filename: none" "resolvers: [198.51.100.1]" \
			"role_flags: [agent]" "dcos_overlay_encryption: wireguard" "custom_checks: all"; do
		echo "$line" | cat genconf/config.yaml - >bad.yaml
		not dcos-node install --config bad.yaml --validate-config >out
		grep "^${line%%:*}: " out
	done
	chmod 644 genconf/ssh_key
	not dcos-node install --validate-config >out
	grep "^ssh_key_path: ssh ignores a key that others can read: chmod 600 genconf/ssh_key" out
	chmod 600 genconf/ssh_key
	dcos-node install --validate-config >out
	[ ! -s out ]
'

test_case 'files of other installations are read as DC/OS read them, and ignored keys are named' '
	{ cat genconf/config.yaml; printf "ssh_key_path: /genconf/ssh_key\nui_banner: true\n"; } >theirs.yaml
	sed -i "s/^- 10.9.0.3/&\n-/" theirs.yaml
	dcos-node install --config theirs.yaml --validate-config | grep "keys are ignored: ui_banner$"
	printf "dcos_overlay_network_default_name: dcos\nmesos_agent_work_dir: /data\ns3_bucket: b\n" >>theirs.yaml
	dcos-node install --config theirs.yaml --validate-config >out
	grep "ignored: ui_banner, dcos_overlay_network_default_name, mesos_agent_work_dir$" out
	grep "instead of mesos_agent_work_dir: mount the disk at /var/lib/mesos" out
	echo "dcos_overlay_network: {vtep_subnet: 44.128.0.0/20, overlays: [{name: dcos, subnet: 172.20.0.0/23, prefix: 27},
		{name: six, subnet6: \"fd02::/64\", prefix6: 80}]}" | tr -d "\n\t" |
		cat theirs.yaml - >small.yaml
	dcos-node install --config small.yaml --validate-config >out
	not grep "in dcos_overlay_network" out
	sed -i "s/prefix: 27/prefix: 30/" small.yaml
	not dcos-node install --config small.yaml --validate-config >out 2>&1
	grep "prefix of 16 to 28 for each node" out
	printf "ip_detect_contents: |\n  %s\n" "\"#!/bin/sh\\r\\necho 1\\r\\n\"" >>theirs.yaml
	dcos-node install --config theirs.yaml --genconf
	[ "$(genconf/serve/ip-detect)" = 1 ]
	not dcos-node install --config theirs.yaml --preflight >out
	grep "10.9.0.4 .*FAILED: Checking the ip-detect script: FAIL .*printed .1." out
'

test_case 'passwords are hashed as DC/OS does it' '
	dcos-node install --hash-password secret | tee hash
	salt=$(cut -d\$ -f4 hash)
	[ "$(cat hash)" = "$(perl -e "print crypt(q(secret), q(\$6\$rounds=656000\$) . q($salt))")" ]
'

test_case 'a machine that fails its checks is named with the remedy' '
	on a1 python3 -c "import socket, time; s = socket.create_server((\"\", 5051)); time.sleep(60)" &
	eventually 5 on a1 bash -c "exec 3<>/dev/tcp/127.0.0.1/5051"
	not dcos-node install -v --preflight >out
	on a1 pkill -x python3
	grep "10.9.0.4 .*FAILED: Checking that the ports are free: FAIL (in use: 5051; .ss -ltnp. shows by which program. Stop it, or give --role-flag agent.port=PORT)" out
	(sed "s/10.9.0.5/10.9.0.99/" genconf/config.yaml && echo "ssh_user: \"\"") >gone.yaml
	not dcos-node install --config gone.yaml --preflight >out
	grep "10.9.0.99 .*FAILED: .*check the address" out
	sed "s/10.9.0.3/10.9.0.99/" genconf/config.yaml >gone.yaml
	not dcos-node install --config gone.yaml --deploy 2>err
	grep "cannot check whether master 10.9.0.99 already belongs to a cluster" err
	not on m1 test -e /opt/mesosphere
'

test_case 'five bare machines become a cluster' '
	dcos-node install --config genconf/config.yaml | tee out
	grep "Cluster .Kaffee & Kuchen. is ready after .*https://10.9.0.1/" out
	voters() { on m1 dcos-node master members | tee members | grep -c "voter" | grep -x 3; }
	eventually 20 voters
	expect 401 GET http://10.9.0.2/mesos/state-summary
	password=$(sed -n "s/^Log in as .admin. with the password //p" out)
	expect 200 POST http://10.9.0.2/acs/api/v1/auth/login "{\"uid\": \"admin\", \"password\": \"$password\"}"
	CURL_FLAGS="-H Authorization:token=$(jq -r .token "$WORK/body")"
	expect 200 GET http://10.9.0.2/mesos/state-summary
	json ".cluster == \"Kaffee & Kuchen\" and (.slaves | length) == 2"
'

test_case 'doing it again changes nothing, and brings back a machine that was lost' '
	before=$(on m2 dcos-node services | awk "{ print \$3 }")
	on m2 sh -c "echo >>/var/lib/dcos/identity/ca.key"               # as if it was a master of another cluster
	not dcos-node install --deploy 2>err
	on m2 sed -i "\$ d" /var/lib/dcos/identity/ca.key
	grep "10.9.0.1 and 10.9.0.2 are masters of different clusters; correct master_list" err
	sed "s/^agent_list.*/agent_list: [10.9.0.5]/; /^public_agent_list/d" genconf/config.yaml >genconf/private.yaml
	not dcos-node install --config genconf/private.yaml --deploy >out
	grep "10.9.0.5 .*FAILED: .*is a public agent already" out
	machine_stop a1
	rm -rf "$WORK/machines/a1"
	machine a1 10.9.0.4
	ssh-keygen -q -R 10.9.0.4 -f "$WORK/ssh/known_hosts" 2>/dev/null || true
	on m1 touch /var/lib/dcos/close-cluster        # as if interrupted before anybody saw the password
	dcos-node install --deploy | tee out
	password=$(sed -n "s/^Log in as .admin. with the password //p" out)
	expect 200 POST http://10.9.0.2/acs/api/v1/auth/login "{\"uid\": \"admin\", \"password\": \"$password\"}"
	[ "$before" = "$(on m2 dcos-node services | awk "{ print \$3 }")" ]
	on a1 dcos-node services status
'

test_case 'a key with a passphrase works through ssh-agent, and machines are reached by a jump host' '
	mkdir -p locked
	cp genconf/ssh_key locked/key
	ssh-keygen -q -p -N secret -a 1 -f locked/key
	printf "UserKnownHostsFile %s\nHost 10.9.0.*\n ProxyJump jump\nHost jump\n HostName 10.9.0.5\n" "$WORK/ssh/known_hosts" >locked/config
	sed "s|^extra_ssh_options.*|extra_ssh_options: -F $PWD/locked/config\nssh_key_path: locked/key|" genconf/config.yaml >locked.yaml
	not dcos-node install --config locked.yaml --postflight >out
	grep "10.9.0.1 .*FAILED: .*ssh-add" out
	printf "#!/bin/sh\necho secret\n" >locked/ask
	chmod +x locked/ask
	SSH_ASKPASS=$PWD/locked/ask SSH_ASKPASS_REQUIRE=force ssh-agent -a "/proc/$BASHPID/cwd/locked/agent" \
		sh -c "ssh-add locked/key && dcos-node install --config locked.yaml --postflight"
	grep "Accepted publickey for root from 10.9.0.5" "$WORK/machine-m2.log"
'

cat >own-address <<'END'
#!/bin/sh
ip -o -4 addr show eth0 | grep -o '10\.9\.0\.[0-9]*'
END
cat >public-address <<'END'
#!/bin/sh
echo '  % Total    % Received' >&2
case $(hostname) in m1) echo 203.0.113.1 ;; p1) printf 203.0.113.5 ;; *) exit 22 ;; esac
END
cat >zone <<'END'
#!/bin/sh
printf '{"fault_domain": {\n "region": {"name": "eu/west"},\n "zone": {"name": "rack #%s"}}}\n' "$(hostname)"
END
cat genconf/config.yaml - >scripts.yaml <<END
ip_detect_filename: own-address
ip_detect_public_filename: public-address
fault_domain_detect_filename: zone
dns_search: corp.example marathon.mesos
role_flags: [log.rotate-files=3]
custom_checks: {node_checks: {checks: {backup: {description: the backup runs, cmd: [sh, -c, exit 2], roles: [agent]}}}}
END
test_case 'scripts give each machine its addresses and zone; search domains and checks arrive; tasks go on' '
	on m1 dcos marathon app add --wait <<<"{\"id\": \"/sleep\", \"cmd\": \"exec sleep 4711\", \"cpus\": 0.1, \"mem\": 32}"
	task=$(eventually 20 on a1 pgrep -fx "sleep 4711")
	sed "s/: zone/: own-address/" scripts.yaml >bad.yaml
	not dcos-node install --config bad.yaml --preflight >out
	grep "10.9.0.4 .*FAILED: Checking the fault-domain-detect script: FAIL .*printed .10.9.0.4." out
	dcos-node install --config scripts.yaml
	nodes() { on m1 dcos node | grep "$@"; }
	eventually 20 nodes "10.9.0.4 .* eu/west  *rack #a1"
	[ "$(on p1 /opt/mesosphere/bin/detect_ip_public)" = 203.0.113.5 ]
	on a1 grep -x "search corp.example marathon.mesos" /etc/resolv.conf
	on a1 grep -x "rotate-files=3" /opt/mesosphere/etc/log.conf
	not on a1 dcos-node doctor >out
	grep "backup" out
	before=$(on a1 pgrep -of "^dcos-node agent")
	on a1 dcos-node install | grep "ip-detect-public script printed no address; using 10.9.0.4"
	[ "$before" = "$(on a1 pgrep -of "^dcos-node agent")" ]
	printf "fault_domain_enabled: false\ndns_search:\ncustom_checks: {}\n" | cat genconf/config.yaml - >plain.yaml
	dcos-node install --config plain.yaml --deploy
	eventually 20 nodes "10.9.0.4 .*agent"
	not nodes eu/west
	not on a1 grep corp.example /etc/resolv.conf
	[ "$task" = "$(on a1 pgrep -fx "sleep 4711")" ]
'

test_case 'proxy, logins of registries, zones and gc_delay reach the roles' '
	cat genconf/config.yaml - >keys.yaml <<-END
		use_proxy: "true"
		https_proxy: http://me:p%40ss@10.9.0.254:3128
		no_proxy: [.shop.example]
		cluster_docker_credentials: {auths: {r.example: {auth: eDp5}}}
		dns_forward_zones: {corp.example: ["10.9.0.254:5353"]}
		gc_delay: 3hrs
		dcos_overlay_encryption: false
	END
	dcos-node install --config keys.yaml --deploy
	etc=/opt/mesosphere/etc
	environment() { on a1 sh -c "tr \"\\0\" \"\\n\" </proc/\$(pgrep -of \"^dcos-node agent\")/environ"; }
	environment | grep -x "https_proxy=http://me:p%40ss@10.9.0.254:3128"
	environment | grep -x "no_proxy=.mesos,.*,10.9.0.4,10.9.0.1,.*,.shop.example"
	on a1 jq -e ".auths[\"r.example\"].auth == \"eDp5\"" $etc/docker_credentials
	[ "$(on a1 stat -c %a $etc/proxy.env $etc/docker_credentials | uniq)" = 600 ]
	on a1 grep -x "docker-config = $etc/docker_credentials" $etc/agent.conf
	on m2 grep -x "overlay-encryption=off" $etc/master.conf
	on a1 grep -x "gc-delay=3hrs" $etc/agent.conf
	on a1 grep -x "upstream=corp.example=10.9.0.254:5353" $etc/dns.conf
	before=$(on a1 pgrep -of "^dcos-node agent")
	on a1 dcos-node install
	[ "$before" = "$(on a1 pgrep -of "^dcos-node agent")" ]
	sed -i "s/^use_proxy.*/use_proxy: false/" keys.yaml
	dcos-node install --config keys.yaml --deploy
	environment >"$WORK/shown"
	not grep proxy "$WORK/shown"
'

# With sanitizers, the executable is too large for a late machine to download it.
static_case 'all machines are upgraded, masters one by one, and taken back' '
	cp "$E2E_BIN" next
	echo >>next
	before=$(on m1 dcos-node pkgpanda active)
	packages=/opt/mesosphere/packages
	not dcos-node upgrade next --all --config none.yaml 2>err
	grep "needs the list of machines" err
	: >empty
	for wrong in empty /bin/true; do
		not dcos-node upgrade $wrong --all >out
		grep "10.9.0.1 .*FAILED: the file is not a dcos-node executable" out
	done
	on m3 dcos-node services stop
	not dcos-node upgrade next --all 2>err
	grep "pauses before 10.9.0.1: without it the masters would have no majority" err
	on m3 dcos-node services start
	dcos-node upgrade next --all --config genconf/config.yaml | tee out
	grep "^5 machines are upgraded" out
	not grep "does not list" out
	grep -v "^public_agent_list" genconf/config.yaml >fewer.yaml
	dcos-node upgrade next --all --config fewer.yaml | grep "^The cluster has 5 machines .* fewer.yaml does not list"
	sed "s/^public_agent_list/agent_list/" genconf/config.yaml >kinds.yaml
	not dcos-node install --config kinds.yaml --preflight >out
	grep "10.9.0.5 .*FAILED: .*is a public agent already" out
	for m in $hosts; do [ "$(on $m dcos-node pkgpanda list | wc -l)" = 2 ]; done
	next=$(on m1 dcos-node pkgpanda active)
	on p1 dcos-node uninstall --purge
	{ cat genconf/config.yaml; echo "superuser_username: boss"; echo "superuser_password_hash: $(openssl passwd -6 secret)"; } >late.yaml
	dcos-node install --config late.yaml --deploy >out
	grep "The cluster keeps its version, $next" out
	grep "^superuser_username .* apply only to a new cluster" out
	on a1 "$E2E_BIN" install
	for m in $hosts; do [ "$(on $m dcos-node pkgpanda active)" = "$next" ]; done
	on m2 mv "$packages/$before/bin" "$packages/.away"
	not dcos-node upgrade --all --revert >out
	grep "10.9.0.2 .*FAILED: .*is not installed" out
	on m2 mv "$packages/.away" "$packages/$before/bin"
	for turn in 1 2; do dcos-node upgrade --all --revert | grep "^5 machines are back at $before"; done
	for m in $hosts; do [ "$(on $m dcos-node pkgpanda active)" = "$before" ]; done
	on m1 dcos-node master members
'

test_case 'uninstall leaves the machines as they were' '
	echo no | not dcos-node install --uninstall
	echo yes | dcos-node install --uninstall --purge
	for m in $hosts; do machine_world $m | diff "$WORK/$m.before" -; done
'

test_case 'server_list makes servers of a strict cluster, which outlives the first' '
	sed -e s/^master_list/server_list/ -e /^security/d -e /agent_list/d genconf/config.yaml >servers.yaml
	dcos-node install --config servers.yaml
	for n in 3 2 1; do expect 200 GET http://10.9.0.$n/_dcos/ready; done
	on m3 dcos security status | grep -x strict
	voters() { on m1 dcos-node master members | grep -c voter | grep -x 3; }
	eventually 20 voters
	on m1 dcos-node services stop
	eventually 20 on m2 dcos job list
	CURL_FLAGS=-k expect 401 GET https://10.9.0.3/mesos/state-summary
	dcos-node install --config servers.yaml --uninstall --purge --yes
	for m in $hosts; do machine_world $m | diff "$WORK/$m.before" -; done
'

test_case 'without SSH, the files of --genconf install a machine with the same settings' '
	{ cat genconf/config.yaml; echo "superuser_username: boss"; echo "superuser_password_hash: $(openssl passwd -6 secret)"; } >boss.yaml
	dcos-node install --config boss.yaml --genconf
	on m2 sh "$PWD/genconf/serve/dcos_install.sh" --preflight-only master | grep PASS
	not on m2 sh "$PWD/genconf/serve/dcos_install.sh" master 2>err
	grep "only 10.9.0.1 founds the cluster; give --join" err
	on m1 sh "$PWD/genconf/serve/dcos_install.sh" --no-block-dcos-setup master | tee out
	grep "master of cluster .Kaffee & Kuchen." out
	expect 200 POST http://10.9.0.1/acs/api/v1/auth/login "{\"uid\": \"boss\", \"password\": \"secret\"}"
	on m1 dcos-node install token agent | on a1 sh "$PWD/genconf/serve/dcos_install.sh" slave --join -
	on m1 dcos node | grep 10.9.0.4
'

test_case 'scripts for DC/OS find its programs and files' '
	on a1 dcos-diagnostics check node-poststart
	[ "$(on a1 pkgpanda active)" = "$(on a1 dcos-node pkgpanda active)" ]
	[ "$(on a1 detect_ip_public)" = 10.9.0.4 ]
	on a1 test ! -e /var/lib/dcos/public-ip
	expect 200 GET http://10.9.0.1/dcos-metadata/dcos-version.json
	[ "$(on a1 jq -c . /opt/mesosphere/etc/dcos-version.json)" = "$(jq -c . "$WORK/body")" ]
	expect 200 POST http://10.9.0.1/acs/api/v1/auth/login "{\"uid\": \"boss\", \"password\": \"secret\"}"
	CURL_FLAGS="-H Authorization:token=$(jq -r .token "$WORK/body")"
	expect 200 GET http://10.9.0.1/metadata
	for m in m1 a1; do eventually 20 on $m grep -x "$(jq -r .CLUSTER_ID "$WORK/body")" /var/lib/dcos/cluster-id; done
'

test_case 'scripts that are downloaded alone get their files; the one for upgrades applies changed settings' '
	url=http://10.9.0.254:8000
	{ grep -v -e ^bootstrap_url -e ^cluster_name -e ^ssh_key_path boss.yaml; cat; } >served.yaml <<-END
		bootstrap_url: $url
		ssh_key_path: absent
		ip_detect_filename: own-address
	END
	dcos-node install --config served.yaml --genconf
	(cd genconf/serve && exec python3 -m http.server -b 10.9.0.254 8000) >/dev/null 2>&1 9>&- &
	trap "kill $!" EXIT
	eventually 10 on p1 curl -fsSo /tmp/dcos_install.sh $url/dcos_install.sh
	on p1 sh -c "mkdir /etc/mesosphere; echo {} >/etc/mesosphere/docker_credentials"
	on m1 dcos-node install token agent | on p1 bash /tmp/dcos_install.sh slave_public --join -
	on m1 dcos node | grep 10.9.0.5
	on p1 cmp /opt/mesosphere/bin/detect_ip "$PWD/own-address"
	on p1 grep -x "docker-config = /etc/mesosphere/docker_credentials" /opt/mesosphere/etc/agent.conf
	printf "dns_search: shop.example\ndns_forward_zones: [[corp.example, [[10.9.0.254, 5300]]]]\n" >>served.yaml
	script=$(dcos-node install --config served.yaml --generate-node-upgrade-script 1.13.0 | sed -n "s/^Node upgrade script URL: //p")
	on p1 cp /bin/false /tmp/dcos-node           # left by an earlier download
	for m in m1 p1; do
		on $m sh -c "cd /tmp && curl -fsS $script | bash -s -- --skip-checks"
		eventually 10 on $m grep -x "search shop.example" /etc/resolv.conf
		on $m grep -x "upstream=corp.example=10.9.0.254:5300" /opt/mesosphere/etc/dns.conf
	done
	echo >>genconf/serve/dcos-node
	not on p1 bash /tmp/dcos_install.sh slave_public 2>err
	grep "$url has another version" err
	rm genconf/serve/dcos-node
	not on p1 bash /tmp/dcos_install.sh slave_public 2>err
	grep "cannot get $url/dcos-node" err
	[ "$(on p1 ls /opt)" = mesosphere ]
	on p1 pkgpanda uninstall --purge
	[ "$(on p1 ls /etc/mesosphere)" = docker_credentials ]
'

test_case 'install leaves DC/OS itself alone; uninstall copes with disks, links and a cluster of up' '
	on p1 sh -ec "mkdir /opt/mesosphere; mount -t tmpfs -o mode=755 disk /opt/mesosphere
		mkdir /opt/mesosphere/bin; touch /opt/mesosphere/bin/pkgpanda"
	not on p1 "$E2E_BIN" install master 2>err
	grep "DC/OS itself is installed" err
	on p1 sh -ec "rm /opt/mesosphere/bin/pkgpanda; mkdir -p /var/tmp/disk/slave /var/lib/dcos/up; ln -s /var/tmp/disk /var/lib/mesos"
	on p1 "$E2E_BIN" install master --start=false --role-flag master.exhibitor-admin-password=c2VzYW0= --role-flag log.rotate-files=
	on p1 dcos-node install --start=false
	on p1 grep -x exhibitor-admin-password=c2VzYW0= /opt/mesosphere/etc/master.conf
	on p1 "$E2E_BIN" install master --preflight
	on p1 python3 -c "import socket; s = socket.create_server(\"/var/lib/dcos/up/control\", family=socket.AF_UNIX); s.accept()" &
	eventually 10 on p1 grep -q "00010000 .*/up/control" /proc/net/unix
	not on p1 dcos-node uninstall --purge 2>err
	grep "would delete the running cluster in /var/lib/dcos/up" err
	wait $!
	not on p1 dcos-node uninstall --purge --yes 2>err
	grep "not the data behind symbolic links; delete it yourself in /var/tmp/disk$" err
	[ -z "$(on p1 ls /opt/mesosphere)" ]
'

test_case 'an agent that was uninstalled can become a master' '
	on a1 dcos-node uninstall
	on m1 dcos-node install token master | on a1 "$E2E_BIN" install master --masters 10.9.0.1 --join -
	on m1 dcos-node master members | grep 10.9.0.4
	expect 200 POST http://10.9.0.1/acs/api/v1/auth/login "{\"uid\": \"boss\", \"password\": \"secret\"}"
	CURL_FLAGS="-H Authorization:token=$(jq -r .token "$WORK/body")"
	expect 200 GET http://10.9.0.4:5050/flags
	json ".flags.cluster == \"Kaffee & Kuchen\""
	for m in a1 m1; do on $m dcos-node uninstall --purge --force; done
'

test_case 'with master_http_loadbalancer, machines join through the load balancer' '
	printf "master_discovery: master_http_loadbalancer\nexhibitor_address: 10.9.0.254\nnum_masters: 3\nsecurity: disabled\n" >balanced.yaml
	not dcos-node install --config balanced.yaml --deploy >out
	grep "^master_list: is missing: .*--genconf works without" out
	dcos-node install --config balanced.yaml --genconf
	script=$PWD/genconf/serve/dcos_install.sh
	not on m1 sh "$script" master 2>err
	grep "give --first on one master" err
	on m1 sh "$script" master --first
	ssh -F "$WORK/ssh/config" -N -L 10.9.0.254:5060:10.9.0.1:5060 m1 9>&- &
	eventually 10 bash -c "exec 3<>/dev/tcp/10.9.0.254/5060"
	on m1 dcos-node install token master | on m2 sh "$script" master --join -
	on m1 dcos-node install token agent | on a1 sh "$script" slave --join -
	on m1 dcos-node master members | grep 10.9.0.2
	on m1 dcos node | grep 10.9.0.4
	kill $!
	on a1 dcos-node services restart
	on a1 dcos-node services status
'
cd "$E2E_TOP" || exit 1
machines_end
