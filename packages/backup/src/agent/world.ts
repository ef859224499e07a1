import type { StatusChannel } from "@meridian/admin";
import type { Meridian, Runtime } from "@meridian/client";
import type { Lack, Manifest, Surroundings } from "../archive/format.ts";
import type { BackupStore } from "../store/store.ts";

/** Everything outside itself that a backup uses. A simulator passes its own. */
export interface BackupWorld {
  readonly runtime: Pick<Runtime, "nowMs" | "after" | "random">;
  /** This machine's time since 1970. It counts only with nodes that do not tell theirs. */
  wallMs(): number;
  /** The addresses of the first nodes to ask. The agent learns the others from them. */
  readonly endpoints: readonly string[];
  /** The caller's region, if the operator has named one. */
  readonly region?: string | undefined;
  /** Opens a channel with the credentials for a region, or by default with the command's own. */
  openChannel(address: string, region?: string): WorldChannel;
  /** Connects a new client, which the caller closes. */
  connect(way: Way): Promise<Meridian>;
  /** Opens the location of a cluster's part, or with undefined the only location. */
  locate(cluster: string | undefined): Promise<BackupStore>;
  /** Finds the stores in a subtree, for `Manifest.stores`. */
  storesBelow(client: Meridian, path: string): Promise<Manifest["stores"]>;
  /** See `readSurroundings`. */
  surroundingsOf(client: Meridian, path: string, earlier?: Surroundings): Promise<Surroundings>;
  /** Tells the operator. */
  readonly note: (text: string) => void;
}

/** A connection to one node. */
export interface WorldChannel extends StatusChannel {
  admin(
    method: "reportBackup" | "forgetBackup",
    request: object,
    options: { readonly deadlineMs: number },
  ): Promise<object>;
}

/** How a client reaches the platform. */
interface Way {
  /** The region as which the client calls; undefined leaves the choice to the world. */
  readonly region: string | undefined;
  readonly endpoints: readonly string[];
  /** Ends the attempt to connect. */
  readonly signal: AbortSignal;
}

/** What to back up. */
export interface BackupOptions {
  readonly path: string;
  /** Whether each cluster is backed up from its own nodes, to a location of its own. */
  readonly isOfAll: boolean;
  /** With `isOfAll`, backs up only the clusters that have a voter in this region. */
  readonly onlyRegion?: string | undefined;
  /** Whether the locations encrypt their files. */
  readonly isEncrypted?: boolean | undefined;
  /** Whether the operator accepts a plain-text backup of nodes that encrypt their data. */
  readonly allowsPlainText?: boolean | undefined;
  /**
   * Interval between the reports to a cluster; by default a minute. A single backup reports only
   * if this is set, and so promises that another one follows within this time.
   */
  readonly reportMs?: number | undefined;
  /** For a single backup, the longest silence of a cluster. */
  readonly silenceMsMax?: number | undefined;
  /** Stops the backup, which saves what it has received. */
  readonly signal: AbortSignal;
}

/** What to back up continuously. */
export interface AgentOptions extends BackupOptions {
  /** Interval between snapshots. Defaults to 24 hours. */
  readonly renewMs?: number | undefined;
  /** How long a moment stays restorable. By default, no backup is deleted. */
  readonly keepMs?: number | undefined;
}

/** A finished backup and the zones that are missing from it. */
export interface FinishedBackup {
  readonly manifest: Manifest;
  readonly lacks: readonly Lack[];
  /** For a single backup, the clusters whose last acknowledged writes it may lack. */
  readonly lagging?: readonly string[];
}

/** How one location's backup has ended. An agent that was waiting has no backup and no error. */
export interface PartResult {
  /** Undefined without `isOfAll`. */
  readonly cluster: string | undefined;
  readonly made?: FinishedBackup;
  readonly error?: unknown;
}

/** Resolves after `forMs`, or as soon as the signal aborts. */
export function pause(
  { runtime }: Pick<BackupWorld, "runtime">,
  forMs: number,
  signal: AbortSignal,
): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) return resolve();
    const end = (): void => {
      cancel();
      signal.removeEventListener("abort", end);
      resolve();
    };
    const cancel = runtime.after(forMs, end);
    signal.addEventListener("abort", end);
  });
}

/** Returns a function that passes a note on, unless it repeats one of the last 1,000. */
export function onceEach(note: (text: string) => void): (text: string) => void {
  const said = new Set<string>();
  return (text) => {
    if (said.has(text)) return;
    if (said.size >= 1_000) said.clear();
    said.add(text);
    note(text);
  };
}
