/**
 * Prints what a test's result depends on outside of the checkout. Nx hashes the output. With
 * `--programs`, it prints the versions of the foreign programs instead.
 */
import { spawnSync } from "node:child_process";
import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { homedir } from "node:os";
import { delimiter, join } from "node:path";

const lines = process.argv.includes("--programs")
  ? [debianPackages(), ...programsOnPath(), ...installedPrograms()]
  : [process.version, process.platform, process.arch, ...variables(), ...causesOfSkips()];
process.stdout.write(`${lines.join("\n")}\n`);

/** The variables that enlarge, seed or tighten tests. */
function variables() {
  return Object.keys(process.env)
    .filter((name) => /^(MERIDIAN_.*|SEEDS|CI|NODE_OPTIONS)$/.test(name))
    .toSorted()
    .map((name) => `${name}=${process.env[name]}`);
}

/** A result with a skip for lack of rights or history must not stand where the test could run. */
function causesOfSkips() {
  return [`user ${process.getuid?.()}`, outputOf("git", "rev-parse", "--is-shallow-repository")];
}

function debianPackages() {
  const names = readFileSync(".ci/debian-packages", "utf8").match(/^[^#\s]+/gm);
  return outputOf("dpkg-query", "--show", ...names);
}

/** These often come from elsewhere than Debian. Size and time stand for the version. */
function programsOnPath() {
  const folders = (process.env.PATH ?? "").split(delimiter);
  const names = [
    "go",
    "java",
    "mvn",
    "python3",
    "etcd",
    "etcdctl",
    "consul",
    "helm",
    "grpcurl",
    "weed",
  ];
  return names.map((name) => {
    const path = folders.map((folder) => join(folder, name)).find((one) => existsSync(one));
    if (path === undefined) return `no ${name}`;
    const { size, mtimeMs } = statSync(path);
    return `${path} ${size} ${mtimeMs}`;
  });
}

/** What `.ci/run` installs. Tests add folders of their own there, at versions that they pin. */
function installedPrograms() {
  const programs = join(homedir(), ".cache/meridian-programs");
  const entriesOf = (...path) =>
    existsSync(join(programs, ...path)) ? readdirSync(join(programs, ...path)).toSorted() : [];
  return entriesOf().flatMap((name) => {
    if (/^etcd-[\d.]+$/.test(name)) return outputOf(join(programs, name, "bin/etcd"), "--version");
    if (/^zookeeper-[\d.]+$/.test(name)) return entriesOf(name);
    return entriesOf(name, "conda-meta");
  });
}

/** A program that is missing has an output of its own, like any version. */
function outputOf(program, ...args) {
  const { stdout, error } = spawnSync(program, args, { encoding: "utf8" });
  return error === undefined ? stdout : `${program}: ${error.code}`;
}
