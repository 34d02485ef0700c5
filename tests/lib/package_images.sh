# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
#
# Images of the names and layout of the official ones, made of conda-forge's programs, for tests of packages.
#
#   programs_fetch NAME...           outside of the small machine, as it needs the network: into build/deps/programs/NAME
#   package_image NAME REFERENCE     build it under that name; its entry point does what the original's does with our packages' settings
PROGRAMS=${PROGRAMS:-$PWD/build/deps/programs}

fetch_program() {                            # NAME PACKAGE...
	rm -rf "${PROGRAMS:?}/$1"
	MAMBA_ROOT_PREFIX=$PROGRAMS/.mamba timeout 150 micromamba create -y -q -p "$PROGRAMS/$1" -c conda-forge --override-channels "${@:2}"
}

programs_fetch() {
	local name package
	[ "$(df --output=avail -m . | tail -1)" -ge 8000 ] || { echo "skip $(basename "$0" .sh): the images take 8 GB of disk while it runs"; exit 0; }
	command -v micromamba >/dev/null || { echo "skip $(basename "$0" .sh): no micromamba, which fetches the programs of the images"; exit 0; }
	for name in "$@"; do
		case $name in redis) package=redis-server ;; postgresql) package=postgresql ;; minio) package=minio-server ;;
			mysql) package="mysql-server mysql-client" ;; gitea) package="gitea sqlite" ;; *) package=$name ;; esac
		[ ! -e "$PROGRAMS/$name/.ready" ] || continue
		# shellcheck disable=SC2086
		fetch_program "$name" $package || fetch_program "$name" $package || { echo "skip $(basename "$0" .sh): conda-forge does not give $package now"; exit 0; }
		(cd "$PROGRAMS/$name" && rm -rf include conda-meta man share/man share/doc share/terminfo lib/perl5 lib/*.a lib/terminfo ssl/man share/icu)
		touch "$PROGRAMS/$name/.ready"
	done
}

entry_point() {                              # NAME: what the original image's does, as far as packages need it
	case $1 in
	postgresql) cat <<-'END'
		if [ ! -s "$PGDATA/PG_VERSION" ]; then
			mkdir -p "$PGDATA" && chown -R postgres "$PGDATA"
			printf %s "$POSTGRES_PASSWORD" >/tmp/password && chown postgres /tmp/password
			su postgres -c "initdb --auth-local=trust --auth-host=scram-sha-256 -U '$POSTGRES_USER' --pwfile=/tmp/password -D $PGDATA" && rm /tmp/password || exit 1
			echo "host all all all scram-sha-256" >>"$PGDATA/pg_hba.conf"
		fi
		exec su postgres -c "exec postgres -c listen_addresses='*' -k /tmp -D $PGDATA"
	END
	;;
	mysql) cat <<-'END'
		shift
		set -- mysqld --user=mysql --datadir=/var/lib/mysql --socket=/tmp/mysql.sock --mysqlx=0 "$@"
		chown -R mysql /var/lib/mysql
		if [ ! -d /var/lib/mysql/mysql ]; then
			echo "ALTER USER root@localhost IDENTIFIED BY '$MYSQL_ROOT_PASSWORD'; CREATE DATABASE $MYSQL_DATABASE;
				CREATE USER root IDENTIFIED BY '$MYSQL_ROOT_PASSWORD'; GRANT ALL ON *.* TO root WITH GRANT OPTION;" >/tmp/first.sql
			"$@" --initialize-insecure --init-file=/tmp/first.sql && rm /tmp/first.sql || exit 1
		fi
		exec "$@"
	END
	;;
	redis) cat <<-'END'
		chown -R redis .
		exec su redis -c 'exec "$0" "$@"' -- "$@"
	END
	;;
	minio) echo 'exec minio "$@"' ;;
	gitea) cat <<-'END'                  # as the image of Gitea: variables become the sections of its file
		mkdir -p /data/gitea/conf /data/git
		[ -s /data/gitea/conf/app.ini ] || { printf 'GITEA__%s\n' database__DB_TYPE=sqlite3 database__PATH=/data/gitea/gitea.db \
			lfs__PATH=/data/git/lfs \
			server__APP_DATA_PATH=/data/gitea repository__ROOT=/data/git/repositories log__ROOT_PATH=/data/gitea/log; env; } | sed -n 's/^GITEA__\([^=]*\)__\([^=]*\)=\(.*\)/\1 \2 \3/p' | sort | while read -r section key value; do
			[ "$section" = "$last" ] || echo "[$section]"
			last=$section
			echo "$key = $value"
		done >/data/gitea/conf/app.ini
		chown -R git /data/gitea /data/git
		exec su git -c 'export HOME=/data/git; exec gitea web'
	END
	;;
	*) echo 'exec "$@"' ;;
	esac
}

package_image() {                            # NAME REFERENCE
	local tree=$WORK/images/$1 file user='' owner=()
	if [ ! -e "$tree" ]; then
		mkdir -p "$tree/opt" "$tree/bin" "$tree/etc" "$tree/lib64" "$tree/tmp" "$tree/lib/x86_64-linux-gnu" "$tree/usr/share/nginx" "$tree/var/run" "$tree/data"
		chmod 1777 "$tree/tmp"
		mkdir -p "$tree$PROGRAMS"
		ln -s /opt/program "$tree$PROGRAMS/$1"       # programs remember where they were installed
		cp -al "$PROGRAMS/$1" "$tree/opt/program" 2>/dev/null || cp -a "$PROGRAMS/$1" "$tree/opt/program"
		for file in libc.so.6 libm.so.6 libdl.so.2 libpthread.so.0 librt.so.1 libresolv.so.2 libutil.so.1 libnss_files.so.2 libnss_dns.so.2; do
			cp -L "/lib/x86_64-linux-gnu/$file" "$tree/lib/x86_64-linux-gnu/"
		done
		cp -L /lib64/ld-linux-x86-64.so.2 "$tree/lib64/"
		cp /bin/busybox "$tree/bin/busybox"
		for file in $(busybox --list | grep -vx busybox); do ln -sf busybox "$tree/bin/$file"; done
		if [ -e "$tree/opt/program/bin/prometheus" ]; then
			# conda-forge has version 2, which falls back to the text format without being told.
			printf '%s\n' '#!/bin/sh' 'sed -i /fallback_scrape_protocol/d /tmp/prometheus.yml' \
				'exec /opt/program/bin/prometheus "$@"' >"$tree/bin/prometheus"
			chmod 755 "$tree/bin/prometheus"
			mkdir "$tree/prometheus" && chown nobody:nogroup "$tree/prometheus"
		fi
		printf 'root:x:0:0:root:/root:/bin/sh\npostgres:x:999:999::/:/bin/sh\nmysql:x:998:998::/:/bin/sh\nredis:x:997:997::/:/bin/sh\ngit:x:1000:1000::/data/git:/bin/sh\nmosquitto:x:1883:1883::/:/bin/sh\nnobody:x:65534:65534::/:/bin/sh\n' >"$tree/etc/passwd"
		printf 'root:x:0:\npostgres:x:999:\nmysql:x:998:\nredis:x:997:\ngit:x:1000:\nmosquitto:x:1883:\nnogroup:x:65534:\n' >"$tree/etc/group"
		{ echo '#!/bin/sh'; entry_point "$1"; } >"$tree/bin/docker-entrypoint.sh"
		chmod +x "$tree/bin/docker-entrypoint.sh"
		if [ "$1" = gitea ]; then
			install -D "$tree/bin/docker-entrypoint.sh" "$tree/usr/bin/entrypoint"
			ln -s /bin/busybox "$tree/usr/bin/env"       # its hooks begin with `env bash`
			printf '#!/bin/sh\nexec sh "$@"\n' | install /dev/stdin "$tree/bin/bash"
		fi
		if [ "$1" = nginx ]; then
			mkdir -p "$tree/usr/share/nginx/html" "$tree/etc/nginx"
			echo 'Welcome to nginx' >"$tree/usr/share/nginx/html/index.html"
			ln -sf /etc/nginx/nginx.conf "$tree/opt/program/etc/nginx/nginx.conf"      # so that it is found without -c, as in the original
			printf 'user nobody nogroup;\nworker_processes  64;\npid /tmp/nginx.pid;\nevents {}\nhttp {\n  access_log /dev/stdout;\n  server { listen 80; root /usr/share/nginx/html; }\n}\n' >"$tree/etc/nginx/nginx.conf"
		fi
	fi
	case $1 in
	prometheus) owner=(--user nobody) ;;
	minio) owner=(--user 1001 -e HOME=/) ;;
	redis) owner=(--workdir /data) ;;
	gitea) owner=(-e GITEA_CUSTOM=/data/gitea -e GITEA_WORK_DIR=/data/gitea) ;;
	esac
	case $1 in
	nginx) user='["nginx", "-c", "/etc/nginx/nginx.conf", "-e", "/dev/stderr", "-g", "daemon off;"]' ;;
	postgresql) user='["postgres"]' ;;
	*) user='[]' ;;
	esac
	dcos-node image build -t "$2" "${owner[@]}" -e PATH=/opt/program/bin:/opt/program/sbin:/bin --entrypoint '["docker-entrypoint.sh"]' --cmd "$user" "$tree"
}
