#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# An app for the JVM, which chooses the size of its heap by itself. The jars are the machine's.
exec /usr/lib/jvm/java-17-openjdk-amd64/bin/java -Dzookeeper.admin.enableServer=false '-Dzookeeper.4lw.commands.whitelist=*' \
	-cp /usr/share/java/zookeeper.jar:/usr/share/java/slf4j-simple.jar \
	org.apache.zookeeper.server.ZooKeeperServerMain "$PORT0" /data
