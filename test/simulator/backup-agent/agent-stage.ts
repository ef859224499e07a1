import {
  type AgentOptions,
  type BackupStore,
  type BackupWorld,
  momentsOf,
  readBackups,
  runAgent,
  readSurroundings,
} from "@meridian/backup";
import { ClientProcess } from "../platform/client-process.ts";
import { memoryStore } from "../zones/backups.ts";
import { a, staged } from "../zones/staged.ts";

/** A backup location that can fail. */
class Disk {
  /** The files, without faults. */
  files = memoryStore();
  /** Decides whether an operation fails, and with which code. */
  fault: (operation: keyof BackupStore, name: string) => string | undefined = () => undefined;
  failures = 0;
  readonly store: BackupStore;

  constructor(location: string) {
    const reach = async (operation: keyof BackupStore, name = ""): Promise<BackupStore> => {
      const code = this.fault(operation, name);
      if (code === undefined) return this.files;
      this.failures += 1;
      throw Object.assign(new Error(`${code}: failed`), { code });
    };
    this.store = {
      location,
      write: async (name, content) => (await reach("write", name)).write(name, content),
      read: async (name) => (await reach("read", name)).read(name),
      delete: async (name) => (await reach("delete", name)).delete(name),
      list: async () => (await reach("list")).list(),
    };
  }

  fill(): void {
    this.fault = (operation) => (operation === "write" ? "ENOSPC" : undefined);
  }

  mend(): void {
    this.fault = () => undefined;
  }
}

/** The smallest platform, with a location for each cluster, and agents on demand. */
export async function agentStage() {
  const made = await staged();
  const { stage, done, client } = made;
  const { scene } = stage;
  const { stat } = await done(client.create("/z/key", "0", { parents: true }));
  const offsetMs = stat.ctimeMs - scene.clock.nowMs();
  const nowMs = () => Math.round(scene.clock.nowMs() + offsetMs);
  const disks = new Map<string, Disk>();
  const diskOf = (name = "all"): Disk => {
    const disk = disks.get(name) ?? new Disk(`/${name}`);
    disks.set(name, disk);
    return disk;
  };
  let count = 0;
  const machine = (change: (world: BackupWorld) => Partial<BackupWorld> = () => ({})) => {
    const processes: ClientProcess[] = [];
    const newProcess = (region: string): ClientProcess => {
      const process = new ClientProcess(scene, `agent-${(count += 1)}`, region, { ended() {} });
      scene.join(process.name);
      processes.push(process);
      return process;
    };
    const { name, runtime } = newProcess(a);
    const notes: string[] = [];
    const world: BackupWorld = {
      runtime,
      wallMs: nowMs,
      endpoints: stage.group(a).names,
      openChannel: (address) => scene.network.openChannel(name, address),
      async connect({ region = a, endpoints }) {
        const process = newProcess(region);
        await process.connect(endpoints, 6_000);
        return process.client;
      },
      locate: (cluster) => Promise.resolve(diskOf(cluster).store),
      surroundingsOf: readSurroundings,
      storesBelow: () => Promise.resolve([]),
      note: (text) => void notes.push(text),
    };
    const kill = (): void => processes.forEach((it) => it.runtime.stop(1e9));
    const timers = () => processes.flatMap((it) => it.runtime.timersMs);
    /** Cuts the present clients off, as if they knew only addresses that are gone. */
    const strand = (): void => scene.isolate(...processes.slice(1).map((it) => it.name));
    return { world: { ...world, ...change(world) }, notes, kill, timers, strand };
  };
  const start = (options: Partial<AgentOptions> = {}, change?: Parameters<typeof machine>[0]) => {
    const own = machine(change);
    const controller = new AbortController();
    const { signal } = controller;
    const ended = runAgent(own.world, { path: "/", isOfAll: true, signal, ...options });
    return { ...own, ended, stop: () => (controller.abort(), done(ended)) };
  };
  const treeOf = (cluster = a) => stage.group(cluster).leader!.tree;
  const backups = (name = a) => readBackups([diskOf(name).files]);
  return {
    ...made,
    nowMs,
    diskOf,
    machine,
    start,
    treeOf,
    backups,
    moments: async () => momentsOf(await backups(), { path: "/z" }),
    /** What `status` shows of /z. */
    shown: () =>
      treeOf()
        .backupCoverage(nowMs())
        .find(({ prefix }) => prefix === "/z"),
  };
}
