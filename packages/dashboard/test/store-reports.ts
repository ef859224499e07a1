import { type Encodable, type IStoreReport, StoreReport } from "@meridian/wire";

/** A name that the servers refuse, and that the page must show as text even so. */
export const markup = `<img src=x onerror=alert(1)>&"#?'`;

const gibibyte = 2 ** 30;

/** The reports of one node of eu-west on `count` stores. With `isTroubled`, three have alarms. */
export function reportsOn(count: number, isTroubled: boolean): (node: string) => IStoreReport[] {
  const names = ["payments", "kafka", markup];
  return (node) =>
    Array.from({ length: count }, (_, at) => {
      const name = names[at] ?? `team-${at}`;
      const data = {
        nodes: 1_000,
        bytes: Math.round(gibibyte / (4 + at)),
        quotaBytes: gibibyte,
        revision: 7,
      };
      const troubles: readonly Encodable<IStoreReport>[] = [
        { data: { ...data, bytes: gibibyte } },
        { limits: [{ resource: "watches", caller: "etcd:<b>web</b>" }] },
        { data: { ...data, bytes: 0.875 * gibibyte } },
      ];
      const report = {
        name,
        id: name,
        protocol: name === "kafka" ? "zookeeper" : "etcd",
        home: "eu-west",
        data,
        door: { node, state: "serving", address: `${node}:${23_790 + at}` },
        traffic: { readsPerSecond: 400 / (1 + at), writesPerSecond: 5, connections: 4 },
        latencies: [{ boundUs: 2_000, count: 10 }],
        ...(isTroubled && troubles[at]),
      };
      return StoreReport.decode(StoreReport.encode(report));
    });
}
