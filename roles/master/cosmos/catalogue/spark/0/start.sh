#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Starts the master under its short name, which stays the same over restarts.
# Neither the REST server nor the page asks for the password, so they must change nothing.
set -eu
export SPARK_DAEMON_MEMORY=$((MEMORY_MB / 2))m
export SPARK_MASTER_OPTS="-Dspark.authenticate=true -Dspark.master.rest.enabled=false -Dspark.ui.killEnabled=false \
	-Dspark.deploy.recoveryMode=FILESYSTEM -Dspark.deploy.recoveryDirectory=/data/recovery"
exec "$SPARK_HOME/bin/spark-class" org.apache.spark.deploy.master.Master --host "${MARATHON_APP_ID##*/}"
