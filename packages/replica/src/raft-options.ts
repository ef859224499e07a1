import type { Configuration, RaftOptions } from "@meridian/consensus";
import { decodeConfiguration, encodeConfiguration } from "@meridian/transport";
import { promiseOptions } from "./leadership/promise-record.ts";
import type { ReplicaOptions } from "./replica-options.ts";

/** Encodes configurations for log entries and snapshots. */
export const configurationCodec: {
  encode(configuration: Configuration): Uint8Array;
  decode(data: Uint8Array): Configuration;
} = {
  encode: encodeConfiguration,
  decode: decodeConfiguration,
};

/**
 * Maximum total size of the entries applied at a time, enough for about a thousand small entries.
 */
const applyBytesMax = 64 * 1024;

/** Builds the Raft core's options from the stored state and the member's settings. */
export function raftOptions(options: ReplicaOptions): RaftOptions {
  const { storage, timing } = options;
  const { forced, recovering } = storage.member;
  return {
    id: options.node,
    log: storage.log,
    random: options.random,
    hardState: storage.hardState(),
    configuration: storage.log.snapshot()?.configuration ?? options.configuration,
    appliedIndex: options.tree.appliedIndex,
    timing,
    limits: {
      applyBytesMax,
      ...(timing.appendsMax === undefined ? {} : { inflightMax: timing.appendsMax }),
    },
    codec: configurationCodec,
    recovering,
    forced: forced && {
      configuration: forced.configuration,
      incarnation: storage.identity.incarnation,
    },
    ...promiseOptions(timing, storage.member.promiseMs),
  };
}
