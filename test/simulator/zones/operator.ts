import type { Meridian } from "@meridian/client";
import { restoreBackup } from "@meridian/migrate/restore";
import type { ClientProcess } from "../platform/client-process.ts";
import type { Change, Table, Intent } from "./history.ts";
import { tableWith } from "./policy.ts";
import { endingOf, type Recorder } from "./recorder.ts";

/** The node that holds the table. */
export const zonesPath = "/meridian/zones";

const options = { deadlineMs: 15_000 };
const foreverMs = 1e9;

/** Asks for a change after `delayMs`, in a process of its own that may die meanwhile. */
export async function operate(
  recorder: Recorder,
  { client, runtime, name }: ClientProcess,
  intent: Intent,
  delayMs: number,
): Promise<Change> {
  const { draw, counter, history, stage } = recorder;
  await runtime.pause(delayMs);
  recorder.tell(`${name} asks for ${JSON.stringify(intent)}`);
  const asked = ask(client, intent, history.rounds[0]?.before ?? []);
  const endings = [asked.then(() => ({ outcome: "ok" }), endingOf)];
  if (draw([false, false, false, true])) {
    const death = { outcome: "UNKNOWN", message: "the caller dies", hasDied: true };
    endings.push(runtime.pause(draw([4, 8, 15, 30, 60, 120, 300])).then(() => death));
  }
  const change: Change = { ...intent, ...(await Promise.race(endings)) };
  recorder.tell(`${name}: ${intent.way} ${intent.prefix}: ${change.message ?? "ok"}`);
  if (change.hasDied === true) {
    counter.count("callers that die");
    runtime.stop(foreverMs);
    stage.scene.isolate(name);
  } else {
    counter.count(change.outcome === "ok" ? `change: ${intent.way}` : "changes refused");
    void client.close();
  }
  return change;
}

async function ask(client: Meridian, intent: Intent, first: Table): Promise<unknown> {
  const { prefix } = intent;
  switch (intent.way) {
    case "put":
      return await client.zones.put(prefix, intent.settings, options);
    case "remove":
      return await client.zones.remove(prefix, options);
    case "move":
      return await client.zones.move(prefix, intent.to, options);
    case "takeover":
      return await client.zones.moveLost(prefix, undefined, options);
    case "write": {
      const { text, stat } = await client.get(zonesPath, { ...options, consistency: "strict" });
      const table = JSON.stringify(tableWith(JSON.parse(text) as Table, prefix, intent.entry));
      return await client.set(zonesPath, table, { ...options, version: stat.version });
    }
    case "restore": {
      const table = {
        path: zonesPath,
        data: Buffer.from(JSON.stringify(first)).toString("base64"),
      };
      return await restoreBackup(client, { nodes: [table], table }, () => {}, 1);
    }
  }
}
