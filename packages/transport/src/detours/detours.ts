import type { Channel } from "../channel.ts";

/** A member of the cluster at the end of a detour. */
export type DetourMember = Pick<Channel, "passOn">;

/** A node's part in detours. */
export interface Detours {
  /** The cluster whose calls this node serves itself, if any. */
  readonly cluster: string | undefined;
  /** Whether residency lets all data of a cluster pass through this node. */
  mayPass(cluster: string): boolean;
  /**
   * Runs `use` once, with a member that this node reaches directly. `use` must not reject. Rejects
   * if there is no such member, or if it turns silent, which also aborts the signal of `use`.
   */
  through<T>(
    cluster: string,
    signal: AbortSignal,
    use: (member: DetourMember, signal: AbortSignal) => Promise<T>,
  ): Promise<T>;
}
