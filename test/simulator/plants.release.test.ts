import { expect, test } from "vitest";
import { simulate } from "./command.ts";
import { plants } from "./plants/index.ts";

test.for(plants.map(({ name }) => name))(
  "the simulator catches the planted bug %s",
  { timeout: 1_800_000 },
  async (name) => {
    const { status, output, errors } = await simulate("--plant", name);
    expect(status === 0 ? "" : output + errors).toBe("");
    expect(output).toContain("1 of 1 planted bugs were caught");
  },
);
