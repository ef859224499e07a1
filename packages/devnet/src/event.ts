import type { PortHolder } from "@meridian/input";
import type { TlsFiles } from "@meridian/security";
import type { TierName } from "@meridian/server/topology";

import type { PlannedBackend, Profile } from "./picture.ts";

/** host:port of every node, by tier and region. */
export type Endpoints = Readonly<Record<TierName, Readonly<Record<string, readonly string[]>>>>;

/** Describes the emulated WAN. */
export interface WanDescription {
  /** The value of `--wan`: real, none or a file. */
  readonly mode: string;
  /** Whether this program injects latency between regions. */
  readonly emulated: boolean;
  /** The source of the delay values. */
  readonly source: string;
}

/** host:port of the doors of a region. */
export interface DoorAddresses {
  readonly zookeeper: string;
  readonly etcd: string;
}

/** A running backend. Its process is named after its system. */
export interface LocalBackend extends PlannedBackend {
  /** host:port for the system's own clients. */
  readonly address: string;
  /** The backend's name in the region's list of stores. */
  readonly store: string;
  /** The Meridian path that corresponds to `/app` in the backend. */
  readonly path: string;
}

/** A backend whose system is not installed. Its region runs without one. */
export interface MissingBackend extends PlannedBackend {
  /** A command that installs the system. */
  readonly installation: string;
}

/** An event of a local platform, as printed with `--headless`. */
export type DevEvent =
  | {
      readonly event: "starting";
      readonly data: string;
      readonly profile: Profile;
      readonly nodes: number;
      readonly processes: number;
      readonly resumed: boolean;
      readonly wan: WanDescription;
    }
  | {
      readonly event: "port-taken";
      readonly port: number;
      /** Last of the consecutive ports that the other process holds. */
      readonly lastPort: number;
      readonly holder: PortHolder | undefined;
    }
  | {
      readonly event: "ready";
      readonly endpoints: Endpoints;
      /** The prefix of each group's zone, by group. Only the `groups` profile has it. */
      readonly groups?: Readonly<Record<string, string>>;
      readonly topology: string;
      readonly control: string;
      /** Process ids by process name. */
      readonly pids: Readonly<Record<string, number>>;
      /** URL of the dashboard. On a secure platform it contains a secret. */
      readonly dashboard: string;
      /** URL of the metrics of each node. */
      readonly metrics: Readonly<Record<string, string>>;
      /** Addresses for ZooKeeper and etcd clients, by region. */
      readonly doors: Readonly<Record<string, DoorAddresses>>;
      /** Doors with a strict root, by region. A platform without a global tier has none. */
      readonly strictDoors: Readonly<Record<string, DoorAddresses>>;
      /** Running backends. Like `missingBackends`, empty outside the `backends` profile. */
      readonly backends: readonly LocalBackend[];
      readonly missingBackends: readonly MissingBackend[];
      readonly wan: WanDescription;
      readonly elapsedMs: number;
      /** Client certificate files, if the platform uses TLS. */
      readonly tls?: TlsFiles | undefined;
    }
  | {
      readonly event: "waiting";
      /** Number of nodes that respond, out of `nodes`. */
      readonly answering: number;
      readonly nodes: number;
      readonly count: number;
      /** The first few reasons why the platform is not ready. */
      readonly for: readonly string[];
    }
  | { readonly event: "process-started"; readonly process: string; readonly pid: number }
  | {
      readonly event: "process-exited";
      readonly process: string;
      readonly nodes: readonly string[];
      readonly code: number | null;
      readonly signal: string | null;
      /** Whether the process was killed on request. If so, it is not restarted automatically. */
      readonly requested: boolean;
      readonly restartInMs: number | undefined;
      readonly message: string | undefined;
      readonly log: string;
    }
  | { readonly event: "fault"; readonly fault: string; readonly detail: string }
  | { readonly event: "failed"; readonly code: string; readonly message: string }
  | { readonly event: "stopping"; readonly reason: string }
  | { readonly event: "stopped" };
