import type { JSX } from "preact";
import { amount, bytes, duration, unknown } from "./format.ts";
import { Note, useAnswer } from "./query.tsx";
import { Table } from "./table.tsx";

/** A `Store` of the admin API. */
interface ListedStore {
  readonly name: string;
  readonly protocol: string;
  readonly root: string;
  readonly port: number;
  readonly home: string;
  /** Empty from releases without states. */
  readonly state: string;
  readonly quotaBytes: number;
  readonly allow: readonly string[];
  readonly ownTls: boolean;
  readonly noClientCerts: boolean;
  readonly strictReads: string;
  readonly progressMs: number;
  readonly sasl: boolean;
  readonly superUser: string;
  /** The user of the super digest, without the hash. */
  readonly superDigest: string;
  readonly percentMax: number;
  readonly connectionsMax: number;
  readonly watchesMax: number;
  /** Limits come first, then large shares. */
  readonly uses: readonly Use[];
  readonly endpoints: readonly string[];
  /** What is wrong, each beginning with the name of a node or of the home. */
  readonly faults: readonly string[];
  /** Absent if the home does not respond. */
  readonly facts?: {
    readonly bytes: number;
    readonly incomingNodes: number;
    readonly isSwitching: boolean;
    readonly isTorn: boolean;
  };
}

/** A `ResourceUse` of the admin API. */
interface Use {
  readonly node: string;
  readonly resource: string;
  readonly count: number;
  readonly share: number;
  readonly caller: string;
  readonly refused: number;
  readonly isAtLimit: boolean;
}

/** The share of its quota from which a store's doors list `NOSPACE`. */
const fullShare = 0.99;
/** Maximum number of rows in the table of uses. */
const usesMax = 50;

/** Lists the stores with their faults, and the removed stores that keep data. */
export function Stores(): JSX.Element {
  const { answer, error } = useAnswer<{ readonly stores: readonly ListedStore[] }>("ask/stores");
  const { stores: all = [] } = answer ?? {};
  const stores = all.filter(({ state }) => state !== "removed");
  const faults = [...new Set(all.flatMap((store) => store.faults))];
  const namesWith = (fault: string): string =>
    all.flatMap((store) => (store.faults.includes(fault) ? store.name : [])).join(", ");
  return (
    <>
      <section class="wide">
        <h2>Stores</h2>
        <Note
          error={error}
          isEmpty={answer !== undefined && stores.length === 0}
          empty="No stores. Create one with meridian store create."
        />
        {stores.length === 0 ? null : (
          <Table
            class="stores"
            heads={[
              "store",
              "state",
              "protocol",
              "port",
              "home",
              "size",
              "doors",
              "largest use",
              "settings",
            ]}
          >
            {stores.map(rowOf)}
          </Table>
        )}
        {faults.map((fault) => (
          <p class="warning note">{`${fault} (${namesWith(fault)})`}</p>
        ))}
      </section>
      <Uses stores={stores} />
      <Removed stores={all.filter(({ state }) => state === "removed")} />
    </>
  );
}

/** Lists what the stores hold. Those at a limit come first. */
function Uses({ stores }: { readonly stores: readonly ListedStore[] }): JSX.Element | null {
  const rows = stores
    .flatMap(({ name, uses }) => uses.map((use) => ({ ...use, name })))
    .sort((a, b) => Number(b.isAtLimit) - Number(a.isAtLimit) || b.share - a.share);
  if (rows.length === 0) return null;
  return (
    <section class="wide">
      <h2>What stores use of their busiest nodes</h2>
      <Table
        class="stores-uses"
        heads={["store", "resource", "node", "held", "share", "refused", "largest caller"]}
      >
        {rows.slice(0, usesMax).map((use) => (
          <tr>
            <th scope="row">{use.name}</th>
            <td class={use.isAtLimit ? "warning" : ""}>
              {use.isAtLimit ? `${use.resource}, at its limit` : use.resource}
            </td>
            <td>{use.node}</td>
            <td>{amount(use.count)}</td>
            <td>{percentOf(use)}</td>
            <td>{amount(use.refused)}</td>
            <td>{use.caller}</td>
          </tr>
        ))}
      </Table>
      {rows.length <= usesMax ? null : (
        <p class="note">{`${amount(rows.length - usesMax)} more: see meridian store show.`}</p>
      )}
    </section>
  );
}

function Removed({ stores }: { readonly stores: readonly ListedStore[] }): JSX.Element | null {
  if (stores.length === 0) return null;
  return (
    <section class="wide">
      <h2>Removed stores that keep their data</h2>
      <Table heads={["store", "protocol", "root", "home", "size", "to delete it"]}>
        {stores.map(({ name, protocol, root, home, facts }) => (
          <tr>
            <th scope="row">{name}</th>
            <td>{protocol}</td>
            <td>{root}</td>
            <td>{home}</td>
            <td>{bytes(facts?.bytes)}</td>
            <td>
              <code>{`meridian store rm ${name} --delete-data`}</code>
            </td>
          </tr>
        ))}
      </Table>
    </section>
  );
}

function rowOf(store: ListedStore): JSX.Element {
  const { name, protocol, root, port, home, quotaBytes, endpoints, faults, facts } = store;
  const isFull = quotaBytes > 0 && (facts?.bytes ?? 0) >= fullShare * quotaBytes;
  const isOfHome = (fault: string): boolean => fault.startsWith(`${home}:`);
  return (
    <tr>
      <th scope="row" title={root}>
        {name}
      </th>
      {stateOf(store)}
      <td>{protocol}</td>
      <td>{port}</td>
      <td class={faults.some(isOfHome) ? "bad" : ""}>{home}</td>
      <td class={isFull ? "bad" : ""}>
        {bytes(facts?.bytes)}
        {quotaBytes > 0 ? ` of ${bytes(quotaBytes)}` : ", no quota"}
        {isFull ? ", full" : ""}
      </td>
      <td class={faults.every(isOfHome) ? "" : "warning"} title={endpoints.join("\n")}>
        {endpoints.length}
      </td>
      {largestUseOf(store)}
      <td>{settingsOf(store).join("; ") || "defaults"}</td>
    </tr>
  );
}

function largestUseOf({ uses: [use] }: ListedStore): JSX.Element {
  if (use === undefined) return <td>none</td>;
  if (use.isAtLimit) return <td class="warning">{`${use.resource} at limit on ${use.node}`}</td>;
  return <td title={use.node}>{`${use.resource}, ${percentOf(use)}`}</td>;
}

function percentOf({ share }: Use): string {
  return `${(100 * share).toFixed(1)} %`;
}

function stateOf({ state, facts }: ListedStore): JSX.Element {
  if (facts === undefined || state === "") return <td class="unknown">{state || unknown}</td>;
  if (facts.isTorn) return <td class="bad">partly restored</td>;
  if (state === "serving") return <td class="good">{state}</td>;
  const keys = `${amount(facts.incomingNodes)} keys`;
  const progress = facts.isSwitching ? `calls wait, ${keys} to put in place` : `${keys} received`;
  const hasProgress = state === "restoring" || (state === "creating" && facts.incomingNodes > 0);
  return <td class="warning">{hasProgress ? `${state}: ${progress}` : state}</td>;
}

/** The settings that differ from their defaults. */
function settingsOf(store: ListedStore): readonly string[] {
  return [
    store.allow.length > 0 && `allows ${store.allow.join(", ")}`,
    store.ownTls && "own TLS",
    store.noClientCerts && "no client certificates",
    store.strictReads === "local" && "local strict reads",
    store.progressMs > 0 && `watch progress ${duration(store.progressMs)}`,
    store.sasl && "SASL",
    store.superUser !== "" && `superuser ${store.superUser}`,
    store.superDigest !== "" && `super digest of ${store.superDigest}`,
    store.percentMax > 0 && `at most ${store.percentMax} % of a node`,
    store.connectionsMax > 0 && `at most ${amount(store.connectionsMax)} connections a node`,
    store.watchesMax > 0 && `at most ${amount(store.watchesMax)} watches a node`,
  ].filter((text) => text !== false);
}
