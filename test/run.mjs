/**
 * `npm test`, `test:system` and `test:programs`: runs a suite through the gate (`gate/README.md`).
 *
 * Arguments are passed to vitest. `--system` selects the long tests, and `--programs` the tests
 * that run heavy programs. `--system --claims` selects the long tests of the short gate.
 */
import { resolve } from "node:path";
import { claims } from "./gate/claims.mjs";
import { runGate } from "./gate/gate.mjs";

const argv = process.argv.slice(2);
const suite = ["system", "programs"].find((name) => argv.includes(`--${name}`)) ?? "daily";
const args = argv
  .filter((word) => word !== `--${suite}`)
  .flatMap((word) => (word === "--claims" ? Object.values(claims).flat() : word));
// Use a single exclusion pattern: given several, vitest runs whatever any one of them allows.
const projects = { daily: "!system*", system: "system*", programs: "programs" }[suite];
const chosen = args.some((word) => word.startsWith("--project")) ? [] : [`--project=${projects}`];
process.env.MERIDIAN_TEST_SUITE = suite;
if (args.length === 0) process.env.MERIDIAN_TEST_TOGETHER = "1";

const root = resolve(import.meta.dirname, "..");
await runGate({ root, config: "test/vitest.config.ts", suite }, [...chosen, ...args]);
