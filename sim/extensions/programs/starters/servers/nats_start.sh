#!/bin/sh
# Starts NATS. The script runs on the simulated node, at every start.

# Since version 2.10, JetStream can sync each write before it acknowledges it.
case $(nats-server --version) in
  *v2.[0-9].*) sync='' ;;
  *) sync=', sync_interval: always' ;;
esac
echo "jetstream { store_dir: /var/lib/nats$sync }" >jetstream.conf

# NATS does not log that it begins a new block, so a coverage goal looks at this list.
for block in /var/lib/nats/jetstream/*/streams/*/msgs/*.blk; do
  [ ! -e "$block" ] || echo "$block"
done
exec nats-server -c nats.conf
