import type { Resource } from "@meridian/transport";

/** What an offender is given. */
export interface Scene {
  /** The host:port of its store's door, or of the native port. */
  readonly address: string;
  /** Reports the text of a refusal. */
  readonly refused: (text: string) => void;
}

/** One way to use up a node. */
export interface Offence {
  /** The port. An offender at the native port uses the paths below `/global/offender`. */
  readonly protocol: "etcd" | "zookeeper" | "native";
  /** The nodes must count a refusal for one of these. Empty for an invalid request. */
  readonly resources: readonly Resource[];
  /** What the offender must be told. Absent if it is only slowed down. */
  readonly refusal?: RegExp;
  /** Where it is tried. By default, at both nodes. */
  readonly only?: "leader" | "forwarder";
  /**
   * Asks for ten times what the node can bear, and resolves when it has. The process then keeps
   * what it has got, and goes on with what it has not awaited, until it is killed.
   */
  misbehave(scene: Scene): Promise<void>;
  /** Puts the store's settings back, in the test's process. */
  undo?(address: string): Promise<void>;
}

/** Offences by name. A name continues the words "a tenant that". */
export type Offences = Readonly<Record<string, Offence>>;

/** The limits of each node. */
export const caps = { heapMiB: 128, descriptors: 1_024 };
