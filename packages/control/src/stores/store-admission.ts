import type { Caller } from "@meridian/transport";
import { hasChosenClients, isPrivate, type StoreRecord, unmatchedInStore } from "@meridian/tree";
import type { IRestoreBegin, IRestoreStoreRequest, IStore } from "@meridian/wire";
import { refused } from "../platform/move-refusal.ts";
import type { PlatformContext } from "../platform/platform-context.ts";
import { type DoorsAsked, hostsAmong } from "./node-doors.ts";
import { refuseUnauthenticated } from "./store-authentication.ts";
import { rootOf } from "./store-creation.ts";
import { named } from "./store-edits.ts";
import { acceptOpen, refuseExposure, refuseUnknownSource, withPrivacyOf } from "./store-privacy.ts";
import { refuseWiderResidency } from "./store-residency.ts";
import { readZones } from "./store-views.ts";

const choices = "--allow NAME, --own-tls or --allow-all";

/**
 * Decides who may connect to a new or changed store. The node that takes the call does this, since
 * a leader of the previous release would drop the fields that it needs.
 * All methods throw a `MeridianError` that names the choice to make.
 */
export class StoreAdmission {
  readonly #context: PlatformContext;
  readonly #doors: DoorsAsked;
  readonly #platform: string | undefined;

  constructor(context: PlatformContext, doors: DoorsAsked, { identity }: Caller) {
    this.#context = context;
    this.#doors = doors;
    this.#platform = identity?.platform;
  }

  /** Checks a new store. `known` has the settings that an earlier store had, however odd. */
  async checkNew(
    spec: IStore,
    table: readonly StoreRecord[],
    known?: Pick<StoreRecord, "allow" | "root">,
  ): Promise<void> {
    const root = rootOf(spec);
    const present = table.filter(({ state }) => state !== "deleted");
    // A removed store returns with its settings, and any other refuses the name or the root.
    const old = present.find((it) => it.root === root || it.name === spec.name);
    this.#checkNames(spec, known ?? old);
    if (old !== undefined || hasChosenClients(spec) || !(await this.#hasTls())) return;
    throw refused(`say who may connect to store ${spec.name}: add ${choices}`);
  }

  /** Checks a change of the named fields. */
  async checkChange(old: StoreRecord, spec: IStore, fields: readonly string[]): Promise<void> {
    const ownTls = fields.includes("ownTls") ? spec.ownTls : old.ownTls === true;
    if (fields.includes("allow")) return this.#checkNames({ ...spec, ownTls, root: "" }, old);
    const isOpened = isPrivate(old) && !isPrivate({ ...old, ownTls });
    const isPlain = fields.includes("plainText") && spec.plainText;
    if (!isOpened || isPlain || !(await this.#hasTls())) return;
    const cause = `without its own TLS, store ${old.name} would admit every certificate`;
    throw refused(`${cause}: add --allow NAME or --allow-all`);
  }

  /** Checks the beginning of a restore. Returns it with the privacy that a new store takes. */
  async begun(
    request: IRestoreStoreRequest,
    begin: IRestoreBegin,
    table: readonly StoreRecord[],
  ): Promise<IRestoreBegin> {
    const { name } = request;
    const { source } = begin;
    await this.#checkSource(request, begin, table);
    if (begin.create === undefined) {
      if (source !== undefined && !request.acceptOpen)
        refuseExposure(named(table, name), source, table);
      return begin;
    }
    const spec = { ...begin.create, name };
    const create = source === undefined ? spec : withPrivacyOf(spec, source, table);
    const inherited = isPrivate(spec) ? source?.allow : create.allow;
    await this.checkNew(create, table, { allow: inherited, root: source?.root ?? "" });
    return { ...begin, create };
  }

  /** Checks content against the residency and the authentication that its source has now. */
  async #checkSource(
    request: IRestoreStoreRequest,
    { source, create, protocol }: IRestoreBegin,
    table: readonly StoreRecord[],
  ): Promise<void> {
    const { name } = request;
    const root = create ? rootOf({ ...create, name }) : named(table, name).root;
    const zones = await readZones(this.#context);
    if (source === undefined) return refuseUnknownSource(name, table, zones);
    refuseWiderResidency(zones, source, root);
    const isChosen = create ? isPrivate(create) || create.allowAll : request.acceptOpen;
    if (isChosen || protocol !== "etcd" || source.hasAuthentication) return;
    // A store's home guards its own authentication.
    if (source.root === "" || source.root === root) return;
    const home = zones.ownership(source.root).cluster;
    const remedy = create ? `say who may read it with ${choices}` : acceptOpen(name);
    if (home !== undefined) await refuseUnauthenticated(this.#context, source, { home, remedy });
  }

  #checkNames(spec: IStore, known: Pick<StoreRecord, "allow" | "root"> | undefined): void {
    const allow = spec.allow.filter((it) => spec.allowAll || known?.allow?.includes(it) !== true);
    const root = spec.root === known?.root ? "" : spec.root;
    const { member, topology } = this.#context;
    const regions = [...new Set([...topology().map((it) => it.region), ...member.tree.regions])];
    const fault = unmatchedInStore({ ...spec, allow, root }, { platform: this.#platform, regions });
    if (fault !== undefined) throw refused(fault);
  }

  /** Only nodes without TLS make the choice needless, so silence does not. */
  async #hasTls(): Promise<boolean> {
    const nodes = await this.#doors.all();
    // A node without ports for stores says nothing of its TLS.
    const hosts = hostsAmong(nodes);
    if (hosts.length === 0) return nodes.some(({ doors }) => doors === undefined);
    return hosts.some(({ lacksTls }) => !lacksTls);
  }
}
