import { beforeAll, describe } from "vitest";

import { platform } from "./platform.ts";

/** Declares topics that run in sequence on the shared platform. Each loads a file of tests. */
export function describeTopics(topics: Readonly<Record<string, () => Promise<unknown>>>): void {
  describe.each(Object.entries(topics))("%s", async (_, load) => {
    beforeAll(() => platform().untilWhole(90_000));
    await load();
  });
}
