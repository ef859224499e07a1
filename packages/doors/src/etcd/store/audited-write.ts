import type { Pipeline } from "@meridian/serving";
import type { Applied, Change, Key, ValueOperation } from "@meridian/tree";
import { meridianCodeOf } from "../protocol/status.ts";
import type { WriteCall } from "./write.ts";

const actions = { created: "create", changed: "set", deleted: "delete" } as const;

/** Reports to the audit log which keys a write has changed, or may have changed. */
export function audited(
  store: { readonly pipeline: Pipeline; pathOf(key: Key): string },
  written: Promise<Applied>,
  operations: readonly ValueOperation[],
  call: WriteCall | undefined,
): Promise<Applied> {
  const { pipeline } = store;
  if (pipeline.audit === undefined || call === undefined) return written;
  const audit = call.request.caller.ticket?.isApplied ? pipeline.audit.recalls : pipeline.audit;
  const onApplied = (applied: Applied): Applied => {
    let runs: { readonly kind: Change["kind"]; readonly paths: string[] }[] | undefined;
    for (const { changes } of applied.transactions) {
      for (const { kind, path } of changes) {
        if (!audit.records(path)) continue;
        const last = (runs ??= []).at(-1);
        if (last?.kind === kind) last.paths.push(path);
        else runs.push({ kind, paths: [path] });
      }
    }
    if (runs === undefined) return applied;
    for (const { kind, paths } of runs)
      audit.wroteAll(call.caller, actions[kind], paths, applied.index);
    return applied;
  };
  return written.then(onApplied, (error: unknown) => {
    const report = (action: string, path: string): void => {
      if (audit.records(path)) audit.wrote(call.caller, action, path, undefined);
    };
    for (const step of meridianCodeOf(error) === "UNKNOWN" ? operations : []) {
      if (step.kind === "put") report("set", step.path);
      else if (step.kind === "clear") report("delete", step.path);
      else if (step.kind === "clear-keys") report("delete", store.pathOf(step.range.from));
    }
    throw error;
  });
}
