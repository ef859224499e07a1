#!/usr/bin/env node
import { existsSync } from "node:fs";
import module from "node:module";
import { fileURLToPath } from "node:url";
import "./node-version.cjs";

// Node would parse a static import before the check of its version.
const require = module.createRequire(import.meta.url);
const { run, isFresh } = require("./bundled.cjs");
const built = new URL("../dist/main.js", import.meta.url);
const bundle = fileURLToPath(new URL("../dist/bundle/meridian.cjs", import.meta.url));
const args = process.argv.slice(2);

if (args[0] === "server") require("../../server/bin/v8-flags.cjs");

// The bundle starts twice as fast, but in a checkout a newer build takes precedence.
if (isFresh(bundle)) await run(bundle, args);
else if (existsSync(built)) {
  // Node's compile cache halves the startup time.
  module.enableCompileCache();
  const { main } = await import(built.href);
  await main(args);
} else {
  process.stderr.write(
    "meridian: not built yet; run `npm start` once, or `npm ci && npm run build`\n",
  );
  process.exitCode = 1;
}

// A finished command has set its exit code. Force the exit, because a pending connection to an
// unreachable machine would keep the process alive for minutes.
const closingMsMax = 500;
if (process.exitCode !== undefined) setTimeout(() => process.exit(), closingMsMax).unref();
