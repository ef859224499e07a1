/** The platform of version 2, with the zones, keys and backup that 0.6.0 adds before finalizing. */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";

import type { Meridian } from "@meridian/client";

import { base64, Gateway } from "../../system/stores/gateway.ts";
import { until } from "../../system/support/condition.ts";
import { runLines } from "../version-2/command-lines.ts";
import { etcdRoot, westOnly, writeJson } from "../version-2/configurations.ts";
import type { Tokens } from "../version-2/contents.ts";
import { readKeys, tryAccessLists } from "../version-2/doors.ts";
import * as earlier from "../version-2/observations.ts";
import { Platform, type Release, version2 } from "../version-2/platform.ts";
import * as large from "../version-6/etcd.ts";
import { valueOf } from "../version-6/values.ts";
import type { Form } from "./form.ts";

/** The root of a door in eu-west. Until finalizing, its revisions are those of the region's log. */
const strictRoot = "/global/etcd";
const backup = "backups/later-{region}";

/** The platform of version 2, with a second etcd door. */
class DoorPlatform extends Platform {
  readonly strictDoor: Gateway;

  constructor(release: Release, folder: string, basePort: number) {
    super(release, folder, basePort, version2);
    const listen = `127.0.0.1:${basePort + 14}`;
    const file = join(folder, "eu-west-1.yaml");
    const configuration = JSON.parse(readFileSync(file, "utf8")) as object;
    writeJson(file, { ...configuration, doors: { etcd: { listen, root: strictRoot } } });
    this.strictDoor = new Gateway(listen);
  }
}

interface Marks {
  readonly tokens: Tokens;
  /** The last revision that the door with the strict root has issued. */
  readonly revision: number;
  /** The fencing token of a lock in `/trips`, from before its last move. */
  readonly fencingToken: number;
}

type Scene = earlier.Scene & Marks & { readonly platform: DoorPlatform };

/** Format 2 has no placements of zones, no relay for strict roots and no value files. */
export const zones: Form<DoorPlatform, Marks, Scene> = {
  write,
  platformOf: (release, folder, port) => Promise.resolve(new DoorPlatform(release, folder, port)),
  async openScene(platform, marks) {
    return { ...(await earlier.openScene(platform, marks.tokens)), ...marks, platform };
  },
  observations: {
    "us-west has every node with its data and its Stat": ({ west }) => readTree(west),
    "the encrypted node in eu-west has them too": ({ east }) => readTree(east),
    "zones have their settings and homes": ({ platform }) =>
      runLines(platform, ["zone ls", "homes ls /users"]),
    "a strict root keeps its keys, and its revisions only grow": readStrictRoot,
    "a regional root keeps its large values and old revisions": ({ platform }) =>
      large.readHistory(platform.addressOf("etcd")),
    "access rules and ACLs hold for a caller with a token": earlier.tryAsAnn,
    "ACLs hold for clients of ZooKeeper": ({ platform }) => tryAccessLists(platform),
    "etcd's keys have their revisions, lease and users": ({ platform }) => readKeys(platform),
    "a moved zone moves again, and its fencing tokens grow": moveAgain,
    "the nodes of the fleet file start from the backup": async (scene) => {
      const restored = await earlier.restoreFleet({ ...scene, backup, untilRestored });
      const { nodes } = restored as { nodes: Record<string, { stat: { pzxid?: number } }> };
      // A restored door writes its records below its root, at whichever index the log has by then.
      delete nodes[etcdRoot]?.stat.pzxid;
      return withoutRecords(nodes);
    },
  },
};

/** The revisions of a restored cluster begin at 2^30. */
function untilRestored(west: Meridian): Promise<unknown> {
  return until("the door has removed a record of the backup", 20_000, async () => {
    const { stat } = await west.get(etcdRoot);
    return stat.pzxid > 2 ** 30 || undefined;
  });
}

async function write(release: Release, folder: string, basePort: number): Promise<Marks> {
  const archive = join(import.meta.dirname, "../fixtures/da7fc5aa.tar.gz");
  execFileSync("tar", ["-xzf", archive, "-C", folder, "--exclude=backups"]);
  const { tokens } = JSON.parse(readFileSync(join(folder, "record.json"), "utf8")) as Marks;
  const platform = new DoorPlatform(release, folder, basePort);
  const { west, east } = await earlier.openScene(platform, tokens);

  const held = await west.lock("/trips/lock").acquire();
  await held.release();
  for (const line of zoneLines) await platform.run(line);
  for (const zone of ["/added", "/votes", "/near/inner"])
    await west.create(`${zone}/a`, "", { parents: true });
  await west.create("/trips/back", "Seattle");
  await large.writeEarlier(platform.addressOf("etcd"), 66_000);
  await west.create(`${westOnly}/in-snapshot`, valueOf("in a snapshot", 300_000));
  await east.create("/orders/large", valueOf("encrypted", 2_000));
  await until("the door in eu-west", 20_000, () => platform.strictDoor.put("/app/kept", "first"));

  // The writes above end up in snapshots. eu-west's log also gets far ahead of the global tier's.
  for (const path of ["/global/motto", "/near/1", "/invoices/1", "/orders/1"]) {
    for (let round = 0; round < 210; round += 1) await west.set(path, `later round ${round}`);
  }
  await large.writeLater(platform.addressOf("etcd"), 66_000);
  await platform.run("zone move /added --to us-west");
  await platform.run("zone put /global/catalogue --edge none");
  await platform.strictDoor.put("/app/large", valueOf("strict", 2_000));
  const revision = await platform.strictDoor.put("/app/kept", "second");
  await platform.run(`backup create --to ${backup}`);
  await west.create(`${westOnly}/in-log`, valueOf("in no backup", 300_000));
  await platform.stopNodes();
  return {
    tokens: { west: west.token, east: east.token },
    revision,
    fencingToken: held.fencingToken,
  };
}

const zoneLines = [
  "zone put /added --consistency regional --home eu-west",
  "zone put /votes --consistency eventual --conflict lww",
  "zone put /near/inner --consistency regional --home us-west --replicate none",
  "zone put /removed --consistency regional --home eu-west",
  "zone rm /removed",
  "zone move /trips --to us-west",
  `access grant anyone ${strictRoot} --verbs all`,
];

async function readTree(client: Meridian): Promise<object> {
  return withoutRecords(await earlier.readTree(client));
}

/** Leaves out the records of the platform and of its doors, which finalizing rewrites. */
function withoutRecords(nodes: object): object {
  const isRecord = (path: string): boolean =>
    path.startsWith("/meridian") || path === strictRoot || path.includes("/%!");
  return Object.fromEntries(Object.entries(nodes).filter(([path]) => !isRecord(path)));
}

async function readStrictRoot({ platform: { strictDoor }, revision }: Scene): Promise<object> {
  // Only the global tier serves locks below a strict root.
  await until("the door relays", 30_000, () =>
    strictDoor.must("lock/lock", { name: base64("/lock") }),
  );
  const keys = await strictDoor.list("/app/");
  const old = await strictDoor.call("kv/range", { key: base64("/app/kept"), revision });
  return {
    keys: keys.map(({ key, value, version }) => ({ key, value, version })),
    // An old number must not get a new meaning.
    atOldRevision: old.message,
    revisionGrows: (await strictDoor.put("/app/kept", "third")) > revision,
  };
}

async function moveAgain({ platform, west, fencingToken }: Scene): Promise<object> {
  await platform.run("zone move /trips --to eu-west");
  await using held = await west.lock("/trips/lock").acquire();
  const { names } = await west.children("/trips", { consistency: "strict" });
  return { names, tokenGrows: held.fencingToken > fencingToken };
}
