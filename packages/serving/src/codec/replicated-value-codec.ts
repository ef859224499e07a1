import type { ReplicatedValue, Stamp, Tally, Version } from "@meridian/merge";
import type { Loss, LossReason } from "@meridian/tree";
import type { Encodable, ILoss, IReplicatedValue, IStamp, ITally, IVersion } from "@meridian/wire";

/** Encodes the state of a multi-writer value. */
export function encodeValue(value: ReplicatedValue): Encodable<IReplicatedValue> {
  const { seen, latest, versions, tallies, deletions = [], authors = [] } = value;
  return {
    seen: [...seen].map(([region, counter]) => ({ region, counter })),
    latest,
    versions: versions.map(encodeVersion),
    tallies: tallies.map(encodeTally),
    deletions: deletions.map(encodeVersion),
    authors,
  };
}

/** Decodes an entry of the divergence journal. */
export function decodeLoss(message: ILoss): Loss {
  const { id, path, data, stamp, reason, lostTo, isDeletion, access, followsDropped } = message;
  const why = reason as LossReason;
  const loss = { id, path, data, stamp: stampOf(stamp), reason: why, lostTo: stampOf(lostTo) };
  return {
    ...loss,
    ...(isDeletion && { isDeletion }),
    ...(access && { access }),
    ...(followsDropped && { followsDropped }),
  };
}

function encodeVersion(version: Version): Encodable<IVersion> {
  const { count, key, text, data } = version;
  return { stamp: version, count, key, text, data };
}

function encodeTally({
  region,
  count,
  sum,
  deletedCount,
  deletedSum,
  since = 0,
}: Tally): Encodable<ITally> {
  return {
    region,
    count,
    since,
    plus: Math.max(sum, 0),
    minus: Math.max(-sum, 0),
    deletedCount,
    deletedPlus: Math.max(deletedSum, 0),
    deletedMinus: Math.max(-deletedSum, 0),
  };
}

function stampOf(stamp: IStamp | undefined): Stamp {
  return stamp ?? { ms: 0, counter: 0, region: "" };
}
