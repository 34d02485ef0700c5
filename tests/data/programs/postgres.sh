#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
PATH=$PATH:/usr/lib/postgresql/15/bin
[ -s /data/PG_VERSION ] || initdb -D /data -A trust -U postgres || exit
exec postgres -D /data -k /tmp
