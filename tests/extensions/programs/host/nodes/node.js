// Maelstrom's unique-ids. Each id holds the order of four jobs of the thread pool, a random number
// and the time.
const crypto = require("crypto");
const { promisify } = require("util");

require("readline").createInterface({ input: process.stdin }).on("line", async (line) => {
  const { src, dest, body } = JSON.parse(line);
  let order = "";
  await promisify(setTimeout)(10);
  await Promise.all([0, 1, 2, 3].map((i) => promisify(crypto.randomBytes)(8).then(() => {
    order += i;
  })));
  const id = [order, `${Math.random()} ${crypto.randomUUID()}`, Date.now()];
  console.log(JSON.stringify(
    { src: dest, dest: src, body: { type: `${body.type}_ok`, in_reply_to: body.msg_id, id } }));
});
