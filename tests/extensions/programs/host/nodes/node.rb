# Maelstrom's unique-ids. Each id holds the order of four threads, a random number and the time.
require "json"
require "timeout"

$stdout.sync = true
$stdin.each_line do |line|
  Thread.new(JSON.parse(line)) do |message|
    order = +""
    Timeout.timeout(5) { 4.times.map { |i| Thread.new { sleep 0.01; order << i.to_s } }.each(&:join) }
    body = { type: "#{message["body"]["type"]}_ok", in_reply_to: message["body"]["msg_id"],
             id: [order, rand.to_s, (Time.now.to_f * 1000).to_i] }
    $stdout.write("#{JSON.generate(src: message["dest"], dest: message["src"], body: body)}\n")
  end
end
