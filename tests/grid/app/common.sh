# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh
# What the app's two scripts share. SERVICE and DATA are values of plan.py.

# Trouble comes from outside, with a variable, or with the image.
TROUBLE=${TROUBLE:-$FLAW}
[ ! -s /tmp/trouble ] || read -r TROUBLE </tmp/trouble

# A sealed copy cannot reach the observers.
tell() { timeout "${2:-10}" wget -qO- "$OBSERVERS/$1" 2>/dev/null; } # EVENT [SECONDS]

sql() {
	case $DATA in
	sqlite) sqlite3 -cmd '.timeout 5000' /data/app.db "$1" ;;
	mariadb) mariadb --connect-timeout 5 -h db -u shop -psecret -Ne "$1" shop ;;
	*) PGCONNECT_TIMEOUT=5 psql -XqAt -c "$1" "$DATABASE_URL" ;;
	esac
}

# A server without a password answers AUTH with an error, which no caller looks at.
redis() { printf '%s\r\n' 'AUTH secret' "$*" QUIT | timeout 5 nc db 6379 | tr -d '\r'; }

documents() { mongo --quiet -u shop -p secret --authenticationDatabase admin db/shop --eval "$1"; }

# In etcd, each word is a key below the table's name.
etcd() { timeout 5 wget -qO- --post-data "{\"key\": \"$(printf %s "$2" | base64)\" ${3:-}}" "http://db:2379/v3/kv/$1"; } # VERB KEY [MEMBERS]
etcd_all() { etcd "$1" "$2/" ", \"range_end\": \"$(printf %s0 "$2" | base64)\""; }
etcd_put() { etcd put "$1/$2" ", \"value\": \"$(echo "$2" | base64)\"" >/dev/null; }

# A table is a list of words that begins with "first". Adding to a missing table fails.
table() { # VERB NAME [WORD]
	case $DATA:$1 in
	none:*) ;;
	files:create) echo first >"/data/$2" ;;
	files:add) grep -qx first "/data/$2" && echo "$3" >>"/data/$2" ;;
	files:list) grep -qx first "/data/$2" && cat "/data/$2" ;;
	files:rename) mv "/data/$2" "/data/$3" ;;
	files:drop) rm "/data/$2" ;;
	redis:create) redis RPUSH "$2" first | grep -q '^:' ;;
	redis:add) redis RPUSHX "$2" "$3" | grep -q '^:[1-9]' ;;
	redis:list) redis LRANGE "$2" 0 -1 | grep '^[a-z0-9]' ;;
	redis:rename) redis RENAME "$2" "$3" ;;
	redis:drop) redis DEL "$2" ;;
	mongodb:create) documents "db.$2.insertOne({word: 'first'})" >&2 ;;
	mongodb:add) documents "db.$2.findOne({word: 'first'}) || quit(1); void db.$2.insertOne({word: '$3'})" >&2 ;;
	mongodb:list) documents "db.$2.find().forEach(one => print(one.word))" | grep . ;;
	mongodb:rename) documents "db.$2.renameCollection('$3')" ;;
	mongodb:drop) documents "db.$2.drop()" ;;
	etcd:create) etcd_put "$2" first ;;
	etcd:add) etcd range "$2/first" | grep -q '"kvs"' && etcd_put "$2" "$3" ;;
	etcd:list) etcd_all range "$2" | grep -o '"value":"[^"]*' | cut -d'"' -f4 | base64 -d | grep . ;;
	etcd:rename) for word in $(table list "$2"); do etcd_put "$3" "$word"; done && table drop "$2" ;;
	etcd:drop) etcd_all deleterange "$2" ;;
	*:create) sql "CREATE TABLE $2 (word text); INSERT INTO $2 VALUES ('first')" ;;
	*:add) sql "INSERT INTO $2 VALUES ('$3')" ;;
	*:list) sql "SELECT word FROM $2" ;;
	*:rename) sql "ALTER TABLE $2 RENAME TO $3" ;;
	*:drop) sql "DROP TABLE $2" ;;
	esac
}

# Pages fail along with orders. That spares each page a query of its own.
take_order() {
	table add orders "$1" || { touch /tmp/sick && return 1; }
	[ ! -e /tmp/sick ] || rm -f /tmp/sick
}
