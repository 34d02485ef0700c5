# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2016,SC2120
# MediaWiki 1.39 with MariaDB. Until update.php has run, version 1.43 shows its pages, but fails every login and edit.
IMAGES='mediawiki mediawiki143 mariadb' SERVICE=mediawiki DATABASE=database
OWN_STAGES='failed_trial forgotten_migration'
VISITED=/index.php/Special:Userlogin # redirects to the page's real name
PASSWORD=a-long-secret

api() { browse "/api.php?format=json&formatversion=2&action=$1" "${@:2}"; }
token() { api "query&meta=tokens&type=$1" | jq -er '.query.tokens[]'; }
log_in() {
	rm -f "$WORK/cookies"
	api login -d lgname=Admin -d lgpassword=$PASSWORD --data-urlencode "lgtoken=$(token login)" |
		jq -e '.login.result == "Success"' >/dev/null
}
in_wiki() { dcos compose exec -T mediawiki "$@"; }
php() { in_wiki sh -c 'exec /usr/bin/php?.? "$@"' php "$@"; } # Debian's has its version in its name

app_start() { dcos compose up -d --domain "mediawiki=$SITE"; }

app_set_up() {
	eventually 30 dcos compose exec -T database mariadb -h 127.0.0.1 -uwiki -psecret -e 'SELECT 1'
	php maintenance/install.php --confpath /tmp --server "https://$SITE" --scriptpath '' \
		--dbserver database --dbname wiki --dbuser wiki --dbpass secret --pass $PASSWORD Wiki Admin
	in_wiki cat /tmp/LocalSettings.php >"$WORK/LocalSettings.php"
	echo '$wgEnableUploads = true; $wgFileExtensions[] = "txt";' >>"$WORK/LocalSettings.php"
	type_in sh -c 'cat >LocalSettings.php' <"$WORK/LocalSettings.php"
	type_in sed -i 's/# - /- /' compose.yaml
	dcos compose up -d
}

app_write() {
	log_in
	api upload -F "file=$1;filename=$1.txt" -F "filename=$1.txt" -F "comment=$1" -F ignorewarnings=1 \
		--form-string "token=$(token csrf)" | jq -e '.upload.result == "Success"'
}

app_read() {
	local word url
	log_in && browse /index.php/Main_Page -o /dev/null || return
	api 'query&list=allimages&ailimit=100&aiprop=comment|url' | jq -r '.query.allimages[] | "\(.comment) \(.url)"' |
		while read -r word url; do browse "/${url#https://*/}" | grep -x "$word" || return; done
}

app_dump() { dcos compose exec -T database sh -c 'mariadb-dump -uroot -p"$MYSQL_ROOT_PASSWORD" wiki'; }

has_version() { api 'query&meta=siteinfo' | jq -e ".query.general.generator | startswith(\"MediaWiki $1.\")"; }
update() {
	type_in sed -i 's/image: mediawiki:.*/image: mediawiki143:1/' compose.yaml
	COMMAND_SECONDS=900 dcos compose up -d "$@"
}

stage_failed_trial() {
	refused 'Trial failed' update --try | grep 'answers 500'
	has_version 1.39
}

# The outage lasts long enough for the rule "no silent outage" to judge it.
stage_forgotten_migration() {
	update
	refused 500 browse $VISITED -L -o /dev/null
	sleep 120
	php maintenance/run.php update --quick
	eventually 30 has_version 1.43
}
