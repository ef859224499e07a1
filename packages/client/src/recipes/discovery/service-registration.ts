import { hasCode, type MeridianError } from "@meridian/wire";
import { checkOptions } from "../../option-check.ts";
import { optionNames } from "../../option-names.ts";
import { pause } from "../../runtime.ts";
import type { PersistentNode } from "../membership/persistent-node.ts";
import type { RecipeContext } from "../recipe-context.ts";
import type { WaitOptions } from "../waiting/wait-limit.ts";
import { encodeInstance, type Health, type ServiceInstance } from "./service-instance.ts";

/** Properties of an instance that can change. */
export interface InstanceUpdate {
  /** The new health. If omitted, the health is unchanged. */
  readonly health?: Health | undefined;
  /** Replaces all metadata. If omitted, the metadata is unchanged. */
  readonly metadata?: Readonly<Record<string, string>> | undefined;
}

/** An instance that this client keeps registered until it is deregistered. */
export class ServiceRegistration implements AsyncDisposable {
  readonly #context: RecipeContext;
  readonly #node: PersistentNode;
  readonly #healthTtlMs: number | undefined;
  #instance: ServiceInstance;
  #isOverdue = false;
  #isDeregistered = false;
  /** Aborted when the health TTL no longer counts from the last report. */
  #reported = new AbortController();

  /** Use `Discovery.register` instead of calling this constructor. */
  constructor(
    context: RecipeContext,
    node: PersistentNode,
    instance: ServiceInstance,
    healthTtlMs: number | undefined,
  ) {
    this.#context = context;
    this.#node = node;
    this.#instance = instance;
    this.#healthTtlMs = healthTtlMs;
    this.#watchHealth();
  }

  /** The instance as last registered or updated, with the last reported health. */
  get instance(): ServiceInstance {
    return this.#instance;
  }

  get path(): string {
    return this.#node.path;
  }

  /**
   * Whether callers can find the instance. The instance is absent after a session ends and until
   * the next one starts.
   */
  get isPresent(): boolean {
    return this.#node.isPresent;
  }

  /** Whether the instance counts as down because its health was not reported in time. */
  get isOverdue(): boolean {
    return this.#isOverdue;
  }

  /**
   * Why the znode may still exist after `deregister`, or undefined if it does not. See
   * `HeldLock.releaseError`.
   */
  get releaseError(): MeridianError | undefined {
    return this.#node.releaseError;
  }

  /**
   * Reports the instance's health and resets its health TTL. Resolves when callers can see the
   * report.
   */
  async report(health: Health, options: WaitOptions = {}): Promise<void> {
    await this.update({ health }, options);
  }

  /** Updates the properties that callers see. See `PersistentNode.setData`. */
  async update(update: InstanceUpdate, options: WaitOptions = {}): Promise<void> {
    checkOptions(update, optionNames.instanceUpdate);
    checkOptions(options, optionNames.operation);
    this.#context.assertOpen();
    const { health = this.#instance.health, metadata = this.#instance.metadata } = update;
    const isSame = health === this.#instance.health && update.metadata === undefined;
    const wasOverdue = this.#isOverdue;
    const before = this.#instance;
    const after = { ...before, health, metadata: { ...metadata } };
    this.#instance = after;
    if (update.health !== undefined) this.#watchHealth();
    if (isSame && !wasOverdue && this.#node.isStored) return;
    await this.#store(options).catch((error: unknown) => {
      // After a deadline or an abort, the update is still stored later.
      const isRefused = !hasCode(error, "DEADLINE") && error !== options.signal?.reason;
      if (isRefused && this.#instance === after) this.#instance = before;
      throw error;
    });
  }

  /**
   * Deregisters the instance. Resolves once callers can no longer find it, or once its removal at
   * the end of the session is guaranteed.
   */
  async deregister(): Promise<void> {
    this.#stop();
    await this.#node.close();
  }

  /** Like `deregister`, but waits at most two seconds if the servers are unreachable. */
  [Symbol.asyncDispose](): Promise<void> {
    this.#stop();
    return this.#node[Symbol.asyncDispose]();
  }

  #stop(): void {
    this.#isDeregistered = true;
    this.#reported.abort();
  }

  #watchHealth(): void {
    this.#isOverdue = false;
    this.#reported.abort();
    if (this.#healthTtlMs === undefined || this.#isDeregistered) return;
    this.#reported = new AbortController();
    // A new report ends the wait. The persistent node keeps retrying until the change is stored.
    this.#lapse(this.#healthTtlMs, this.#reported.signal).catch(() => undefined);
  }

  async #lapse(afterMs: number, signal: AbortSignal): Promise<void> {
    await pause(this.#context.runtime, afterMs, signal);
    if (signal.aborted || this.#context.scope.isClosed) return;
    this.#isOverdue = true;
    await this.#store({});
  }

  async #store(options: WaitOptions): Promise<void> {
    const health = this.#isOverdue ? "down" : this.#instance.health;
    await this.#node.setData(encodeInstance({ ...this.#instance, health }), options);
  }
}
