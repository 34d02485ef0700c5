# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2016
# WordPress with MariaDB. It keeps its own address in its data, and its code in the image's VOLUME.
IMAGES='wordpress mariadb' SERVICE=wordpress DATABASE=db CALLS_OUT=1

log_in() {
	browse /wp-login.php -o /dev/null -d log=admin -d pwd=secret -d redirect_to=/wp-admin/edit.php &&
		nonce=$(browse '/wp-admin/admin-ajax.php?action=rest-nonce')
}
api() { browse "/index.php?rest_route=/wp/v2/$1" -H "X-WP-Nonce: $nonce" "${@:2}"; }

app_start() { dcos compose up -d --domain "wordpress=$SITE"; }

run_installer() {
	browse '/wp-admin/install.php?step=2' -d weblog_title=Blog -d user_name=admin -d admin_email=admin@example.com \
		-d admin_password=secret -d admin_password2=secret | grep 'Success!'
}

app_set_up() {
	run_installer
	dcos compose exec -T wordpress sh -c 'cd /var/www/html/wp-content && mkdir -p mu-plugins && cat >mu-plugins/webhook.php' <<-END
		<?php wp_remote_get('$LISTENER' . getenv('MARATHON_APP_ID'), ['timeout' => 1]);
	END
	browse /wp-login.php -o /dev/null
	only_production_has_called
}

app_write() {
	local url
	log_in
	url=$(api media -F "file=$1;filename=$1.txt" | jq -er .source_url)
	api posts -d status=private -d "title=$1" -d "content=/${url#https://*/}" | jq -e .id
}

app_read() {
	local word path
	log_in || return
	api 'posts&status=private&context=edit&per_page=100' | jq -r '.[] | "\(.title.raw) \(.content.raw)"' |
		while read -r word path; do browse "$path" | grep -x "$word" || return; done
}

app_dump() { dcos compose exec -T db sh -c 'mariadb-dump -uroot -p"$MYSQL_ROOT_PASSWORD" wordpress'; }
