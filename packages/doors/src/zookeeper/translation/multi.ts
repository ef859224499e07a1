import {
  Consistency,
  type Encodable,
  type IMultiOperation,
  type INode,
  type IReadResult,
  type IResponse,
  MultiOutcome,
} from "@meridian/wire";
import type { JuteReader } from "../jute/reader.ts";
import type { JuteWriter } from "../jute/writer.ts";
import { errorCode, errorCodeOf } from "../protocol/error-code.ts";
import { opcode } from "../protocol/opcode.ts";
import {
  errorOnly,
  names,
  partHeader,
  pathOnly,
  pathVersion,
  pathWatch,
  statOnly,
} from "../protocol/record.ts";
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
import { replyData } from "./read.ts";
import {
  readContainer,
  readCreate,
  readCreateTtl,
  readDelete,
  readSet,
  replyCreated,
} from "./write.ts";

/** One operation of a multi, and the encoder of its result. */
interface Part {
  readonly type: number;
  /** The operation, or ZooKeeper's error code if the door decides it: 0 if it has passed. */
  readonly operation: Encodable<IMultiOperation> | number;
  readonly reply: (node: INode | undefined) => Reply;
}

const createReaders: Readonly<Record<number, typeof readCreate>> = {
  [opcode.createContainer]: readContainer,
  [opcode.createTtl]: readCreateTtl,
};
/** The heap of an operation and of a read or an ACL's entry, at the door and at its node. */
const operationBytes = 512;
const readBytes = 128;
/** More entries of ACLs than this exceed the size of a multi. `auth` stands for many of them. */
const entriesMax = 200_000;
const lastPart = { type: opcode.error, isLast: true, error: -1 };

/** Translates `multi`, which applies all of its operations or none. */
export function multi(from: JuteReader, translator: Translator): Plan {
  const parts: Part[] = [];
  let entries = 0;
  for (let header = partHeader.read(from); !header.isLast; header = partHeader.read(from)) {
    const part = readPart(header.type, from, translator);
    if (typeof part?.operation === "object") {
      entries += part.operation.create?.access?.entries?.length ?? 0;
    }
    if (part === undefined || entries > entriesMax) {
      return answered({ error: errorCode.marshallingError });
    }
    parts.push(part);
  }
  const wrong = parts.findIndex(
    ({ operation }) => typeof operation === "number" && operation !== 0,
  );
  if (wrong !== -1) return answered(failedAt(parts, wrong, Number(parts[wrong]?.operation)));
  const operations = parts.flatMap(({ operation }) =>
    typeof operation === "number" ? [] : operation,
  );
  if (operations.length === 0) {
    return answered(replyAll(parts.map(({ type }) => ({ type, reply: { error: 0 } }))));
  }
  return {
    requests: [{ multi: { operations } }],
    heldBytes: parts.length * operationBytes + entries * readBytes,
    reply: ([answer]) => replyMulti(parts, answer),
  };
}

/** Translates `multiRead`: several reads of the same state, each with its own result. */
export function multiRead(from: JuteReader, { paths }: Translator): Plan {
  const parts: { readonly path: string; readonly isChildren: boolean }[] = [];
  for (let header = partHeader.read(from); !header.isLast; header = partHeader.read(from)) {
    const isChildren = header.type === opcode.getChildren;
    if (!isChildren && header.type !== opcode.getData) {
      return answered({ error: errorCode.marshallingError });
    }
    parts.push({ path: paths.toNode(pathWatch.read(from).path), isChildren });
  }
  if (parts.length === 0) return answered(replyAll([]));
  return {
    requests: [{ consistency: Consistency.EVENTUAL, multiRead: { parts, inParts: true } }],
    heldBytes: parts.length * readBytes,
    reply: ([answer]) => {
      const error = codeOf(answer);
      if (error !== 0) return { error };
      return replyAll(
        parts.map((part, at) => replyRead(part.isChildren, answer?.reads?.parts[at])),
      );
    },
  };
}

function replyRead(isChildren: boolean, result: IReadResult | undefined): PartReply {
  if (!isChildren) return { type: opcode.getData, reply: replyData(result) };
  const error = codeOfNode(result);
  const reply = error === 0 ? done(names, { names: result?.children?.names ?? [] }) : { error };
  return { type: opcode.getChildren, reply };
}

function readPart(type: number, from: JuteReader, translator: Translator): Part | undefined {
  const { paths } = translator;
  switch (type) {
    case opcode.create:
    case opcode.create2:
    case opcode.createContainer:
    case opcode.createTtl: {
      const wanted = (createReaders[type] ?? readCreate)(from, translator);
      const operation = typeof wanted === "number" ? wanted : { create: wanted };
      if (type === opcode.create) {
        const reply = (node: INode | undefined): Reply =>
          done(pathOnly, { path: paths.toClient(node?.path ?? "") });
        return { type, operation, reply };
      }
      // Clients expect a `create2` result for every create that returns a Stat.
      return { type: opcode.create2, operation, reply: (node) => replyCreated(node, translator) };
    }
    case opcode.delete: {
      const removal = readDelete(from, translator);
      const operation = typeof removal === "number" ? removal : { delete: removal };
      return { type, operation, reply: () => ({ error: 0 }) };
    }
    case opcode.setData: {
      const set = readSet(from, translator);
      const reply = (node: INode | undefined): Reply =>
        done(statOnly, { stat: statOf(node?.stat) });
      return { type, operation: typeof set === "number" ? set : { set }, reply };
    }
    case opcode.check: {
      const { path, version } = pathVersion.read(from);
      const check = { path: paths.toNode(path), version };
      const operation = translator.system.check(check.path, version) ?? { check };
      return { type, operation, reply: () => ({ error: 0 }) };
    }
    default:
      return undefined;
  }
}

function replyMulti(parts: readonly Part[], answer: IResponse | undefined): Reply {
  const given = (answer?.multi?.parts ?? []).values();
  const results = parts.map(({ operation }) => (operation === 0 ? undefined : given.next().value));
  const failed = results.findIndex((result) => result?.outcome === MultiOutcome.FAILED);
  if (failed !== -1) {
    const code = errorCodeOf(results[failed]?.code ?? 0) ?? codeOf(answer);
    return failedAt(parts, failed, code);
  }
  const error = codeOf(answer);
  if (error !== 0) return failedAt(parts, 0, error);
  return replyAll(parts.map(({ type, reply }, at) => ({ type, reply: reply(results[at]?.node) })));
}

/** The reply to a failed multi: earlier operations were rolled back, later ones never ran. */
function failedAt(parts: readonly Part[], place: number, code: number): Reply {
  return replyAll(
    parts.map(({ type }, at) => {
      const other = at < place ? errorCode.ok : errorCode.runtimeInconsistency;
      return { type, reply: { error: at === place ? code : other }, isUndone: true };
    }),
  );
}

interface PartReply {
  readonly type: number;
  readonly reply: Reply;
  /** Whether the whole multi was rolled back. */
  readonly isUndone?: boolean;
}

function replyAll(parts: readonly PartReply[]): Reply {
  const write = (to: JuteWriter): void => {
    for (const { type, reply, isUndone = false } of parts) {
      const { error } = reply;
      if (isUndone || error !== 0) {
        partHeader.write(to, { type: opcode.error, isLast: false, error });
        errorOnly.write(to, { error });
        continue;
      }
      partHeader.write(to, { type, isLast: false, error: 0 });
      reply.write?.(to);
    }
    partHeader.write(to, lastPart);
  };
  return { error: 0, write };
}
