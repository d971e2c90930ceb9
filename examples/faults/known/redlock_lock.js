// A client of the library Redlock for the workload `lock`: redlock_lock.js LEASE-MS HOST:PORT,HOST:PORT,...
//
// It checks its lease in each `hold`, so neither a pause nor a late answer makes it claim a lock that has expired.

"use strict";

const { once } = require("node:events");
const readline = require("node:readline");
const redis = require("redis");
const Redlock = require("redlock");

/** Returns a connection to a server, once it is ready. An error of the connection ends the process. */
async function connect(address) {
  const [host, port] = address.split(":");
  const connection = redis.createClient({ host, port: Number(port) });
  await once(connection, "ready");
  return connection;
}

/** Answers the requests on the standard input. */
async function serve(lease, addresses) {
  const redlock = new Redlock(await Promise.all(addresses.split(",").map(connect)), { retryCount: 0 });
  let lock = null;
  for await (const line of readline.createInterface({ input: process.stdin })) {
    const { f } = JSON.parse(line);
    let answer = { type: "ok" };
    try {
      if (f === "acquire") {
        lock = await redlock.lock("lock", Number(lease));
      } else if (f === "release") {
        await lock.unlock();
      } else if (Date.now() >= lock.expiration) {
        answer = { type: "fail", error: "the lease has ended" };
      }
    } catch (error) {
      answer = { type: error instanceof Redlock.LockError ? "fail" : "info", error: error.message };
    }
    console.log(JSON.stringify(answer));
  }
}

serve(...process.argv.slice(2));
