import type { Sibling } from "@meridian/client";

import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { print, printJson } from "../output/print.ts";
import { table } from "../output/table.ts";
import { briefText, encodeData, isoTime, statJson } from "./format.ts";
import { dataOf } from "./input.ts";
import type { DataOptions } from "./options.ts";
import { withAnswer } from "./session.ts";

/** `meridian siblings`: prints one value per line, starting with the one that readers see. */
export async function siblings(path: string, options: DataOptions): Promise<ExitCode> {
  const values = await withAnswer(options, (meridian) => meridian.siblings(path).get());
  if (options.output === "json") await printJson({ path, siblings: values.map(jsonOf) });
  else {
    const rows = values.map(({ data, region, timeMs }) => {
      return [region, timeMs === 0 ? "" : isoTime(timeMs), briefText(data)];
    });
    await print(table(["REGION", "WRITTEN", "VALUE"], rows));
  }
  return exitCodes.ok;
}

/** `meridian resolve`: prints the new version. */
export async function resolve(
  path: string,
  argument: string,
  options: DataOptions,
): Promise<ExitCode> {
  const value = await dataOf(argument);
  await withAnswer(options, async (meridian) => {
    const { stat, receipt } = await meridian.siblings(path).resolve(value);
    if (options.output === "text") await print(`${stat.version}\n`);
    else await printJson({ path, stat: statJson(stat), receipt, token: meridian.token });
  });
  return exitCodes.ok;
}

function jsonOf({ data, region, timeMs }: Sibling): object {
  return { ...encodeData(data), region, time: isoTime(timeMs) };
}
