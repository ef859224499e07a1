import type { Output } from "../command/options.ts";
import type { PlatformChoice } from "../connection/whereabouts.ts";
import { usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { failureOf } from "../failure/report.ts";
import { lookAtFleet, withChannel } from "../fleet/fleet.ts";
import { note, print, printJson } from "../output/print.ts";
import { table } from "../output/table.ts";

/** Options for `certs retire-key`. */
export interface RetireKeyOptions extends PlatformChoice {
  readonly output: Output;
  /** Time limit for each member, in milliseconds. */
  readonly timeout?: number;
}

/** What one member says about the key. */
interface Finding {
  /** Whether the member needs the key; null if that is not known. */
  readonly needed: boolean | null;
  /** As in `RetireKeyResponse`, or "unknown". */
  readonly standing: string;
  readonly reason: string;
  readonly setAside: readonly string[];
}

const rewriteMsMax = 600_000;

/**
 * `meridian certs retire-key`: has every member that holds an old key rewrite its files. Members
 * take turns, so that a quorum is never busy with it. Exits with 0 only if no member needs the key.
 * @throws {CommandError} if no member has the key, which suggests a mistyped id.
 */
export async function retireKey(key: string, options: RetireKeyOptions): Promise<ExitCode> {
  if (!/^[0-9a-f]{16}$/.test(key)) {
    throw usageError(
      "expected a key's id, as `meridian certs key` prints it: 16 hexadecimal digits",
    );
  }
  const nodes: (Finding & { readonly node: string; readonly region: string })[] = [];
  for (const { node, region, role, address } of (await lookAtFleet(options)).nodes) {
    if (role !== "edge") nodes.push({ node, region, ...(await ask(address, key, options)) });
  }
  if (nodes.every(({ standing }) => standing === "absent")) {
    throw usageError(`no member has the key ${key}: it is removed already, or its id is mistyped`);
  }
  const isNeeded = nodes.some(({ needed }) => needed === true);
  const retired = nodes.every(({ needed }) => needed === false);
  if (options.output === "json") await printJson({ key, retired, nodes });
  else {
    const rows = nodes.map(({ node, region, needed, reason }) => {
      return [node, region, needed === null ? "not known" : needed ? "yes" : "no", reason];
    });
    await print(table(["NODE", "REGION", "NEEDS KEY", "WHY"], rows));
    await print(retired ? `no member needs ${key}: delete its line\n` : `keep ${key} for now\n`);
    for (const { node, standing, setAside } of nodes) {
      if (standing === "absent" || setAside.length === 0) continue;
      note(`${node} does not rewrite ${setAside.join(", ")}: reading that data may need the key`);
    }
  }
  return retired ? exitCodes.ok : isNeeded ? exitCodes.conflict : exitCodes.partial;
}

async function ask(address: string, key: string, options: RetireKeyOptions): Promise<Finding> {
  const deadlineMs = options.timeout ?? rewriteMsMax;
  try {
    const { standing, currentKey, setAside } = await withChannel(
      address,
      (channel) => channel.retireKey({ key }, { deadlineMs }),
      options.credentials,
    );
    const found = (needed: boolean | null, reason: string): Finding => {
      return { needed, standing, reason, setAside };
    };
    if (standing === "retired") return found(false, `rewrote its files under ${currentKey}`);
    if (standing === "absent") return found(false, "runs without this key");
    if (standing !== "current") return found(null, `answered "${standing}"`);
    return found(true, "still encrypts with it: restart it with the new key file");
  } catch (error) {
    const { code, message } = failureOf(error);
    if (code === "PERMISSION_DENIED" || code === "UNAUTHENTICATED") throw error;
    return { needed: null, standing: "unknown", reason: message, setAside: [] };
  }
}
