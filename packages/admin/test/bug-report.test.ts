import { AdminService, type Method, MeridianError, StatusResponse } from "@meridian/wire";
import { expect, test } from "vitest";
import { clusterStatuses } from "../src/cluster-status.ts";
import { bugReport, withListedText } from "../src/index.ts";

const mark = "marked";

test("only listed text is copied, so the text of a new field stays out", () => {
  const value = { a: "x", n: 1, list: [{ a: "x", b: "y" }], map: { k: "x" }, empty: "" };
  expect(withListedText({ ...value, raw: Buffer.from("x") }, "list list.b map.*")).toEqual({
    ...value,
    a: "(left out)",
    list: [{ a: "(left out)", b: "y" }],
    raw: "(left out)",
  });
});

test("paths and errors of backends, edges, backups and clients stay out of a report", async () => {
  const backend = { name: "etcd://a", state: "away", reason: mark, flagged: [mark] };
  const status = StatusResponse.decode(
    StatusResponse.encode({
      node: "a",
      region: "r",
      cluster: "r",
      state: "leader",
      leader: "a",
      parts: [mark],
      backends: [{ ...backend, obstacle: mark, kept: [{ path: mark, reason: mark }] }],
      backups: { zones: [{ prefix: "/", state: "old", location: mark, cause: mark }] },
    }),
  );
  const place = { node: "a", region: "r", role: "regional-voter", group: "", cluster: "r" };
  const nodes = [{ ...place, address: "a:1", status, error: undefined }];
  const answers: Record<string, object> = {
    doors: { doors: [{ clients: [{ program: mark }] }], uses: [{ caller: mark }] },
    stores: { stores: [{ name: "s", superDigest: mark, faults: [mark] }] },
    events: {
      events: [
        { kind: "alarm", text: "a request handler failed", cause: mark },
        { kind: "a later kind", key: mark, text: mark, cause: mark },
      ],
    },
  };
  const fleet = { nodes, clusters: clusterStatuses(nodes), unreachable: [], failoverReady: false };
  const { files, unanswered } = await bugReport(
    fleet,
    (_, method) => {
      if (method === "diagnostics") return Promise.reject(new MeridianError("UNSUPPORTED", mark));
      const { response } = AdminService[method] as Method<object, object>;
      return Promise.resolve(response.decode(response.encode(answers[method] ?? {})));
    },
    () => {},
  );
  expect([...files].filter(([, text]) => text.includes(mark))).toEqual([]);
  expect(files.get("health.json")).toContain("r cannot use etcd://a");
  expect(files.get("nodes/a/events.json")).toContain("a request handler failed");
  expect(unanswered).toEqual([{ node: "a", method: "diagnostics", code: "UNSUPPORTED" }]);
});
