import { connect, type Meridian } from "@meridian/client";
import { expect } from "vitest";

import { until } from "../support/condition.ts";
import { type Onlooker, Proxies } from "../support/proxy.ts";
import type { Scratch } from "../support/scratch.ts";
import { buildDrivers, Driver, languages } from "./driver.ts";
import { startFleet } from "./fleet.ts";
import { SdkDriver } from "./sdk-driver.ts";
import { zone } from "./turns.ts";

/** The clients that keep the contract. */
export const clients = ["sdk", ...languages] as const;

/** A zone that region b mirrors, and one within it that b may not store. */
export const [outerZone, residentZone] = ["/shop", "/shop/private"];

/** The platform and the processes that all scenarios share, one scenario at a time. */
export type Stage = Awaited<ReturnType<typeof startStage>>;

/** One client, with the means to make the mirror lag and to fail over to it. */
export type Scene = Awaited<ReturnType<typeof startScene>>;

/** What sets a scene apart. */
export interface Settings {
  /** The parent of the scene's znodes. By default, the zone whose home is a. */
  readonly under?: string;
  /** The client's region, whose node is its first endpoint. */
  readonly region?: "a" | "b";
  /** The timeout of a call. */
  readonly ms?: number;
  readonly sessionMs?: number;
  /** Sees what region a sends to the client. */
  readonly onAnswer?: (chunk: Buffer) => void;
}

/** Starts the fleet, the drivers, another client at the home, and a witness at the mirror. */
export async function startStage(scratch: Scratch) {
  const commands = await buildDrivers(scratch);
  const fleet = await startFleet(scratch, [
    { prefix: outerZone, consistency: "regional", home: "a" },
    { prefix: residentZone, consistency: "regional", home: "a", residency: ["a"] },
  ]);
  const clientIn = (region: "a" | "b") =>
    until("a client", 30_000, () => connect({ region, endpoints: [fleet[region].address] }));
  const [other, witness] = [await clientIn("a"), await clientIn("b")];
  const drivers = { go: new Driver(commands.go), python: new Driver(commands.python) };
  const stop = async (): Promise<void> => {
    for (const language of languages) drivers[language][Symbol.dispose]();
    await Promise.all([other.close(), witness.close()]);
    await fleet[Symbol.asyncDispose]();
  };
  return { fleet, other, witness, drivers, sceneCount: 0, [Symbol.asyncDispose]: stop };
}

/** Connects a new client. Both regions have `value`, which is "old", and `spare`, below `root`. */
export async function startScene(
  stage: Stage,
  client: (typeof clients)[number],
  settings: Settings = {},
) {
  const { under = zone, region = "a", ms = 30_000, sessionMs = 120_000 } = settings;
  const { fleet, other, witness } = stage;
  const root = `${under}/${(stage.sceneCount += 1)}`;
  const [value, spare] = [`${root}/value`, `${root}/spare`];
  await other.create(spare, "7", { parents: true });
  await other.create(value, "old");
  await until("the mirror", 30_000, () => mirrored(witness, value));
  const [toHome, toMirror] = [new Tap(settings.onAnswer), new Tap()];
  const home = await Proxies.before([fleet.a.address, fleet.global.address], () => toHome);
  const mirror = await Proxies.before([fleet.b.address], () => toMirror);
  const endpoints = [home.addressOf(fleet.a.address), mirror.addressOf(fleet.b.address)];
  if (region === "b") endpoints.reverse();
  const openChannel = (address: string) => home.openChannel(mirror.addressOf(address));
  const options = { region, endpoints, openChannel, deadlineMs: ms, sessionTimeoutMs: sessionMs };
  const app = client === "sdk" ? await SdkDriver.connect(options) : stage.drivers[client];
  if (client !== "sdk") await app.ok("connect", { data: endpoints.join(), ms, sessionMs });
  return {
    app,
    other,
    root,
    value,
    spare,
    home,
    mirror,
    toHome,
    /** From now on, region b hears nothing of the other clusters. */
    lag: () => fleet.link.stall("both"),
    /**
     * Takes the home away and starts `work`. The mirror lags until it has had the client's request
     * for `path`, and has answered a later one with the old value.
     */
    async failOver<T>(path: string, work: () => Promise<T>): Promise<T> {
      const catchUp = async (): Promise<void> => {
        let hasAsked: true | undefined;
        toMirror.once(path, () => (hasAsked = true));
        await until("a request at the mirror", 30_000, () => hasAsked);
        expect(await mirrored(witness, value)).toBe("old");
        fleet.link.stall("nothing");
      };
      home.dark = true;
      return (await Promise.all([catchUp(), work()]))[1];
    },
    async [Symbol.asyncDispose](): Promise<void> {
      for (const line of [fleet.link, home, mirror]) {
        line.dark = false;
        line.stall("nothing");
      }
      // A lost session gets one second to close, which a reconnection may take.
      expect(["", "UNAVAILABLE"]).toContain(await app.code("close"));
      await Promise.all([home[Symbol.asyncDispose](), mirror[Symbol.asyncDispose]()]);
    },
  };
}

/** What region b has of a znode, or undefined if another region has answered. */
async function mirrored(witness: Meridian, path: string): Promise<string | undefined> {
  witness.forget();
  const { text, receipt } = await witness.get(path, { consistency: "regional" });
  return receipt.servedBy.region === "b" ? text : undefined;
}

/** Notices a client's request as it passes a proxy. */
class Tap implements Onlooker {
  readonly #onAnswer: Settings["onAnswer"];
  #awaited: { readonly text: string; readonly act: () => void } | undefined;

  constructor(onAnswer?: Settings["onAnswer"]) {
    this.#onAnswer = onAnswer;
  }

  /** Calls `act` just before the next request with the text reaches its node. */
  once(text: string, act: () => void): void {
    this.#awaited = { text, act };
  }

  fromClient(chunk: Buffer): void {
    if (this.#awaited === undefined || !chunk.includes(this.#awaited.text)) return;
    this.#awaited.act();
    this.#awaited = undefined;
  }

  fromServer(chunk: Buffer, pass: (bytes: Buffer) => void): boolean {
    this.#onAnswer?.(chunk);
    pass(chunk);
    return true;
  }
}
