import type { LinkTraffic, OfferedWrite, ServingNode } from "@meridian/serving";
import type { Encodable, IBackendStatus } from "@meridian/wire";

/** What a tier adds to a group member. None of it is called while the member is constructed. */
export interface MemberTier extends Partial<
  Pick<ServingNode, "barrier" | "backendsIn" | "isCutOff">
> {
  /** Whether a backend may order writes, and so keep one that the log lacks. */
  readonly hasBackends?: boolean;
  /** Makes a write wait for other regions, if its zone requires it. */
  readonly awaiting?: (write: OfferedWrite) => OfferedWrite;
  /** See `ServingNode.isReturning`. */
  readonly isReturning?: () => boolean;
  /** How well a region is connected to the rest of the platform. */
  readonly partitionState?: () => string;
  readonly trafficWith?: (cluster: string) => LinkTraffic | undefined;
  readonly backendStatus?: () => readonly Encodable<IBackendStatus>[];
  /** Called when the member has applied a new zone table. */
  readonly onZones?: () => void;
}
