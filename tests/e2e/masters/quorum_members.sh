#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Masters join, are promoted, leave, are replaced, move and recover; who has no business among them is refused with the reason in
# the log. Three and more real masters, each in a network namespace of its own.
. tests/lib/e2e.sh

ip_of() { echo "10.9.0.${1#m}"; }
log_of() { echo "$WORK/$1.log"; }
ms() { dcos-node master "$1" --state-dir "$WORK/m1" "${@:2}"; }       # asked from m1's identity
members() { dcos-node master members --json --state-dir "${from:-$WORK/m1}"; }
logged() { grep -q -- "$2" "$(log_of "$1")"; }                             # MASTER TEXT

add_net() {                                  # NAME [ADDRESS]
	ip netns add "$1"
	ip link add "v-$1" type veth peer name eth0 netns "$1"
	ip link set "v-$1" master br0 up
	ip -n "$1" link set lo up
	ip -n "$1" addr add "${2:-$(ip_of "$1")}/24" dev eth0
	ip -n "$1" link set eth0 up
}
start() {                                    # NAME [FLAG...]: IP=… another address, DIR=… another state directory
	local n=$1 ip=${IP:-$(ip_of "$1")}
	shift
	ip netns exec "$n" dcos-node master --state-dir "${DIR:-$WORK/$n}" --ip "$ip" --node "${NAME:-$n}" "$@" >>"$(log_of "$n")" 2>&1 9>&- &
	echo $! >"$WORK/$n.pid"
}
end() { kill -"${2:-TERM}" "$(cat "$WORK/$1.pid")"; eventually 10 not kill -0 "$(cat "$WORK/$1.pid")" 2>/dev/null; }
state_is() { members | jq -e --arg n "$1" --arg s "$2" '.members[] | select(.name == $n) | .state == $s'; }
leader() { members | jq -re '.members[] | select(.state == "leader") | .name'; }
voters() { [ "$(members | jq '[.members[] | select(.role == "voter")] | length')" = "$1" ]; }
caught_up() { members | jq -e '[.members[] | select(.lag != 0)] | length == 0'; }
leads() { [ "$(leader)" = "$1" ]; }
join_file() { dcos-node master token --state-dir "${2:-$WORK/m1}" >"$1"; }

test_case 'a first master founds a cluster and leaves tokens of both kinds, for root alone' '
	ip link add br0 type bridge
	ip addr add 10.9.0.100/24 dev br0
	ip link set br0 up
	for m in m1 m2 m3 m4 m5 m6 m7; do add_net $m; done
	start m1
	eventually 10 leads m1
	eventually 5 test -s "$WORK/m1/identity/master-token"
	[ "$(stat -c %a "$WORK/m1/identity/master-token" "$WORK/m1/identity/ca.key" | sort -u)" = 600 ]
	grep -q "^dcosm1\." "$WORK/m1/identity/master-token"
	grep -q "^dcos1\." "$WORK/m1/identity/token"
'

test_case 'a second one waits as a learner, with the third both are promoted: never an even number for long' '
	cp "$WORK/m1/identity/master-token" "$WORK/t2"
	ip netns exec m2 dcos-node lb --state-dir "$WORK/m2" --ip 10.9.0.2 --masters 10.9.0.2 >"$WORK/lb.log" 2>&1 9>&- &
	lb=$!
	eventually 20 grep "a new node needs --masters and --join-token-file" "$WORK/lb.log"       # it leaves that to the master
	start m2 --join "$WORK/t2" 10.9.0.1
	eventually 20 state_is m2 follower
	kill $lb
	wait $lb
	voters 1
	join_file "$WORK/t3"
	start m3 --join "$WORK/t3" 10.9.0.2          # through one that does not lead
	eventually 15 voters 3
	eventually 5 caught_up
	members | jq -e ".warnings == []"
	[ "$(stat -c %a "$WORK/m2/identity/ca.key")" = 600 ]
	cmp "$WORK/m1/identity/ca.key" "$WORK/m2/identity/ca.key"
'

test_case 'a token that was used, is of nodes, is damaged or has expired makes no master' '
	for case in used nodes damaged unknown; do
		case $case in
		used) cp "$WORK/t2" "$WORK/bad" ;;
		nodes) cp "$WORK/m1/identity/token" "$WORK/bad" ;;
		damaged) head -c 40 "$WORK/t3" >"$WORK/bad" ;;
		unknown) sed "s/......$/abcdef/" "$WORK/t3" >"$WORK/bad" ;;
		esac
		rm -rf "$WORK/m4" "$(log_of m4)"
		start m4 --join "$WORK/bad" 10.9.0.1
		case $case in
		used) eventually 5 logged m4 "used by another master already"; logged m1 "join refused node=m4 from=10.9.0.4.*used by another" ;;
		nodes) eventually 5 logged m4 "no join token of masters" ;;
		damaged) eventually 5 logged m4 "the join token of masters is damaged" ;;
		unknown) eventually 5 logged m4 "is not one of this cluster" ;;
		esac
		[ ! -e "$WORK/m4/identity/cert.pem" ]
		end m4
	done
	not dcos-node master token --expires 1secs --state-dir "$WORK/m1"
	voters 3
'

test_case 'without a token a master with others in its flags founds nothing' '
	rm -rf "$WORK/m4" "$(log_of m4)"
	start m4 --masters 10.9.0.1
	eventually 5 logged m4 "belongs to no cluster yet"
	[ ! -e "$WORK/m4/identity/cert.pem" ]
'

test_case 'the lead is handed over, and from any master' '
	dcos-node master transfer m2 --state-dir "$WORK/m3" | grep "m2 leads"
	eventually 5 leads m2
	dcos-node master transfer --state-dir "$WORK/m1"
	eventually 5 not leads m2
	dcos-node master transfer m1 --state-dir "$WORK/m1" || leads m1
	eventually 5 leads m1
'

test_case 'the leader killed: another leads, and it comes back as a follower' '
	end m1 KILL
	from=$WORK/m2 eventually 10 leader
	from=$WORK/m2 eventually 10 state_is m1 down
	from=$WORK/m2 members | jq -e ".warnings[] | select(test(\"m1 is down.*remove m1\"))"
	start m1
	eventually 10 state_is m1 follower
	eventually 5 caught_up
'

test_case 'a master with a new address is the same master' '
	end m3
	ip -n m3 addr flush dev eth0
	ip -n m3 addr add 10.9.0.33/24 dev eth0
	IP=10.9.0.33 start m3
	moved() { members | jq -e ".members[] | select(.name == \"m3\") | .ip == \"10.9.0.33\" and .state != \"down\""; }
	eventually 10 moved
	eventually 5 voters 3
	[ "$(members | jq ".members | length")" = 3 ]
	eventually 10 grep -h "a master has moved name=m3 from=10.9.0.3 to=10.9.0.33" "$(log_of m1)" "$(log_of m2)"
'

test_case 'a copy of a master on another machine stays idle, and cannot remove its original' '
	eventually 5 grep 10.9.0.33 "$WORK/m3/masters"
	cp -r "$WORK/m3" "$WORK/copy"
	dcos-node master leave --yes --state-dir "$WORK/copy" | grep "is a copy of 10.9.0.33, which stays a master"
	DIR=$WORK/copy NAME=m3 start m4
	eventually 5 logged m4 "stays idle.*this machine is a copy of 10.9.0.33"
	dcos-node master leave --yes --state-dir "$WORK/copy" | grep "is a copy of 10.9.0.33, which stays a master"
	state_is m3 follower || leads m3
	end m4
	voters 3
'

test_case 'a copy that does not find its original at the start is refused by the other masters' '
	rm "$WORK/copy/clone"
	echo 10.9.0.4:5060 >>"$WORK/copy/masters"
	DIR=$WORK/copy NAME=m3 start m4
	eventually 5 logged m4 "two machines must not share an identity"
	eventually 5 sh -c "grep -qh \"two machines must not share an identity\" $(log_of m1) $(log_of m2)"
	state_is m3 follower || leads m3
	end m4
	voters 3
'

test_case 'a master whose disk went back in time fetches the state again' '
	leads m1 || ms transfer m1
	id_of() { members | jq -re ".members[] | select(.name == \"m2\").id"; }
	before=$(id_of)
	end m2
	cp -a "$WORK/m2/master" "$WORK/snapshot"
	start m2
	join_file "$WORK/unused"
	eventually 10 caught_up
	end m2
	rm -r "$WORK/m2/master"
	mv "$WORK/snapshot" "$WORK/m2/master"
	start m2
	join_file "$WORK/unused"
	eventually 10 caught_up
	eventually 10 voters 3
	# A new leader would not know what m2 had acknowledged, and would simply send it again.
	! leads m1 || logged m2 "the disk has gone back in time"
	! leads m1 || [ "$(id_of)" != "$before" ]
'

test_case 'a restored backup neither contacts the running masters nor tells its nodes of them' '
	echo secret >"$WORK/passphrase"
	dcos-node backup --state-dir "$WORK/m1" --passphrase-file "$WORK/passphrase" "$WORK/saved"
	refused "of this cluster still runs" dcos-node restore --state-dir "$WORK/drill" --ip 10.9.0.1 --passphrase-file "$WORK/passphrase" "$WORK/saved"
	dcos-node restore --state-dir "$WORK/drill" --ip 10.9.0.4 --node drill --passphrase-file "$WORK/passphrase" "$WORK/saved"
	ip netns exec m4 nft "table ip watch { chain out { type filter hook output priority 0; ip daddr != { 10.9.0.4, 10.9.0.100, 127.0.0.0/8 } tcp flags syn counter; }; }"
	DIR=$WORK/drill NAME=drill start m4
	eventually 10 grep -x 10.9.0.4:5060 "$WORK/drill/masters"
	eventually 10 not test -e "$WORK/drill/recovered"
	end m4
	ip netns exec m4 nft list table ip watch | grep "packets 0 "
	[ "$(cat "$WORK/drill/masters")" = 10.9.0.4:5060 ]
	voters 3
'

test_case 'a master of another cluster gets in nowhere' '
	rm -rf "$WORK/m5"
	start m5
	from=$WORK/m5 eventually 10 leads m5
	end m5
	rm -f "$(log_of m5)"
	start m5 --masters 10.9.0.1
	eventually 5 logged m5 "certificate is not accepted"
	voters 3
	end m5
'

test_case 'rubbish ends the connection, with the reason in the log, and nothing else' '
	cat >"$WORK/rubbish.py" <<-END
		import os, socket, ssl
		anonymous = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
		anonymous.check_hostname, anonymous.verify_mode = False, ssl.CERT_NONE
		frames = [b"\\xff" * 1000, b"\\0" * 1000] + [bytes(b | 1 for b in os.urandom(1000)) for _ in range(50)]  # never a valid length
		for wrap, data in [(False, b"GET / HTTP/1.1\\r\\n\\r\\n")] + [(True, f) for f in frames]:
		    with socket.create_connection(("10.9.0.1", 5060), 5) as s:
		        s = anonymous.wrap_socket(s) if wrap else s
		        try:
		            s.sendall(data)
		            while s.recv(1000):
		                pass
		        except ConnectionError:
		            pass
	END
	python3 "$WORK/rubbish.py"
	logged m1 "connection closed who=\"10.9.0.100\" reason=\"TLS "
	logged m1 "connection closed who=\"10.9.0.100\" reason=\"RPC "
	[ "$(grep -c "connection closed who=\"10.9.0.100\"" "$(log_of m1)")" -lt 5 ]      # once a minute and kind
	voters 3
'

test_case 'a dead one is replaced: a new one joins under another name, the dead one is removed, the new one votes' '
	[ "$(leader)" != m3 ] || ms transfer m1
	end m3 KILL
	join_file "$WORK/t6"
	start m6 --join "$WORK/t6" 10.9.0.1 10.9.0.2
	eventually 10 state_is m6 follower
	not ms remove m3 </dev/null
	ms remove m3 --yes
	eventually 10 voters 3
	members | jq -e "[.members[].name] | sort == [\"m1\", \"m2\", \"m6\"]"
	members | jq -e ".warnings == []"
'

test_case 'the removed one is shut out when it comes back, and says so' '
	rm -f "$(log_of m3)"
	IP=10.9.0.33 start m3
	eventually 20 logged m3 "this master stays idle: the cluster continues without it"
	[ "$(members | jq ".members | length")" = 3 ]
	end m3
'

test_case 'a member whose state is damaged fetches it from the others under a new id' '
	[ "$(leader)" != m6 ] || ms transfer m1
	old=$(members | jq -r ".members[] | select(.name == \"m6\") | .id")
	end m6
	for f in "$WORK"/m6/master/log/*; do printf damage | dd of="$f" bs=1 seek=200 conv=notrunc 2>/dev/null; done
	start m6
	anew() { members | jq -e --arg o "$old" ".members[] | select(.name == \"m6\") | .id != \$o and .state == \"follower\" and .role == \"voter\""; }
	eventually 15 anew
	logged m6 "state is damaged"
	voters 3
'

test_case 'leaving hands the lead on first' '
	[ "$(leader)" = m2 ] || ms transfer m2
	eventually 5 leads m2
	dcos-node master leave --yes --state-dir "$WORK/m2"
	eventually 10 not leads m2
	left() { members | jq -e "[.members[].name] | sort == [\"m1\", \"m6\"]"; }
	eventually 10 left
	members | jq -e ".warnings[] | select(test(\"2 voters: an even number\"))"
	dcos-node master members --state-dir "$WORK/m1" 2>&1 | grep "warning: 2 voters"
	end m2
'

test_case 'nothing is recovered while the others lead; a master that was recovered by mistake gives way to them' '
	join_file "$WORK/t7"
	start m7 --join "$WORK/t7" 10.9.0.1
	eventually 20 voters 3
	end m7
	not dcos-node master recover --yes --state-dir "$WORK/m7" 2>"$WORK/err"
	grep "m[16] leads with a majority: nothing is to be recovered" "$WORK/err"
	ip link set v-m7 nomaster
	ip netns exec m7 dcos-node master recover --yes --state-dir "$WORK/m7"
	start m7
	alone() { ip netns exec m7 dcos-node master members --json --state-dir "$WORK/m7" | jq -e "[.members[].state] == [\"leader\"]"; }
	eventually 20 alone
	ip link set v-m7 master br0
	eventually 30 logged m7 "although the others kept their majority"
	eventually 20 logged m7 "this master stays idle: the cluster continues without it"
	for m in m1 m6; do not logged $m "this master stays idle"; done
	removed() { members | jq -e "[.members[].name] | sort == [\"m1\", \"m6\"]"; }
	eventually 20 removed
	not dcos-node master recover --yes --state-dir "$WORK/m7" 2>"$WORK/err"
	grep "leads with a majority.*This machine was removed from the cluster; .dcos-node install token master." "$WORK/err"
	end m7
	rm -rf "$WORK/m7"
	join_file "$WORK/t7"
	start m7 --join "$WORK/t7" 10.9.0.1
	eventually 20 voters 3
'

test_case 'the quorum lost for ever: recover makes a cluster of the survivor, and the lost ones make none of their own' '
	end m6 KILL
	end m7 KILL
	eventually 20 sh -c "dcos-node master members --state-dir $WORK/m1 2>&1 | grep \"no master leads\""
	not dcos-node master recover --yes --state-dir "$WORK/m1"
	end m1 KILL
	not dcos-node master recover --state-dir "$WORK/m1" </dev/null
	dcos-node master recover --yes --state-dir "$WORK/m1" | grep "it leads alone from entry"
	start m1
	eventually 20 leads m1
	[ "$(members | jq ".members | length")" = 1 ]
	for m in m6 m7; do rm -f "$(log_of $m)"; start $m; done
	for m in m6 m7; do eventually 20 logged $m "this master stays idle: the cluster continues without it"; done
	end m6
	start m6
	eventually 20 eval "[ \$(grep -c \"this master stays idle\" \"$(log_of m6)\") = 2 ]"
	for m in m6 m7; do end $m; done
	[ "$(leader)" = m1 ]
	rm -rf "$WORK/m5"
	join_file "$WORK/t5"
	start m5 --join "$WORK/t5" 10.9.0.1
	eventually 20 state_is m5 follower
'

test_case 'everything ends when told to' '
	for m in m1 m5; do end $m; done
	for m in m1 m2 m3 m4 m5 m6 m7; do ip netns del $m; done
	ip link del br0
	umount /run/netns
'
