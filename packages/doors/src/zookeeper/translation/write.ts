import {
  CreateMode,
  type Encodable,
  type ICreate,
  type IDelete,
  type INode,
  type ISetData,
} from "@meridian/wire";
import type { JuteReader } from "../jute/reader.ts";
import { errorCode } from "../protocol/error-code.ts";
import {
  created,
  createRequest,
  createTtlRequest,
  type CreateTtlRequest,
  nothing,
  pathOnly,
  pathVersion,
  setDataRequest,
  statOnly,
} from "../protocol/record.ts";
import { sparing } from "../client-identities.ts";
import {
  answered,
  codeOf,
  codeOfNode,
  done,
  type Plan,
  type Reply,
  statOf,
  type Translator,
} from "./plan.ts";

/** ZooKeeper's `CreateMode` values, indexed by flag. */
const modes: readonly CreateMode[] = [
  CreateMode.PERSISTENT,
  CreateMode.EPHEMERAL,
  CreateMode.PERSISTENT_SEQUENTIAL,
  CreateMode.EPHEMERAL_SEQUENTIAL,
  CreateMode.CONTAINER,
  CreateMode.TTL,
  CreateMode.TTL_SEQUENTIAL,
];
const containerFlag = 4;
const firstTtlFlag = 5;
/** ZooKeeper stores a TTL in 40 bits. */
const ttlMsMax = 2 ** 40 - 1;

/** Whether data exceeds ZooKeeper's size limit, in which case clients could not read it back. */
function isTooLarge(data: Uint8Array | undefined): boolean {
  return (data?.byteLength ?? 0) > 1024 * 1024;
}

/** Translates `create`, which returns only the path. */
export function create(from: JuteReader, translator: Translator): Plan {
  return planCreate(readCreate(from, translator), (node) =>
    done(pathOnly, { path: translator.paths.toClient(node?.path ?? "") }),
  );
}

/** Translates `createContainer`, which also returns the Stat. */
export function createContainer(from: JuteReader, translator: Translator): Plan {
  return planCreate(readContainer(from, translator), (node) => replyCreated(node, translator));
}

/** Translates `create2`, which also returns the Stat. */
export function create2(from: JuteReader, translator: Translator): Plan {
  return planCreate(readCreate(from, translator), (node) => replyCreated(node, translator));
}

/** Translates `createTTL`, which returns the path and the Stat. */
export function createTtl(from: JuteReader, translator: Translator): Plan {
  return planCreate(readCreateTtl(from, translator), (node) => replyCreated(node, translator));
}

/** Translates `setData`. */
export function setData(from: JuteReader, translator: Translator): Plan {
  const set = readSet(from, translator);
  if (typeof set === "number") return answered({ error: set });
  return {
    requests: [{ set }],
    reply: ([answer]) => {
      const error = codeOfNode(answer);
      return error === 0 ? done(statOnly, { stat: statOf(answer?.node?.stat) }) : { error };
    },
  };
}

/** Translates `delete`. */
export function remove(from: JuteReader, translator: Translator): Plan {
  const removal = readDelete(from, translator);
  if (typeof removal === "number") return answered({ error: removal });
  return {
    requests: [{ delete: removal }],
    reply: ([answer]) => {
      const error = codeOfNode(answer);
      return error === 0 ? done(nothing, {}) : { error };
    },
  };
}

/** Decodes the arguments of `setData`, or returns ZooKeeper's error code if they are invalid. */
export function readSet(
  from: JuteReader,
  { paths, system }: Translator,
): Encodable<ISetData> | number {
  const { path: own, data, version } = setDataRequest.read(from);
  if (isTooLarge(data)) return errorCode.marshallingError;
  const path = paths.toNode(own);
  return system.refuse(path, "other") || { path, data, isNull: data === undefined, version };
}

/** Decodes the arguments of `delete`, or returns ZooKeeper's error code. The root stays. */
export function readDelete(
  from: JuteReader,
  { paths, system }: Translator,
): Encodable<IDelete> | number {
  const { path: own, version } = pathVersion.read(from);
  const path = paths.toNode(own);
  if (path === paths.root) return errorCode.badArguments;
  return system.refuse(path, "delete") || { path, version };
}

/** A decoded create request, or ZooKeeper's error code if it is invalid. */
export type Wanted = Encodable<ICreate> | number;

/** Decodes the arguments of `createContainer`. */
export function readContainer(from: JuteReader, translator: Translator): Wanted {
  const { path, data, acl, flags } = createRequest.read(from);
  if (flags !== 0 && flags !== containerFlag) return errorCode.badArguments;
  return wantedOf({ path, data, acl, flags: containerFlag, ttlMs: 0 }, translator);
}

/** Decodes the arguments of `create` and `create2`, which in ZooKeeper never make a container. */
export function readCreate(from: JuteReader, translator: Translator): Wanted {
  const { path, data, acl, flags } = createRequest.read(from);
  if (flags >= firstTtlFlag) return errorCode.badArguments;
  const plain = flags === containerFlag ? 0 : flags;
  return wantedOf({ path, data, acl, flags: plain, ttlMs: 0 }, translator);
}

/** Decodes the arguments of `createTTL`. */
export function readCreateTtl(from: JuteReader, translator: Translator): Wanted {
  const { path, data, acl, flags, ttlMs } = createTtlRequest.read(from);
  const isTtl = flags >= firstTtlFlag;
  // For modes without a TTL, the client must send a negative TTL.
  const isValid = isTtl ? ttlMs > 0 && ttlMs <= ttlMsMax : ttlMs < 0;
  if (!isValid) return errorCode.badArguments;
  return wantedOf({ path, data, acl, flags, ttlMs: isTtl ? ttlMs : 0 }, translator);
}

/** Builds the reply to a create that returns a Stat. */
export function replyCreated(node: INode | undefined, { paths }: Translator): Reply {
  return done(created, { path: paths.toClient(node?.path ?? ""), stat: statOf(node?.stat) });
}

function wantedOf(
  { path, data, acl, flags, ttlMs }: CreateTtlRequest,
  { paths, system, identities }: Translator,
): Wanted {
  const mode = modes[flags];
  if (mode === undefined) return errorCode.badArguments;
  if (isTooLarge(data)) return errorCode.marshallingError;
  const list = identities.listOf(acl);
  if (list === undefined) return errorCode.invalidAcl;
  const node = paths.toNode(path);
  const isNull = data === undefined;
  return (
    system.refuse(node, "create") || {
      path: node,
      data,
      isNull,
      mode,
      ttlMs,
      access: sparing(list),
    }
  );
}

function planCreate(wanted: Wanted, reply: (node: INode | undefined) => Reply): Plan {
  if (typeof wanted === "number") return answered({ error: wanted });
  return {
    requests: [{ create: wanted }],
    reply: ([answer]) => {
      const error = codeOf(answer);
      return error === 0 ? reply(answer?.node) : { error };
    },
  };
}
