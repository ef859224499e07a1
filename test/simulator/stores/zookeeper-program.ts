import type { ZookeeperDoor } from "@meridian/doors";
import {
  bodyOf,
  type ConnectResponse,
  creation,
  dataAndStat,
  statOnly,
} from "@meridian/doors/simulation";
import {
  addWatchRequest,
  createRequest,
  errorCode,
  errorOnly,
  type JuteReader,
  names,
  opcode,
  partHeader,
  pathOnly,
  pathVersion,
  pathWatch,
  setDataRequest,
} from "@meridian/doors/zookeeper-protocol";
import { MeridianError } from "@meridian/wire";
import { ZookeeperClient } from "../doors/zookeeper-client.ts";
import { must } from "../platform/failure.ts";
import { Program } from "./program.ts";
import {
  ballast,
  type Edit,
  type Entry,
  head,
  looseKeys,
  type Shown,
  type State,
  valueOf,
} from "./state.ts";
import type { Listener } from "./store-node.ts";

const keys = [head, ballast.key, ...looseKeys];
const ephemeralSequential = 3;
const acl = [{ permissions: 31, scheme: "world", id: "anyone" }];

type Part = readonly [type: number, body: Buffer];

interface Session {
  readonly welcome: ConnectResponse;
  /** When it last sent a write, or asked to connect, with success. */
  heardAtMs: number;
  /** The last state that it has read. */
  state?: State;
  /** The name of its ephemeral znode. */
  held?: string;
}

/** Keeps a session with an ephemeral, sequential znode and a persistent watch. */
export class ZookeeperProgram extends Program {
  #client: ZookeeperClient | undefined;
  #session: Session | undefined;
  /** The first state that the connection has read with its watch in place. */
  #watchedFrom: State | undefined;
  /** The last states of the sessions that have ended before their timeout. */
  readonly #ended: State[] = [];

  async audit(): Promise<void> {
    await this.present();
    for (const { era } of this.#ended.splice(0)) {
      must(era.endedAt < Infinity, () => `${this.server.name} ended a session without a restore`);
      this.world.counter.count("sessions ended by a restore");
    }
  }

  protected get isDropped(): boolean {
    return this.#client?.isOpen !== true;
  }

  protected async connect(listener: Listener): Promise<void> {
    const [client, old] = [new ZookeeperClient(listener.door as ZookeeperDoor), this.#session];
    const heardAtMs = this.#nowMs;
    client.zxid = old === undefined ? 0 : this.#client!.zxid;
    [this.#client, this.#watchedFrom] = [client, undefined];
    const welcome = await this.ask(() => client.open(40_000, old?.welcome));
    if (old !== undefined && welcome.timeoutMs === 0) {
      this.tell("hears that its session has expired");
      if (old.state && !this.#mayHaveExpired(old)) this.#ended.push(old.state);
      this.#session = undefined;
      client.close();
      return await this.connect(listener);
    }
    if (old !== undefined) this.world.counter.count("sessions resumed");
    this.#session = { ...old, welcome, heardAtMs };
    await this.#call([opcode.addWatch, bodyOf(addWatchRequest, { path: head, mode: 0 })]);
  }

  protected disconnect(): void {
    this.#client?.close();
  }

  protected async read(isStrict: boolean, judge: (shown: Shown) => State): Promise<State> {
    const { held } = this.#session!;
    if (isStrict) await this.#call([opcode.sync, bodyOf(pathOnly, { path: "/" })]);
    const parts = ["/", ...keys].map((path): Part => {
      const type = path === "/" ? opcode.getChildren : opcode.getData;
      return [type, bodyOf(pathWatch, { path, watch: false })];
    });
    const answer = await this.#call(multi(opcode.multiRead, parts));
    const children = isDone(answer, []) ? names.read(answer).names : [];
    const shown = new Map<string, Entry<number>>();
    for (const key of keys) {
      if (!isDone(answer, [errorCode.noNode])) continue;
      const { data, stat } = dataAndStat.read(answer);
      const zxids = { created: stat.czxid, modified: stat.mzxid };
      shown.set(key, { value: valueOf(data), version: stat.version + 1, lease: "0", ...zxids });
    }
    const state = judge(shown);
    this.#checkSession(state, isStrict);
    const isKnown = (name: string) =>
      name === "zookeeper" || shown.has(`/${name}`) || name.startsWith(`${state.era.name}-`);
    const isHeld = !held || children.includes(held) || this.#mayHaveExpired(this.#session!);
    must(children.every(isKnown) && isHeld, () => {
      return `the session with ${held} finds [${children.join()}] in ${state.era.name}`;
    });
    return state;
  }

  protected async prepare({ era }: State): Promise<readonly string[]> {
    const [session, { server }, { sequence }] = [this.#session!, this, this.server];
    if (session.held !== undefined) return [];
    const answer = await this.#call([
      opcode.create,
      creation(`/${era.name}-`, ephemeralSequential),
    ]);
    session.held = pathOnly.read(answer).path.slice(1);
    const number = Number(session.held.slice(-10));
    must(number > sequence, () => `${server.name} gave the number ${number} after ${sequence}`);
    server.sequence = Math.max(server.sequence, number);
    return [];
  }

  protected async write(parent: State, edits: readonly Edit[]): Promise<number | undefined> {
    const parts = edits.map(({ key: path, value }): Part => {
      const [version, data] = [(parent.keys.get(path)?.version ?? 0) - 1, Buffer.from(value ?? "")];
      if (value === undefined) return [opcode.delete, bodyOf(pathVersion, { path, version })];
      if (version >= 0) return [opcode.setData, bodyOf(setDataRequest, { path, data, version })];
      return [opcode.create2, bodyOf(createRequest, { path, data, acl, flags: 0 })];
    });
    const sentAtMs = this.#nowMs;
    const answer = await this.#call(multi(opcode.multi, parts));
    if (!isDone(answer, [errorCode.badVersion, errorCode.nodeExists])) return undefined;
    this.#session!.heardAtMs = sentAtMs;
    if (!parent.keys.has(head)) pathOnly.read(answer);
    return statOnly.read(answer).stat.mzxid;
  }

  /** A session lives in one era, never reads backwards, and hears of a change first. */
  #checkSession(state: State, isStrict: boolean): void {
    const session = this.#session!;
    const { era, depth } = session.state ?? state;
    must(state.era === era, () => `a session of ${era.name} has read from ${state.era.name}`);
    must(state.depth >= depth, () => `a session of ${this.server.name} has read backwards`);
    session.state = state;
    if (isStrict) this.#watchedFrom ??= state;
    const [due, { events }] = [state.depth - (this.#watchedFrom ?? state).depth, this.#client!];
    must(events >= due, () => `a watch in ${this.cluster} got ${events} of ${due} events`);
  }

  #mayHaveExpired({ heardAtMs, welcome }: Session): boolean {
    return this.#nowMs - heardAtMs >= welcome.timeoutMs;
  }

  get #nowMs(): number {
    return this.world.scene.clock.nowMs();
  }

  #call([type, body]: Part): Promise<JuteReader> {
    return this.ask(() => this.#client!.call(type, body));
  }
}

function multi(kind: number, parts: readonly Part[]): Part {
  const header = (type: number) => bodyOf(partHeader, { type, isLast: type < 0, error: -1 });
  const bodies = parts.flatMap(([type, body]) => [header(type), body]);
  return [kind, Buffer.concat([...bodies, header(-1)])];
}

/** Reads the header of a part's result. Returns false if the part has an expected error. */
function isDone(answer: JuteReader, expected: readonly number[]): boolean {
  if (partHeader.read(answer).type >= 0) return true;
  const { error } = errorOnly.read(answer);
  if (error === errorCode.sessionExpired) throw new MeridianError("UNKNOWN", "session expired");
  must(expected.includes(error), () => `a part of a multi got ZooKeeper's error ${error}`);
  return false;
}
