import type { FleetStatus } from "@meridian/admin";
import type { Meridian } from "@meridian/client";
import { Delays } from "@meridian/transport";
import { MeridianError } from "@meridian/wire";
import { deleteBackup } from "../archive/deletion.ts";
import type { Manifest } from "../archive/format.ts";
import { idleMsDefault } from "../archive/writer.ts";
import type { BackupStore } from "../store/store.ts";
import { Catalog } from "./catalog.ts";
import { Claim, renewalMs } from "./claim.ts";
import { Faults } from "./faults.ts";
import { LocationError } from "./location-error.ts";
import type { NodeList } from "./node-list.ts";
import { OtherHistoryError, refuseOtherHistory } from "./other-history.ts";
import { backUpPart, missingPath, noteOf } from "./part-backup.ts";
import { reportRegularly, type Subject } from "./part-reports.ts";
import type { Part } from "./parts.ts";
import { PlainTextError, refusePlainText } from "./plain-text.ts";
import { isRefusal, reasonOf } from "./refusal.ts";
import { Restarts } from "./restarts.ts";
import { Retention, type Series } from "./retention.ts";
import { watchedStore } from "./watched-store.ts";
import {
  type AgentOptions,
  type BackupWorld,
  type FinishedBackup,
  type PartResult,
  pause,
} from "./world.ts";

/** What the parts of one agent share. */
interface PartContext {
  readonly world: BackupWorld;
  readonly options: AgentOptions;
  readonly list: NodeList;
  readonly onRefused: () => void;
  /** The backups in the other clusters' locations, if this agent serves them all. */
  readonly elsewhere: (part: PartAgent) => readonly Manifest[] | undefined;
}

/** One period in which this agent holds the claim. */
interface Tenure extends Series {
  readonly claim: Claim;
  /** Aborts when the agent stops, when another one takes over, or with `failure`. */
  readonly over: AbortController;
  /** Why the backup must begin anew, although neither its stream nor a write has failed. */
  failure?: Error;
}

const renewMsDefault = 86_400_000;
/** The pauses between the attempts of one write. */
const writePauses = { minMs: 1_000, maxMs: 15_000, growth: 2 };
/** Longest interval between two prunes. */
const pruneMsMax = 60_000;
/** After this silence of its cluster, an agent lets its claim lapse. Another may reach it. */
const silenceMsMax = 10_000;
/** A client that cannot reach a running cluster for this long knows only its former nodes. */
const strandedMsMax = 30_000;

/** Keeps one part's continuous backup going, whatever fails, until it is stopped. */
export class PartAgent {
  /** The part as the platform lists it now. It applies from the next connection on. */
  part: Part;
  readonly catalog: Catalog = new Catalog();
  readonly #context: PartContext;
  readonly #note: (text: string) => void;
  readonly #faults: Faults;
  readonly #retention: Retention | undefined;
  readonly #stop = new AbortController();
  readonly #writeDelays = new Delays(writePauses);
  readonly #result: Promise<PartResult>;
  #store: BackupStore | undefined;
  #claim: Claim | undefined;
  /** The region of the first client. A backup of another region would be another series. */
  #region: string | undefined;
  #tenure: Tenure | undefined;
  /** See `Subject.epoch`. */
  #epoch = 0;
  /** Whether the last whole backup has ended, or there has been none. */
  #isBroken = true;
  #refusal: unknown;
  #isSilent = false;
  /** When no member of a silent cluster last answered. */
  #downMs = -Infinity;

  /** Starts the backup. */
  constructor(context: PartContext, part: Part) {
    const { world, options } = context;
    this.part = part;
    this.#context = context;
    this.#note = noteOf(world, part);
    this.#faults = new Faults(this.#note);
    if (options.keepMs !== undefined)
      this.#retention = new Retention(world, options.keepMs, this.#faults, this.#note);
    this.#result = this.#run();
  }

  /** Whether the last attempt was refused. */
  get isRefused(): boolean {
    return this.#refusal !== undefined;
  }

  /** Whether another agent does the work. */
  get isWaiting(): boolean {
    return this.#claim?.isAnothers === true;
  }

  /** Saves the changes received so far, and ends the backup. It never rejects. */
  stop(): Promise<PartResult> {
    this.#stop.abort();
    this.#tenure?.over.abort();
    return this.#result;
  }

  async #run(): Promise<PartResult> {
    const reports = {
      ...this.#context,
      catalog: this.catalog,
      faults: this.#faults,
      subject: () => this.#subject(),
      onLoss: (file: string) => {
        this.#fail(new LocationError(`${this.#store?.location}/${file} is missing or damaged`));
      },
      // The nodes may begin to encrypt while the backup runs.
      onLook: (fleet: FleetStatus) => {
        const refusal = refusePlainText(this.#context.options, fleet);
        if (refusal !== undefined) this.#fail(refusal);
      },
    };
    const [outcome] = await Promise.all([
      this.#persist(),
      reportRegularly(reports, this.#stop.signal),
    ]);
    await this.#claim?.release().catch((error: unknown) => {
      this.#note(`another agent can take over only after a delay: ${reasonOf(error)}`);
    });
    return { cluster: this.part.cluster, ...outcome };
  }

  #subject(): Subject | undefined {
    const { part } = this;
    const store = this.#store;
    const hasNothing = this.#epoch === 0 && this.#faults.worst === "";
    if (store === undefined || hasNothing || this.isWaiting) return undefined;
    return { part, store, source: part.cluster ?? this.#region ?? "", epoch: this.#epoch };
  }

  async #persist(): Promise<Omit<PartResult, "cluster">> {
    const { world, onRefused } = this.#context;
    const { signal } = this.#stop;
    const restarts = new Restarts({
      nowMs: () => world.runtime.nowMs(),
      pause: (forMs) => pause(world, forMs, signal),
      note: this.#note,
    });
    while (!signal.aborted) {
      try {
        const made = await this.#attempt(restarts);
        if (made !== undefined) return { made };
      } catch (error) {
        if (signal.aborted) return error instanceof LocationError ? { error } : {};
        const isFinal = error instanceof OtherHistoryError || error instanceof PlainTextError;
        this.#refusal = isFinal || isRefusal(error) ? error : undefined;
        this.#faults.keep("backup", reasonOf(error));
        if (this.isRefused) onRefused();
        // A retry would get in as soon as the other history's agent is restarted.
        if (signal.aborted || isFinal) break;
        await restarts.after(reasonOf(error));
      }
    }
    return this.isRefused ? { error: this.#refusal } : {};
  }

  /** Waits for the claim, and records. Returns the backup only if the agent has stopped. */
  async #attempt(restarts: Restarts): Promise<FinishedBackup | undefined> {
    const { world, list, options } = this.#context;
    const { path } = options;
    const { signal } = this.#stop;
    const { cluster, region = this.#region } = this.part;
    const store = (this.#store ??= watchedStore(world, await world.locate(cluster), this.#faults));
    const endpoints = list.endpointsFor(cluster, region);
    await using client = await world.connect({ region, endpoints, signal });
    this.#region = client.region;
    const source = cluster ?? client.region;
    const claim = (this.#claim ??= new Claim(world, store, `${source}:${path}`));
    const series = { store, client, path, cluster, elsewhere: () => this.#context.elsewhere(this) };
    try {
      const writer = { store, source, note: this.#note, signal };
      await refuseOtherHistory(world, await list.look(source), writer);
      await claim.take(() => list.responds(source), this.#note, signal);
      if (signal.aborted) return undefined;
      const tenure: Tenure = { ...series, claim, over: new AbortController() };
      const made = await this.#hold(tenure, restarts);
      if (signal.aborted) return made;
      if (!made.manifest.isWhole) await deleteBackup(store, made.manifest);
      if (tenure.failure !== undefined) throw tenure.failure;
      return undefined;
    } catch (error) {
      if (error instanceof LocationError && error.isLoss) this.catalog.clear();
      if (error instanceof LocationError && !signal.aborted) await this.#retention?.prune(series);
      throw error;
    }
  }

  async #hold(tenure: Tenure, restarts: Restarts): Promise<FinishedBackup> {
    this.#tenure = tenure;
    this.#isBroken = true;
    this.#isSilent = false;
    const chores = [this.#renewClaim(tenure), this.#pruneRegularly(tenure)];
    try {
      return await this.#record(tenure, restarts);
    } finally {
      tenure.over.abort();
      await Promise.all(chores);
    }
  }

  async #record(tenure: Tenure, restarts: Restarts): Promise<FinishedBackup> {
    const { world, list, options } = this.#context;
    const { client, path, claim, over } = tenure;
    const [fleet] = await Promise.all([list.look(), this.#warnOfTypo(client)]);
    const refusal = refusePlainText(options, fleet);
    if (refusal !== undefined) throw refusal;
    const write: BackupStore["write"] = async (...file) => {
      // An agent that was replaced still finishes its own backup.
      if (!(await claim.isHeld())) over.abort();
      await tenure.store.write(...file);
    };
    const source = { part: this.part, fleet, client, store: { ...tenure.store, write } };
    return await backUpPart(world, source, {
      path,
      follow: true,
      renewMs: options.renewMs ?? renewMsDefault,
      idleMs: Math.min(idleMsDefault, options.reportMs ?? Infinity),
      signal: over.signal,
      beforeRetry: (error) => this.#beforeRetry(tenure, error),
      onProgress: (manifest) => this.#onProgress(manifest),
      onRenewed: (manifest) => {
        this.catalog.latest = manifest;
        this.#faults.clear("renewal");
      },
      onRenewalFailed: (error) => {
        const text = `cannot take a new snapshot: ${reasonOf(error)}`;
        this.#faults.raise("renewal", text, "; continuing the current backup");
      },
      onGap: ({ message }) => {
        this.#isBroken = true;
        this.#faults.keep("backup", message);
        return restarts.after(message);
      },
      onAges: () => void (this.#isSilent = false),
      onSilence: (silentMs) => this.#onSilence(tenure, silentMs),
    });
  }

  async #warnOfTypo(client: Meridian): Promise<void> {
    const missing = await missingPath(client, this.#context.options.path);
    if (missing !== undefined) this.#note(`${missing.description} yet`);
  }

  #onProgress(manifest: Manifest): void {
    if (!manifest.isWhole || this.#tenure?.over.signal.aborted !== false) return;
    const isNew = this.#isBroken;
    // The backup of a renewal counts only once it has taken over.
    if (!isNew && manifest.id !== this.catalog.latest?.id) return;
    if (isNew) this.#epoch += 1;
    if (isNew) this.#faults.clear("renewal");
    this.catalog.latest = manifest;
    this.#isBroken = false;
    this.#refusal = undefined;
    this.#writeDelays.reset();
    if (this.#faults.clear("backup") && !isNew) this.#note(`${manifest.id} goes on`);
  }

  #onSilence(tenure: Tenure, silentMs: number): void {
    const source = tenure.cluster ?? tenure.client.region;
    this.#isSilent = silentMs >= silenceMsMax;
    if (!this.#context.list.responds(source)) this.#downMs = this.#context.world.runtime.nowMs();
    const upMs = this.#context.world.runtime.nowMs() - this.#downMs;
    if (Math.min(silentMs, upMs) < strandedMsMax) return;
    this.#fail(new MeridianError("DEADLINE", `${source} runs, but sends no changes`));
  }

  #fail(error: Error): void {
    if (this.#tenure === undefined) return;
    this.#tenure.failure ??= error;
    this.#tenure.over.abort();
  }

  async #beforeRetry(tenure: Tenure, error: unknown): Promise<void> {
    const { signal } = tenure.over;
    if (signal.aborted || !(error instanceof LocationError) || error.isLoss) throw error;
    this.#faults.raise("backup", error.message, "; retrying");
    await this.#retention?.prune(tenure);
    await pause(this.#context.world, this.#writeDelays.nextMs(), signal);
  }

  async #renewClaim({ claim, over }: Tenure): Promise<void> {
    let said = "";
    for (;;) {
      await pause(this.#context.world, renewalMs, over.signal);
      if (over.signal.aborted) return;
      try {
        if (!(await (this.#isSilent ? claim.isHeld() : claim.renew()))) over.abort();
        said = "";
      } catch (error) {
        // The backup's own next write meets the same failure, and deals with it.
        const text = `cannot renew the claim on the location: ${reasonOf(error)}`;
        if (text !== said && this.#faults.worst === "") this.#note(text);
        said = text;
      }
    }
  }

  async #pruneRegularly(tenure: Tenure): Promise<void> {
    const { world, options } = this.#context;
    const { signal } = tenure.over;
    while (this.#retention !== undefined && !signal.aborted) {
      await this.#retention.prune(tenure);
      await pause(world, Math.min(pruneMsMax, (options.keepMs ?? 0) / 2), signal);
    }
  }
}
