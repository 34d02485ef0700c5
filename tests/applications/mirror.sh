# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# The applications' images in the mirror of Docker Hub.

# Other tests share the image of PostgreSQL, so it gets its makers' VOLUME and variables only here.
makers_settings() { # IMAGE: prints a filter for publish_with
	[ "$1" = postgres ] || { echo .; return; }
	echo ".config.Volumes = {\"/var/lib/postgresql/data\": {}} |
		.config.Env += [\"PG_MAJOR=$(basename /usr/lib/postgresql/*)\", \"PGDATA=/var/lib/postgresql/data\"]"
}

publish() { # IMAGE: as its tag 1
	if [ "$1" = postgres ]; then
		publish_with postgres 1 "$(makers_settings postgres)"
	else
		skopeo copy --quiet --dest-tls-verify=false "oci:build/deps/servers/$1:1" "docker://$INTERNET:5000/library/$1:1"
	fi
}

publish_update() { publish_with "$1" 2 "$(makers_settings "$1")"' | .config.Env += ["UPDATED=yes"]'; } # IMAGE: its tag 2 has the same layers

publish_with() { # IMAGE TAG FILTER: jq applies the filter to the image's settings
	local dir=$WORK/update digest
	skopeo copy --quiet "oci:build/deps/servers/$1:1" "dir:$dir"
	skopeo inspect --raw --config "dir:$dir" | jq "$3" >"$dir/config"
	digest=$(sha256sum "$dir/config" | cut -d' ' -f1)
	jq ".config += {digest: \"sha256:$digest\", size: $(wc -c <"$dir/config")}" "$dir/manifest.json" >"$dir/manifest"
	mv "$dir/config" "$dir/$digest"
	mv "$dir/manifest" "$dir/manifest.json"
	skopeo copy --quiet --dest-tls-verify=false "dir:$dir" "docker://$INTERNET:5000/library/$1:$2"
	rm -r "$dir"
}
