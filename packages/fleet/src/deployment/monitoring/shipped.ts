import { readFileSync } from "node:fs";

/** The package ships these folders of `deploy` at the paths that they have in the repository. */
const deploy = new URL("../../../../../deploy/", import.meta.url);

const boardNames = ["nodes.json", "platform.json", "store.json"];

/** The name of the file with Prometheus' rules. */
export const rulesName: string = "meridian.rules.yaml";

/**
 * Returns Prometheus' rules. Their links to runbooks begin with `manual`, the URL of the folder
 * `docs`. Without it, they are paths in the repository.
 */
export function shippedRules(manual: string | undefined): string {
  const text = readFileSync(new URL(`prometheus/${rulesName}`, deploy), "utf8");
  if (manual === undefined) return text;
  // The parser escapes the braces of a path, which would start a template.
  const { origin, pathname } = new URL(manual);
  const base = origin + pathname.replace(/\/?$/, "/");
  return text.replaceAll(/(?<=runbook_url: )docs\/(.*)/g, (_, page: string) =>
    JSON.stringify(base + page),
  );
}

/** Returns the text of each of Grafana's boards, by the name of its file. */
export function shippedBoards(): Readonly<Record<string, string>> {
  const folder = new URL("grafana/", deploy);
  return Object.fromEntries(
    boardNames.map((name) => [name, readFileSync(new URL(name, folder), "utf8")]),
  );
}
