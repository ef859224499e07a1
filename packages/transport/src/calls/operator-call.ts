import { type Encodable, type Method, refuseEmptyNames } from "@meridian/wire";
import type { Eventually } from "../service.ts";
import type { Caller } from "../streams/stream.ts";
import { unaryCall, type UnaryCall } from "./unary-call.ts";

/**
 * The text fields that a request may leave out. Protobuf sends an empty field like an absent one.
 * A field that is added to a released request belongs here, because earlier clients omit it.
 */
const optionalFields: Readonly<Record<string, readonly string[]>> = {
  ChangeAccessRequest: ["role"],
  ChangeAuthorityRequest: ["root", "to", "hold"],
  DelayRequest: ["to"],
  GetAccessRulesRequest: ["path"],
  HealRequest: ["region"],
  HoldLeadershipRequest: ["group"],
  ListHomesRequest: ["home", "after"],
  ForgetBackupRequest: ["location"],
  ListJournalRequest: ["path", "id", "after"],
  ListProvisionalWritesRequest: ["id", "after"],
  MoveZoneRequest: ["to"],
  PartitionRequest: ["from"],
  PlaceHomeRequest: ["home"],
  RemoveStoreRequest: ["storeId"],
  RestoreStoreRequest: ["storeId"],
  RevokeCertificateRequest: ["reason"],
  SetLogLevelRequest: ["level"],
  StoresRequest: ["name"],
  TransferLeadershipRequest: ["node", "region"],
  ZonesRequest: ["path"],
};

/** Like `unaryCall`, but a request with an empty name does not reach the handler. */
export function operatorCall<Request extends object, Response>(
  method: Method<Request, Response>,
  handle: (request: Request, caller: Caller) => Eventually<Encodable<Response>>,
): UnaryCall {
  const optional = optionalFields[method.request.name] ?? [];
  return unaryCall(method, (request, caller) => {
    const given = Object.entries(request).filter(([field, value]) => {
      return value !== "" || !optional.includes(field);
    });
    refuseEmptyNames(Object.fromEntries(given));
    return handle(request, caller);
  });
}
