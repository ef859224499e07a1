import type { StoreContent } from "@meridian/admin";
import type { Effect, Listing } from "./catalog.ts";
import type { Operator } from "./operator.ts";
import type { Server } from "./server.ts";
import type { State } from "./state.ts";
import type { World } from "./world.ts";

/** A command, and what the model expects of it. */
export interface Command {
  readonly text: string;
  readonly effect: Effect;
  /** Whether it may make the store's calls fail, and its old revisions unreadable. */
  readonly disturbs?: boolean;
  /** Whether the platform may refuse it, although the model would take it. */
  readonly isOptional?: boolean;
  /** Whether it may leave a zone or a quota that belongs to no store. */
  readonly litters?: boolean;
  /** Whether it concerns every store, and not only the target. */
  readonly isBroad?: boolean;
  run(operator: Operator): Promise<unknown>;
}

/** A state that a store has had. */
export interface Saved {
  readonly server: Server;
  readonly state: State;
  /** The same, as the platform has read it from the store or from a backup. */
  readonly content?: StoreContent;
}

/** What a command is drawn for. */
export interface Target {
  readonly world: World;
  readonly name: string;
  /** Differs for all commands of a run. */
  readonly serial: number;
  /** The stores as they were before the round. */
  readonly catalog: ReadonlyMap<string, Listing>;
  /** The servers that the name may stand for during the round. A creation adds its own. */
  readonly servers: Server[];
  readonly saved: readonly Saved[];
  /** Earlier texts of the platform's tables, by path. */
  readonly tables: readonly Readonly<Record<string, string>>[];
}

/** Commands by kind, each with its weight. */
export type Repertoire = Readonly<Record<string, readonly [number, (target: Target) => Command]>>;

/** A quota that no store reaches, and that tells which command has set it. */
export function quotaOf({ serial }: Target): number {
  return 10_000_000 + serial;
}
