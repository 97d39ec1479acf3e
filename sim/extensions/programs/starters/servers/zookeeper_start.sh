#!/bin/sh
# Starts ZooKeeper. The script runs on the simulated node, at every start.

# A power loss may leave a new transaction log empty, and ZooKeeper would then refuse to start.
for log in /var/lib/zookeeper/version-2/log.*; do [ -s "$log" ] || rm -f "$log"; done

# A sweep starts hundreds of JVMs, and the first three options make each start cheaper.
exec java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UsePerfData \
  -Dorg.slf4j.simpleLogger.showThreadName=false -Dorg.slf4j.simpleLogger.showLogName=false \
  -cp /usr/share/java/zookeeper.jar:/usr/share/java/slf4j-simple.jar \
  org.apache.zookeeper.server.quorum.QuorumPeerMain zoo.cfg
