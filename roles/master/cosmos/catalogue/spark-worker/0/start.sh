#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Starts a worker. Jobs get half of its memory as heap; Java and Python need the rest.
set -eu
login=${MASTER_URL%@*}
password=${login##*:}
printf -v _SPARK_AUTH_SECRET %b "${password//%/\\x}"
export _SPARK_AUTH_SECRET SPARK_DAEMON_MEMORY=256m
export SPARK_WORKER_OPTS="-Dspark.authenticate=true -Dspark.worker.cleanup.enabled=true -Dspark.executor.logs.rolling.strategy=size \
	-Dspark.executor.logs.rolling.maxSize=10485760 -Dspark.executor.logs.rolling.maxRetainedFiles=3"
exec "$SPARK_HOME/bin/spark-class" org.apache.spark.deploy.worker.Worker \
	--memory $((MEMORY_MB / 2))m --work-dir /opt/spark/work-dir "spark://$MASTER_NAME:7077"
