import { builtRouter, PacketNetwork } from "@meridian/bench";

import { cleanEnvironment, untilEnd } from "../system/support/program.ts";

export { whyNoPacketNetwork as whyNoWan } from "@meridian/bench";

/** The network of packets, with a way for tests to run programs in its sites. */
export class Wan<Site extends string> extends PacketNetwork<Site> {
  static override async start<Site extends string>(sites: readonly Site[]): Promise<Wan<Site>> {
    return await new Wan(await builtRouter(), sites).opened();
  }

  /** Runs a program in a site until it exits. Disposal kills it. */
  run(site: Site, command: readonly string[], stdin = ""): ReturnType<typeof untilEnd> {
    const child = this.spawn([...this.launcher(site), ...command], cleanEnvironment());
    child.stdin.end(stdin);
    return untilEnd(child);
  }
}
