import { hasCode, invalidArgument, MeridianError, unlessMissing } from "@meridian/wire";
import { listed, readable } from "../../operations/child-list.ts";
import type { Listed } from "../../operations/result.ts";
import { checkOptions } from "../../option-check.ts";
import { optionNames } from "../../option-names.ts";
import type { ReadOptions } from "../../options.ts";
import { firstCreation } from "../membership/first-creation.ts";
import { PersistentNode } from "../membership/persistent-node.ts";
import type { RenewingContext } from "../recipe-context.ts";
import { Recipe } from "../recipe.ts";
import { CachedSubtree, type CachedSubtreeOptions } from "../subtree/cached-subtree.ts";
import { WaitLimit, type WaitOptions } from "../waiting/wait-limit.ts";
import { requireUse } from "../waiting/zone-use.ts";
import {
  decodeInstance,
  encodeInstance,
  type Health,
  type ServiceInstance,
} from "./service-instance.ts";
import { ServiceRegistration } from "./service-registration.ts";
import { ServiceView } from "./service-view.ts";

/** An instance to register. */
export interface RegisterOptions extends WaitOptions {
  /** Name of the service. It must be a single path component. */
  readonly service: string;
  /** The instance's id: one path component, unique within the service. Defaults to a random id. */
  readonly id?: string | undefined;
  /** Host name or address. */
  readonly address: string;
  readonly port: number;
  /** The instance's availability zone within its region. */
  readonly zone?: string | undefined;
  /** The instance's initial health. Defaults to "up". */
  readonly health?: Health | undefined;
  /** Additional properties to publish to callers. */
  readonly metadata?: Readonly<Record<string, string>> | undefined;
  /**
   * If no health report arrives for this long, the instance is considered down until the next
   * report. If the process hangs or is cut off for this long, or for 2 s if that is longer, the
   * servers remove the instance until it is back. By default, health reports do not expire.
   */
  readonly healthTtlMs?: number | undefined;
}

/** Options that select the instances to find. */
export interface FindOptions extends ReadOptions {
  /** Includes instances that are degraded or down. Defaults to false. */
  readonly unhealthy?: boolean | undefined;
  /** Returns only instances in this region. */
  readonly region?: string | undefined;
  /** Returns only instances with all of these properties. */
  readonly metadata?: Readonly<Record<string, string>> | undefined;
}

/**
 * A registry of services and their instances. An instance is an ephemeral znode under its service's
 * znode. It disappears with its session and is recreated in the next one. Registering requires a
 * strict or regional zone.
 */
export class Discovery extends Recipe<RenewingContext> {
  /** Use `Meridian.discovery` instead of calling this constructor. */
  constructor(context: RenewingContext, path: string) {
    super(context, path);
  }

  /**
   * Registers an instance. Resolves when callers can find it. The instance stays registered across
   * sessions until it is deregistered. On error, it is not registered.
   * @throws {MeridianError} UNSUPPORTED in an eventual zone; BAD_ARGUMENTS; DEADLINE after
   * `deadlineMs`; the signal's abort reason.
   */
  async register(options: RegisterOptions): Promise<ServiceRegistration> {
    checkOptions(options, optionNames.register);
    const { runtime } = this.context;
    const instance = this.#instanceOf(options);
    requireUse(this.context, `${this.path}/${instance.service}`, "discovery");
    using limit = new WaitLimit(runtime, this.path, options);
    limit.signal.throwIfAborted();
    const path = `${this.path}/${instance.service}/${instance.id}`;
    const { healthTtlMs } = options;
    // A hung process cannot report that it is down, but it stops renewing its session.
    const renewing = this.context.renewing.expiringWithin(healthTtlMs ?? Infinity);
    const node = new PersistentNode({ ...this.context, renewing }, path, encodeInstance(instance));
    await firstCreation(node, limit);
    return new ServiceRegistration(this.context, node, instance, healthTtlMs);
  }

  /** Lists the names of the services that have, or once had, instances. */
  async services(options: ReadOptions = {}): Promise<Listed<string>> {
    const list = await this.client.children(this.path, options).catch(unlessMissing);
    return list === undefined ? [] : listed(list, list.names);
  }

  /** The healthy instances of a service, sorted by id. */
  async find(service: string, options: FindOptions = {}): Promise<Listed<ServiceInstance>> {
    checkOptions(options, optionNames.find);
    assertName(service);
    try {
      const path = `${this.path}/${service}`;
      const list = await this.client.children(path, { ...options, withData: true });
      const instances = readable(path, list).flatMap(({ name, data }) => {
        const instance = decodeInstance(service, name, data);
        return instance === undefined || !fits(instance, options) ? [] : [instance];
      });
      return listed(list, instances);
    } catch (error) {
      if (hasCode(error, "NO_NODE")) return [];
      throw error;
    }
  }

  /**
   * Maintains a local list of a service's instances, so that one can be chosen synchronously. The
   * options are those of `Meridian.cachedSubtree`.
   */
  view(service: string, options: CachedSubtreeOptions = {}): ServiceView {
    assertName(service);
    const cached = new CachedSubtree(this.context, `${this.path}/${service}`, options);
    return new ServiceView(this.context.runtime, service, this.client.region, cached);
  }

  #instanceOf(options: RegisterOptions): ServiceInstance {
    const { runtime } = this.context;
    const { service, address, port, zone = "", health = "up", metadata = {} } = options;
    const { id = Buffer.from(runtime.randomBytes(8)).toString("hex") } = options;
    assertName(service);
    assertName(id);
    if (address === "" || !Number.isInteger(port) || port < 0 || port > 65_535) {
      throw new MeridianError("BAD_ARGUMENTS", `invalid address "${address}" or port ${port}`);
    }
    if (options.healthTtlMs !== undefined && !(options.healthTtlMs > 0)) {
      throw new MeridianError("BAD_ARGUMENTS", "healthTtlMs must be positive");
    }
    const { region } = this.client;
    return { service, id, address, port, region, zone, health, metadata: { ...metadata } };
  }
}

/** Whether an instance matches the options. */
function fits(
  instance: ServiceInstance,
  { unhealthy = false, region, metadata = {} }: FindOptions,
): boolean {
  if (!unhealthy && instance.health !== "up") return false;
  if (region !== undefined && region !== instance.region) return false;
  const found = new Map(Object.entries(instance.metadata));
  return Object.entries(metadata).every(([name, value]) => found.get(name) === value);
}

function assertName(name: string): void {
  if (typeof name === "string" && name !== "" && !name.includes("/")) return;
  throw invalidArgument("a service or instance name must be a single path component", name);
}
