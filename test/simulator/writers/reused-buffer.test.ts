import { SessionWrites } from "@meridian/serving/harness";
import { expect, test, vi } from "vitest";
import { Stage } from "./stage.ts";

test.each(["set", "create", "multi"] as const)(
  "a %s that is sent after its caller gave up has the data of the call",
  async (kind) => {
    // A server of an earlier release does not hear that the caller has left, and applies the write.
    using _ = vi.spyOn(SessionWrites.prototype, "abandon").mockReturnValue();
    const stage = new Stage(7, { globalVoters: 1, regionalVoters: 1 });
    await stage.start();
    const { client } = stage.client("us-west");
    const path = "/regions/us-west/n";
    await stage.done(client.create(kind === "create" ? `${path}-other` : path));
    const data = Buffer.from("meant");
    const giveUp = new AbortController();
    const options = { signal: giveUp.signal };
    const write =
      kind === "multi"
        ? client.multi([{ kind: "set", path, data }], options)
        : client[kind](path, data, options);
    giveUp.abort();
    await expect(write).rejects.toMatchObject({ code: "UNKNOWN" });
    data.fill("x");
    await stage.scene.run(2_000);
    expect((await stage.done(client.get(path))).text).toBe("meant");
  },
);
