/* SPDX-License-Identifier: Apache-2.0 */
/* A shell script that runs a program as the superuser, in PostgreSQL's own container. */
#pragma once

/* The variables of Docker Hub's image name the superuser. Arguments: socket, port, program… */
#define POSTGRES_LOGIN                                                                             \
	"user=${POSTGRES_USER:-} password=${POSTGRES_PASSWORD:-}\n"                                \
	"[ ! -r \"${POSTGRES_USER_FILE:-}\" ] || read -r user <\"$POSTGRES_USER_FILE\"\n"          \
	"[ ! -r \"${POSTGRES_PASSWORD_FILE:-}\" ] || read -r password "                            \
	"<\"$POSTGRES_PASSWORD_FILE\"\n"                                                           \
	"user=${DCOS_POSTGRES_USER:-$user} password=${DCOS_POSTGRES_PASSWORD:-$password}\n"        \
	"unset PGHOSTADDR PGSERVICE PGOPTIONS PGDATABASE\n"                                        \
	"export PGHOST=\"$1\" PGPORT=\"$2\" PGUSER=\"${user:-postgres}\" "                         \
	"PGPASSWORD=\"$password\"\n"                                                               \
	"export PGAPPNAME=dcos PGCLIENTENCODING=UTF8\n"                                            \
	"shift 2\n"                                                                                \
	"exec \"$@\"\n"
