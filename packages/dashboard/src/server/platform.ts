import type { ObserverOptions } from "./observer.ts";
import type { View } from "./view.ts";

/** Access to a platform with one set of credentials. */
export interface Platform extends ObserverOptions {
  readonly actions?: readonly Action[];
  /** Read-only handlers for the queries of the detail pages, by name. */
  readonly questions?: Readonly<Record<string, (about: URLSearchParams) => Promise<object>>>;
  /** The JSON gateway of the admin API. */
  readonly gateway?: JsonGateway;
  /** Releases the connections. The dashboard calls it when the platform's visit ends. */
  readonly close?: () => Promise<void>;
}

/** An operator action. The page shows its effect and asks for confirmation first. */
export interface Action {
  readonly name: string;
  /** The kind of target. */
  readonly on: "region" | "session";
  /** Button label. `{target}` is replaced by the region or session. */
  readonly label: string;
  /** Whether the action stops a service or deletes data. The page shows it in red. */
  readonly isDestructive?: boolean;
  /** Whether the action would have an effect now. If not, the page hides it. Default: true. */
  readonly appliesTo?: (target: string, view: View) => boolean | Promise<boolean>;
  /** Describes the effect for the confirmation prompt. */
  readonly effect: (target: string, view: View) => string;
  readonly run: (target: string) => Promise<unknown>;
}

/** Passes JSON requests to the admin API. */
interface JsonGateway {
  /** Whether a method modifies the platform. Such a method requires POST. */
  changes(method: string): boolean;
  call(call: JsonCall): Promise<object>;
}

/** A JSON request to one node's admin API. */
export interface JsonCall {
  readonly node: string;
  readonly method: string;
  readonly request: object;
}
