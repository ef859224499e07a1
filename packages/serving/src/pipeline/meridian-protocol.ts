import {
  type Encodable,
  errorCodeNumber,
  type IRequest,
  type IResponse,
  MultiOutcome,
  SessionStep,
} from "@meridian/wire";
import type { CallAudit } from "../access/call-audit.ts";
import type { OperationName } from "../operation-meter.ts";
import type { Call, Principal, Protocol } from "./call.ts";

/** A call in Meridian's own protocol. */
export type MeridianCall = Call<IRequest, Encodable<IResponse>>;

const writes = ["create", "set", "delete", "setAccess", "addition"] as const;
const denied = errorCodeNumber("PERMISSION_DENIED");
const outside = errorCodeNumber("RESIDENCY_DENIED");
const unknown = errorCodeNumber("UNKNOWN");

/**
 * Meridian's native protocol. The ZooKeeper door also translates its requests into this protocol.
 */
export const meridianProtocol: Protocol<IRequest, Encodable<IResponse>> = {
  operationOf,
  costOf(request) {
    if (request.ping !== undefined || request.unwatch !== undefined) return undefined;
    if (request.sessionCall?.step === SessionStep.RENEW) return undefined;
    if (request.multiRead !== undefined) {
      return { operations: request.multiRead.parts.length, bytes: 0 };
    }
    const parts = request.multi?.operations ?? [request];
    let bytes = 0;
    for (const { create, set } of parts) bytes += (create ?? set)?.data.byteLength ?? 0;
    return { operations: parts.length, bytes };
  },
  bytesOf({ node, children, reads }) {
    let bytes = node?.data?.byteLength ?? 0;
    for (const child of children?.children ?? []) bytes += child.data?.byteLength ?? 0;
    for (const part of reads?.parts ?? []) bytes += part.node?.data?.byteLength ?? 0;
    return bytes;
  },
  errorOf: ({ error }) => error?.code,
  limitOf: ({ error }) => error && { message: error.message ?? "", hint: error.hint ?? "" },
  report(audit, caller, request, response) {
    const code = response.error?.code;
    if (code === denied || code === outside) return reportDenial(audit, caller, request, response);
    if (code !== undefined && code !== unknown) return;
    const parts = request.multi?.operations;
    if (parts === undefined) return reportWrite(audit, caller, request, response.node, response);
    for (const [at, part] of parts.entries()) {
      reportWrite(audit, caller, part, response.multi?.parts?.[at]?.node, response);
    }
  },
};

function operationOf(request: IRequest): OperationName {
  if (request.get !== undefined || request.multiRead !== undefined) return "get";
  if (request.set !== undefined) return "set";
  if (request.create !== undefined) return "create";
  if (request.delete !== undefined) return "delete";
  if (request.multi !== undefined) return "multi";
  if (request.exists !== undefined) return "exists";
  if (request.children !== undefined) return "children";
  if (request.sync !== undefined) return "sync";
  return request.watch === undefined ? "other" : "watch";
}

/** Reports a denied operation to the audit log. For a multi, reports the part that was denied. */
function reportDenial(
  audit: CallAudit,
  caller: Principal,
  request: IRequest,
  { multi }: Encodable<IResponse>,
): void {
  const failed = multi?.parts?.findIndex(({ outcome }) => outcome === MultiOutcome.FAILED) ?? 0;
  const part = request.multi?.operations[Math.max(0, failed)] ?? request;
  for (const [action, operation] of Object.entries<unknown>({ ...part })) {
    if (typeof operation !== "object" || operation === null || !("path" in operation)) continue;
    return audit.refuse(caller, action, String(operation.path));
  }
}

function reportWrite(
  audit: CallAudit,
  caller: Principal,
  part: Partial<Pick<IRequest, (typeof writes)[number]>>,
  node: Encodable<IResponse>["node"],
  { error, index = 0 }: Encodable<IResponse>,
): void {
  const write = part.set ?? part.create ?? part.delete ?? part.setAccess ?? part.addition;
  if (write === undefined) return;
  // A sequential node's path differs from the requested one.
  const path = node?.path || write.path;
  if (!audit.records(path)) return;
  const action = writes.find((name) => part[name] !== undefined) ?? "";
  audit.wrote(caller, action, path, error === undefined ? (node?.stat?.mzxid ?? index) : undefined);
}
