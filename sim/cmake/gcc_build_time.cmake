# Options that shorten GCC's work. None changes a result. See sim/decisions/0012-build-time.md.
if(NOT CMAKE_CXX_COMPILER_ID STREQUAL "GNU" OR CMAKE_CXX_COMPILER_VERSION VERSION_LESS 12)
  return()
endif()

# No target gains much from these passes of -O2.
set(useless ipa-cp ipa-icf ipa-modref ipa-ra ipa-sra partial-inlining
  crossjumping gcse lra-remat optimize-strlen rerun-cse-after-loop schedule-insns2)
# Only tight loops gain from these. A target with the property BALLAST_TIGHT_LOOPS keeps them.
# Add no interprocedural pass: GCC crashes if a file and its precompiled header disagree on one.
set(for_tight_loops
  code-hoisting thread-jumps tree-bit-ccp tree-dominator-opts tree-loop-optimize tree-pre tree-pta
  tree-reassoc tree-sink tree-slsr tree-vrp
  cse-follow-jumps dse expensive-optimizations forward-propagate move-loop-invariants ree)
# Code at -Og also does without these.
set(useless_when_cold cprop-registers ipa-reference lifetime-dse reorder-blocks
  shrink-wrap split-wide-types)
list(TRANSFORM useless_when_cold PREPEND -fno-)
list(TRANSFORM useless PREPEND -fno-)
list(TRANSFORM for_tight_loops PREPEND -fno-)

target_compile_options(ballast_flags INTERFACE ${useless} -ffold-simple-inlines
  "$<$<NOT:$<BOOL:$<TARGET_PROPERTY:BALLAST_TIGHT_LOOPS>>>:${for_tight_loops};-fira-region=one>"
  # Debug builds and clang++ keep these slow warnings.
  "$<$<CONFIG:Release>:-Wno-shadow;-Wno-misleading-indentation>"
  # Collecting garbage would save only a tenth of the memory.
  --param=ggc-min-heapsize=1000000)
