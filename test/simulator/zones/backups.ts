import { setMaxListeners } from "node:events";
import { setImmediate } from "node:timers/promises";
import {
  type BackupStore,
  createBackup,
  type Manifest,
  type NodeRecord,
  stateAt,
  subtreeOf,
} from "@meridian/backup";
import { restoreBackup } from "@meridian/migrate/restore";
import { ClientProcess } from "../platform/client-process.ts";
import type { Stage } from "../writers/stage.ts";
import { list } from "./audit.ts";
import type { Table } from "./history.ts";
import { stillIn } from "./layout.ts";
import { zonesPath } from "./operator.ts";
import { permits, zoneAt } from "./policy.ts";
import { endingOf, type Recorder } from "./recorder.ts";

/** The backup of one cluster. */
interface Part {
  readonly cluster: string;
  readonly store: BackupStore;
  readonly manifest: Promise<Manifest | undefined>;
}

/** What a part has of one plot. */
interface Saved {
  readonly cluster: string;
  readonly nodes: readonly NodeRecord[];
  readonly table: NodeRecord | undefined;
}

/** A continuous backup of each cluster, as `backup create --follow --to {region}` takes it. */
export class Backups {
  readonly #recorder: Recorder;
  readonly #parts: Part[] = [];
  readonly #stop = new AbortController();

  constructor(recorder: Recorder) {
    this.#recorder = recorder;
    setMaxListeners(100, this.#stop.signal);
  }

  async start(clusters: readonly string[]): Promise<void> {
    const { stage } = this.#recorder;
    for (const cluster of clusters) {
      const { region = "", node = "" } =
        stage.scene.topology.find((it) => it.cluster === cluster) ?? {};
      const process = new ClientProcess(stage.scene, `backup-${cluster}`, region, {
        ended: () => {},
      });
      stage.scene.join(process.name);
      await stage.done(process.connect([node], 6_000));
      const store = memoryStore();
      this.#parts.push({ cluster, store, manifest: this.#follow(process, cluster, store) });
    }
  }

  /** Ends the backups and records what they hold. Then it damages each plot, and restores it. */
  async restore(table: Table): Promise<void> {
    const { stage, history, draw } = this.#recorder;
    // After this write, each backup claims a time at which the plots were final.
    for (const { cluster } of this.#parts) {
      await stage.done(stage.client("apac").client.set(stillIn(cluster), "last"));
    }
    await stage.scene.run(1_000);
    this.#stop.abort();
    for (const { root } of history.plots) {
      const all = await stage.done(Promise.all(this.#parts.map((part) => savedIn(part, root))));
      const saved = all.filter((it) => it !== undefined);
      for (const { cluster, nodes } of saved) {
        history.backups.push({ root, source: `the backup of ${cluster}`, values: valuesOf(nodes) });
      }
      if (saved.length > 0) await restored(stage, this.#restore(root, draw(saved), table));
      else history.backups.push({ root, source: "every backup", values: new Map() });
    }
  }

  async #follow(process: ClientProcess, cluster: string, store: BackupStore): Part["manifest"] {
    const { signal } = this.#stop;
    const recorder = this.#recorder;
    // A backup is a client of the zones that never change, too.
    const root = recorder.history.plots.find(({ isBystander }) => isBystander)?.root ?? "";
    const request = { verb: "backup", path: "/", root, region: cluster } as const;
    while (!signal.aborted) {
      try {
        return await createBackup(process.client, store, {
          path: "/",
          region: cluster,
          cluster,
          isPart: true,
          follow: true,
          signal,
          nowMs: () => recorder.nowMs,
          onGap: ({ message }) => recorder.note({ ...request, outcome: "COMPACTED", message }),
        });
      } catch (error) {
        recorder.note({ ...request, ...endingOf(error) });
        await process.runtime.pause(1_000);
      }
    }
    return undefined;
  }

  async #restore(root: string, saved: Saved, table: Table): Promise<void> {
    const { stage, history } = this.#recorder;
    const zone = zoneAt(table, root);
    const { client, region } =
      stage.clients.find((it) => permits(zone, it.region)) ?? stage.client("apac");
    const consistency = zone.consistency === "eventual" ? "regional" : "strict";
    await this.#recorder.call({ verb: "restore", path: root, root, region }, async () => {
      for (const { path } of await list(client, root, consistency)) {
        await (path.endsWith("/register") ? client.set(path, "mark:mistake") : client.delete(path));
      }
      const { refused } = await restoreBackup(client, saved, () => {}, 1);
      const nodes = await list(client, root, consistency);
      const source = `restored from ${saved.cluster}${refused[0] ? ` (${refused[0].reason})` : ""}`;
      history.backups.push({
        root,
        source,
        values: new Map(nodes.map((it) => [it.path, it.value])),
      });
    });
  }
}

/**
 * Waits for a restore. It imports a module on its way, which takes real time even if the module is
 * loaded. So that a seed repeats, virtual time waits for the same import after each step.
 */
export async function restored(
  stage: Pick<Stage, "scene" | "done">,
  restore: Promise<unknown>,
): Promise<void> {
  const { clock } = stage.scene;
  let untilMs = clock.nowMs() + 60_000;
  const end = (): void => void (untilMs = 0);
  void restore.then(end, end);
  while (clock.nowMs() < untilMs) {
    const { steps } = clock;
    await clock.until("a step is taken", () => clock.steps > steps);
    await import("@meridian/backup");
    await setImmediate();
  }
  await stage.done(restore);
}

/** Returns what `backup restore --path` would write, unless it would refuse or report a lack. */
async function savedIn(part: Part, root: string): Promise<Saved | undefined> {
  const { cluster, store } = part;
  const manifest = await part.manifest;
  if (manifest?.isWhole !== true) return undefined;
  const { nodes } = await stateAt(store, manifest, Infinity);
  const { chosen, lacks } = subtreeOf(nodes, manifest.lacks ?? [], root);
  if (lacks.length > 0 || chosen.length === 0) return undefined;
  return { cluster, nodes: chosen, table: nodes.get(zonesPath) };
}

function valuesOf(nodes: readonly NodeRecord[]): ReadonlyMap<string, string> {
  const all = nodes.map(
    ({ path, data = "" }) => [path, Buffer.from(data, "base64").toString()] as const,
  );
  return new Map(all.filter(([, value]) => value.startsWith("mark:")));
}

/** A backup location in memory. */
export function memoryStore(location = "memory", files = new Map<string, Buffer>()): BackupStore {
  return {
    location,
    write: (name, content) => Promise.resolve(void files.set(name, content)),
    read: (name) => Promise.resolve(files.get(name)),
    delete: (name) => Promise.resolve(void files.delete(name)),
    list: () => Promise.resolve([...files.keys()].sort()),
  };
}
