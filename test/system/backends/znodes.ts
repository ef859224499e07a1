import { execFileSync } from "node:child_process";

const script = `
import json, sys
from kazoo.client import KazooClient
client = KazooClient(sys.argv[1])
client.start(60)
for path, text in json.loads(sys.argv[2]).items():
    client.create(path, text.encode(), makepath=True)
print(json.dumps(sorted(client.get_children(sys.argv[3]))))
client.stop()
`;

/** Creates znodes with kazoo, by path, and returns the children of `parent` afterwards. */
export function createZnodes(
  python: string,
  address: string,
  nodes: Readonly<Record<string, string>>,
  parent: string = "/",
): readonly string[] {
  const args = ["-c", script, address, JSON.stringify(nodes), parent];
  return JSON.parse(execFileSync(python, args, { encoding: "utf8" })) as string[];
}
