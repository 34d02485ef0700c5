#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# So small a log is rewritten all the time, which replaces its files.
# valkey-check-aof 9.1 does not recognise the RDB preamble of its own server.
exec /programs/valkey/bin/valkey-server --dir /data --appendonly yes --appendfsync always --auto-aof-rewrite-min-size 1kb --aof-use-rdb-preamble no
