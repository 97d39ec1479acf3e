#!/bin/sh
# Builds the Go program in the current folder as ./node, with two aids for finding mistakes:
#   - the race detector, so that a data race is a violation;
#   - an overlay of package sync, so that the seed may switch goroutines before each lock.
# The script fits any Go program. Arguments go to `go build`, as in:
#   sh build.sh -race=false -o server ./cmd/server
set -eu

overlay=$(mktemp -d)
trap 'rm -rf "$overlay"' EXIT

# Go refuses an overlay for a toolchain that it has downloaded itself, unless a link leads there.
case $(go env GOROOT) in "$(go env GOMODCACHE)"/*)
  ln -s "$(go env GOROOT)" "$overlay/go"
  export GOROOT="$overlay/go" PATH="$overlay/go/bin:$PATH"
esac
sync=$(go env GOROOT)/src/sync

cannot_patch() {
  echo "build.sh: cannot make $(go env GOVERSION) yield at locks: $1." >&2
  echo "A plain build also runs under Ballast: go build -race -o node" >&2
  exit 1
}

# Copies a file of package sync, and lets one method begin with a yield. No line changes its number.
patch_method() {
  sed "s/^func ([a-z]* \*$2) $3() {\$/& maybeYield()/" "$sync/$1" >"$overlay/$1" || true
  grep -q maybeYield "$overlay/$1" || cannot_patch "$sync/$1 has no method $2.$3"
}
patch_method mutex.go Mutex Lock # RWMutex.Lock calls this method too
patch_method rwmutex.go RWMutex RLock

# The runtime's generator follows Ballast's seed. Neither the generator nor Gosched synchronizes
# goroutines, so the race detector loses nothing.
random=$(sed -nE 's/^func (fastrandn|runtime_randn)\(n uint32\) uint32$/\1/p' "$sync/pool.go")
[ -n "$random" ] || cannot_patch "$sync/pool.go declares no random generator"
cat >"$overlay/yield.go" <<END
package sync

import "runtime"

func maybeYield() {
    for $random(4) == 0 {
        runtime.Gosched()
    }
}
END
cat >"$overlay/overlay.json" <<END
{"Replace": {"$sync/mutex.go": "$overlay/mutex.go",
             "$sync/rwmutex.go": "$overlay/rwmutex.go",
             "$sync/yield.go": "$overlay/yield.go"}}
END

compiler=$(go env CC)
if [ "${CGO_ENABLED:-1}" = 1 ] && command -v "${compiler%% *}" >/dev/null; then
  export CGO_ENABLED=1
  set -- -race "$@"
else
  echo "build.sh: data races will go unnoticed: the race detector needs cgo and a C compiler" \
    "(CC is $compiler)" >&2
  export CGO_ENABLED=0
fi
# The program's bytes depend on neither its folder nor its commit, so results replay elsewhere.
go build -overlay "$overlay/overlay.json" -trimpath -buildvcs=false -o node "$@"
