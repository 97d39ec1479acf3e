#!/bin/sh
# postgres_start.sh NODE PRIMARY: starts PostgreSQL, and first makes its data directory if there is
# none. The script runs on the simulated node, at every start.
set -e
node=$1 primary=$2 data=/var/lib/postgresql/data
# Debian keeps the server's programs out of PATH.
if ! command -v initdb >/dev/null; then
  for folder in /usr/lib/postgresql/*/bin; do PATH=$folder:$PATH; done
fi

# A crash may come at any moment, so the directory gets its name only when all of it is on the disk.
if [ ! -d $data ]; then
  rm -rf $data.new
  if [ "$node" = "$primary" ]; then
    initdb --pgdata $data.new --username postgres --auth trust --no-locale --wal-segsize 1 \
      --no-sync --no-instructions
    # Ballast restores the whole disk at each start, and the templates would be two thirds of it.
    postgres --single -D $data.new -c fsync=off -c wal_recycle=off -c exit_on_error=on \
      postgres >/dev/null <<SQL
CREATE TABLE registers (key bigint PRIMARY KEY, value text)
UPDATE pg_database SET datistemplate = false
DROP DATABASE template0
DROP DATABASE template1
SQL
  else
    source="host=$primary user=postgres connect_timeout=2 keepalives_idle=2 keepalives_interval=1"
    until pg_basebackup --pgdata $data.new --checkpoint fast --write-recovery-conf --no-sync \
      --dbname "$source"; do
      sleep 1
    done
  fi
  sync
  mv $data.new $data
  sync
fi
# A power loss may leave the lock file empty, and PostgreSQL would then refuse to start.
[ -s $data/postmaster.pid ] || rm -f $data/postmaster.pid
exec postgres -D $data -c config_file=postgresql.conf
