import type { History } from "../history.ts";
import { permits, zoneAt } from "../policy.ts";
import type { Circumstances } from "./circumstances.ts";
import type { Finding } from "./finding.ts";

/** No disk outside a residency has a plot's values. A witness keeps what it once could have. */
export function* judgeDisks(plot: Circumstances, history: History): Iterable<Finding> {
  for (const { root, node, region, isWitness, writtenIn, foundIn } of history.sightings) {
    const [written, found] = [history.rounds[writtenIn], history.rounds[foundIn]];
    if (root !== plot.plot.root || written === undefined || found === undefined) continue;
    if (permits(zoneAt(found.after, root), region)) continue;
    const since = { fromMs: written.fromMs + 1, toMs: found.toMs };
    if (isWitness && plot.mayBe(since, (policy) => permits(policy, region))) continue;
    const text = `the disk of ${node} in ${region} has values of ${root} from round ${writtenIn}`;
    yield { kind: "residency", atMs: found.toMs, text };
  }
}

/** A backup that does not say that it lacks a plot has its final values, and restores them. */
export function* judgeBackups(plot: Circumstances, history: History): Iterable<Finding> {
  const last = plot.done("list").at(-1);
  // A residency may have kept every client from reading the final state.
  if (last === undefined || plot.done("close").some(({ toMs }) => toMs > last.fromMs)) return;
  const fleeting = plot.calls.filter(({ mode }) => mode === "ephemeral" || mode === "ttl");
  const due = new Map(last.nodes?.map(({ path, value }) => [path, value]));
  for (const { root, source, values } of history.backups) {
    if (root !== plot.plot.root) continue;
    for (const path of new Set([...due.keys(), ...values.keys()])) {
      if (values.get(path) === due.get(path) || fleeting.some((it) => it.path === path)) continue;
      const [is, wanted] = [values, due].map((it) => it.get(path) ?? "missing");
      const text = `${source}: ${path} is ${is}, not ${wanted}`;
      yield { kind: "backup", atMs: last.toMs, text };
    }
  }
}
