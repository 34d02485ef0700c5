# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Writes and reads data in the small packages of the catalogue, each installed under its own name.
# shellcheck disable=SC2154  # the test sets `package`

in_task() { dcos task exec "$1" sh -c "$2"; }
password() { dcos security secrets get "$1/password"; }
sql() { dcos task exec mysql env MYSQL_PWD="$(password mysql)" mysql -h 127.0.0.1 -u root app -e "$1"; }
address() { dcos marathon app show "$1" | jq -r '.tasks[0] | "\(.host):\(.ports[0])"'; }
s3() {                                       # PATH [CURL_ARGUMENT...]
	curl -sSf -m 10 --aws-sigv4 aws:amz:us-east-1:s3 -u "admin:$(password "$package")" \
		-H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' "${@:2}" "http://$(address "$package")/$1"
}
prometheus_api() { in_task prometheus "wget -qO- 'http://admin:$(password prometheus)@127.0.0.1:9090/api/v1/$1'"; }
# Passwords with characters that are special in SQL and in Mosquitto's password file.
choose_password() {
	case $1 in
	mysql) dcos security secrets create --value="it's \"a\\b\" #1" mysql/password ;;
	mosquitto) dcos security secrets create --value=with:colon mosquitto/password ;;
	esac
}
# Something that is written once and read after each change.
write_data() {
	case $1 in
	redis) in_task redis "redis-cli set k kept" | grep OK ;;
	postgresql) in_task postgresql "PGPASSWORD=$(password postgresql) psql -h 127.0.0.1 -U postgres -c \"create table t as select 'kept' as k\"" ;;
	mysql) sql "create table t as select 'kept' as k; create user reader identified by 'word'; grant select on t to reader" ;;
	minio | seaweedfs) { s3 bucket -I || s3 bucket -X PUT; } && s3 bucket/object -X PUT -d kept ;;
	gitea) in_task gitea "su git -c 'mkdir -p /data/git/lfs/ab && echo kept >/data/git/lfs/ab/object'" &&
		in_task gitea "su git -c 'gitea admin user create --admin --username kept --password secret-gitea --email a@example.com'" ;;
	mosquitto) in_task mosquitto "mosquitto_pub -u mqtt -P $(password mosquitto) -r -t kept -m kept" ;;
	*) in_task "$1" "true" ;;
	esac
}
read_data() {
	case $1 in
	redis) in_task redis "redis-cli get k" | grep kept &&
		in_task redis "ps -o user,comm" | grep -x 'redis  *redis-server' &&
		in_task redis "env -u REDISCLI_AUTH redis-cli get k 2>&1; true" | grep NOAUTH ;;
	mysql) sql "select * from t where @@log_bin = 0" | grep kept && not in_task mysql "mysql -h 127.0.0.1 -u root -e 'select 1'" ;;
	postgresql) in_task postgresql "PGPASSWORD=$(password postgresql) psql -h 127.0.0.1 -U postgres -c \"select * from t\"" | grep kept ;;
	minio | seaweedfs) s3 bucket/object | grep kept && not curl -sf "http://$(address "$1")/bucket/object" && not s3 bucket/object -u admin:wrong ;;
	gitea) in_task gitea "su git -c 'gitea admin user list'" | grep kept ;;
	nginx) in_task nginx "wget -qO- http://127.0.0.1/" | grep nginx &&
		in_task nginx "ps | grep -c 'nginx: [w]orker'" | grep -x 2 ;;
	prometheus) prometheus_api targets | grep "\"job\":\"cluster\"" &&
		prometheus_api status/flags | grep 'retention.size":"1GiB409MiB"' &&
		prometheus_api query?query=up==1 | grep "\"job\":\"prometheus\"" &&
		in_task prometheus "wget -qO- http://127.0.0.1:9090/api/v1/targets 2>&1; true" | grep 401 ;;
	mosquitto) in_task mosquitto "mosquitto_sub -u mqtt -P $(password mosquitto) -t kept -C 1 -W 5" | grep kept &&
		not in_task mosquitto "mosquitto_pub -t other -m anonymous" ;;
	esac
}
