# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh
exec pg_dumpall -U "$POSTGRES_USER"
