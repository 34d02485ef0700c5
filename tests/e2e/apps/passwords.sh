#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# `dcos compose password` and `dcos package password`, with the real PostgreSQL, MariaDB and MySQL.
# deep: each change restarts a database
# shellcheck disable=SC2016
[ -n "${E2E_INSIDE:-}" ] || MAKEFLAGS='' make -s build/deps/servers/{mariadb,mysql}/index.json || exit 1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/postgres.sh
exec </dev/null
unset PGUSER PGPASSWORD DCOS_SAFEGUARDS

e2e_cluster=1
start_cluster --agents 1 --public-agents 0 >/dev/null
push_postgres "$POSTGRES_PREFIX"/bin/{pg_dump,pg_dumpall} >/dev/null 2>&1
dcos backup schedule --store "$WORK/backups" --passphrase-file "$WORK/pass" >/dev/null 2>&1

run() { "$@" 2>&1 | tee "$WORK/said" | tee -a "$WORK/all-said"; }
paste_remedy() { eval "run $(grep -oP "\`\Kdcos [^\`]* password[^\`]*" "$WORK/said" | head -1)"; }
value_of() { dcos compose env list --values --json | jq -er --arg name "$1" 'select(.Name == $name).Value'; }
stored() { dcos compose env list --json | jq -r 'select(.From == "stored").Name' | xargs; }

# ---- PostgreSQL ----

ask() { inside web psql -XAtw -c "$1"; }
takes() { inside web sh -c 'PGPASSWORD=$0 psql -XAtw -c "SELECT 1"' "$1"; }
clients_work() {
	eventually 30 ask 'TABLE orders'
	inside worker sh -c 'psql -XAtw "$DATABASE_URL" -c "TABLE orders" && psql -XAtw "$REPORTS" -c "TABLE orders"'
}

test_all_variables_and_urls_follow_the_database() {
	project shop <<'END'
x-client: &client
  image: $POSTGRES_IMAGE
  stop_signal: SIGKILL
  entrypoint: [sh, -c, '[ "$$PGPASSWORD" != unlucky ] && exec sleep 100000']
services:
  db:
    image: $POSTGRES_IMAGE
    command: -c log_statement=all
    stop_signal: SIGINT
    environment: {POSTGRES_USER: $DB_USER, POSTGRES_PASSWORD: $SECRET}
    volumes: ["rows:$POSTGRES_MOUNT"]
  web:
    <<: *client
    environment: {PGHOST: db, PGUSER: $DB_USER, PGPASSWORD: $SECRET, RABBITMQ_PASSWORD: $QUEUE}
  worker:
    <<: *client
    env_file: worker.env
    environment: {DATABASE_URL: $DATABASE_URL}
volumes: {rows: }
END
	printf '%s\n' DB_USER=shop SECRET=shop QUEUE=shop 'DATABASE_URL=postgres://shop:${SECRET}@db/shop' >.env
	echo REPORTS=postgresql://shop:shop@db/shop >worker.env
	up
	eventually 30 ask 'CREATE TABLE orders AS SELECT 1 id'
	dcos volume protect /shop/rows --no-standby --yes
	refused 'db was created with another POSTGRES_PASSWORD' run dcos compose env set SECRET=other
	paste_remedy
	said '^Changed the password of shop in db$'
	clients_work
	refused 'authentication failed' takes shop
	[[ $(value_of SECRET) =~ ^[0-9a-f]{32}$ ]]
	[ "$(stored)" = 'REPORTS SECRET' ]
	dcos compose releases | grep -E '\(current\) +password +succeeded'
	# That would bring the old variables to data with the new password.
	refused 'restore point' dcos compose rollback --with-data --yes
}

test_a_given_password_must_fit() {
	in_shop
	NEW='a@b' refused 'puts the password into a URL as it is' dcos compose password --password-env NEW
	NEW=$(printf %0100d 0) refused '1 to 99 printable' dcos compose password --password-env NEW
	refused 'no PostgreSQL, MySQL or MariaDB runs in web' dcos compose password web
	refused 'no password of the user nobody' dcos compose password --user nobody
	echo Chosen-4711.x | run dcos compose password --password-file -
	takes Chosen-4711.x
	clients_work
}

test_a_stale_env_file_and_a_rollback_leave_the_password() {
	in_shop
	local password
	password=$(value_of SECRET)
	up
	said 'Nothing to change'
	SECRET=shop refused 'db was created with another POSTGRES_PASSWORD' up
	run dcos compose rollback 1
	said 'keeps today.s value'
	[ "$(value_of SECRET)" = "$password" ]
	clients_work
}

test_the_wal_is_still_saved() {
	in_shop
	ask 'INSERT INTO orders VALUES (2)'
	ask 'SELECT pg_switch_wal()'
	eventually 30 eval "ask 'SELECT restart_lsn >= pg_current_wal_flush_lsn() - 1000 FROM pg_replication_slots' | grep -x t"
	dcos backup restore /shop/rows --at latest --yes
	eventually 30 eval 'ask "TABLE orders" | grep -x 2'
	clients_work
}

test_a_failed_release_returns_the_password() {
	in_shop
	NEW=unlucky refused 'the password is as before' run dcos compose password --password-env NEW
	[ "$(value_of SECRET)" = Chosen-4711.x ]
	eventually 30 takes Chosen-4711.x
	clients_work
}

# The database's client stands still at the Nth change of a password, before or after it.
hold_at() { # N before|after
	dcos compose exec -T db sh -c 'rm -f /tmp/calls /tmp/held; cat >/usr/local/bin/psql; chmod +x /usr/local/bin/psql' <<END
#!/bin/sh
hold() { [ "\$*" != "$1 $2" ] || { touch /tmp/held; sleep 100000; }; }
case \$* in *password*) echo x >>/tmp/calls ;; *) exec $POSTGRES_PREFIX/bin/psql "\$@" ;; esac
hold \$(busybox wc -l </tmp/calls) before
$POSTGRES_PREFIX/bin/psql "\$@" || exit
hold \$(busybox wc -l </tmp/calls) after
END
}
is_held() { inside db cat /tmp/held; }
is_releasing() { dcos compose releases | grep -E 'password +deploying'; }
kill_job() { kill -9 "$(pgrep -of '^dcos-node master-project')"; } # the test has a pid namespace of its own
a_known_password_works() {
	local password
	for password in $(dcos security secrets get shop/db/known-passwords); do
		takes "$password" && return
	done
}
interrupt_when() { # COMMAND
	local client
	dcos compose password >>"$WORK/all-said" 2>&1 &
	client=$!
	eventually 30 "$1"
	cat /proc/[0-9]*/cmdline 2>/dev/null >>"$WORK/all-said" || true # a process may end meanwhile
	refused 'is being changed' dcos compose password
	kill_job
	not wait $client
	eventually 30 a_known_password_works
	run dcos compose password
	clients_work
}

test_the_same_command_finishes_after_a_kill_at_each_step() {
	in_shop
	local step
	for step in '1 after' '2 before' '2 after'; do
		# shellcheck disable=SC2086
		hold_at $step
		interrupt_when is_held
	done
	interrupt_when is_releasing
}

test_the_command_goes_on_with_the_next_leader() {
	in_shop
	local client before
	before=$(value_of SECRET)
	hold_at 2 after
	dcos compose password >>"$WORK/all-said" 2>&1 &
	client=$!
	eventually 30 is_held
	kill -9 "$(pgrep -of '^\S*dcos-node master |^\S*dcos-master')"
	wait $client
	[ "$(value_of SECRET)" != "$before" ]
	clients_work
}

test_no_log_line_or_process_list_has_a_password() {
	in_shop
	dcos security secrets get shop/db/known-passwords | grep -E '[0-9]' >"$WORK/passwords"
	[ "$(wc -l <"$WORK/passwords")" -ge 8 ]
	dcos compose logs --since 1h >>"$WORK/all-said"
	grep -a 'ALTER USER shop PASSWORD' "$WORK/all-said"
	dcos compose releases --json >>"$WORK/all-said"
	dcos operation list --json >>"$WORK/all-said"
	not grep -aFf "$WORK/passwords" "$WORK/all-said"
	not grep -rlaFf "$WORK/passwords" --include='*.log' --include='std*' "$WORK/state"
}

site_answers() { inside web busybox wget -qO- http://127.0.0.1/; }

test_a_site_with_its_own_copy_of_the_password_gets_the_old_one_back() {
	project site <<'END'
services:
  db:
    image: $POSTGRES_IMAGE
    stop_signal: SIGINT
    environment: {POSTGRES_USER: shop, POSTGRES_PASSWORD: $SECRET}
    volumes: ["rows:$POSTGRES_MOUNT"]
  web:
    image: $POSTGRES_IMAGE
    stop_signal: SIGKILL
    entrypoint: [sh, -c, '[ -e /conf/password ] || printf First-%s 1234 >/conf/password; exec busybox httpd -f -h /www']
    ports: ["8099:80"]
    volumes: ["./www:/www:ro", "conf:/conf"]
    depends_on: [db]
volumes: {rows: , conf: }
END
	install -D /dev/stdin www/cgi-bin/index.cgi <<'END'
#!/bin/sh
PGPASSWORD=$(cat /conf/password) psql -w -h db -U shop -c 'SELECT 1' >/dev/null 2>&1 || printf 'Status: 500 Error\r\n'
printf 'Content-Type: text/plain\r\n\r\npage\n'
END
	echo SECRET=First-1234 >.env
	up
	eventually 30 site_answers
	refused 'the password is as before' run dcos compose password
	[ "$(value_of SECRET)" = First-1234 ]
	eventually 30 site_answers
	inside web sh -c 'echo Second-5678 >/conf/password'
	NEW=Second-5678 run dcos compose password --password-env NEW
	eventually 30 site_answers
	dcos compose down -v --purge
}

test_a_password_in_a_file_is_refused() {
	in_shop
	value_of SECRET >settings.ini
	sed -i 's|^    env_file: worker.env|&\n    volumes: ["./settings.ini:/settings.ini:ro"]|' compose.yaml
	up
	refused 'old password is also in settings.ini' dcos compose password
	sed -i "s/PGPASSWORD: \$SECRET/PGPASSWORD: '$(value_of SECRET)'/" compose.yaml
	up
	refused 'web.PGPASSWORD has its password from a file' dcos compose password --yes
	clients_work
	dcos compose down -v --purge
}

# ---- MariaDB ----

as_app() { inside web sh -c 'MYSQL_PWD=$DB_PASSWORD mariadb -hdb -u$DB_USER wiki -Ne "$0"' "$1"; }
as_root() { inside db sh -c 'MYSQL_PWD=$MYSQL_ROOT_PASSWORD mariadb -uroot -h$0 -Ne "$1"' "$@"; } # HOST SQL
pages_are() { [ "$(as_app 'SELECT count(*) FROM pages')" = "$1" ]; }

test_mariadbs_user_and_root_change_apart() {
	push_real mariadb
	project wiki <<'END'
services:
  db:
    image: master.mesos:5000/mariadb:1
    command: --innodb-log-file-size=4M
    environment: {MYSQL_DATABASE: wiki, MYSQL_USER: wiki, MYSQL_PASSWORD: "${APP:-first}", MYSQL_ROOT_PASSWORD: $ROOT}
    volumes: ["rows:/var/lib/mysql"]
  web:
    image: master.mesos:5000/mariadb:1
    stop_signal: SIGKILL
    entrypoint: sleep 100000
    environment: {DB_HOST: db, DB_USER: wiki, DB_PASSWORD: "${APP:-first}"}
volumes: {rows: }
END
	echo ROOT=first >.env
	up
	eventually 30 as_app 'CREATE TABLE pages AS SELECT 1 id'
	as_root localhost "CREATE USER root@'%' IDENTIFIED BY 'first'"
	dcos backup create
	NEW="it's \"a\\b\" \$#;" run dcos compose password --password-env NEW
	[ "$(stored) $(value_of APP)" = "APP it's \"a\\b\" \$#;" ]
	eventually 30 pages_are 1
	refused 'ERROR 1045' inside web mariadb -hdb -uwiki -pfirst
	refused 'another MYSQL_ROOT_PASSWORD' run dcos compose env set ROOT=other
	paste_remedy
	said '^Changed the password of root in db$'
	eventually 30 as_root localhost 'DO 1'
	as_root db 'DO 1'
	refused 'ERROR 1045' inside web mariadb -hdb -uroot -pfirst
	pages_are 1
}

test_mariadb_is_finished_after_a_kill() {
	cd "$WORK/wiki"
	local client
	dcos compose exec -T db sh -c 'cat >/usr/local/bin/mariadb; chmod +x /usr/local/bin/mariadb' <<'END'
#!/bin/sh
sql=$(cat)
printf '%s\n' "$sql" | /usr/bin/mariadb "$@" || exit
case $sql in *Halfway*) [ -e /tmp/held ] || { touch /tmp/held; sleep 100000; } ;; esac
END
	NEW=Halfway dcos compose password --user root --password-env NEW &
	client=$!
	eventually 30 is_held # root@localhost has the new password, and root@% the old one
	kill_job
	not wait $client
	NEW=Halfway run dcos compose password --user root --password-env NEW
	eventually 30 as_root localhost 'DO 1'
	as_root db 'DO 1'
}

test_a_restored_database_gets_todays_password() {
	cd "$WORK/wiki"
	as_app 'INSERT INTO pages VALUES (2)'
	run dcos backup restore /wiki --yes
	eventually 30 pages_are 1
	eventually 30 as_root localhost 'DO 1'
	as_root db 'DO 1'
}

test_so_does_one_that_was_stopped_or_down_before_its_clients_start() {
	cd "$WORK/wiki"
	dcos compose stop
	run dcos backup restore /wiki --yes
	dcos compose start
	eventually 30 pages_are 1
	dcos compose down
	run dcos backup restore /wiki --yes
	cat >compose.override.yaml <<'END'
services:
  init: {image: 'master.mesos:5000/mariadb:1', entrypoint: 'true'}
  db:
    depends_on: {init: {condition: service_completed_successfully}}
    healthcheck: {test: 'mariadb-admin ping -h127.0.0.1', interval: 1s, retries: 60}
  web:
    depends_on: {db: {condition: service_healthy}}
    entrypoint: [sh, -c, 'MYSQL_PWD=$$DB_PASSWORD mariadb -hdb -uwiki -e "DO 1" && exec sleep 100000']
END
	up
	grep -Eom1 'Starting (init|db)' "$WORK/said" | grep init
	eventually 30 pages_are 1
	eventually 30 as_root db 'DO 1'
	rm compose.override.yaml
}

test_accounts_that_share_a_variable_change_together() {
	cd "$WORK/wiki"
	NEW=Halfway dcos compose password --password-env NEW
	sed -i 's/\$ROOT/$APP/' compose.yaml
	up
	run dcos compose password
	said 'of wiki in db'
	said 'of root in db'
	eventually 30 pages_are 1
	as_root localhost 'DO 1'
	dcos compose down -v --purge
}

test_mysqls_user_and_root_change() {
	logs_in() { inside web sh -c 'mysql -hdb -u"$0" -p"$1" wiki -e "DO 1"' "$@"; }
	root_logs_in() { inside db mysql -uroot "-p$1" -e 'DO 1'; }
	push_real mysql
	project forum <<'END'
services:
  db:
    image: master.mesos:5000/mysql:1
    environment: {MYSQL_DATABASE: wiki, MYSQL_USER: wiki, MYSQL_PASSWORD: $APP, MYSQL_ROOT_PASSWORD: $ROOT}
    volumes: ["rows:/var/lib/mysql"]
  web:
    image: master.mesos:5000/mysql:1
    stop_signal: SIGKILL
    entrypoint: sleep 100000
    environment: {DB_USER: wiki, DB_PASSWORD: $APP}
volumes: {rows: }
END
	printf '%s\n' APP=first ROOT=second >.env
	up
	eventually 90 logs_in wiki first
	NEW="it's \"a\\b\" \$#;" run dcos compose password --password-env NEW
	eventually 30 logs_in wiki "$(inside web sh -c 'printf %s "$DB_PASSWORD"')"
	refused 'ERROR 1045' logs_in wiki first
	run dcos compose password --user root
	eventually 30 root_logs_in "$(value_of ROOT)"
	refused 'ERROR 1045' root_logs_in second
	dcos compose down -v --purge
}

# ---- the catalogue ----

query() { inside web sh -c 'psql -XAtw "$URL" -c "$0"' "$1"; }

test_a_package_and_its_clients_get_the_password() {
	local old
	dcos package install postgresql --app-id /blog/db --yes --wait \
		--options "{\"service\": {\"cpus\": 0.1}, \"postgresql\": {\"image\": \"$POSTGRES_IMAGE\"}}"
	run dcos package password postgresql --app-id /blog/db # without a project
	project blog <<'END'
services:
  web: {image: $POSTGRES_IMAGE, stop_signal: SIGKILL, command: sleep 100000, x-dcos: {packages: {URL: db}}}
  migrate: {image: $POSTGRES_IMAGE, entrypoint: [sh, -c, 'psql -Xw "$$URL" -c ""'], x-dcos: {packages: {URL: db}}}
END
	up
	eventually 30 query 'CREATE TABLE posts (id int)'
	old=$(dcos security secrets get blog/db-url)
	sed -i s/100000/100001/ compose.yaml
	dcos backup create
	up --save-data
	run dcos compose password
	refused 'not judged: the password of /blog/db was changed' dcos backup prove blog
	eventually 30 query 'TABLE posts'
	dcos compose rollback --all-data --yes
	eventually 30 query 'TABLE posts'
	refused 'authentication failed' inside web psql -XAtw "$old" -c 'TABLE posts'
	NEW='a@b/c d' run dcos package password postgresql --app-id /blog/db --password-env NEW
	[ "$(dcos security secrets get blog/db/password)" = 'a@b/c d' ]
	eventually 30 query 'TABLE posts'
	dcos package update postgresql --app-id /blog/db --options '{"service": {"mem": 600}}' --wait 2>&1 | not grep 'does not get'
	dcos package dump postgresql --app-id /blog/db | grep 'CREATE TABLE public.posts'
	sed -i 's/command: sleep/environment: [COPY], &/' compose.yaml
	COPY=$(dcos security secrets get blog/db-url) up
	refused 'old password is also in web.COPY' dcos compose password
	inside web sh -c 'psql -XAtw "$COPY" -c "TABLE posts"'
	run dcos package password postgresql --app-id /blog/db --yes
}

run_tests
