#!/bin/sh
# Builds the Raft in raft/ as ./node. Arguments go to `go build`, as in: sh build.sh -race=false
# The build works on a copy, so your files stay as they are.
set -eu
cd "$(dirname "$0")"
kit=$PWD

if ! grep -qs '^func Make(' raft/*.go; then
  echo "build.sh: raft/ has no Raft yet. Copy your files there, then build again:" >&2
  echo "  cp LAB/src/raft*/*.go '$kit/raft/'" >&2
  exit 1
fi

copy=$(mktemp -d)
trap 'rm -rf "$copy"' EXIT
cp -R go.mod ./*.go ballast labgob labrpc raftapi tester1 "$copy"
mkdir "$copy/raft"
# These declarations mark the lab's persister.go, config.go, server.go, test.go and proxy.go.
labs_own='^type (Persister|config|rfsrv|Test|TesterProxy) struct'
for file in raft/*.go; do
  case $file in
    *_test.go) continue ;;
    raft/persister.go | raft/config.go | raft/server.go | raft/test.go | raft/proxy.go)
      if grep -Eq "$labs_own" "$file"; then
        echo "build.sh: leaving out $file, which the kit replaces" >&2
        continue
      fi
      ;;
  esac
  # Until 2022, the lab's module had another name.
  sed -E 's#"[^" ]+/(labgob|labrpc|raftapi|tester1)"#"6.5840/\1"#' "$file" >"$copy/$file"
done

cd "$copy"
# Your code may use everything that the installed Go offers.
go mod edit -go="$(go env GOVERSION | sed -E 's/^[^0-9]*([0-9]+\.[0-9]+).*/\1/')"
sh "$kit/go-build.sh" -o "$kit/node" "$@"
