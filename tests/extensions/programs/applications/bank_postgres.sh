#!/bin/sh
# Starts PostgreSQL with four accounts. The starter `postgres` explains the precautions.
set -e
data=/var/lib/postgresql/data
for folder in /usr/lib/postgresql/*/bin; do PATH=$PATH:$folder; done
if [ ! -d $data ]; then
  rm -rf $data.new
  initdb --pgdata $data.new --username postgres --auth trust --no-locale --wal-segsize 1 --no-sync
  postgres --single -D $data.new -c fsync=off -c wal_recycle=off postgres >/dev/null <<SQL
CREATE TABLE accounts AS SELECT generate_series(0, 3) AS id, 100 AS balance
UPDATE pg_database SET datistemplate = false
DROP DATABASE template0
DROP DATABASE template1
SQL
  sync
  mv $data.new $data
  sync
fi
rm -f $data/postmaster.pid
exec postgres -D $data -c config_file=postgresql.conf
