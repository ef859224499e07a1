import { once } from "node:events";
import { type ClientHttp2Session, connect } from "node:http2";

import type { Done, Send } from "../load/closed-loop.ts";
import { drive } from "../load/drive.ts";
import { servePlans } from "../load/serve.ts";
import type { Workload } from "../workload.ts";
import { recordBytes } from "./quorum-log.ts";

/** The task that the floor's loader runs. */
export interface FloorPlan {
  /** host:port of the leader. */
  readonly address: string;
  readonly workload: Workload;
}

const record = Buffer.alloc(recordBytes, "x");

servePlans(async ({ address, workload }: FloorPlan, marks) => {
  const sessions = Array.from({ length: workload.connections }, () => connect(`http://${address}`));
  const result = await drive(await Promise.all(sessions.map(senderOf)), workload, marks);
  for (const session of sessions) session.destroy();
  return result;
});

/** Opens one stream for all writes of a connection, as the SDK does. */
async function senderOf(session: ClientHttp2Session): Promise<Send> {
  const stream = session.request({ ":method": "POST" });
  const waiting: Done[] = [];
  stream.on("data", (chunk: Buffer) => {
    for (const done of waiting.splice(0, chunk.length)) done(undefined);
  });
  await once(stream, "response");
  return (_n, _sinceMs, done) => {
    waiting.push(done);
    stream.write(record);
  };
}
