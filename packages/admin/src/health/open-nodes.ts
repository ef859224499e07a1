import type { FleetStatus } from "../fleet-status.ts";
import { type Finding, notice } from "./finding.ts";

/** What a node's configuration may leave open. See `StatusResponse.open`. */
export type Opening =
  | "plain-text"
  | "any-certificate"
  | "revoked-certificates"
  | "plain-metrics"
  | "regional-door";

const sentences: Readonly<Record<Opening, (nodes: string) => string>> = {
  "plain-text": (nodes) =>
    `other machines can connect to ${nodes} without TLS, and so without a login: ` +
    "see `meridian help adding-tls`",
  "any-certificate": (nodes) =>
    `every certificate of the CA is admitted at ${nodes}: ` +
    "replace `tls.allowAll` with `tls.identities`",
  "revoked-certificates": (nodes) =>
    `revoked certificates are admitted at ${nodes}: remove \`tls.revocations\``,
  "plain-metrics": (nodes) =>
    `the metrics of ${nodes} need no certificate: remove \`metrics.certificates\``,
  "regional-door": (nodes) =>
    `each region has its own data at the configured doors of ${nodes}: ` +
    "their locks exclude no client of another region",
};

/** Number of nodes that a notice names. */
const namesMax = 3;

/** One notice for each kind of opening that the nodes report. */
export function openNodes({ nodes }: FleetStatus): readonly Finding[] {
  return Object.entries(sentences).flatMap(([kind, sentence]) => {
    const names = nodes.flatMap(({ node, status }) => (status?.open.includes(kind) ? node : []));
    const [first] = names;
    if (first === undefined) return [];
    const others = names.length > namesMax ? ` and ${names.length - namesMax} more` : "";
    return notice("open", first, sentence(names.slice(0, namesMax).join(", ") + others));
  });
}
