import { spawn } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, cpSync, existsSync, mkdirSync, mkdtempSync } from "node:fs";
import { readFileSync, realpathSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { text } from "node:stream/consumers";
import { onTestFinished } from "vitest";

const repository = resolve(import.meta.dirname, "../..");
const copied = [
  ".gitignore",
  "nx.json",
  "tsconfig.base.json",
  "test/run.mjs",
  "test/vitest.config.ts",
  "test/gate/",
];
const linked = [".bin", "nx", "vitest", "fast-check"];

/** Code that each planted test starts with. `run` is 1 the first time that the file runs. */
const preludeOf = (path: string) => `import { appendFileSync, readFileSync } from "node:fs";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
const runs = process.env.HOME + "/runs";
appendFileSync(runs, "${path}\\n");
const run = readFileSync(runs, "utf8").split("${path}").length - 1;
const hang = () => new Promise(() => {});
const block = () => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
const deadline = Object.assign(new Error("no answer"), { code: "DEADLINE" });
`;

/** A small repository that has the real gate and planted tests. It lasts until the test ends. */
export class Checkout {
  readonly root: string = scratch();
  /** The user's home, with the caches. */
  readonly home: string = scratch();

  constructor() {
    for (const path of copied) {
      const filter = (source: string) => !source.endsWith(".test.ts");
      cpSync(join(repository, path), join(this.root, path), { recursive: true, filter });
    }
    mkdirSync(join(this.root, "node_modules"));
    for (const name of linked) {
      symlinkSync(join(repository, "node_modules", name), join(this.root, "node_modules", name));
    }
    this.write(".ci/debian-packages", "dpkg\n");
    this.addPackage("cli");
    const manifest = { name: "planted", type: "module", workspaces: ["packages/*"] };
    this.write("package.json", JSON.stringify(manifest));
    this.write("package-lock.json", JSON.stringify({ lockfileVersion: 3, packages: { "": {} } }));
  }

  /** Appends to a file, and creates it if needed. */
  write(path: string, contents: string): void {
    mkdirSync(dirname(resolve(this.root, path)), { recursive: true });
    appendFileSync(resolve(this.root, path), contents);
  }

  /** Adds a test file. */
  plant(path: string, code: string): void {
    this.write(path, preludeOf(path) + code);
  }

  /** Adds a package with one empty source, or replaces its dependencies. */
  addPackage(name: string, dependencies: readonly string[] = []): void {
    const manifest = {
      name: `@meridian/${name}`,
      version: "1.0.0",
      exports: { ".": { "@meridian/source": "./src/index.ts" } },
      dependencies: Object.fromEntries(dependencies.map((one) => [`@meridian/${one}`, "*"])),
    };
    this.write(`packages/${name}/src/index.ts`, "export {};\n");
    writeFileSync(join(this.root, "packages", name, "package.json"), JSON.stringify(manifest));
    writeFileSync(join(this.root, "packages", name, "tsconfig.json"), "{}");
  }

  /** The planted test files that have started, in order. */
  runs(): string[] {
    const path = join(this.home, "runs");
    return existsSync(path) ? readFileSync(path, "utf8").trim().split("\n") : [];
  }

  /** Runs `npm test`. `ran` has the files that it has started. `$HOME/gate` has its process ID. */
  async test(words: readonly string[], variables: Record<string, string> = {}) {
    const before = this.runs().length;
    const gate = spawn(process.execPath, ["test/run.mjs", ...words], {
      cwd: this.root,
      env: { PATH: process.env["PATH"], HOME: this.home, TMPDIR: this.home, ...variables },
      stdio: ["ignore", "pipe", "inherit"],
    });
    writeFileSync(join(this.home, "gate"), String(gate.pid));
    const [output] = await Promise.all([text(gate.stdout), once(gate, "exit")]);
    return { status: gate.exitCode, output, ran: this.runs().slice(before).toSorted() };
  }
}

function scratch(): string {
  const path = realpathSync(mkdtempSync(join(tmpdir(), "gate-")));
  onTestFinished(() => rmSync(path, { recursive: true, maxRetries: 10 }));
  return path;
}
