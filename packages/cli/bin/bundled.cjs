"use strict";
/**
 * Runs the command from its bundle. Compiling megabytes of source at every start would dominate
 * the run time of a short command, so the compiled code is cached in the user's cache directory.
 */
const fs = require("node:fs");
const { homedir } = require("node:os");
const path = require("node:path");
const { Script } = require("node:vm");
const { createRequire, wrapper } = require("node:module");

exports.run = function run(file, args) {
  const text = wrappedSource(file);
  const kept = keptCode(text, args[0]);
  const cachedData = kept === undefined ? undefined : read(kept);
  const script = new Script(text, { filename: file, cachedData });
  if (kept !== undefined && (cachedData === undefined || script.cachedDataRejected)) {
    process.once("exit", (code) => {
      if (code === 0) keep(kept, script);
    });
  }
  const module = { exports: {} };
  const requireBeside = createRequire(path.resolve(file));
  script.runInThisContext()(module.exports, requireBeside, module, file, path.dirname(file));
  return module.exports.main(args);
};

/** Reads the bundle into a module's wrapper. Wrapping a string would copy all of it once more. */
function wrappedSource(file) {
  const [head, tail] = wrapper;
  const handle = fs.openSync(file);
  const { size } = fs.fstatSync(handle);
  const bytes = Buffer.alloc(head.length + size + tail.length);
  let end = bytes.write(head);
  for (let count = 1; count > 0; end += count) {
    count = fs.readSync(handle, bytes, end, head.length + size - end);
  }
  fs.closeSync(handle);
  bytes.write(tail, end);
  // latin1 is the fastest way to decode it.
  return bytes.toString("latin1");
}

/** Whether the bundle is newer than the latest build. Also true if only the bundle is present. */
exports.isFresh = function isFresh(file) {
  const bundledMs = fs.statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0;
  const packages = path.join(__dirname, "../..");
  const folders = fs.readdirSync(packages, { withFileTypes: true }).filter((entry) => {
    return entry.isDirectory();
  });
  const builtMs = folders.map(({ name }) => {
    const built = path.join(packages, name, "dist/.tsbuildinfo");
    return fs.statSync(built, { throwIfNoEntry: false })?.mtimeMs ?? 0;
  });
  return bundledMs > Math.max(...builtMs);
};

/**
 * Returns the path of the code cache file. The name depends on the bundle's hash, the Node version,
 * the command (each runs different code) and the memory limits (V8 rejects code that was cached
 * under other limits).
 */
function keptCode(text, command = "") {
  const cache = cacheFolder();
  if (cache === undefined) return undefined;
  const directory = path.join(cache, "meridian");
  const contents = text.slice(wrapper[0].length + 3, text.indexOf("\n"));
  const limits = process.execArgv.flatMap((flag) => /^--max-[a-z-]+=(\d+)$/.exec(flag)?.[1] ?? []);
  const name = [/^[a-z]+$/.test(command) ? command : "other", ...limits].join("-");
  return path.join(directory, `${contents}-${process.version}-${process.arch}-${name}.code`);
}

/**
 * Returns the user's cache directory, or undefined if there is none. In a container, the user may
 * have neither `$HOME` nor an entry in /etc/passwd.
 */
function cacheFolder() {
  const named =
    process.platform === "win32" ? process.env.LOCALAPPDATA : process.env.XDG_CACHE_HOME;
  try {
    return named || path.join(homedir(), ".cache");
  } catch {
    return undefined;
  }
}

/**
 * Reads cached code. Because the code is executed, the file and its directory must be owned by the
 * current user and not writable by other users.
 */
function read(file) {
  try {
    return isOwn(file) && isOwn(path.dirname(file)) ? fs.readFileSync(file) : undefined;
  } catch {
    return undefined;
  }
}

function isOwn(path) {
  const { uid, mode } = fs.statSync(path);
  return process.getuid === undefined || (uid === process.getuid() && (mode & 0o022) === 0);
}

/**
 * Creates a directory. Avoids the `recursive` option, which hangs on file systems that do not allow
 * new directories, such as /proc.
 */
function makeFolder(folder) {
  if (!fs.existsSync(folder)) fs.mkdirSync(folder, { mode: 0o700 });
}

/** A partial cache file older than this is assumed to have been left by a killed process. */
const partMsMax = 10_000;

/**
 * Writes compiled code to the cache, and deletes the entries for other versions of this program.
 */
function keep(file, script) {
  try {
    const directory = path.dirname(file);
    for (const each of [path.dirname(directory), directory]) makeFolder(each);
    if (!isOwn(directory)) return;
    const part = `${file}.part`;
    // A local platform's servers all exit together, and only one needs to write the cache.
    const begunMs = fs.statSync(part, { throwIfNoEntry: false })?.mtimeMs;
    if (begunMs !== undefined && Date.now() - begunMs > partMsMax) fs.rmSync(part, { force: true });
    const handle = fs.openSync(part, "wx", 0o600);
    fs.writeFileSync(handle, script.createCachedData());
    fs.closeSync(handle);
    fs.renameSync(part, file);
    const [contents] = path.basename(file).split("-");
    const others = fs.readdirSync(directory).filter((name) => !name.startsWith(`${contents}-`));
    for (const name of others) fs.rmSync(path.join(directory, name), { force: true });
  } catch {
    // An unwritable cache directory only slows the next command by a few milliseconds.
  }
}
