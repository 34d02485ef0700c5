#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# image.sh PACKAGE DIR: writes DIR/images/PACKAGE.tar, a stand-in for the package's image, from the programs that
# dist/make/catalogue.mk has put into DIR. Paths, user and command are those of the makers' Dockerfile.
set -euo pipefail
. tests/lib/package_images.sh
package=$1 from=$2
WORK=$(mktemp -d "$from/work.XXXXXX")
trap 'rm -rf "$WORK"' EXIT
export PATH=$PWD/dist:$PATH MESOS_DOCKER_STORE_DIR=$WORK/store
tree=$WORK/tree reference=client:1
[ "$package" = client ] ||
	reference=$(jq -r .assets.container.docker.image "roles/master/cosmos/catalogue/$package"/*/resource.json | tail -1)

write() { install -D /dev/stdin "$tree/$1"; }
build() { dcos-node image build -t "$reference" --keep-owners -e PATH=/usr/sbin:/usr/bin "$@" "$tree"; }

debian() { # DIRECTORY
	local name
	cp -al "$from/$1" "$tree"
	for name in bin lib lib64; do ln -sfT "usr/$name" "$tree/$name"; done
	chroot "$tree" /bin/busybox --install -s /usr/bin
	rm -f "$tree"/etc/{resolv.conf,hostname} "$tree"/usr/share/java/*.jar
	install -d -m 1777 "$tree/tmp"
	mkdir -p "$tree/root"
	printf '%s\n' root:x:0:0::/root:/bin/sh spark:x:185:185::/nonexistent:/bin/sh buildbot:x:1000:1000::/buildbot:/bin/sh | write etc/passwd
	[ ! -e "$tree/usr/bin/python3" ] || chroot "$tree" /usr/bin/python3 -m compileall -qq -x '/tests?/' /usr/lib
}

buildbot_tree() { # PYTHON, which sets `program`
	debian buildbot
	cat "$tree"/usr/share/ca-certificates/mozilla/* | write etc/ssl/certs/ca-certificates.crt
	mkdir -p "$tree/buildbot_venv/bin"
	ln -s /usr/bin/twistd3 "$tree/buildbot_venv/bin/twistd"
	write buildbot/buildbot.tac <<-END
		import os, sys
		from twisted.application.service import Application
		from twisted.python import log
		$1
		application = Application('buildmaster')
		application.setComponent(log.ILogObserver, log.FileLogObserver(sys.stdout).emit)
		program.setServiceParent(application)
	END
}

case $package in
buildbot)
	buildbot_tree 'from buildbot.master import BuildMaster; program = BuildMaster("/buildbot", "master.cfg")'
	# Debian leaves out the pages, and without a plugin for them Buildbot serves no API.
	pages=usr/lib/python3/dist-packages/pages
	write $pages/__init__.py <<<'from buildbot.www.plugin import Application; plugin = Application("pages", "")'
	write $pages/VERSION <<<1
	write $pages/static/index.html </dev/null
	write $pages-1.dist-info/METADATA <<<$'Name: pages\nVersion: 1'
	write $pages-1.dist-info/entry_points.txt <<<$'[buildbot.www]\nbase = pages:plugin'
	# Debian also leaves out a class of the tests, which Buildbot imports when it stores a log.
	write "${pages%/*}/buildbot/test/fake/reactor.py" <<<'class NonThreadPool: pass'
	build -w /buildbot --cmd '["dumb-init", "sh", "-c", "buildbot upgrade-master /buildbot && exec twistd3 -ny buildbot.tac"]'
	;;
buildbot-worker)
	buildbot_tree 'from buildbot_worker.bot import Worker; take = os.environ.pop
program = Worker(take("BUILDMASTER"), 9989, take("WORKERNAME"), take("WORKERPASS"), "/buildbot", 600, maxRetries=10)'
	chown 1000 "$tree/buildbot"
	build -w /buildbot -u buildbot
	;;
client)
	debian client
	cp -al "$from/npm/node_modules" "$tree"
	ln -s /node_modules/npm/bin/npm-cli.js "$tree/usr/bin/npm"
	build -w /root --cmd '["sleep", "infinity"]'
	;;
gitea | prometheus)
	programs_fetch "$package"
	package_image "$package" "$reference"
	;;
nats)
	debian nats
	build --entrypoint '["env"]'
	;;
spark)
	debian java
	mkdir -p "$tree/opt/spark"
	cp -al "$from"/pyspark/{bin,jars,python} "$tree/opt/spark"
	install -d -o 185 "$tree/opt/spark/work-dir"
	build -w /opt/spark/work-dir -u spark -e SPARK_HOME=/opt/spark -e JAVA_HOME=/usr/lib/jvm/java-21-openjdk-amd64 --entrypoint '["env"]'
	;;
victorialogs)
	write victoria-logs-prod <"$from/victoria-logs"
	build --entrypoint '["/victoria-logs-prod"]'
	;;
esac
mkdir -p "$from/images"
dcos-node image save -o "$WORK/image.tar" "$reference"
mv "$WORK/image.tar" "$from/images/$package.tar"
