/** Tells Nx the targets of the tests, and their inputs. `nx.json` names this file. */
import { availableParallelism } from "node:os";
import { extname } from "node:path";
import { readCosts } from "./costs.mjs";
import { filesOf } from "./files.mjs";
import { Inputs } from "./inputs.mjs";
import { runsAlone } from "./schedule.mjs";
import { stemOf, targetsOf } from "./targets.mjs";

/** Nx calls this once, since its pattern matches one file. */
export const createNodesV2 = [
  "test/vitest.config.ts",
  ([config], _options, { workspaceRoot }) => [[config, { projects: projectsOf(workspaceRoot) }]],
];

function projectsOf(root) {
  const files = filesOf(root);
  const inputs = new Inputs(root, files);
  const projects = {};
  for (const target of targetsOf(files, readCosts())) {
    const { folder, name } = target;
    // A package has its name from its `package.json`.
    const isPackage = files.includes(`${folder}/package.json`);
    projects[folder] ??= { ...(!isPackage && { name: folder }), targets: {} };
    projects[folder].targets[name] = {
      command: `node test/gate/nx-target.mjs ${folder} ${name}`,
      cache: true,
      parallelism: !runsAlone(target, availableParallelism()),
      inputs: inputsOf(target, inputs.of(target.files)),
      outputs: [`{workspaceRoot}/${stemOf(target)}.json`],
    };
  }
  return projects;
}

function inputsOf({ tier }, { packages, files }) {
  const surroundings = "node test/gate/surroundings.mjs";
  return [
    ...[...new Set(packages.map(patternOf)), ...files].map((path) => `{workspaceRoot}/${path}`),
    { runtime: surroundings },
    ...(tier === "quick" ? [] : [{ runtime: `${surroundings} --programs` }]),
  ];
}

/** Returns a pattern for a package's file and its like, because the files are too many to list. */
function patternOf(file) {
  const folder = /^packages\/[^/]+\/[^/]+\//.exec(file)?.[0];
  return folder === undefined || extname(file) === "" ? file : `${folder}**/*${extname(file)}`;
}
