import { nameOf } from "@meridian/zones";
import { checkOptions, noOptions } from "../../option-check.ts";
import { optionNames } from "../../option-names.ts";
import type { Runtime } from "../../runtime.ts";
import type { CachedSubtree } from "../subtree/cached-subtree.ts";
import type { CachedNode } from "../subtree/subtree-table.ts";
import { decodeInstance, type PickStrategy, type ServiceInstance } from "./service-instance.ts";

/** A change to the instances of a service. */
export interface ServiceChange {
  /** The kind of change. `present` means that the instance existed when the iteration began. */
  readonly kind: "present" | "added" | "changed" | "removed";
  /** The instance after the change, or before it if it was removed. */
  readonly instance: ServiceInstance;
}

/** Options for choosing an instance. */
export interface PickOptions {
  /** The selection strategy. Defaults to "random". */
  readonly strategy?: PickStrategy | undefined;
  /** The caller's availability zone, used by the "nearest" strategy. */
  readonly zone?: string | undefined;
}

/**
 * A local, continuously updated list of a service's instances, which can be read synchronously. The
 * list may be up to `stalenessMs` old, so a listed instance may not respond.
 */
export class ServiceView implements AsyncIterable<ServiceChange>, AsyncDisposable {
  readonly service: string;
  /** Resolves when the instances are known. */
  readonly ready: Promise<void>;
  readonly #runtime: Runtime;
  readonly #region: string;
  readonly #cached: CachedSubtree;
  readonly #decoded = new WeakMap<CachedNode, ServiceInstance>();
  #turn = 0;

  /** Use `Discovery.view` instead of calling this constructor. */
  constructor(runtime: Runtime, service: string, region: string, cached: CachedSubtree) {
    this.service = service;
    this.ready = cached.ready;
    this.#runtime = runtime;
    this.#region = region;
    this.#cached = cached;
  }

  /** Maximum age of the list. */
  get stalenessMs(): number {
    return this.#cached.stalenessMs;
  }

  /**
   * All instances, sorted by id, regardless of their health.
   * @throws {MeridianError} STALE before the view is ready and after it has ended.
   */
  all(): readonly ServiceInstance[] {
    const { path } = this.#cached;
    return (this.#cached.children(path) ?? []).flatMap((name) => {
      const instance = this.#instanceOf(this.#cached.get(`${path}/${name}`));
      return instance === undefined ? [] : [instance];
    });
  }

  /** The healthy instances. */
  healthy(): readonly ServiceInstance[] {
    return this.all().filter(({ health }) => health === "up");
  }

  /**
   * Chooses a healthy instance, or a degraded one if there is no healthy one. Returns undefined if
   * there is neither.
   */
  pick(options: PickOptions = noOptions): ServiceInstance | undefined {
    if (options !== noOptions) checkOptions(options, optionNames.pick);
    const { strategy = "random", zone = "" } = options;
    const all = this.all();
    const up = all.filter(({ health }) => health === "up");
    const open = up.length > 0 ? up : all.filter(({ health }) => health === "degraded");
    switch (strategy) {
      case "random":
        return this.#byChance(open);
      case "round-robin":
        this.#turn += 1;
        return open[(this.#turn - 1) % Math.max(1, open.length)];
      case "nearest":
        return this.#byChance(this.#nearest(open, zone));
    }
  }

  /** Yields the current instances, and then every change. */
  async *[Symbol.asyncIterator](): AsyncGenerator<ServiceChange, undefined> {
    for await (const { kind, node, previous } of this.#cached) {
      const before = this.#instanceOf(previous);
      const after = this.#instanceOf(node);
      if (after !== undefined && kind === "initial") yield { kind: "present", instance: after };
      else if (after !== undefined && before !== undefined) {
        yield { kind: "changed", instance: after };
      } else if (after !== undefined) yield { kind: "added", instance: after };
      else if (before !== undefined) yield { kind: "removed", instance: before };
    }
    return undefined;
  }

  /** Closes the view. */
  close(): void {
    this.#cached.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.close();
    return Promise.resolve();
  }

  #nearest(open: readonly ServiceInstance[], zone: string): readonly ServiceInstance[] {
    const inRegion = open.filter(({ region }) => region === this.#region);
    const inZone = inRegion.filter((instance) => zone !== "" && instance.zone === zone);
    return [inZone, inRegion].find(({ length }) => length > 0) ?? open;
  }

  #byChance(open: readonly ServiceInstance[]): ServiceInstance | undefined {
    return open[Math.floor(this.#runtime.random() * open.length)];
  }

  #instanceOf(node: CachedNode | undefined): ServiceInstance | undefined {
    if (node === undefined || node.path === this.#cached.path) return undefined;
    const known = this.#decoded.get(node);
    if (known !== undefined) return known;
    const instance = decodeInstance(this.service, nameOf(node.path), node.data);
    if (instance !== undefined) this.#decoded.set(node, instance);
    return instance;
  }
}
