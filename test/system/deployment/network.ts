import { type ChildProcess, execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";

export type Family = "IPv4" | "IPv6";

/** Whether this process may create network namespaces. */
export function permitsNetworks(): boolean {
  const bridge = ["ip", "link", "add", "centre", "type", "bridge"];
  return spawnSync("unshare", ["--net", ...bridge]).status === 0;
}

/** Machines on one bridge, each a network namespace. They can reach only each other. */
export class Network implements Disposable {
  /** Processes that keep the namespaces alive: the bridge's, then the machines'. */
  readonly #holders: ChildProcess[] = [];

  /** Creates `count` machines, numbered from 0. Beside loopback, they have only one family. */
  static async of(count: number, family: Family = "IPv4"): Promise<Network> {
    const network = new Network();
    for (let made = 0; made <= count; made += 1) {
      // The holder exits when its stdin closes, which is when this process exits at the latest.
      const holder = spawn("unshare", ["--net", "sh", "-c", "echo ready; exec cat"]);
      network.#holders.push(holder);
      await once(holder.stdout, "data");
    }
    const centre = -1;
    network.ip(centre, "link add centre type bridge");
    network.ip(centre, "link set centre up");
    for (const [machine, { pid }] of network.#holders.slice(1).entries()) {
      network.ip(centre, `link add port${machine} type veth peer name eth0 netns ${pid}`);
      network.ip(centre, `link set port${machine} master centre up`);
      const prefix = family === "IPv4" ? "24" : "64 nodad";
      network.ip(machine, `address add ${addressOf(machine, family)}/${prefix} dev eth0`);
      network.ip(machine, "link set eth0 up");
      network.ip(machine, "link set lo up");
    }
    return network;
  }

  /** Returns the `nsenter` arguments for entering a machine. */
  enter(machine: number): readonly string[] {
    return ["--target", `${this.#holders[machine + 1]?.pid}`, "--net"];
  }

  /** Runs `ip` on a machine. */
  ip(machine: number, words: string): void {
    execFileSync("nsenter", [...this.enter(machine), "ip", ...words.split(" ")]);
  }

  [Symbol.dispose](): void {
    for (const holder of this.#holders) holder.kill("SIGKILL");
  }
}

/** The IP address of a machine. */
export function addressOf(machine: number, family: Family = "IPv4"): string {
  return `${family === "IPv4" ? "10.77.0." : "fd77::"}${machine + 1}`;
}
