import { readFileSync } from "node:fs";

import { writeConfigs } from "../../compatibility/nodes.ts";
import { Server } from "./cluster.ts";
import type { Scratch } from "./scratch.ts";

/** Starts a three-site global tier and two regions, with one process per node. */
export function startSmallestPlatform(
  scratch: Scratch,
  port: number,
  programOf: (name: string) => string | undefined = () => undefined,
): readonly Server[] & AsyncDisposable {
  const files = writeConfigs(scratch.path, port).filter((word) => word.endsWith(".yaml"));
  const nodes = files.map((file) => {
    const text = readFileSync(file, "utf8");
    const { node: name, listen: address } = JSON.parse(text) as { node: string; listen: string };
    return new Server(scratch, { name, address }, text, { programOf });
  });
  for (const node of nodes) node.start();
  const stop = async (): Promise<void> => {
    await Promise.all(nodes.map((node) => node.stop()));
  };
  return Object.assign(nodes, { [Symbol.asyncDispose]: stop });
}
