<?xml version="1.0" encoding="UTF-8"?>
<testsuites tests="24" failures="1" errors="2">
 <testsuite name="ballast sweep" tests="24" failures="1" errors="2">
  <testcase classname="forgetful.json" name="check agreement"/>
  <testcase classname="forgetful.json" name="check candidate_term_not_in_log"/>
  <testcase classname="forgetful.json" name="check commit_monotonic"/>
  <testcase classname="forgetful.json" name="check committed_truncated"/>
  <testcase classname="forgetful.json" name="check decided_by_quorum"/>
  <testcase classname="forgetful.json" name="check elected_by_quorum"/>
  <testcase classname="forgetful.json" name="check election_safety"/>
  <testcase classname="forgetful.json" name="check integrity"/>
  <testcase classname="forgetful.json" name="check leader_append_only"/>
  <testcase classname="forgetful.json" name="check leader_completeness"/>
  <testcase classname="forgetful.json" name="check leader_term_durable"/>
  <testcase classname="forgetful.json" name="check liveness">
   <error message="check liveness is judged in no run; seed 1: liveness: the run gave it nothing to judge">ballast run forgetful.json --seed 1 --profile default</error>
  </testcase>
  <testcase classname="forgetful.json" name="check log_matching"/>
  <testcase classname="forgetful.json" name="check mono_log"/>
  <testcase classname="forgetful.json" name="check never_commit_entry_prev_terms"/>
  <testcase classname="forgetful.json" name="check quorum_log"/>
  <testcase classname="forgetful.json" name="check state_machine_safety"/>
  <testcase classname="forgetful.json" name="check state_matches_facts">
   <failure message="check state_matches_facts is broken in 1 run; seed 1: n1 restarted with no vote in term 3 at 1.029 s, although it had stated a vote for n1 in term 3 at 0.621 s">ballast run forgetful.json --seed 1 --profile default</failure>
  </testcase>
  <testcase classname="forgetful.json" name="check term_monotonic"/>
  <testcase classname="forgetful.json" name="check validity"/>
  <testcase classname="forgetful.json" name="check vote_once_per_term"/>
  <testcase classname="forgetful.json" name="nodes work">
   <error message="nodes work is judged in no run; seed 1: no client operation succeeded">ballast run forgetful.json --seed 1 --profile default</error>
  </testcase>
  <testcase classname="forgetful.json" name="most runs remain"/>
  <testcase classname="sweep" name="deterministic"/>
 </testsuite>
</testsuites>
