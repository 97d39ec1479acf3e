<?xml version="1.0" encoding="UTF-8"?>
<testsuites tests="15" failures="0" errors="0">
 <testsuite name="ballast sweep" tests="15" failures="0" errors="0">
  <testcase classname="web.json latency=1ms" name="check conservation"/>
  <testcase classname="web.json latency=1ms" name="check healthy_picks"/>
  <testcase classname="web.json latency=1ms" name="check weights_honoured"/>
  <testcase classname="web.json latency=1ms" name="answers are judged"/>
  <testcase classname="web.json latency=1ms" name="nodes work"/>
  <testcase classname="web.json latency=1ms" name="work succeeds"/>
  <testcase classname="web.json latency=1ms" name="most runs remain"/>
  <testcase classname="web.json latency=5ms" name="check conservation"/>
  <testcase classname="web.json latency=5ms" name="check healthy_picks"/>
  <testcase classname="web.json latency=5ms" name="check weights_honoured"/>
  <testcase classname="web.json latency=5ms" name="answers are judged"/>
  <testcase classname="web.json latency=5ms" name="nodes work"/>
  <testcase classname="web.json latency=5ms" name="work succeeds"/>
  <testcase classname="web.json latency=5ms" name="most runs remain"/>
  <testcase classname="sweep" name="deterministic"/>
 </testsuite>
</testsuites>
