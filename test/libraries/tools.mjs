/** Generates the stubs of the Go and Python libraries, and checks both: see README.md. */
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import {
  cpSync,
  existsSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { homedir, tmpdir } from "node:os";
import { join, resolve } from "node:path";

const root = resolve(import.meta.dirname, "../..");
const goFolders = ["packages/go", "deploy/examples/go"];
const pythonFolders = ["packages/python", "deploy/examples/python"];

/** Returns a program's output. Throws with it if the program fails. */
function run(command, args, folder = ".") {
  try {
    return execFileSync(command, args, { cwd: join(root, folder), encoding: "utf8" });
  } catch (cause) {
    throw new Error(`${cause.message}\n${cause.stdout ?? "install it first"}`, { cause });
  }
}

/** Returns a Python with the pinned tools, which are installed on first use. */
function interpreter() {
  const pins = join(root, "packages/python/tools.txt");
  const digest = createHash("sha256").update(readFileSync(pins)).digest("hex").slice(0, 12);
  const folder = join(homedir(), `.cache/meridian-programs/python-tools-${digest}`);
  const building = `${folder}-${process.pid}`;
  try {
    if (!existsSync(folder)) {
      run("python3", ["-m", "venv", building]);
      run(join(building, "bin/pip"), ["install", "-q", "-r", pins]);
      renameSync(building, folder);
    }
  } catch (error) {
    // Another process may have installed them in the meantime.
    rmSync(building, { recursive: true, force: true });
    if (!existsSync(folder)) throw error;
  }
  return join(folder, "bin/python");
}

function python(...args) {
  run(interpreter(), ["-m", ...args]);
}

/** Generates the stubs, and returns each new folder with the committed one. */
function stubs(scratch) {
  run(join(root, "node_modules/.bin/buf"), ["generate", "-o", join(scratch, "pb")], "packages/go");
  const protos = ["common", "coordination", "recipes"].map((name) => `meridian/v1/${name}.proto`);
  const outputs = ["python", "pyi", "grpc_python"].map((kind) => `--${kind}_out=${scratch}`);
  python("grpc_tools.protoc", "-Iprotos", ...outputs, ...protos);
  writeFileSync(join(scratch, "meridian/v1/__init__.py"), "");
  return [
    [join(scratch, "pb"), join(root, "packages/go/internal/pb")],
    [join(scratch, "meridian/v1"), join(root, "packages/python/src/meridian/v1")],
  ];
}

function generate(scratch) {
  for (const [fresh, committed] of stubs(scratch)) {
    rmSync(committed, { recursive: true, force: true });
    cpSync(fresh, committed, { recursive: true });
  }
}

function check(scratch) {
  for (const pair of stubs(scratch)) {
    try {
      run("diff", ["-rq", "-x", "__pycache__", ...pair]);
    } catch (cause) {
      throw new Error(`${cause.message}out of date; run: npm run generate`, { cause });
    }
  }
  const unformatted = run("gofmt", ["-l", ...goFolders]);
  if (unformatted !== "") throw new Error(`run gofmt -w on:\n${unformatted}`);
  for (const folder of goFolders) run("go", ["vet", "./..."], folder);
  const config = "packages/python/pyproject.toml";
  for (const task of [["check"], ["format", "--diff", "-q"]]) {
    python("ruff", ...task, "--no-cache", "--config", config, ...pythonFolders);
  }
  const typed = ["packages/python/src", "deploy/examples/python/example.py"];
  python("mypy", "--config-file", config, "--cache-dir", join(scratch, "mypy"), ...typed);
}

const temporary = mkdtempSync(join(tmpdir(), "meridian-stubs-"));
try {
  if (process.argv.includes("--python")) process.stdout.write(interpreter());
  else if (process.argv.includes("--check")) check(temporary);
  else generate(temporary);
} catch (error) {
  process.stderr.write(`${error.message}\n`);
  process.exitCode = 1;
} finally {
  rmSync(temporary, { recursive: true });
}
