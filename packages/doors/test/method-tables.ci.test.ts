/** Tests are not compiled, so this file runs the compiler on itself. */
import { spawnSync } from "node:child_process";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { methodRules, requestRules } from "@meridian/transport";
import { expect, test } from "vitest";
import { rules } from "../src/etcd/protocol/rules.ts";
import { opcodeRules } from "../src/zookeeper/translation/table.ts";

function without<Table, Key extends keyof Table>(table: Table, key: Key): Omit<Table, Key> {
  const { [key]: _row, ...others } = table;
  return others;
}

const health = methodRules.HealthService;
// @ts-expect-error -- a service of Meridian has no rows
void (without(methodRules, "HealthService") satisfies typeof methodRules);
// @ts-expect-error -- a method of Meridian has no row
void (without(health, "check") satisfies typeof health);
// @ts-expect-error -- a kind of request has no row
void (without(requestRules, "recall") satisfies typeof requestRules);
// @ts-expect-error -- a method of etcd has no row
void (without(rules, "KV/Put") satisfies typeof rules);
// @ts-expect-error -- an opcode of ZooKeeper has no row
void (without(opcodeRules, "whoAmI") satisfies typeof opcodeRules);

test("no protocol's table compiles if it lacks a row", () => {
  const compiler = dirname(createRequire(import.meta.url).resolve("typescript/package.json"));
  const options =
    "--ignoreConfig --noEmit --strict --skipLibCheck --target es2023 --module nodenext " +
    "--allowImportingTsExtensions --types node";
  const tsc = [join(compiler, "bin", "tsc"), ...options.split(" "), import.meta.filename];
  const { status, stdout, stderr } = spawnSync(process.execPath, tsc, { encoding: "utf8" });
  expect({ status, output: stdout + stderr }).toEqual({ status: 0, output: "" });
}, 60_000);
