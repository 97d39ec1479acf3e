<?xml version="1.0" encoding="UTF-8"?>
<testsuites tests="2" failures="0" errors="0">
 <testsuite name="ballast sweep" tests="2" failures="0" errors="0">
  <testcase classname="web.json" name="latency=1ms"/>
  <testcase classname="web.json" name="latency=5ms"/>
 </testsuite>
</testsuites>
