import { amount, duration } from "../format.ts";
import { type Answer, useAnswer } from "../query.tsx";

/** A `Store` of the admin API. Its health comes with the view, which is newer. */
export interface ListedStore {
  readonly name: string;
  readonly protocol: string;
  readonly root: string;
  readonly port: number;
  readonly home: string;
  readonly state: string;
  readonly quotaBytes: number;
  readonly allow: readonly string[];
  readonly hasTls: boolean;
  readonly ownTls: boolean;
  readonly plainText: boolean;
  readonly noClientCerts: boolean;
  readonly deletionProtection: boolean;
  readonly autoCompaction?: { readonly retentionMs: number; readonly retentionRevisions: number };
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
export interface Use {
  readonly node: string;
  readonly resource: string;
  readonly count: number;
  readonly share: number;
  readonly caller: string;
  readonly refused: number;
  readonly isAtLimit: boolean;
}

/** Polls the named store, or else all. Removed stores that keep their data are among them. */
export function useStores(name: string = ""): Answer<{ readonly stores: readonly ListedStore[] }> {
  return useAnswer("ask/stores", { name });
}

/** A store's state, with the progress of a restore. */
export function stateOf({ state, facts }: ListedStore): string {
  if (facts?.isTorn === true) return "partly restored";
  if (facts === undefined) return state;
  const keys = `${amount(facts.incomingNodes)} keys`;
  const progress = facts.isSwitching ? `calls wait, ${keys} to put in place` : `${keys} received`;
  const hasProgress = state === "restoring" || (state === "creating" && facts.incomingNodes > 0);
  return hasProgress ? `${state}: ${progress}` : state;
}

/** The settings that a store has turned on. */
export function settingsOf(store: ListedStore): readonly string[] {
  return [...accessOf(store), ...behaviourOf(store)].filter((text) => text !== false);
}

function accessOf(store: ListedStore): readonly (string | false)[] {
  return [
    store.allow.length > 0 && `allows ${store.allow.join(", ")}`,
    store.ownTls && "own TLS",
    store.plainText && "plain text",
    store.noClientCerts && "no client certificates",
    store.sasl && "SASL",
    store.superUser !== "" && `superuser ${store.superUser}`,
    store.superDigest !== "" && `super digest of ${store.superDigest}`,
    store.deletionProtection && "protected from deletion",
  ];
}

function behaviourOf(store: ListedStore): readonly (string | false)[] {
  const { retentionMs = 0, retentionRevisions = 0 } = store.autoCompaction ?? {};
  return [
    retentionMs > 0 && `keeps ${duration(retentionMs)} of history`,
    retentionRevisions > 0 && `keeps ${amount(retentionRevisions)} revisions`,
    store.strictReads === "local" && "local strict reads",
    store.progressMs > 0 && `watch progress ${duration(store.progressMs)}`,
    store.percentMax > 0 && `at most ${store.percentMax} % of a node`,
    store.connectionsMax > 0 && `at most ${amount(store.connectionsMax)} connections a node`,
    store.watchesMax > 0 && `at most ${amount(store.watchesMax)} watches a node`,
  ];
}
