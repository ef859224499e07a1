import { connect, systemRuntime } from "@meridian/client";
import { GroupMember } from "@meridian/replica";
import { Scene } from "@meridian/replica/harness";

const plan = { cluster: "us-west", voters: 1 };
const { cluster } = plan;
const zones = Buffer.from(
  JSON.stringify([{ prefix: "/", consistency: "regional", home: cluster }]),
);
const bootstrap = { kind: "bootstrap", cluster, regions: [cluster], zones } as const;

/** A region that owns all paths, within this process, on virtual time. */
export async function region() {
  const scene = new Scene(1, [plan]);
  const group = await scene.group(plan, {
    make(options) {
      const member = new GroupMember({ ...options, bootstrap });
      return { member, services: () => member.services(), stop: () => member.stop() };
    },
  });
  await group.led();
  scene.join("client");
  const { clock } = scene;
  const meridian = await clock.settled(
    connect({
      endpoints: group.names,
      region: plan.cluster,
      openChannel: (address) => scene.network.openChannel("client", address),
      runtime: {
        ...systemRuntime,
        nowMs: () => clock.nowMs(),
        random: scene.random,
        after: (ms, run) => clock.after(ms, run),
      },
    }),
  );
  return { meridian, settled: <T>(promise: Promise<T>) => clock.settled(promise) };
}
