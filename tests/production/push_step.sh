# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# A colleague who has only git ships a repository that has only a Dockerfile.
. tests/lib/git.sh

use_mirrored_builder() {
	skopeo copy --quiet --dest-tls-verify=false --dest-compress-level 1 \
		"docker-archive:$E2E_TOP/build/deps/buildah/image.tar" "docker://$INTERNET:5000/library/buildah:1"
	dcos compose builds settings image=buildah:1
}

add_remote() { # PROJECT SERVER [FLAG...], as dist/docs/git.md says
	local address token
	address=$(dcos compose -p "$1" remote "${@:3}")
	token=$(dcos compose -p "$1" token create laptop)
	on "$2" cat /var/lib/dcos/identity/ca.pem >~/dcos-ca.pem
	git config "http.https://$(public_ip "$2").sslCAInfo" ~/dcos-ca.pem
	git remote add dcos "https://git:$token@$(public_ip "$2")/${address#*//*/}"
}

step_push() {
	git init -q -b main "$WORK/notes"
	cd "$WORK/notes" || return
	printf '%s\n' 'FROM python:3.13-slim' 'COPY page /' 'EXPOSE 8000' 'STOPSIGNAL SIGINT' \
		'CMD ["python3", "-m", "http.server"]' >Dockerfile
	use_mirrored_builder
	add_remote notes "$(others "$(leader)" | sed -n 1p)"
	dcos compose -p notes env set WORD=stored
	revise one
	push dcos main
	git rm -q page
	commit
	refused 'remote rejected' push dcos main
	# shellcheck disable=SC2016
	[ "$(dcos compose -p notes exec -T web sh -c 'echo $(cat /page) $PORT $WORD' </dev/null)" = 'one 8000 stored' ]
	dcos compose -p notes down --purge
	cd "$E2E_TOP" || return
	nothing_failed
	pager_is_silent
}
