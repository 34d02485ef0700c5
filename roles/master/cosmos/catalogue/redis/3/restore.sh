# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh
set -e
cd /data
keys=$(redis-cli -e info keyspace)
if echo "$keys" | grep -q keys=; then
	echo "The database is not empty; restore into a new installation" >&2
	exit 1
fi
trap 'rm -f copy' EXIT
cat >copy
redis-check-rdb copy >&2
# Without the directory, its next start loads this file. Until then it must refuse writes.
redis-cli -e config set min-replicas-to-write 1 >/dev/null
redis-cli -e config set appendonly no >/dev/null
mv copy appendonly.aof
rm -r appendonlydir
