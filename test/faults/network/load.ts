import { connect, type Meridian, MeridianError } from "@meridian/client";

import { Driver } from "../../robustness/clients/driver.ts";
import { EtcdClient } from "../../robustness/clients/etcd-client.ts";
import type { Library, Programs } from "../../robustness/clients/programs.ts";
import { SdkClient } from "../../robustness/clients/sdk-client.ts";
import { ZooKeeperClient } from "../../robustness/clients/zookeeper-client.ts";
import type { Task } from "../../robustness/crew.ts";
import { ofKeys, ofNodes, type Store } from "../../robustness/workloads/registers.ts";
import { settlesWithin, until } from "../../system/support/condition.ts";
import type { Recorder } from "../recorder.ts";
import { RegisterClient, type Registers } from "../register-client.ts";
import { type Deployment, root } from "./deployment.ts";
import { endpointOf, regions } from "./sites.ts";

const strictKeys = ["/r0", "/r1", "/r2"];
const restMsMax = 800;

/** The clients of all regions. Each knows only its region's node, so no way hides another. */
export class Load implements AsyncDisposable {
  readonly tasks: Task[] = [];
  readonly #deployment: Deployment;
  readonly #programs: Programs;
  readonly #recorder: Recorder;
  readonly #drivers: Driver[] = [];
  readonly #clients: Meridian[] = [];

  constructor(deployment: Deployment, programs: Programs, recorder: Recorder) {
    this.#deployment = deployment;
    this.#programs = programs;
    this.#recorder = recorder;
  }

  /** Connects the clients, creates the registers and fills `tasks`. */
  async prepare(): Promise<void> {
    for (const [index, region] of regions.entries()) {
      const next = regions[(index + 1) % regions.length] ?? region;
      const options = { region, endpoints: [endpointOf(region, "native")] };
      const client = await until(`${region} answers`, 60_000, () => {
        return connect({ ...options, tls: this.#deployment.tls });
      });
      this.#clients.push(client);
      for (const key of strictKeys) await create(client, root + key);
      for (const path of [registerOf(region), beaconOf(region)]) await create(client, path);
      this.#add(region, ofNodes(new SdkClient(client, root)), strictKeys);
      const regional = ofNodes(new SdkClient(client, ""));
      for (const home of [region, next]) {
        this.#add(`${region} at ${home}'s zone`, regional, [registerOf(home)]);
      }
      this.#add(region, ofNodes(new ZooKeeperClient(this.#driver("kazoo", region))), strictKeys);
      this.#add(region, ofKeys(new EtcdClient(this.#driver("clientv3", region))), strictKeys);
      this.tasks.push(this.#copying(region, client));
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const driver of this.#drivers) driver[Symbol.dispose]();
    await settlesWithin(Promise.all(this.#clients.map((client) => client.close())), 5_000);
  }

  #driver(library: Library, region: string): Driver {
    const address = endpointOf(region, library === "clientv3" ? "etcd" : "zookeeper");
    const tls = `DRIVER_TLS=${this.#deployment.tlsFiles.join()}`;
    const driver = new Driver(library, ["env", tls, ...this.#programs[library]], address);
    this.#drivers.push(driver);
    return driver;
  }

  /** Adds a task whose step succeeds with an acknowledged write. */
  #add(place: string, store: Store, keys: readonly string[]): void {
    const client = new RegisterClient(registersOf(store), this.#recorder.process());
    this.tasks.push({
      name: `${store.name} of ${place}`,
      restMsMax,
      async step(random) {
        const key = random.pick(keys);
        const isWritten = await client.write(key);
        await client.any(key, random);
        if (!isWritten) throw new MeridianError("UNKNOWN", "the write was not acknowledged");
      },
    });
  }

  /** A task whose step succeeds when an eventual write has reached all regions. */
  #copying(region: string, writer: Meridian): Task {
    let count = 0;
    const step = async (): Promise<void> => {
      const value = `${(count += 1)}`;
      await writer.set(beaconOf(region), value);
      for (const reader of this.#clients) {
        await until(`a copy of ${region}'s write`, 60_000, async () => {
          const { text } = await reader.get(beaconOf(region), { consistency: "eventual" });
          return text === value || undefined;
        });
      }
    };
    return { name: `sdk at the copies of ${region}`, restMsMax, step };
  }
}

function registerOf(region: string): string {
  return `/regions/${region}/register`;
}

function beaconOf(region: string): string {
  return `/shared/${region}`;
}

async function create(client: Meridian, path: string): Promise<void> {
  await until(`${path} exists`, 60_000, async () => {
    const { exists } = await client.exists(path);
    return exists || (await client.create(path, "null", { parents: true }));
  });
}

function registersOf(store: Store): Registers {
  return {
    async get(path) {
      const { data, version } = await store.get(path);
      return { text: data, stat: { version } };
    },
    async set(path, text, { version = -1 }) {
      return { stat: { version: await store.set(path, text, version) } };
    },
  };
}
