/**
 * Builds the contents of the `meridian` package before it is packed: a single-file command, a
 * single-file client with its types, and the native storage binaries. The output goes to
 * `dist/bundle/` and depends only on Node. The root package's `prepare` script runs this file.
 */
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import {
  cpSync,
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  unlinkSync,
} from "node:fs";
import { createRequire } from "node:module";
import { basename, dirname, join, relative } from "node:path";

import { build as buildPackages } from "./bin/build.mjs";
import { replaceFile, replaceFolder } from "./bin/replace.mjs";
import { copyTypes } from "./bundle-types.mjs";

const here = import.meta.dirname;
const root = realpathSync(join(here, "../.."));
const out = join(here, "dist/bundle");

const common = {
  bundle: true,
  platform: "node",
  target: "node26",
  conditions: ["@meridian/source"],
  legalComments: "none",
  logLevel: "warning",
};

/**
 * Defines `require` in an ES module, because CommonJS libraries load Node's modules with it. It
 * needs no `import.meta`, which is empty once an application has bundled the client as CommonJS.
 */
const requireBanner = { js: "const require = (name) => process.getBuiltinModule(name);\n" };

/** Directories that libraries read at runtime. They are copied next to the bundle. */
const filesOfLibraries = { "classic-level": "prebuilds" };

/** Every process parses the whole command, so a large library that few need has its own file. */
const apart = { name: "@aws-sdk/client-s3", file: "s3.cjs" };

// npm also runs `prepare` after a plain install, which needs no bundle. When npm packs the package,
// it sets this variable to the package's directory.
const packed = process.env["npm_package_resolved"];
const isPacked = packed !== undefined && existsSync(packed) && realpathSync(packed) === root;
// The `bundle` target needs only the command, and the client that the examples import.
if (process.argv.includes("--command")) await makeCommand();
else if (isPacked || process.argv.includes("--now")) await makeBundle();

async function makeBundle() {
  await import("./bin/node-version.cjs");
  removeOwnLink();
  installTools();
  await buildPackages(run);
  rmSync(out, { recursive: true, force: true });
  const { build } = await import("esbuild");
  await bundleBenchPrograms(build);
  copyTypes(join(root, "packages"), "client", join(out, "types"));
  // A thread of the etcd door loads this file, which has its license in it.
  cpSync(createRequire(join(here, "../doors/")).resolve("bcryptjs"), join(out, "bcrypt.cjs"));
  await makeCommand();
}

async function makeCommand() {
  const { build } = await import("esbuild");
  for (const [library, folder] of Object.entries(filesOfLibraries)) {
    const from = dirname(createRequire(import.meta.url).resolve(`${library}/package.json`));
    replaceFolder(join(from, folder), join(out, basename(folder)));
  }
  const { assetNames, findAsset } = await import("@meridian/dashboard");
  // `findAsset` falls back on this folder, which would keep a deleted asset alive.
  rmSync(join(out, "dashboard"), { recursive: true, force: true });
  for (const name of assetNames) cpSync(findAsset(name), join(out, "dashboard", name));
  await bundleClient(build);
  await bundleCommand(build);
}

/**
 * Works around `npm install --global` from a git URL. npm first installs its temporary clone as a
 * symlink, then unpacks the package through that symlink into the clone, and finally deletes the
 * clone. Replacing the symlink with a directory makes npm unpack to the correct location.
 */
function removeOwnLink() {
  const { npm_command: command, npm_config_global_prefix: prefix } = process.env;
  if (command !== "install" || prefix === undefined) return;
  const modules = process.platform === "win32" ? "node_modules" : "lib/node_modules";
  const link = join(prefix, modules, "meridian");
  const isLink = lstatSync(link, { throwIfNoEntry: false })?.isSymbolicLink() === true;
  if (!isLink || !existsSync(link) || realpathSync(link) !== root) return;
  unlinkSync(link);
  mkdirSync(link);
}

/**
 * Installs the build tools if they are missing. `npm install --global` from a git URL does not
 * install them in the clone, because its nested install also runs in global mode.
 */
function installTools() {
  if (existsSync(join(root, "node_modules/esbuild"))) return;
  const environment = Object.entries(process.env).filter(([name]) => !isOfGlobal(name));
  const flags = ["--ignore-scripts", "--include=dev", "--prefer-offline", "--no-audit"];
  run("npm", ["ci", ...flags, "--no-fund"], Object.fromEntries(environment));
}

function isOfGlobal(name) {
  return /^npm_config_(global|prefix|location|omit)$/i.test(name);
}

/** Runs a command in the repository root, and exits this process if the command fails. */
function run(command, args, env = process.env) {
  const isWindows = process.platform === "win32";
  const { status } = spawnSync(command, args, {
    cwd: root,
    env,
    shell: isWindows,
    stdio: ["ignore", 2, 2],
  });
  if (status !== 0) process.exit(status ?? 1);
}

/**
 * Bundles the command. The first line holds a hash of the contents, so that compiled code cached by
 * an earlier run is used only for this exact bundle.
 */
async function bundleCommand(build) {
  const { outputFiles, metafile } = await build({
    ...common,
    entryPoints: [join(root, "packages/cli/src/main.ts")],
    format: "cjs",
    // Names stay for stack traces. `keepNames` would instead define one on every new closure.
    minifySyntax: true,
    minifyWhitespace: true,
    // Keep lines short, because Node prints the whole source line for an uncaught error.
    lineLimit: 200,
    // Without dynamic imports, the file can be compiled as a single script.
    supported: { "dynamic-import": false },
    write: false,
    metafile: true,
    outfile: join(out, "meridian.cjs"),
    plugins: [
      placesOfSources("require('node:url').pathToFileURL(__filename).href"),
      libraryApart(),
      patternsAsText(),
    ],
  });
  const second = await build({
    ...common,
    stdin: { contents: `export * from "${apart.name}";`, resolveDir: join(here, "../backup") },
    format: "cjs",
    minify: true,
    lineLimit: 200,
    write: false,
    metafile: true,
    outfile: join(out, apart.file),
  });
  replaceFile(join(out, apart.file), second.outputFiles[0].contents);
  // The bundle is read as latin1, and esbuild escapes nothing in regular expressions.
  const text = outputFiles[0].text.replaceAll(/[\u0080-\uffff]/g, (unit) => {
    return `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`;
  });
  const hash = createHash("sha256").update(text).digest("hex").slice(0, 32);
  replaceFile(join(out, "meridian.cjs"), `// ${hash}\n${text}`);
  const inputs = { ...metafile.inputs, ...second.metafile.inputs };
  replaceFile(join(out, "LICENSES.txt"), licensesOf(Object.keys(inputs)));
}

function libraryApart() {
  return {
    name: "library-apart",
    setup({ onResolve }) {
      onResolve({ filter: new RegExp(`^${apart.name}$`) }, () => {
        return { path: `./${apart.file}`, external: true };
      });
    },
  };
}

/** A regular expression cannot be wrapped, and this library has a whole table of Unicode in one. */
function patternsAsText() {
  return {
    name: "patterns-as-text",
    setup({ onLoad, esbuild }) {
      onLoad({ filter: /@peculiar[\\/]x509[\\/].*\.js$/ }, async ({ path }) => {
        const supported = { "regexp-sticky-and-unicode-flags": false };
        const { code } = await esbuild.transform(readFileSync(path), { supported });
        return { contents: code };
      });
    },
  };
}

/** Returns the names and license texts of the libraries that the given files belong to. */
function licensesOf(files) {
  const folders = files.map((file) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(file)?.[0]);
  const libraries = new Set(folders.filter((folder) => folder !== undefined));
  const texts = [...libraries]
    .toSorted((a, b) => (a < b ? -1 : 1))
    .map((folder) => {
      const { name, version, license } = JSON.parse(readFileSync(`${folder}/package.json`, "utf8"));
      const file = readdirSync(folder).find((entry) => /^licen[cs]e/i.test(entry));
      const text = file === undefined ? "" : `\n${readFileSync(`${folder}/${file}`, "utf8")}`;
      return `${name} ${version} (${license})\n${text}`;
    });
  return texts.join(`\n${"-".repeat(80)}\n\n`);
}

/**
 * Bundles the client that `import { connect } from "meridian"` loads. It is not minified, because
 * its line numbers and names appear in application stack traces.
 */
async function bundleClient(build) {
  const { outputFiles } = await build({
    ...common,
    entryPoints: [join(root, "packages/client/src/index.ts")],
    format: "esm",
    write: false,
    outfile: join(out, "client.js"),
    plugins: [placesOfSources("import.meta.url")],
    banner: requireBanner,
  });
  replaceFile(join(out, "client.js"), outputFiles[0].contents);
}

/** Bundles the loaders and the floor, which `bench compare` runs in processes of their own. */
async function bundleBenchPrograms(build) {
  const { programs } = await import("@meridian/bench");
  const [from, to] = [join(root, "packages/bench"), join(out, "bench")];
  const entryPoints = [];
  for (const path of Object.values(programs)) {
    if (path.endsWith(".js")) entryPoints.push(join(from, path));
    else cpSync(join(from, path), join(to, path));
  }
  await build({
    ...common,
    entryPoints,
    format: "esm",
    minify: true,
    lineLimit: 200,
    // The programs share one copy of the client.
    splitting: true,
    outbase: from,
    outdir: to,
    plugins: [placesOfSources("import.meta.url")],
    banner: requireBanner,
  });
}

/**
 * Returns a plugin that rewrites `import.meta.url`. Modules use it to locate neighboring files, so
 * each bundled module gets the URL of its source, resolved relative to the bundle. `bundleUrl` is
 * an expression that evaluates to the bundle's URL.
 */
function placesOfSources(bundleUrl) {
  return {
    name: "places-of-sources",
    setup({ onLoad }) {
      onLoad({ filter: /[\\/]packages[\\/][a-z]+[\\/]src[\\/].*\.ts$/ }, ({ path }) => {
        const text = readFileSync(path, "utf8");
        const place = relative(out, path).replaceAll("\\", "/");
        const url = `new URL(${JSON.stringify(place)}, ${bundleUrl}).href`;
        const contents = text
          .replaceAll("createRequire(import.meta.url)(", "require(")
          .replaceAll("import.meta.url", url);
        return { contents, loader: "ts" };
      });
    },
  };
}
