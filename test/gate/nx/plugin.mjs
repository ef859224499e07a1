/** Tells Nx the targets of the gate's plan (`plan.mjs`). `nx.json` names this file. */
import { availableParallelism } from "node:os";
import { runsAlone } from "../schedule.mjs";
import { stemOf } from "../targets.mjs";
import { readPlan } from "./plan.mjs";

/** Nx calls this once, since its pattern matches one file. Only the gate can run the targets. */
export const createNodesV2 = [
  "test/vitest.config.ts",
  ([config]) => {
    const plan = process.env.GATE_PLAN;
    return plan === undefined ? [] : [[config, { projects: projectsOf(readPlan(plan)) }]];
  },
];

function projectsOf({ files, targets }) {
  const projects = {};
  for (const target of targets) {
    const { folder, name } = target;
    // A package has its name from its `package.json`.
    const isPackage = files.includes(`${folder}/package.json`);
    projects[folder] ??= { ...(!isPackage && { name: folder }), targets: {} };
    projects[folder].targets[name] = {
      command: `node test/gate/nx/target.mjs ${quoted(folder)} ${quoted(name)}`,
      cache: true,
      parallelism: !runsAlone(target, availableParallelism()),
      inputs: inputsOf(target),
      outputs: [`{workspaceRoot}/${stemOf(target)}.json`],
    };
  }
  return projects;
}

const quoted = (word) => `'${word.replaceAll("'", String.raw`'\''`)}'`;

function inputsOf({ tier, hash }) {
  const surroundings = "node test/gate/surroundings.mjs";
  return [
    { runtime: `echo ${hash}` },
    { runtime: surroundings },
    ...(tier === "quick" ? [] : [{ runtime: `${surroundings} --programs` }]),
  ];
}
