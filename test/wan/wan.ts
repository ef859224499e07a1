import { execFileSync } from "node:child_process";
import { networkInterfaces } from "node:os";

import { builtRouter, PacketNetwork } from "@meridian/bench";

import { cleanEnvironment, untilEnd } from "../system/support/program.ts";

export { whyNoPacketNetwork as whyNoWan } from "@meridian/bench";

/** The network of packets, with a way for tests to run programs in its sites. */
export class Wan<Site extends string> extends PacketNetwork<Site> {
  static override async start<Site extends string>(sites: readonly Site[]): Promise<Wan<Site>> {
    return await new Wan(await builtRouter(), sites).opened();
  }

  /**
   * Makes the network namespace of this process a site, whose `launcher` then leads nowhere.
   * @throws {Error} unless that namespace is new, as after `unshare --net`.
   */
  join(site: Site): void {
    if (Object.keys(networkInterfaces()).length > 0) {
      throw new Error("this process has a network already; start it with `unshare --net`");
    }
    const [enter, ...words] = this.launcher(site);
    execFileSync(enter, [...words, "ip", "link", "set", "wan", "netns", `${process.pid}`]);
    const address = `address add ${this.addressOf(site)}/16 dev wan`;
    execFileSync("ip", ["-batch", "-"], { input: `link set lo up\n${address}\nlink set wan up\n` });
  }

  /** Runs a program in a site until it exits. Disposal kills it. */
  run(site: Site, command: readonly string[], stdin = ""): ReturnType<typeof untilEnd> {
    const child = this.spawn([...this.launcher(site), ...command], cleanEnvironment());
    child.stdin.end(stdin);
    return untilEnd(child);
  }
}
