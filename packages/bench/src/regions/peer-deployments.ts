import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { etcdProgram } from "../peers/etcd-program.ts";
import { etcdArguments, etcdPorts } from "../peers/etcd-settings.ts";
import { java } from "../peers/zookeeper-programs.ts";
import { portsOf, serverArguments, zookeeperConfig } from "../peers/zookeeper-settings.ts";
import type { Deployment, Ground } from "./deployment.ts";
import { type Site, worldVoters } from "./geography.ts";

const basePort = 2_000;
const parent = "/bench";

/**
 * Three etcd voters. Its tuning guide asks for heartbeats about a round trip apart and an election
 * timeout of ten round trips. With 100 ms between the farthest voters, those are the defaults.
 */
export function etcdDeployment(
  { directory, hostOf }: Ground,
  flags: readonly string[] = [],
): Deployment {
  const hosts = worldVoters.map((site) => hostOf(site));
  const voters = hosts.map((host, place) => `${host}:${etcdPorts(basePort, place).client}`);
  const servers = worldVoters.map((site, place) => {
    const args = etcdArguments({ basePort, place, servers: 3, hosts }, join(directory, site));
    return { name: `etcd-${site}`, site, command: [etcdProgram(), ...args, ...flags] };
  });
  // A site without a voter calls the leader, which is the shortest way for a write.
  const addressOf = (site: Site): string => voters[Math.max(0, worldVoters.indexOf(site))] ?? "";
  return {
    servers,
    protocol: "etcd",
    voters,
    targetOf: (_, site) => ({ protocol: "etcd", site, address: addressOf(site), parent }),
  };
}

/** Three ZooKeeper voters, and an observer in asia. */
export function zookeeperDeployment({ directory, hostOf }: Ground): Deployment {
  // Of two empty servers, the higher id wins. So east leads if europe joins after the election.
  const members: readonly Site[] = ["central", "east", "europe", "asia"];
  const { client, quorum, election } = portsOf(basePort, 0);
  const lines = members.map((site, place) => {
    const role = worldVoters.includes(site) ? "participant" : "observer";
    return [`server.${place + 1}`, `${hostOf(site)}:${quorum}:${election}:${role}`] as const;
  });
  // The sample configuration notices a silent leader after 10 s. This takes 2 s, which is ten round
  // trips to the observer. Sessions and the first synchronization keep the sample's limits.
  const timing = { tickTime: 200, syncLimit: 10, initLimit: 100, maxSessionTimeout: 40_000 };
  const servers = members.map((site, place) => {
    const data = join(directory, site);
    const own = {
      clientPort: client,
      clientPortAddress: hostOf(site),
      peerType: worldVoters.includes(site) ? "participant" : "observer",
    };
    const settings = { ...timing, ...own, ...Object.fromEntries(lines) };
    mkdirSync(data);
    writeFileSync(join(data, "myid"), `${place + 1}\n`);
    writeFileSync(
      join(data, "zoo.cfg"),
      zookeeperConfig({ basePort, place, servers: 0 }, data, settings),
    );
    const command = [java, ...serverArguments(data)];
    return { name: `zookeeper-${site}`, site, command, isLate: place >= 2 };
  });
  const addressOf = (site: Site): string => `${hostOf(site)}:${client}`;
  return {
    servers,
    protocol: "zookeeper",
    voters: worldVoters.map((site) => addressOf(site)),
    targetOf: (_, site) => ({ protocol: "zookeeper", site, address: addressOf(site), parent }),
  };
}
