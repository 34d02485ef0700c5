#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
exec redis-server --dir /data --appendonly yes --appendfsync always
