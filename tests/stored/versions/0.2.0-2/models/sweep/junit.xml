<?xml version="1.0" encoding="UTF-8"?>
<testsuites tests="1" failures="1" errors="0">
 <testsuite name="ballast sweep" tests="1" failures="1" errors="0">
  <testcase classname="forgetful.json" name="forgetful">
   <failure message="1 runs: 0 held, 1 violated, 0 inconclusive">n1 restarted with no vote in term 2 at 0.010225 s, although it had stated a vote for n1 in term 2 at 0.000001 s&#10;ballast run forgetful.json --seed 1 --profile default</failure>
  </testcase>
 </testsuite>
</testsuites>
