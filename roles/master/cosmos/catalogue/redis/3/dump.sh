# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh
set -e
copy=$(mktemp)
trap 'rm -f "$copy"' EXIT
redis-cli --rdb "$copy" >&2
cat "$copy"
