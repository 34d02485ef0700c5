#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# first_answer.sh PACKAGE HOST PASSWORD: waits for the package's first useful answer at HOST, and prints that time in milliseconds.
package=$1 host=$2 password=$3

get() { curl -sf --connect-timeout 0.2 -u "$1:$password" "http://$host:$2"; }
answers() {
	case $package in
	buildbot) get admin 8010/api/v2/builders ;;
	gitea) get gitea-admin 3000/api/v1/packages/gitea-admin ;;
	nats) # JetStream answers once the members have a leader
		exec 3<>"/dev/tcp/$host/4222" &&
			printf '%s\r\n' "CONNECT {\"user\": \"app\", \"pass\": \"$password\"}" 'SUB r 1' "PUB \$JS.API.INFO r 0" '' >&3 &&
			timeout 1 grep -m1 account_info_response <&3 | grep -v '"error"'
		;;
	prometheus) get admin '9090/api/v1/query?query=1' ;;
	spark) # its port opens before it takes jobs
		exec 3<>"/dev/tcp/$host/7077" && curl -sf http://spark-shop.marathon.containerip.dcos.thisdcos.directory:8080/json/ | grep ALIVE
		;;
	victorialogs) get admin '9428/select/logsql/query?query=*' ;;
	esac
}

until (answers) &>/dev/null; do
	[ $SECONDS -lt 600 ] || exit 1
	sleep 0.1
done
echo $((${EPOCHREALTIME/./} / 1000))
