import {
  type Access,
  createRequest,
  errorCode,
  errorOnly,
  type JuteReader,
  nullData,
  opcode,
  partHeader,
  pathOnly,
  pathVersion,
  setDataRequest,
  type Shape,
} from "@meridian/doors/zookeeper-protocol";

/** The fields of a node's Stat that this client needs. */
export interface ZookeeperStat {
  readonly czxid: number;
  readonly mzxid: number;
  /** The zxid of the last creation or deletion of a child. */
  readonly pzxid: number;
  readonly version: number;
  readonly aversion: number;
  readonly numChildren: number;
  /** The session that owns the node, as `readSessionId` formats it; "" for none. */
  readonly owner: string;
  /** The sequence number of the next sequential child. */
  readonly nextSequence: number;
}

/** One operation of a multi. A `version` of -1 matches any version. */
export type MultiPart =
  | {
      readonly kind: "create";
      readonly path: string;
      readonly data: Uint8Array;
      readonly acl?: readonly Access[] | undefined;
      readonly isEphemeral?: boolean;
      readonly isSequential?: boolean;
    }
  | {
      readonly kind: "set";
      readonly path: string;
      readonly data: Uint8Array;
      readonly version: number;
    }
  | { readonly kind: "delete" | "check"; readonly path: string; readonly version: number };

/** The result of one operation in a multi. */
export interface MultiOutcome {
  /** The ZooKeeper error code; see `errorCode`. */
  readonly error: number;
  /** The node's Stat, after a `set`. */
  readonly stat?: ZookeeperStat;
  /** The created path, after a `create`. */
  readonly path?: string;
}

/** The ACL of an unrestricted node. */
export const everybody: readonly Access[] = [{ permissions: 31, scheme: "world", id: "anyone" }];
const end = { type: opcode.error, isLast: true, error: -1 };

const types = {
  create: opcode.create,
  set: opcode.setData,
  delete: opcode.delete,
  check: opcode.check,
};

/** Reads a session id as hexadecimal, because a number cannot hold 64 bits exactly. */
export function readSessionId(from: JuteReader): string {
  return [from.int(), from.int()]
    .map((half) => (half >>> 0).toString(16).padStart(8, "0"))
    .join("");
}

/** The response to `exists`. */
export const statResponse: Shape<ZookeeperStat> = answered((from) => {
  const czxid = from.long();
  const mzxid = from.long();
  from.long(); // `ctime`
  from.long(); // `mtime`
  const version = from.int();
  const cversion = from.int();
  const aversion = from.int();
  const owner = readSessionId(from).replace(/^0+$/, "");
  from.int(); // `dataLength`
  const numChildren = from.int();
  const pzxid = from.long();
  // `cversion` counts each existing child once and each deleted child twice.
  return {
    czxid,
    mzxid,
    pzxid,
    version,
    aversion,
    numChildren,
    owner,
    nextSequence: (cversion + numChildren) / 2,
  };
});

/** The response to `getData`. */
export const dataResponse: Shape<{ readonly data: Uint8Array; readonly stat: ZookeeperStat }> =
  answered((from) => ({ data: from.bufferOrNone() ?? nullData, stat: statResponse.read(from) }));

/** The request of a transaction. */
export const multiRequest: Shape<readonly MultiPart[]> = {
  read() {
    throw new Error("decoding a transaction is not supported");
  },
  write(to, parts) {
    for (const part of parts) {
      const { kind, path } = part;
      const data = "data" in part && part.data !== nullData ? part.data : undefined;
      partHeader.write(to, { type: types[kind], isLast: false, error: -1 });
      if (kind === "create") {
        const flags = (part.isEphemeral === true ? 1 : 0) + (part.isSequential === true ? 2 : 0);
        createRequest.write(to, { path, data, acl: part.acl ?? everybody, flags });
      } else if (kind === "set") setDataRequest.write(to, { path, data, version: part.version });
      else pathVersion.write(to, { path, version: part.version });
    }
    partHeader.write(to, end);
  },
};

/** The response to a multi, with one result per operation. */
export const multiResponse: Shape<readonly MultiOutcome[]> = answered((from) => {
  const outcomes: MultiOutcome[] = [];
  const error = errorCode.ok;
  for (let header = partHeader.read(from); !header.isLast; header = partHeader.read(from)) {
    if (header.type === opcode.error) outcomes.push(errorOnly.read(from));
    else if (header.type === opcode.setData)
      outcomes.push({ error, stat: statResponse.read(from) });
    else outcomes.push({ error, ...(header.type === opcode.create && pathOnly.read(from)) });
  }
  return outcomes;
});

function answered<Value>(read: (from: JuteReader) => Value): Shape<Value> {
  return {
    read,
    write() {
      throw new Error("encoding a response is not supported");
    },
  };
}
