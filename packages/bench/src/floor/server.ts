/** A server of the floor. Its arguments are its file, its port, and the ports of its followers. */
import { fdatasync, openSync, writeSync } from "node:fs";
import { connect, createServer, type ServerHttp2Stream } from "node:http2";

import { QuorumLog } from "./quorum-log.ts";

const [path = "", port, ...followerPorts] = process.argv.slice(2);
const file = openSync(path, "a");
const followers = followerPorts.map((each) =>
  connect(`http://127.0.0.1:${each}`).request({ ":method": "POST" }),
);
const log = new QuorumLog(followers, (bytes, done) => {
  writeSync(file, bytes);
  fdatasync(file, (error) => {
    if (error !== null) throw error;
    done();
  });
});
for (const [index, follower] of followers.entries()) {
  follower.on("data", (chunk: Buffer) => log.onDurable(index, chunk.length));
}

createServer()
  .on("stream", (stream: ServerHttp2Stream) => {
    stream.respond({ ":status": 200 });
    // A loader may reset its connections at the end of a turn.
    stream.on("data", log.accept(stream)).on("error", () => {});
  })
  .listen(Number(port), "127.0.0.1", () => process.stdout.write("listening\n"));
