# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2016
# Ghost with MySQL. Its uploads and its database are both below ./data, and it redirects to its own address.
IMAGES='ghost mysql' SERVICE=ghost DATABASE=db OWN_STAGES=export VISITED=/ghost/api/admin/site/
CLONE_FLAGS=(--env DOMAIN=staging.example.com) # Ghost takes logins only from its own address
PASSWORD=Quiet-lantern-47

api() { browse "/ghost/api/admin/$1" -H "Origin: https://$SITE" "${@:2}"; }
log_in() { api session/ -o /dev/null -d username=admin@example.com -d password=$PASSWORD; }

app_start() {
	dcos compose up -d --domain "ghost=$SITE"
	eventually 100 api site/ # it answers 503 until it has created and filled its tables
}

app_set_up() {
	eventually 60 api authentication/setup/
	api authentication/setup/ --json @- <<-END
		{"setup": [{"name": "Admin", "email": "admin@example.com", "password": "$PASSWORD", "blogTitle": "Blog"}]}
	END
}

app_write() {
	local url
	log_in
	url=$(api files/upload/ -F "file=$1;filename=$1.txt;type=text/plain" | jq -er '.files[0].url')
	api posts/ --json "{\"posts\": [{\"title\": \"$1\", \"custom_excerpt\": \"/${url#https://*/}\"}]}" | jq -e '.posts[0].id'
}

app_read() {
	local word path
	log_in || return
	api 'posts/?limit=100&filter=status:draft' | jq -r '.posts[] | "\(.title) \(.custom_excerpt)"' |
		while read -r word path; do browse "$path" | grep -x "$word" || return; done
}

app_dump() { dcos compose exec -T db sh -c 'mysqldump -uroot -p"$MYSQL_ROOT_PASSWORD" ghost'; }

# Each archive has what its service sees, and takes the volume's place again.
stage_export() {
	local name
	for name in ghost mysql; do dcos volume export /shop/local.data.$name ../$name.tar; done
	type_in tar -tf ../mysql.tar ./ibdata1
	type_in tar -tf ../ghost.tar ./files/
	app_write after_the_export
	for name in ghost mysql; do dcos volume import --yes /shop/local.data.$name ../$name.tar; done
}
