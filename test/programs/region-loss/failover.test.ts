/** Programs of others during a failover on the network of packets. */
import { test } from "vitest";

import { curatorClasses } from "../../system/doors/curator.ts";
import { expectToPass } from "../../system/failover/scenario.ts";
import { Scratch } from "../../system/support/scratch.ts";
import { missingKubernetes } from "../kubernetes/control-plane.ts";
import { missingPatroni } from "./patroni.ts";

test("a silent region fails no request of kube-apiserver, Patroni or Curator", async (context) => {
  const missing = missingKubernetes ?? missingPatroni();
  context.skip(missing !== undefined, `needs ${missing}`);
  await using scratch = new Scratch("curator");
  await expectToPass(context, "programs", await curatorClasses(scratch, context));
});
