# A sweep in @count@ shards, made by ballast sweep --emit. Start: make -j8 -f THIS.
SHELL := /bin/bash
BALLAST ?= @program_in_make@
export BALLAST
SHARDS := $(shell seq @count@)

.PHONY: merge $(SHARDS:%=shard-%)
# A shard may fail: the merge says what is missing and what was found.
merge: $(SHARDS:%=shard-%)
	"$$BALLAST" merge @parts@ --out @out@

$(SHARDS:%=shard-%): shard-%:
	-@consent@"$$BALLAST" sweep @arguments@ --jobs 1 --shard $*/@count@ --resume \
	  --out @parts@/$*-of-@count@
