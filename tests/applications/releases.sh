# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# The stage `releases` of life.sh: ten ordinary releases from a script, which has no terminal and gives no --yes.
# The rule is "no false alarm": none is refused or rolled back, and `status` is clean afterwards.
ORDINARY_RELEASES='variable image config edited_config worker without_worker limit volume database_image recreated'

override() { type_in sh -c 'cat >compose.override.yaml' <<<"$1"; } # YAML
image_of_service() { echo "${IMAGES%% *}"; }
with_config() { override "{services: {$SERVICE: {environment: {FEATURE: on}, volumes: ['./site.conf:/etc/site.conf:ro']}, ${1:-}}}"; }

change_variable() { type_in sed -i 's,^TZ=.*,TZ=America/Lima,' .env; }

change_image() {
	publish_update "$(image_of_service)"
	type_in sed -i "s/image: $(image_of_service):1/image: $(image_of_service):2/" compose.yaml
}

change_config() {
	type_in sh -c 'echo first >site.conf'
	with_config
}

change_edited_config() { type_in sh -c 'echo second >site.conf'; }
change_worker() { with_config "worker: {image: '$(image_of_service):2', entrypoint: [sleep, infinity], init: true}"; }
change_without_worker() { with_config; }
change_limit() { override "{services: {$SERVICE: {mem_limit: 700m}}}"; } # which also deletes the variable and the file
change_volume() { override "{services: {$SERVICE: {volumes: ['exports:/exports']}}, volumes: {exports: }}"; }

change_database_image() {
	[ -n "${DATABASE:-}" ] || { type_in sed -i 's,^TZ=.*,TZ=Asia/Seoul,' .env; return; }
	local image=postgres
	[[ $IMAGES != *mariadb* ]] || image=mariadb
	publish_update $image
	type_in sed -i "s/image: $image:1/image: $image:2/" compose.yaml
}

change_recreated() { flags+=(--force-recreate); }

stage_releases() {
	local change flags before
	before=$(dcos compose releases --json | jq 'map(.number) | max')
	for change in $ORDINARY_RELEASES; do
		echo "== $change"
		flags=(--remove-orphans)
		"change_$change"
		dcos compose up -d "${flags[@]}"
		application_works "$change"
	done
	dcos compose releases --json | jq -e "map(select(.number > $before).state) == [range(10) | \"succeeded\"]"
	eventually 10 dcos status
}
