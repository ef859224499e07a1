import type { Backend } from "@meridian/backends";

/** Default timeout for a session that does not request one. */
const usualTimeoutMs = 20_000;

/**
 * Describes, for operators, how a backend handles each kind of write while it is the authority. The
 * conformance suite verifies each description against the real servers.
 */
export function capabilitiesOf(system: Backend): Readonly<Record<string, string>> {
  const { name, isTree, nodesMax, bytesMax, dataBytesMax } = system;
  const kind = name.slice(0, name.indexOf(":"));
  const owner = kind === "etcd" ? "lease" : "session";
  return {
    "one value": `up to ${dataBytesMax} bytes`,
    // A key takes up to two operations or conditions.
    "one transaction": `up to ${nodesMax / 2} ${isTree ? "nodes" : "keys"}, ${bytesMax} bytes`,
    "ephemeral nodes": `bound to a ${owner} of ${system.leaseMs(usualTimeoutMs) / 1_000} s`,
    "sequential nodes": isTree ? "numbered by the backend" : "numbered by Meridian",
    "empty nodes": isTree ? "stored" : "stored once they are set",
    ACLs: isTree ? "set at creation; changes are refused" : "refused",
    "native writes":
      kind === "etcd" ? "every write is observed" : "only the latest state is observed",
  };
}
