#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# As in Docker Hub's image `ghost`, the volume gets the directories that it lacks, and Ghost runs as `node`.
set -eu
content=/var/lib/ghost/content
[ "$1 $(id -u)" = 'node 0' ] || exec "$@"
mkdir -p $content/themes
for source in /opt/ghost/content/*/; do mkdir -p "$content/$(basename "$source")"; done
for theme in /opt/ghost/content/themes/*/; do ln -sfn "$theme" "$content/themes/$(basename "$theme")"; done
find $content ! -user node -exec chown -h node {} +
exec chroot --userspec=node:node --skip-chdir / "$@"
