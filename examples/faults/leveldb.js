// A set in LevelDB, which answers requests on its standard input: leveldb.js DIRECTORY SYNC

const readline = require("node:readline");
const { ClassicLevel } = require("classic-level");

async function serve(directory, sync) {
  // A small buffer lets crashes meet new logs and compactions.
  const database = new ClassicLevel(directory, { writeBufferSize: 65536 });
  await database.open();
  for await (const line of readline.createInterface({ input: process.stdin })) {
    const { f, value } = JSON.parse(line);
    const answer = { type: "ok" };
    if (f === "add") {
      await database.put(String(value), "x".repeat(1000), { sync });
    } else {
      answer.value = (await database.keys().all()).map(Number);
    }
    console.log(JSON.stringify(answer));
  }
}

serve(process.argv[2], process.argv[3] === "true");
