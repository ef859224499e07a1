/** Runs one round of the `npm run robustness` faults. */
import { expect, test } from "vitest";

import { missingPrograms } from "../../robustness/clients/programs.ts";
import { run } from "../../robustness/run.ts";
import { printFigure } from "../support/figures.ts";
import { Scratch } from "../support/scratch.ts";

const seed = 1;

/** Where the doors stand. `RunOptions` explains the flags. */
interface Place {
  readonly where: string;
  readonly isFar: boolean;
  readonly isStill?: boolean;
}

/** Declares a test for each place. A round has clients of the SDK and of both doors. */
export function testFaultRounds(places: readonly Place[]): void {
  test.for(places)(
    `clients of all kinds share data through faults $where, with seed ${seed}`,
    async ({ isFar, isStill = false }, context) => {
      const install = missingPrograms();
      context.skip(install !== undefined, `needs kazoo and Go: ${install}`);
      await using scratch = new Scratch("robustness");
      const say = (line: string): void => console.info(line);
      const { findings, counts } = await run({ seed, seconds: 20, isFar, isStill, scratch, say });
      printFigure("checked", JSON.stringify(counts));
      expect(findings).toEqual([]);
    },
  );
}
