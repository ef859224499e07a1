import {
  type Access,
  createRequest,
  errorCode,
  errorOnly,
  opcode,
  partHeader,
  pathOnly,
  pathVersion,
  setDataRequest,
  type Shape,
  statOnly,
} from "@meridian/doors/zookeeper-protocol";

/** One part of a transaction. `version` -1 matches any. */
export type MultiPart =
  | { readonly kind: "create"; readonly path: string; readonly data: Uint8Array }
  | {
      readonly kind: "set";
      readonly path: string;
      readonly data: Uint8Array;
      readonly version: number;
    }
  | { readonly kind: "delete"; readonly path: string; readonly version: number };

/** The result of one operation in a multi. */
export interface MultiOutcome {
  /** As in `errorCode`. */
  readonly error: number;
  /** After `set`: when the node was last changed, and its version. */
  readonly mzxid?: number;
  readonly version?: number;
}

const everybody: readonly Access[] = [{ permissions: 31, scheme: "world", id: "anyone" }];
const end = { type: opcode.error, isLast: true, error: -1 };

/** The request of a transaction. */
export const multiRequest: Shape<readonly MultiPart[]> = {
  read() {
    throw new Error("a transaction is only sent");
  },
  write(to, parts) {
    for (const part of parts) {
      const { kind, path } = part;
      const type = { create: opcode.create, set: opcode.setData, delete: opcode.delete }[kind];
      partHeader.write(to, { type, isLast: false, error: -1 });
      if (kind === "create") {
        createRequest.write(to, { path, data: part.data, acl: everybody, flags: 0 });
      } else if (kind === "set") {
        setDataRequest.write(to, { path, data: part.data, version: part.version });
      } else pathVersion.write(to, { path, version: part.version });
    }
    partHeader.write(to, end);
  },
};

/** The response to a multi, with one result per operation. */
export const multiResponse: Shape<readonly MultiOutcome[]> = {
  read(from) {
    const outcomes: MultiOutcome[] = [];
    for (let header = partHeader.read(from); !header.isLast; header = partHeader.read(from)) {
      if (header.type === opcode.error) outcomes.push(errorOnly.read(from));
      else if (header.type === opcode.setData) {
        const { mzxid, version } = statOnly.read(from).stat;
        outcomes.push({ error: errorCode.ok, mzxid, version });
      } else {
        if (header.type === opcode.create) pathOnly.read(from);
        outcomes.push({ error: errorCode.ok });
      }
    }
    return outcomes;
  },
  write() {
    throw new Error("an outcome is only read");
  },
};
