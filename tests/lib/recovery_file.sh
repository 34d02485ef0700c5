# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2016
# Looks into a local restic repository, with the recovery file $WORK/recovery.
repository=$WORK/off-site

with_the_file() { sh -ac '. "$0"; restic --no-cache --no-lock "$@"' "$WORK/recovery" "$@"; }

# Prints the pack and the offset of a piece from the middle of a file of a backup, by default the newest.
# For a stored copy, that file is its largest.
place_of() { # PATTERN [BACKUP]
	local tree node blob index
	tree=$(with_the_file snapshots --json --tag complete | jq -r --arg id "${2:-}" 'map(select(.paths[0] | endswith($id))) | last.tree')
	tree=$(with_the_file cat blob "$tree" | jq -r '.nodes[0].subtree')
	node=$(with_the_file cat blob "$tree" | jq --arg name "$1" '.nodes[] | select(.name | test($name))')
	if tree=$(jq -er .subtree <<<"$node"); then node=$(with_the_file cat blob "$tree" | jq '.nodes | max_by(.size)'); fi
	blob=$(jq -r '.content | .[length / 2 | floor]' <<<"$node")
	for index in "$repository"/index/*; do with_the_file cat index "${index##*/}"; done |
		jq -rs --arg blob "$blob" 'first(.[].packs[] | .id as $pack | .blobs[] | select(.id == $blob) | "\($pack) \(.offset)")'
}
pack_of() { find "$repository/data" -name "$(place_of "$@" | cut -d' ' -f1)"; }
offset_of() { place_of "$@" | cut -d' ' -f2; }
