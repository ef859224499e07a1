import type { IStatusResponse, MeridianError } from "@meridian/wire";

/** A node and the status that it reports. */
export interface NodeView {
  readonly node: string;
  readonly region: string;
  /**
   * The role from the configuration or the cluster's leader. It is "removed" for a former member,
   * and "waiting" for a node that reports that it is waiting to be added.
   */
  readonly role: string;
  readonly group: string;
  readonly cluster: string;
  readonly address: string;
  /** The node's status, or undefined if it did not respond. */
  readonly status: IStatusResponse | undefined;
  /** Why the status request failed. */
  readonly error: MeridianError | undefined;
}
