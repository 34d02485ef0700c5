#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Packages: Cosmos' API and `dcos package`, on the built-in catalogue and a repository of our own; Marathon-LB installed.
needs_static=1
. tests/lib/e2e.sh
unset DCOS_STEADY

test_case 'a cluster' 'start_cluster --agents 1 --public-agents 1'
e2e_cluster=1
e2e_before_end() { kill "$(cat "$WORK/www.pid")" 2>/dev/null; }

cosmos() {                                   # STATUS OPERATION BODY [VERSION]: POST as Cosmos' clients do
	local name=${2//\//.} status
	case $2 in service/*) path=/cosmos/$2 ;; *) path=/package/$2 name=package.$name ;; esac
	status=$(curl -sS -m 30 -o "$WORK/body" -w '%{http_code}' -H "Content-Type: application/vnd.dcos.$name-request+json;charset=utf-8;version=v1" \
		-H "Accept: application/vnd.dcos.$name-response+json;charset=utf-8;version=v${4:-1}" --data-binary "$3" "$(dcos config show core.dcos_url)$path")
	[ "$status" = "$1" ] || { echo "$2 answered $status"; cat "$WORK/body"; return 1; }
}
cmd_is() { dcos marathon app show sleeper | jq -e --arg cmd "$1" '.cmd == $cmd and .cpus < 1'; }
says() { grep -qF -e "$1" "$2" || { echo "'$1' is not in:"; cat "$2"; return 1; }; }

test_case 'the catalogue is searched, described, listed by version and rendered' '
	cosmos 200 search "{\"query\": \"BALANCER\"}"
	json ".packages[0] | .name == \"marathon-lb\" and .versions[.currentVersion] and .framework == false"
	cosmos 200 search "{\"query\": \"marathon*\"}"
	json ".packages | length == 1"
	cosmos 200 search "{\"query\": \"*kafka\"}"
	json ".packages == []"
	cosmos 200 describe "{\"packageName\": \"marathon-lb\"}" 3
	json ".package.config.properties.\"marathon-lb\".properties.role.default == \"slave_public\""
	cosmos 200 list-versions "{\"packageName\": \"marathon-lb\", \"includePackageVersions\": true}"
	json ".results | length >= 1"
	cosmos 200 render "{\"packageName\": \"marathon-lb\", \"appId\": \"/edge\", \"options\": {\"marathon-lb\": {\"cpus\": 0.5}}}"
	json ".marathonJson | .id == \"/edge\" and .cpus == 0.5 and (.ports | index(10100)) and .labels.DCOS_PACKAGE_NAME == \"marathon-lb\""
'

test_case 'what Cosmos refuses, it refuses with its types' '
	cosmos 400 describe "{\"packageName\": \"kafka\"}"
	json ".type == \"PackageNotFound\" and .message == \"Package [kafka] not found\""
	cosmos 400 install "{\"packageName\": \"marathon-lb\", \"packageVersion\": \"0.1\"}"
	json ".type == \"VersionNotFound\""
	cosmos 400 render "{\"packageName\": \"marathon-lb\", \"options\": {\"marathon-lb\": {\"instances\": \"two\"}}}"
	json ".type == \"JsonSchemaMismatch\" and .data.errors[0].instance.pointer == \"/marathon-lb/instances\""
	cosmos 400 uninstall "{\"packageName\": \"marathon-lb\"}"
	json ".type == \"PackageNotInstalled\""
	cosmos 400 search "{"
	json ".type == \"JsonParsingError\""
	cosmos 400 search "{}" 7
	json ".type == \"UnsupportedContentType\""
	cosmos 400 repository/add "{\"name\": \"x\", \"uri\": \"ftp://universe.example/repo\"}"
	json ".type == \"UnsupportedRepositoryUri\""
	cosmos 400 repository/add "{\"name\": \"Built-in\", \"uri\": \"http://192.168.65.1:1/\"}"
	json ".type == \"RepositoryAlreadyPresent\" and .data.name == \"Built-in\""
	cosmos 400 repository/add "{\"name\": \"x\", \"uri\": \"http://192.168.65.1:1/\", \"index\": 9}"
	json ".type == \"RepositoryAddIndexOutOfBounds\" and .message == \"Index (9) is out of range. Index value must be between 0 and 1 inclusive.\""
	add_at() { cosmos 400 repository/add "{\"name\": \"x\", \"uri\": \"http://192.168.65.1:1/\", \"index\": $1}"; }
	add_at "\"9\""
	json ".message | startswith(\"Index (9) is out of range.\")"
	for index in "\"first\"" 0.5 true; do
		add_at "$index"
		json ".message | endswith(\"has to be a whole number\")"
	done
	not dcos package repo add --index=-1 x http://192.168.65.1:1/ 2>"$WORK/err"
	says "Index (-1) is out of range." "$WORK/err"
	cosmos 400 repository/add "{\"name\": \"x\", \"uri\": \"http://192.168.65.1:1/\"}"
	json ".type == \"RepositoryUriConnection\" and (.message | startswith(\"Could not access data at URI for repository [x]: http://192.168.65.1:1/\"))"
	cosmos 400 repository/delete "{\"name\": \"x\"}"
	json ".type == \"RepositoryNotPresent\""
	cosmos 400 repository/delete "{}"
	json ".type == \"RepoNameOrUriMissing\""
	cosmos 400 service/describe "{\"appId\": \"/nosuch\"}"
	json ".type == \"MarathonAppNotFound\""
'

test_case 'dcos package shows the same as tables and JSON' '
	dcos package search | head -1 | grep -x "NAME  *VERSION  *SELECTED  *FRAMEWORK  *DESCRIPTION"
	dcos package search balancer | grep "^marathon-lb  *1.14"
	dcos package search "balancer  haproxy" | grep "^marathon-lb "
	not dcos package search "balancer kafka"
	dcos package search --json | jq -e "[.packages[].name] | index(\"marathon-lb\")"
	not dcos package search kafka 2>"$WORK/err"
	says "No packages found." "$WORK/err"
	dcos package describe marathon-lb | jq -e ".name == \"marathon-lb\" and .postInstallNotes"
	dcos package describe marathon-lb | jq -e ".package | .config.properties and .marathon.v2AppMustacheTemplate"
	dcos package describe --config marathon-lb | jq -e ".properties"
	dcos package describe --package-versions marathon-lb | jq -e "length >= 1"
	dcos package describe --app marathon-lb | grep -F "{{marathon-lb.name}}"
	dcos package describe --app --render marathon-lb | jq -e ".id == \"marathon-lb\""
	dcos package repo list | grep "^Built-in: http"
	not dcos package list 2>"$WORK/err"
	says "There are currently no installed packages." "$WORK/err"
	[ "$(dcos package list --json)" = "[]" ]
	not dcos package list redis 2>"$WORK/err"
	says "Package [redis] is not installed" "$WORK/err"
'

test_case 'each app of a package has an address of its own' '
	vip() { dcos package describe --app --render "$@" redis | jq -r ".container.portMappings[0].labels.VIP_0"; }
	[ "$(vip)" = /redis:6379 ]
	[ "$(vip --app-id=/team/redis)" = /team/redis:6379 ]
	[ "$(vip --options=<(echo "{\"service\": {\"name\": \"/second\"}}"))" = /second:6379 ]
	[ "$(vip --app-id=/second --options=<(echo "{\"service\": {\"vip\": \"cache\"}}"))" = /cache:6379 ]
	[ "$(vip --app-id=/second --options=<(echo "{\"service\": {\"name\": \"/first\"}}"))" = /second:6379 ]
	dcos package describe --app --render --app-id=/team/gitea gitea |
		jq -e ".env.GITEA__server__ROOT_URL == \"http://teamgitea.marathon.l4lb.thisdcos.directory:3000/\""
	dcos package install --yes --app-id=/team/redis redis >"$WORK/out"
	dcos signal show | jq -e "any(.cosmos.properties.package_list[]; .appId == \"/team/redis\" and
		(.packageInformation.packageDefinition | .name == \"redis\" and .version != \"\"))"
	says "reach it at teamredis.marathon.l4lb.thisdcos.directory:6379" "$WORK/out"
	says "Compose project in its group reaches it by the host name redis." "$WORK/out"
	says "in the secret team/redis-url" "$WORK/out"
	not dcos marathon app update /team/redis instances=2 2>"$WORK/err"
	says "a second instance would not share its data" "$WORK/err"
	echo no | dcos package uninstall redis >"$WORK/out"
	says "Remove package [redis], /team/redis and its data?" "$WORK/out"
	says "Nothing was uninstalled." "$WORK/out"
	not dcos package uninstall redis </dev/null 2>"$WORK/err"
	says "--yes to continue without asking" "$WORK/err"
	dcos package list redis
	dcos package uninstall --yes --wait redis
	not dcos marathon app show /team/redis
'

secret_of() { dcos marathon app show "$1" | jq -r .secrets.password.source; }
test_case 'a database gets a generated password that only its app may use' '
	dcos package install --yes postgresql >"$WORK/out" 2>"$WORK/err"
	says "dcos security secrets get postgresql/password" "$WORK/out"
	[ ! -s "$WORK/err" ]
	[ "$(secret_of postgresql)" = postgresql/password ]
	password=$(dcos security secrets get postgresql/password | grep -x "[0-9a-f]\{32\}")
	dcos package install --yes --app-id=shop/db postgresql
	[ "$(secret_of shop/db)" = shop/db/password ]
	[ "$(dcos security secrets get shop/db/password)" != "$password" ]
	not dcos marathon app add "{\"id\": \"/other\", \"cmd\": \"true\", \"secrets\": {\"s\": {\"source\": \"postgresql/password\"}}}" 2>"$WORK/err"
	says "is limited to services in" "$WORK/err"
	dcos package update --replace --app-id=/shop/db postgresql 2>"$WORK/err"
	[ ! -s "$WORK/err" ]
	[ "$(secret_of shop/db)" = shop/db/password ]
	dcos package uninstall --yes --wait --all postgresql
	dcos package install --yes postgresql               # a backup has the old password
	[ "$(dcos security secrets get postgresql/password)" = "$password" ]
	dcos package uninstall --yes --wait postgresql
	not dcos package install --yes --app-id=/Shop postgresql 2>"$WORK/err"
	says "id: may only have lower-case letters" "$WORK/err"
	not grep secrets "$WORK/err"
	not dcos security secrets get Shop/password
'

test_case 'an app keeps its secret through an update, and a new app takes none that it finds' '
	dcos package install --yes minio
	dcos security secrets create --value old-secret minio-password
	dcos package update --replace minio
	[ "$(secret_of minio)" = minio/password ]
	dcos package install --yes --app-id=/script minio
	[ "$(secret_of script)" = script/password ]
	dcos package uninstall --yes --wait --all minio

	dcos package describe minio | jq "{name: \"old\", packages: [.package | .config.properties.minio.properties.password_secret =
		{type: \"string\", minLength: 1, default: \"minio-password\"} | .version = \"old\"]}" >"$WORK/old.json"
	dcos package load "$WORK/old.json"
	dcos package install --yes --package-version=old minio
	dcos package repo remove old
	dcos security secrets delete minio-password
	dcos package update --package-version="$(dcos package describe minio | jq -r .version)" minio 2>"$WORK/err"
	says "Secret [minio-password] does not exist" "$WORK/err"
	[ "$(secret_of minio)" = minio-password ]
	dcos package uninstall --yes --wait minio
'

test_case 'servers have a password by default; an option turns it off and on' '
	for name in redis mosquitto prometheus; do
		dcos package install --yes "$name" >"$WORK/out" 2>"$WORK/err"
		says "dcos security secrets get $name/password" "$WORK/out"
		[ ! -s "$WORK/err" ]
		dcos security secrets get "$(secret_of "$name")"
		dcos package update --options="{\"$name\": {\"login\": false}}" "$name" 2>"$WORK/err"
		says "Every task can use this app without a password" "$WORK/err"
		[ "$(secret_of "$name")" = null ]
		dcos package update --options="{\"$name\": {\"login\": true}}" "$name"
		[ "$(secret_of "$name")" = "$name/password" ]
		dcos package uninstall --yes --wait "$name"
	done
'

test_case 'an update does not lock out the clients of an app that had no password' '
	dcos package describe redis | jq "{name: \"old\", packages: [.package | .version = \"old\" |
		del(.config.properties.redis.properties | .login, .password_secret)]}" >"$WORK/old.json"
	dcos package load "$WORK/old.json"
	dcos package install --yes --package-version=old --app-id=/open redis
	dcos package repo remove old
	dcos package update --package-version="$(dcos package describe redis | jq -r .version)" redis 2>"$WORK/err"
	says "To require one, update it with" "$WORK/err"
	dcos package update --replace redis
	[ "$(secret_of open)" = null ]
	dcos package update --options="{\"redis\": {\"login\": true}}" redis 2>"$WORK/err"
	says "dcos security secrets get open/password" "$WORK/err"
	dcos security secrets get "$(secret_of open)"
	dcos package uninstall --yes --wait redis
'

test_case 'options that the schema does not allow are named' '
	echo "{\"marathon-lb\": {\"cpus\": 0, \"haproxy-group\": 7}}" >"$WORK/options.json"
	not dcos package install --yes --options="$WORK/options.json" marathon-lb 2>"$WORK/err"
	says "marathon-lb.cpus must be at least" "$WORK/err"
	not dcos package install --yes --options=<(cat "$WORK/options.json") marathon-lb 2>"$WORK/err"        # read only once
	says "marathon-lb.cpus must be at least" "$WORK/err"
	says "marathon-lb.haproxy-group must be of type string" "$WORK/err"
	not dcos package list
'

test_case 'options that the package does not know are named, and the nearest one' '
	echo "{\"marathon-lb\": {\"memory\": 300}}" >"$WORK/options.json"
	dcos package describe --app --render --options="$WORK/options.json" marathon-lb 2>"$WORK/err" | jq -e ".id == \"marathon-lb\""
	says "Warning: marathon-lb.memory is not an option of this package; did you mean '"'mem'"'?" "$WORK/err"
'

test_case 'packages of another repository are installed by its order in the list' '
	mkdir -p "$WORK/www"
	template=$(printf "%s" "{\"id\": \"{{service.name}}\", \"instances\": {{service.instances}}, \"cpus\": {{service.cpus}}, \"mem\": 32, \"cmd\": \"sleep {{service.seconds}}\", \"labels\": {\"DCOS_PACKAGE_FRAMEWORK_NAME\": \"sleeping\"}}" | base64 -w0)
	printf "#!/bin/sh\necho \"\$# words: \$*, of \$DCOS_URL, colour \$DCOS_SLEEPER_COLOUR\"; exit 7\n" >"$WORK/www/sleeper-command"
	digest=$(sha256sum "$WORK/www/sleeper-command" | cut -d" " -f1)
	package() {                          # NAME VERSION RELEASE
		jq -n --arg digest "$digest" --arg name "$1" --arg version "$2" --argjson release "$3" --arg template "$template" "{name: \$name, version: \$version, releaseVersion: \$release,
			description: \"Sleeps\", maintainer: \"me\", tags: [], packagingVersion: \"4.0\", marathon: {v2AppMustacheTemplate: \$template}, upgradesFrom: [\"*\"], downgradesTo: [\"*\"],
			resource: {images: {\"icon-small\": \"http://192.168.65.1:8098/icon.png\"},
				cli: {binaries: {linux: {\"x86-64\": {kind: \"executable\", url: \"http://192.168.65.1:8098/sleeper-command\", contentHash: [{algo: \"sha256\", value: \$digest}]}}}}},
			config: {properties: {service: {properties: {name: {type: \"string\", default: \"/sleeper\"}, seconds: {type: \"integer\", default: (7 + \$release)},
				instances: {type: \"integer\", default: 0}, cpus: {type: \"number\", default: 0.1}}}}}}"
	}
	lost=$(printf "%s" "{\"id\": \"lost\", \"cpus\": 0.1, \"mem\": 32, \"cmd\": \"exec sleep 100000\", \"labels\": {\"DCOS_COMMONS_UNINSTALL\": \"true\", \"DCOS_PACKAGE_FRAMEWORK_NAME\": \"lost\"}}" | base64 -w0)
	{ package lost 1 0 | jq --arg template "$lost" ".marathon.v2AppMustacheTemplate = \$template | del(.resource)"
		package stepwise 1 0 | jq "del(.downgradesTo) | .upgradesFrom = []"; package stepwise 2 1; package stepwise 3 2 | jq ".upgradesFrom = [\"2\"] | .downgradesTo = []"
		package stub a 0; package stub b 0
		package sleeper 1.0 0; package sleeper 1.1 1; package marathon-lb 9.9 9; package managed 1 0 | jq ".manager = {packageName: \"boss\"}"
		package broken 1 0 | jq --arg template "$(printf "{\"id\": {{service.name}}}" | base64 -w0)" ".marathon.v2AppMustacheTemplate = \$template"
		package sized 1 0 | jq --arg template "$(printf "{\"id\": \"sized\", \"cmd\": \"true\", \"cpus\": {{resource.cpus}}, \"env\": {\"A\": \"{{resource.assets.uris.a}}\"}}" | base64 -w0)" \
			".marathon.v2AppMustacheTemplate = \$template | .resource.assets.uris.a = \"one\"
			| .config = {type: \"object\", properties: {resource: {type: \"object\", properties: {cpus: {type: \"number\", default: 0.3}}}}}"; } | jq -s "{packages: .}" >"$WORK/www/repo.json"
	gzip -k "$WORK/www/repo.json"
	echo picture >"$WORK/www/icon.png"
	python3 tests/lib/repository.py 192.168.65.1 8098 "$WORK/www" >"$WORK/www.log" 2>&1 &
	echo $! >"$WORK/www.pid"
	eventually 20 curl -sfo "$WORK/body" http://192.168.65.1:8098/repo.json
	dcos package repo add mine http://192.168.65.1:8098/repo
	dcos package repo list | grep -x "mine: http://192.168.65.1:8098/repo"
	dcos package search sleeper | grep "^sleeper  *1.1 "
	not dcos package install --yes broken 2>"$WORK/err"
	says "the template of package [broken] version [1] does not produce a valid app with these options" "$WORK/err"
	dcos package describe --app --render sized | jq -e ".cpus == 0.3 and .env.A == \"one\""          # options and assets of one name
	cosmos 200 list-versions "{\"packageName\": \"marathon-lb\"}"
	json ".results | has(\"9.9\") and has(\"1.14.2\")"
	dcos package describe marathon-lb | jq -e ".version == \"1.14.2\""
	dcos package repo remove mine
	dcos package repo add --index=0 mine http://192.168.65.1:8098/repo
	dcos package describe marathon-lb | jq -e ".version == \"9.9\""
	dcos package repo list --json >"$WORK/repositories.json"
	dcos package repo remove Built-in
	dcos package repo list | grep -c . | grep -x 1
	dcos package repo import "$WORK/repositories.json" 2>"$WORK/err" | grep -x "Added repo .Built-in. (http://master.mesos/package/repository) at index 1"
	says "repo '"'mine'"' (http://192.168.65.1:8098/repo) was not added" "$WORK/err"
	cosmos 200 repository/list null                  # as the genuine command asks
	json ".repositories | length == 2"
	dcos package describe --package-version=1.14.2 marathon-lb | jq -e ".version == \"1.14.2\""
'

test_case 'a change of version that the package excludes is refused' '
	dcos package install --yes --app --app-id=/stepwise --package-version=1 stepwise
	change() { cosmos "$1" service/update "{\"appId\": \"/stepwise\", \"packageVersion\": \"$2\"}"; }
	change 400 3
	json ".data.validVersions == [\"2\"]"
	change 200 2
	change 200 3
	cosmos 200 service/describe "{\"appId\": \"/stepwise\"}"
	json ".upgradesTo + .downgradesTo == [\"2\"]"
	change 400 1
	json ".type == \"BadVersionUpdate\" and .data.updateVersion == \"1\" and .data.validVersions == [\"2\"]"
	dcos package uninstall --yes --wait stepwise
'

test_case 'a version with the same release is offered as an upgrade' '
	dcos package install --yes --app --app-id=/stub --package-version=a stub
	cosmos 200 service/describe "{\"appId\": \"/stub\"}"
	json ".upgradesTo == [\"b\"] and .downgradesTo == []"
	dcos package uninstall --yes --wait stub
'

test_case 'an installed package is upgraded, and rolled back' '
	dcos package install --yes --wait --package-version=1.0 sleeper
	cmd_is "sleep 7"
	cosmos 200 service/describe "{\"appId\": \"/sleeper\"}"
	json ".upgradesTo == [\"1.1\"] and .downgradesTo == []"
	dcos package list SLEEP 2>"$WORK/err" | grep "^sleeper  *1.0"
	says "/sleeper: version 1.1 is available: dcos package update --package-version=1.1 --app-id=/sleeper sleeper" "$WORK/err"
	notice() { dcos status --json | jq -e ".[] | select(.code == \"package-outdated\" and .object == \"/sleeper\")"; }
	eventually 10 notice
	notice | jq -e ".severity == \"notice\" and .cause == \"it runs sleeper 1.0, and version 1.1 is available\""
	$(notice | jq -r ".remedy | split(\"\`\")[1]") --wait | grep "from version \[1.0\] to \[1.1\]"
	eventually 10 not notice
	cmd_is "sleep 8"
	printf "\357\273\277%s\r\n" "{\"service\": {\"seconds\": 99}}" >"$WORK/options.json"
	dcos package update --options="$WORK/options.json" --wait sleeper
	cmd_is "sleep 99"
	dcos marathon app update --wait sleeper "labels={\"HAPROXY_GROUP\": \"external\"}"      # those of the package stay
	dcos package rollback --wait sleeper 2>"$WORK/err"
	says "labels.HAPROXY_GROUP=external is removed" "$WORK/err"
	cmd_is "sleep 8"
	dcos marathon app update sleeper cpus=500
	dcos package rollback --wait sleeper
	cmd_is "sleep 7"
	not dcos package rollback sleeper 2>"$WORK/err"
	says "App [/sleeper] has no update to undo" "$WORK/err"
'

test_case 'an update that was undone in Marathon is not brought back' '
	echo "{\"service\": {\"instances\": 1, \"cpus\": 500}}" >"$WORK/options.json"
	dcos package update --options="$WORK/options.json" sleeper                  # waits for ever
	dcos marathon deployment rollback "$(dcos marathon deployment list --json | jq -r ".[0].id")"
	undone() { cmd_is "sleep 7" && dcos marathon deployment list --json | jq -e "length == 0"; }
	eventually 20 undone
	not dcos package rollback sleeper
	dcos package update --package-version=1.1 --wait sleeper
'

test_case 'an update that changes nothing leaves the app alone' '
	changed_at() { dcos marathon app show sleeper | jq -r "\"\(.versionInfo.lastConfigChangeAt) \(.labels.DCOS_PACKAGE_SOURCE)\""; }
	before=$(changed_at)
	dcos package update --wait sleeper
	dcos package update --wait --package-version=1.1 sleeper
	[ "$(changed_at)" = "$before" ]
	echo "$before" | grep " http://192.168.65.1:8098/repo\$"
'

test_case 'what was changed in Marathon stays, unless the new options change it' '
	dcos marathon app show sleeper | jq "{instances: 1, env: {MAIL: \"on\"}, labels: (.labels + {HAPROXY_GROUP: \"external\"})}" >"$WORK/change.json"
	dcos marathon app update --wait sleeper <"$WORK/change.json"
	echo "{\"service\": {\"seconds\": 5000}}" >"$WORK/options.json"
	dcos package update --yes --wait --options="$WORK/options.json" sleeper 2>"$WORK/err"
	says "Warning: App [/sleeper] keeps the changes made outside the package: instances, labels.HAPROXY_GROUP, env.MAIL" "$WORK/err"
	dcos marathon app show sleeper | jq -e ".cmd == \"sleep 5000\" and .instances == 1 and .env.MAIL == \"on\" and .labels.HAPROXY_GROUP == \"external\""
	echo "{\"service\": {\"instances\": 2}}" >"$WORK/options.json"
	dcos package update --options="$WORK/options.json" sleeper 2>"$WORK/err"
	says "overwrites changes made outside the package to app [/sleeper]: instances" "$WORK/err"
	dcos marathon app show sleeper | jq -e ".instances == 2 and .labels.HAPROXY_GROUP == \"external\""
'

test_case 'a virtual name of another app is refused' '
	echo "{\"id\": \"/cache\", \"cpus\": 0.1, \"mem\": 32, \"cmd\": \"exec sleep 100000\", \"portDefinitions\": [{\"port\": 0, \"labels\": {\"VIP_0\": \"/cache:6379\"}}]}" |
		dcos marathon app add --wait
	echo "{\"service\": {\"vip\": \"cache\"}}" >"$WORK/options.json"
	refused() {                          # as soon as the new task has its name
		! dcos package install --yes --options="$WORK/options.json" redis 2>"$WORK/err" || { dcos package uninstall --yes --wait redis; return 1; }
		says "App [/cache] already uses the virtual name [cache:6379]" "$WORK/err"
	}
	eventually 20 refused
	dcos marathon app remove cache
'

test_case 'of packages installed at once, one gets the virtual name' '
	echo "{\"service\": {\"vip\": \"shared\"}}" >"$WORK/options.json"
	for i in 1 2 3; do
		dcos package install --yes --app-id="/at-once/$i" --options="$WORK/options.json" redis >"$WORK/out$i" 2>&1 &
		eval "install$i=\$!"
	done
	wait $install1 $install2 $install3 || true
	[ "$(dcos package list redis --json | jq length)" = 1 ]
	[ "$(cat "$WORK"/out[123] | grep -c "already uses the virtual name \[shared:6379\]")" = 2 ]
	dcos package uninstall --yes --wait redis
'

test_case 'a service of the SDK whose scheduler never registered is removed at once' '
	dcos package install --yes lost
	dcos package uninstall --yes --wait lost
	not dcos marathon app show lost
'

test_case 'a healthy scheduler is asked to uninstall its service, whatever its framework is called' '
	dcos package install --yes lost
	dcos marathon app update --force --wait lost "healthChecks=[{\"protocol\": \"COMMAND\", \"command\": {\"value\": \"true\"}, \"intervalSeconds\": 1, \"delaySeconds\": 0}]"
	dcos package uninstall --yes lost | grep "^The scheduler of /lost is releasing its resources"
	dcos marathon app remove --force lost
'

test_case 'a package with a manager is left to that, unless managerId is empty' '
	cosmos 400 install "{\"packageName\": \"managed\"}"
	json ".type == \"CustomPackageManagerNotFound\" and .data.managerId == \"boss\""
	jq -n --arg top "$PWD" "{id: \"boss\", cpus: 0.1, mem: 32, cmd: \"exec python3 \\(\$top)/tests/lib/package_manager.py \$PORT0\", portDefinitions: [{port: 0}],
		healthChecks: [{protocol: \"MESOS_TCP\", intervalSeconds: 1}], labels: {DCOS_SERVICE_NAME: \"boss\", DCOS_SERVICE_SCHEME: \"http\", DCOS_SERVICE_PORT_INDEX: \"0\"}}" |
		dcos marathon app add
	asked() { cosmos 200 install "{\"packageName\": \"managed\", \"options\": {\"a\": 1}}" 2; }
	eventually 30 asked
	json ".packageName == \"managed\" and .path == \"/package/install\" and .request == {packageName: \"managed\", packageVersion: \"1\", options: {a: 1}}"
	cosmos 400 install "{\"packageName\": \"managed\", \"options\": {\"refuse\": true}}"
	json ".type == \"CustomPackageManagerError\" and .data.statusCode == 422 and .data.responseContent == \"no\""
	dcos marathon app remove --force boss
	cosmos 200 install "{\"packageName\": \"managed\", \"appId\": \"direct\", \"managerId\": \"\"}" 2
	cosmos 200 service/describe "{\"appId\": \"direct\", \"managerId\": \"\"}"
	cosmos 200 uninstall "{\"packageName\": \"managed\", \"managerId\": \"\"}"
'

test_case 'the command that a package brings is installed, run and removed' '
	dcos package list sleeper --json | jq -e ".[0].command.name == \"sleeper\""
	dcos package list --cli | grep "^sleeper  *1.0  *---  *sleeper  *Sleeps"
	dcos config set sleeper.colour red
	status=0
	dcos sleeper nap --long "two words" >"$WORK/out" || status=$?
	[ "$status" = 7 ]
	says "4 words: sleeper nap --long two words, of $(dcos config show core.dcos_url), colour red" "$WORK/out"
	not dcos help sleeper nap >"$WORK/out"
	says "3 words: sleeper nap --help," "$WORK/out"
	dcos plugin list | grep -x "sleeper  *sleeper *"
	dcos package uninstall --cli sleeper
	not dcos sleeper 2>"$WORK/err"
	says "unknown command sleeper" "$WORK/err"
	not dcos package uninstall --cli sleeper
	dcos package install --cli --yes sleeper
	dcos sleeper >"$WORK/out" || true
	says "1 words: sleeper," "$WORK/out"
	echo damaged >>"$WORK/www/sleeper-command"
	not dcos package install --cli --yes sleeper 2>"$WORK/err"
	says "is damaged: its SHA-256 is" "$WORK/err"
	dcos package list | grep "^sleeper  *1.1  */sleeper  *sleeper  *Sleeps"
'

test_case 'the dcos of DC/OS gets its commands from the cluster' '
	cosmos 200 describe "{\"packageName\": \"dcos-core-cli\"}" 3
	curl -sSf -o "$WORK/core.zip" "$(jq -r ".package.resource.cli.binaries.linux.\"x86-64\".url" "$WORK/body")"
	mkdir "$WORK/core"
	python3 -m zipfile -e "$WORK/core.zip" "$WORK/core"
	grep -x "path = \"bin/dcos\"" "$WORK/core/plugin.toml"
	cmp "$WORK/core/bin/dcos" "$E2E_BIN"
'

test_case 'commands are added from a zip archive' '
	mkdir -p "$WORK/zip/programs"
	printf "[[commands]]\n  name = \"hello\"\n  path = \"programs/hello\"\n  description = \"Greets\"\n" >"$WORK/zip/plugin.toml"
	printf "#!/bin/sh\necho hello \$2\necho verify \$DCOS_SSL_VERIFY\n" >"$WORK/zip/programs/hello"
	python3 -m zipfile -c "$WORK/greeter.zip" "$WORK/zip/plugin.toml" "$WORK/zip/programs"
	dcos plugin add "$WORK/greeter.zip" | grep -x "New commands available: hello"
	dcos hello world | grep -x "hello world"
	dcos hello world | grep -x "verify false"
	dcos help | grep "^ *hello  *Greets"
	dcos __complete hel | grep "^hello"
	not dcos plugin add "$WORK/greeter.zip" 2>"$WORK/err"
	says "is already installed; --update replaces it" "$WORK/err"
	dcos plugin add --update "$WORK/greeter.zip"
	dcos plugin list --json | jq -e ".[0] | .name == \"greeter\" and .commands[0].description == \"Greets\""
	dcos plugin remove greeter
	not dcos plugin remove greeter
	python3 -c "import sys, zipfile; zipfile.ZipFile(sys.argv[1], \"w\").writestr(\"../out\", \"x\")" "$WORK/bad.zip"
	not dcos plugin add "$WORK/bad.zip" 2>"$WORK/err"
	says "has an entry with an unsafe path" "$WORK/err"
	not dcos plugin add /dev/null 2>"$WORK/err"
	says "is empty" "$WORK/err"
'

test_case 'uninstalled, a package takes its framework along' '
	jq -n "{type: \"SUBSCRIBE\", subscribe: {framework_info: {user: \"root\", name: \"sleeping\", failover_timeout: 3600}}}" >"$WORK/subscribe.json"
	curl -sSN -o "$WORK/stream" -H "Content-Type: application/json" --data-binary @"$WORK/subscribe.json" http://192.168.65.90:5050/api/v1/scheduler &
	scheduler=$!
	eventually 20 grep -q SUBSCRIBED "$WORK/stream"
	kill $scheduler
	known() { expect 200 GET /mesos/master/frameworks && json "[.frameworks[].name] | index(\"sleeping\")"; }
	known
	dcos package uninstall --yes sleeper
	not dcos sleeper
	unknown() { expect 200 GET /mesos/master/frameworks && json "[.frameworks[].name] | index(\"sleeping\") == null"; }
	eventually 20 unknown
'

test_case 'files that packages name are fetched by the master, others are not' '
	cosmos 200 describe "{\"packageName\": \"sleeper\"}" 3
	url=$(jq -r ".package.resource.images.\"icon-small\"" <"$WORK/body")
	expect 200 GET "$url"
	grep -x picture "$WORK/body"
	expect 403 GET "/package/resource?url=http%3A%2F%2F192.168.65.1%3A8098%2Frepo.json"
	json ".type == \"Forbidden\""
'

test_case 'a repository that has failed and is now silent holds up commands only briefly' '
	cp "$WORK/www/repo.json" "$WORK/www/second.json"
	dcos package repo add second http://192.168.65.1:8098/second.json
	rm "$WORK/www/second.json"
	dcos package search redis 2>"$WORK/err"
	says "repository '"'second'"' cannot be fetched" "$WORK/err"
	touch "$WORK/www/silent"
	asked() { { timeout 20 dcos package search redis || touch "$WORK/slow"; } && [ -s "$WORK/www/silent" ]; }
	eventually 40 asked
	[ ! -e "$WORK/slow" ]
	dcos package repo remove second
'

test_case 'a repository that went away serves its last content; without it the error names it' '
	kill "$(cat "$WORK/www.pid")"
	dcos package describe sleeper
	dcos package repo remove mine
	not dcos package describe sleeper
	dcos package repo list | grep -x "Built-in: http://master.mesos/package/repository"
'

test_case 'it asks before it installs' '
	echo no | dcos package install marathon-lb >"$WORK/out"
	says "Continue installing? [yes/no]" "$WORK/out"
	says "Exiting installation." "$WORK/out"
	not dcos package install marathon-lb </dev/null
	not dcos package list
	dcos package install dcos-enterprise-cli --cli --yes
'

test_case 'Marathon-LB is installed, runs on the public agent and is healthy' '
	dcos package install --yes --wait marathon-lb >"$WORK/out" 2>"$WORK/progress"
	says "scale /marathon-lb: 1 of 1 instance " "$WORK/progress"
	says "Installing Marathon app for package [marathon-lb] version [1.14.2]" "$WORK/out"
	says "Marathon-LB is being deployed" "$WORK/out"
	healthy() { dcos marathon app show marathon-lb | jq -e ".tasksRunning == 1 and .tasksHealthy == 1"; }
	healthy
	public=$(dcos-node status --json --state-dir "$WORK/state" | jq -r ".processes[] | select(.node == \"p1\" and .role == \"agent\") | .ip")
	dcos task >"$WORK/out"
	grep "^marathon-lb  *$public  *root  *R " "$WORK/out"
	expect 200 GET "http://$public:9090/_haproxy_health_check"
	dcos package list | grep "^marathon-lb  *1.14.2  */marathon-lb  *---  *Edge"
	dcos package list --json | jq -e ".[0].apps == [\"/marathon-lb\"]"
	cosmos 200 list "{\"packageName\": \"marathon-lb\"}"
	json ".packages[0].packageInformation.packageDefinition.version == \"1.14.2\""
'

test_case 'a second one is refused, one of another id is another' '
	not dcos package install --yes marathon-lb 2>"$WORK/err"
	says "Package is already installed. --app-id=/team/marathon-lb" "$WORK/err"
	dcos package install --yes --app-id=/second marathon-lb
	not dcos package uninstall --yes marathon-lb 2>"$WORK/err"
	says "Multiple apps named [marathon-lb] are installed: [/marathon-lb, /second]. Name one with --app-id" "$WORK/err"
	not dcos package update marathon-lb 2>"$WORK/err"
	says "is installed 2 times: [/marathon-lb, /second]. Name one with --app-id" "$WORK/err"
	for command in uninstall update; do
		not dcos package "$command" /second 2>"$WORK/err"
		says "and its app as --app-id=/second" "$WORK/err"
	done
	dcos package uninstall --yes --app-id=second marathon-lb
'

test_case 'an installed package is given other options' '
	cosmos 200 service/describe "{\"appId\": \"/marathon-lb\"}"
	json ".resolvedOptions.\"marathon-lb\".instances == 1 and .userProvidedOptions == {}"
	cosmos 200 service/update "{\"appId\": \"/marathon-lb\", \"options\": {\"marathon-lb\": {\"mem\": 300}}, \"replace\": false}"
	json ".resolvedOptions.\"marathon-lb\".mem == 300 and .marathonDeploymentId"
	changed() { dcos marathon app show marathon-lb | jq -e ".mem == 300 and .tasksHealthy == 1 and .deployments == []"; }
	eventually 40 changed
	dcos marathon app show marathon-lb | jq -e ".mem == 300"
	cosmos 400 service/update "{\"appId\": \"/marathon-lb\", \"options\": {\"marathon-lb\": {\"name\": \"x\"}}, \"replace\": false}"
	json ".type == \"AppIdChanged\""
'

test_case 'uninstalled, it is gone' '
	dcos package uninstall --yes marathon-lb >"$WORK/out"
	says "Uninstalled package [marathon-lb] version [1.14.2]" "$WORK/out"
	says "Marathon-LB is gone" "$WORK/out"
	gone() { dcos marathon app list --json | jq -e ". == []" && ! dcos task | grep marathon-lb; }
	eventually 30 gone
	not dcos package list
'
