import { Consistency } from "@meridian/wire";
import { listFor, sparing } from "../client-identities.ts";
import type { JuteReader } from "../jute/reader.ts";
import { errorCode } from "../protocol/error-code.ts";
import {
  aclAndStat,
  authRequest,
  count,
  identities as identitiesOf,
  names,
  nothing,
  pathOnly,
  saslToken,
  setAclRequest,
  statOnly,
} from "../protocol/record.ts";
import { answered, codeOfNode, done, type Plan, statOf, type Translator } from "./plan.ts";

const consistency = Consistency.EVENTUAL;

/** Authenticates the client. As in ZooKeeper, a failure closes the connection. */
export function auth(from: JuteReader, { identities }: Translator): Plan {
  const { scheme, auth: proof } = authRequest.read(from);
  const isProved = identities.add(scheme, proof);
  return answered(isProved ? done(nothing, {}) : { error: errorCode.authFailed });
}

/** Handles one step of a SASL login. As in ZooKeeper, a failure closes the connection. */
export function sasl(from: JuteReader, { identities }: Translator): Plan {
  const step = identities.logIn(saslToken.read(from).token ?? new Uint8Array(0));
  if (step.kind !== "refused") return answered(done(saslToken, { token: step.token }));
  // The Java client ignores the error code, and retries forever unless the token is null.
  const reply = { ...done(saslToken, { token: undefined }), error: errorCode.authFailed };
  return answered({ ...reply, reason: `SASL authentication failed: ${step.reason}` });
}

/** Translates `getACL`. */
export function getAcl(from: JuteReader, { paths }: Translator): Plan {
  const { path } = pathOnly.read(from);
  return {
    requests: [{ consistency, getAccess: { path: paths.toNode(path) } }],
    reply: ([answer]) => {
      const error = codeOfNode(answer);
      if (error !== 0) return { error };
      const { access, stat } = answer?.access ?? {};
      return done(aclAndStat, { acl: listFor(access), stat: statOf(stat) });
    },
  };
}

/** Translates `setACL`. */
export function setAcl(from: JuteReader, { paths, system, identities }: Translator): Plan {
  const { path, acl, version } = setAclRequest.read(from);
  const list = identities.listOf(acl);
  if (list === undefined) return answered({ error: errorCode.invalidAcl });
  const refusal = system.refuse(paths.toNode(path), "other");
  if (refusal !== 0) return answered({ error: refusal });
  return {
    requests: [{ setAccess: { path: paths.toNode(path), access: sparing(list), version } }],
    reply: ([answer]) => {
      const error = codeOfNode(answer);
      return error === 0 ? done(statOnly, { stat: statOf(answer?.node?.stat) }) : { error };
    },
  };
}

/** Translates `whoAmI`. */
export function whoAmI(_from: JuteReader, { identities }: Translator): Plan {
  return answered(done(identitiesOf, { identities: identities.names() }));
}

/** Translates `getEphemerals`, which lists the ephemeral nodes of the client's session. */
export function getEphemerals(from: JuteReader, { paths }: Translator): Plan {
  const { path } = pathOnly.read(from);
  return {
    requests: [{ ephemerals: { prefix: paths.toNode(path === "" ? "/" : path) } }],
    reply: ([answer]) => {
      const error = codeOfNode(answer);
      if (error !== 0) return { error };
      const own = answer?.paths?.paths ?? [];
      return done(names, { names: own.map((node) => paths.toClient(node)) });
    },
  };
}

/** Translates `getAllChildrenNumber`, which counts a znode's descendants. */
export function getAllChildrenNumber(from: JuteReader, { paths }: Translator): Plan {
  const { path } = pathOnly.read(from);
  return {
    requests: [{ consistency, descendants: { path: paths.toNode(path) } }],
    reply: ([answer]) => {
      const error = codeOfNode(answer);
      return error === 0 ? done(count, { count: answer?.count?.count ?? 0 }) : { error };
    },
  };
}
