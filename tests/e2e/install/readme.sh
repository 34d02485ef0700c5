#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# README's first block is pasted unchanged into a fresh shell, and its example then runs what the first has installed.
# Overlays take all writes to the source tree and /usr/local. The libraries stay built: there is no network to fetch them.
needs_static=1
. tests/lib/e2e.sh

block() { awk -v wanted="$1" '/^```/ { fences++; next } fences == 2 * wanted - 1' README.md; }
overlay() {                                  # DIRECTORY NAME [AT]: what is written goes to /run/NAME/up
	mkdir -p "/run/$2/up" "/run/$2/work"
	mount -t overlay -o "lowerdir=$1,upperdir=/run/$2/up,workdir=/run/$2/work" overlay "${3:-$1}"
}
fresh() { env -i HOME="$HOME" TERM=xterm PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin "$@"; }
paste_block() {                              # NUMBER TEXT SECONDS
	block "$1" >"$WORK/block"
	fresh python3 tests/lib/paste.py "$WORK/block" "$2" "$3"
}

mkdir /run/source
overlay "$PWD" tree /run/source && overlay /usr/local local && cd /run/source || exit 1

test_case 'the first block builds and installs' '
	rm -f dist/dcos-node build/musl/dcos-node build/musl/obj/main.o /usr/local/bin/dcos /usr/local/bin/dcos-node
	paste_block 1 "[0 2] " 480
	cmp dist/dcos-node /usr/local/bin/dcos-node
	fresh dcos --version
	[ -s /usr/local/share/man/man1/dcos.1 ]
'

as_nobody() { fresh setpriv --reuid=nobody --regid=nogroup --clear-groups env -C /run/nobody HOME=/run/nobody "$@"; }
test_case 'the example for an ordinary user runs a service with it' '
	install -d -o nobody /run/nobody
	block 4 | as_nobody bash -e | grep "all is well"
	as_nobody dcos-node down
'

test_case 'it does so for root too' 'paste_block 4 "all is well" 90'
e2e_cluster=default
stop_cluster() { fresh dcos-node down; }

test_case 'the links of an install below DESTDIR do not lead into that directory' '
	fresh make -s install DESTDIR=/run/staged PREFIX=/usr
	mv /run/staged /run/shipped
	/run/shipped/usr/bin/dcos --version
	[ -z "$(find /run/shipped -xtype l)" ]
'
