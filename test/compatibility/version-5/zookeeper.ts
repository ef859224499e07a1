/** The znodes, ACLs and sessions that ZooKeeper's clients keep in stores. */
import { deepStrictEqual } from "node:assert";

import { openSession } from "../../system/stores/zookeeper-client.ts";
import { until } from "../../system/support/condition.ts";
import { tryAccessLists, writeAccessLists } from "../version-2/doors.ts";
import type { Store } from "./small-platform.ts";

/** What a client needs to resume its session, as JSON. */
export interface Session {
  readonly id: string;
  readonly password: string;
  readonly zxid: string;
}

const timeoutMs = 3_600_000;
const anyone = [[31, "world", "anyone"]];
const modes = { persistent: 0, ephemeral: 1, sequential: 2 };

/** Writes znodes of each mode and with each kind of ACL. The returned session stays open. */
export async function writeZnodes(store: Store): Promise<Session> {
  using client = await connect(store);
  await writeAccessLists({ addressOf: () => store.address });
  const created = [
    await client.ask("create", "/jobs", store.name, anyone, modes.persistent),
    await client.ask("create", "/jobs/job-", "first", anyone, modes.sequential),
    await client.ask("create", "/owner", "present", anyone, modes.ephemeral),
    // A length of -1 stands for null, which differs from empty data.
    await client.ask("create", "/null", -1, anyone, modes.persistent),
  ];
  deepStrictEqual(created.flat(), ["/jobs", "/jobs/job-0000000000", "/owner", "/null"]);
  const password = Buffer.from(client.password).toString("hex");
  return { id: `${client.id}`, password, zxid: `${client.zxid}` };
}

/** The data and Stat of znodes, or their error codes, for a client without credentials. */
export async function readZnodes(store: Store): Promise<object> {
  using client = await connect(store);
  await client.ask("sync", "/");
  const found: Record<string, unknown> = { "/": await client.ask("getChildren", "/", false) };
  for (const path of ["/jobs/job-0000000000", "/owner", "/null", "/published", "/private"]) {
    found[path] = await client.ask("getData", path, false);
  }
  return found;
}

/** Resumes a stored session, writes with it and closes it. Then tries the ACLs. */
export async function changeZnodes(store: Store, session: Session) {
  const [id, zxid] = [BigInt(session.id), BigInt(session.zxid)];
  using client = await connect(store, { id, zxid, password: Buffer.from(session.password, "hex") });
  const ephemerals = await client.ask("getEphemerals", "/");
  const next = await client.ask("create", "/jobs/job-", "", anyone, modes.sequential);
  const zxidGrows = client.zxid > zxid;
  await client.ask("closeSession");
  using other = await connect(store);
  await other.ask("sync", "/");
  return {
    session: {
      ephemerals,
      next,
      zxidGrows,
      afterClose: await other.ask("exists", "/owner", false),
    },
    accessLists: await tryAccessLists({ addressOf: () => store.address }),
  };
}

function connect({ address, name }: Store, session: object = {}) {
  return until(`a session at ${name}`, 20_000, () =>
    openSession(address, { timeoutMs, ...session }),
  );
}
