import type { Directory } from "@meridian/routing";
import type { IRequest, IResponse, OperationOptions } from "@meridian/wire";

/** The options of a read of the tree. */
export interface Reading extends OperationOptions {
  readonly consistency: "strict";
}

/** The caller's operations on the tree, with the meaning that they have in the SDK. */
export interface TreeAccess {
  get(path: string, options: Reading): Promise<{ data: Uint8Array; stat: { version: number } }>;
  set(path: string, data: string, options: OperationOptions & { version: number }): Promise<object>;
}

/** How a caller reaches the platform: by the SDK's sessions, or by a node's forwarded calls. */
export interface PlatformAccess {
  readonly client: TreeAccess;
  readonly directory: Pick<Directory, "regions" | "sites">;
  readonly runtime: { nowMs(): number; randomBytes(length: number): Uint8Array };
  /** Creates the growing delays between the attempts of one call. */
  backoff(): { wait(error: unknown, signal?: AbortSignal): Promise<void> };
  /** Throws BAD_ARGUMENTS for a misspelt option. */
  checkOptions?(kind: "operation" | "move" | "removal", options: OperationOptions): void;
  /** Sends a request to the zone table's owner. `stream` changes if it was sent a second time. */
  askOwner(
    request: Partial<IRequest>,
    options: OperationOptions,
  ): Promise<{ readonly response: IResponse; readonly stream: object }>;
  /**
   * Waits until that owner answers a read. A change that is requested only afterwards cannot be in
   * doubt merely because the owner was down all along. Returns the stream, if the read shows it.
   */
  reachOwner(options: OperationOptions): Promise<object | undefined>;
  /** Waits until a cluster has the table that the caller last saw. */
  awaitTable(cluster: string, options: OperationOptions): Promise<void>;
  /** Waits until the caller's region has applied a new zone table, unless it is cut off. */
  followZones(options: OperationOptions): Promise<void>;
}
