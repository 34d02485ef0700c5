#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# DC/OS' installer under its old name: sudo bash dcos_generate_config.sh [--web|--preflight|--deploy|--postflight|…]. Without a step it is
# --genconf. With DCOS_INSTALLER_DAEMONIZE=true the web installer goes on in the background, and writes to genconf/installer.log.
# In a release, `dcos-node` itself follows below the last line; in a checkout it stands beside this file.
set -eu
case $* in '' | -v | --verbose) set -- --genconf ;; esac
case " $* " in *' --web '*) [ -z "${PORT:-}" ] || set -- --port "$PORT" "$@" ;; esac
program=$(dirname "$0")/dcos-node
last=$(grep -anm1 '^#EOF#$' "$0" | cut -d: -f1)
if [ "$(tail -n +$((last + 1)) "$0" | head -c 4 | tail -c 3)" = ELF ]; then
	program=$(mktemp -t dcos-node.XXXXXX)
	trap 'rm -f "$program"' EXIT
	tail -n +$((last + 1)) "$0" >"$program"
	chmod 755 "$program"
	if [ ! -x "$program" ]; then         # /tmp is mounted with noexec
		moved=$(mktemp "$PWD/.dcos-node.XXXXXX")
		mv "$program" "$moved"
		program=$moved
	fi
fi
if [ "${DCOS_INSTALLER_DAEMONIZE:-}" != true ]; then
	"$program" install "$@"
	exit
fi
mkdir -p genconf
(umask 077 && : >genconf/installer.log)
setsid "$program" install "$@" </dev/null >genconf/installer.log 2>&1 &
until grep -q '^From another machine' genconf/installer.log; do
	kill -0 $! 2>/dev/null || { wait $! && status=0 || status=$?; cat genconf/installer.log; exit "$status"; }
	sleep 0.1
done
cat genconf/installer.log
echo "It runs in the background: \`kill $!\` ends it."
exit
#EOF#
