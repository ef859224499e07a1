import { setTimeout as pause } from "node:timers/promises";

import { GroupOperator } from "@meridian/admin";
import { AdmissionError, configurationCodec } from "@meridian/replica";
import { levelIdentity, retireLevelStorage } from "@meridian/storage";
import { openChannel, type RenewedTls } from "@meridian/transport";
import { type IMembership, MeridianError, unreachableCodes } from "@meridian/wire";
import { baseName } from "@meridian/wire/member-name";

import type { NodeConfig } from "../config/node-config.ts";
import { nextName, withName } from "../config/successor-name.ts";
import { storageOptions } from "../data/member-data.ts";
import { certificatesOf } from "../listeners/certificates.ts";
import type { Log } from "../observability/log.ts";
import { addressesOfOthers } from "./other-members.ts";
import { type RunningNode, startNode } from "./start-node.ts";
import { placeOf } from "./tier-options.ts";

const changeMs = 30_000;
const retryMs = 1_000;
const readyPollMs = 100;
/**
 * How long to wait for this node's name to go inactive. A member that is still active by then must
 * be another process with the same name.
 */
const silenceMs = 15_000;

/**
 * Like `startNode`, but a member that has lost its data rejoins automatically. It must not reuse
 * its old name, because it has forgotten its votes. It joins as a new member, `NAME.2`, and
 * replaces the lost one once it has caught up. The new name is stored with the data.
 */
export async function startReturning(
  config: NodeConfig,
  options: { readonly log: Log },
): Promise<RunningNode> {
  const member = new ReturningMember(config, options.log);
  await member.start();
  return {
    failed: member.failed,
    hasLeader: () => member.leaderTerm() !== undefined,
    leaderTerm: () => member.leaderTerm(),
    isReady: () => member.isReady(),
    retire: (leaving) => member.retire(leaving),
    close: () => member.close(),
  };
}

class ReturningMember {
  readonly failed: Promise<never>;
  readonly #config: NodeConfig;
  readonly #log: Log;
  #node: RunningNode | undefined;
  #fail: (error: Error) => void = () => {};
  #turn: Promise<void> = Promise.resolve();
  #closed = false;

  constructor(config: NodeConfig, log: Log) {
    this.#config = config;
    this.#log = log;
    this.failed = new Promise<never>((_, reject) => {
      this.#fail = reject;
    });
    this.failed.catch(() => {});
  }

  async start(): Promise<void> {
    const { data = "", node } = this.#config;
    const stored = await levelIdentity(data, configurationCodec);
    const name = stored?.node ?? node;
    await this.#run(name);
    if (name !== node) this.#turn = this.#takeOver(name).catch(this.#fail);
  }

  leaderTerm(): number | undefined {
    return this.#node?.leaderTerm();
  }

  async isReady(): Promise<boolean> {
    return (await this.#node?.isReady()) === true;
  }

  async retire(leaving: readonly string[]): Promise<void> {
    await this.#node?.retire(leaving);
  }

  async close(): Promise<void> {
    this.#closed = true;
    await this.#turn;
    await this.#node?.close();
  }

  async #run(name: string, incarnation?: number): Promise<void> {
    const config = withName(this.#config, name);
    const running = await startNode(config, { log: this.#log, incarnation });
    this.#node = running;
    running.failed.catch((error: Error) => {
      if (!(error instanceof AdmissionError)) return this.#fail(error);
      this.#turn = this.#turn.then(() => this.#comeBack(config, error)).catch(this.#fail);
    });
  }

  /** Rejoins under a new name, because peers associate the old name with different data. */
  async #comeBack(lost: NodeConfig, reason: AdmissionError): Promise<void> {
    await this.#node?.close();
    const membership = await this.#membershipWithout(reason);
    if (membership === undefined) return;
    const name = await this.#join(lost, membership);
    if (name === undefined) return;
    this.#log.warn(
      { reason: `[${reason.code}] ${reason.loss}`, name },
      "the data was lost: rejoining as a new member; no action is needed",
    );
    await this.#clear(lost);
    if (this.#closed) return;
    await this.#run(name, membership.incarnation);
    await this.#takeOver(name);
  }

  /**
   * Waits until no member is active under this node's name, then returns the membership. The leader
   * considers even a stopped member active until it has been silent for a while.
   * @throws `reason` if another process keeps running under this name, since that process has the
   * data.
   */
  async #membershipWithout(reason: Error): Promise<IMembership | undefined> {
    let sinceMs: number | undefined;
    for (;;) {
      const membership = await this.#withRetries(membershipAtLeader);
      sinceMs ??= performance.now();
      const isServed = membership?.members.some(({ node, active }) => {
        return active && baseName(node) === this.#config.node;
      });
      if (isServed !== true) return membership;
      if (performance.now() - sinceMs > silenceMs) throw reason;
      await pause(retryMs);
    }
  }

  /** Moves the rejected member's data aside. */
  async #clear(lost: NodeConfig): Promise<void> {
    const stored = await levelIdentity(lost.data ?? "", configurationCodec);
    if (stored === undefined) return;
    await retireLevelStorage(await storageOptions(lost, stored, this.#log));
  }

  /** Asks the cluster to add a learner under the first unused name. */
  async #join(lost: NodeConfig, { members }: IMembership): Promise<string | undefined> {
    const { node, cluster, advertise: address, region, role, group = "" } = lost;
    const { addressFrom = {} } = cluster.find((each) => each.node === node) ?? {};
    for (let name = nextName(node, members); ; name = nextName(name, [])) {
      const add = [{ node: name, address, addressFrom, region, role, group }];
      try {
        const done = await this.#withRetries((operator) => operator.change({ add }));
        return done && name;
      } catch (error) {
        if (!(error instanceof MeridianError) || error.hint !== "name-used") throw error;
      }
    }
  }

  /** Replaces the lost member with the new one, which takes over its vote. Idempotent. */
  async #takeOver(name: string): Promise<void> {
    const { node, role, group = "" } = this.#config;
    const membership = await this.#withRetries(membershipAtLeader);
    const members = membership?.members ?? [];
    const remove = members.flatMap(({ node: each }) => {
      return each !== name && baseName(each) === node ? [each] : [];
    });
    const own = members.find((each) => each.node === name);
    // The cluster has gone on without this name while the node was away.
    if (own === undefined) return;
    const isVoter = role !== "regional-observer";
    if (remove.length === 0 && (own.standing !== "learner" || !isVoter)) return;
    const promote = isVoter ? [{ node: name, group }] : [];
    await this.#withRetries((operator) => operator.change({ promote, remove }));
    this.#announce({ name, removed: remove }).catch(this.#fail);
  }

  /** Logs a replacement once the node serves. It votes earlier, while it still applies the log. */
  async #announce(facts: object): Promise<void> {
    const node = this.#node;
    for (; !this.#closed && node === this.#node; await pause(readyPollMs)) {
      if (await this.isReady()) return this.#log.warn(facts, "replaced the lost member");
    }
  }

  /** Retries a request on transient errors. Returns undefined if the node closes first. */
  async #withRetries<T>(ask: (operator: GroupOperator) => Promise<T>): Promise<T | undefined> {
    const tls = await certificatesOf(this.#config, this.#log);
    try {
      while (!this.#closed) {
        try {
          return await ask(this.#operator(tls));
        } catch (error) {
          if (!isPassing(error)) throw error;
          this.#log.info({ error: String(error) }, "the cluster cannot add this member yet");
          await pause(retryMs);
        }
      }
      return undefined;
    } finally {
      tls?.close();
    }
  }

  #operator(tls: RenewedTls | undefined): GroupOperator {
    const { region } = this.#config;
    return new GroupOperator({
      cluster: placeOf(this.#config).cluster,
      seeds: addressesOfOthers(this.#config),
      openChannel: (address) => openChannel(address, { tls, isNode: true }),
      region,
      deadlineMs: changeMs,
      waitsFor: ({ hint }) => !this.#closed && ["learner-behind", "in-flight"].includes(hint),
      nowMs: () => performance.now(),
      pause: (forMs) => pause(forMs),
    });
  }
}

/**
 * Fetches the leader's view. Other nodes may be empty, or about to be recovered by force.
 * @throws {MeridianError} NOT_LEADER if no leader responds.
 */
async function membershipAtLeader(operator: GroupOperator): Promise<IMembership> {
  const membership = await operator.membership();
  if (membership.leader === membership.toldBy) return membership;
  throw new MeridianError("NOT_LEADER", `${membership.cluster} has no leader`);
}

/** Whether an error is transient, such as unreachable peers, no leader or a pending change. */
function isPassing(error: unknown): boolean {
  if (!(error instanceof MeridianError)) return false;
  return (
    unreachableCodes.includes(error.code) ||
    error.code === "CHANGE_EARLY" ||
    error.hint === "loses-quorum"
  );
}
