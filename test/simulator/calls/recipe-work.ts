import { sessionNamed } from "@meridian/serving";
import { type Encodable, type Method, RecipesService } from "@meridian/wire";
import { between, oneOf } from "../platform/shape.ts";
import { auditQueue, contend, type Contender } from "./contention.ts";
import type { Lease } from "./leases.ts";
import { type Call, type Outcome, type Site, unless } from "./site.ts";
import type { World } from "./world.ts";
import { callerOf } from "./znode-work.ts";

type Methods = typeof RecipesService;
type RequestOf<M> = M extends Method<infer In, unknown> ? Encodable<In> : never;
type AnswerOf<M> = M extends Method<infer _, infer Out> ? Out : never;

/** A session of the Recipes service. */
interface Session {
  readonly session: string;
  readonly model: Lease;
}

const counterPath = "/global/counter";

/** At every regional node, contends for a lock, counts, and renews sessions on time and late. */
export async function recipeWork(world: World): Promise<void> {
  const sites = world.sites.filter(({ node }) => node!.member.place.tier !== "global");
  const method = oneOf(world.random, ["lock", "campaign"] as const);
  auditQueue(world, `/global/${method}/`);
  await Promise.all(sites.map((site) => keepAlive(world, site)));
  count(world, sites);
  for (const site of sites) {
    world.repeat(`late sessions at ${site.name}`, () => renewLate(world, site, sites));
    for (const client of [1, 2]) {
      world.repeat(`recipe ${method} ${client} at ${site.name}`, async () => {
        const opened = await open(world, site, 60_000);
        const others = sites.filter((it) => it !== site);
        if (opened) await contend(world, contenderOf(world, method, opened, others), site);
      });
    }
  }
}

function contenderOf(
  world: World,
  method: "lock" | "campaign",
  opened: Session,
  others: readonly Site[],
): Contender<Site> {
  const [path, { session }] = [`/global/${method}`, opened];
  const { id } = sessionNamed(session, [])!;
  return {
    name: opened.model.name,
    queue: `${path}/`,
    isOwn: ({ owner }) => owner === id,
    others,
    revoke: () => close(world, oneOf(world.random, others), opened),
    async ask(site, patience) {
      const value = world.nextValue("@");
      const request = { path, session, data: Buffer.from(value) };
      const options = { value, patience, signal: world.closing.signal };
      const outcome = await call(site, method, request, options);
      if (outcome.kind !== "done") return outcome;
      if (outcome.answer === undefined) return { kind: "done", answer: undefined };
      const { node, fencingToken } = outcome.answer;
      const release = async (): Promise<boolean> => {
        const opposite = method === "lock" ? "unlock" : "resign";
        return (await call(site, opposite, { path, session, fencingToken })).kind === "done";
      };
      return { kind: "done", answer: { path: node, release } };
    },
  };
}

/** Adds 1 from every site. The counter must lie between the confirmed and the sent additions. */
function count(world: World, sites: readonly Site[]): void {
  let [sent, confirmed] = [0, 0];
  for (const site of sites) {
    world.repeat(`additions at ${site.name}`, async () => {
      const least = confirmed + 1;
      const request = {
        path: counterPath,
        amount: 1,
        options: { requestId: `add-${(sent += 1)}` },
      };
      const outcome = await call(site, "add", request, { patience: world.patience() });
      if (outcome.kind !== "done") return;
      confirmed += 1;
      const { value } = outcome.answer!;
      if (value < least || value > sent)
        world.report("wrong answer", `the counter is ${value}, not between ${least} and ${sent}`);
    });
  }
}

async function keepAlive(world: World, site: Site): Promise<void> {
  const timeoutMs = oneOf(world.random, [4_000, 6_000]);
  const opened = (await open(world, site, timeoutMs))!;
  const tick = (): void => {
    void renew(world, site, opened);
    world.scene.clock.after(timeoutMs / 3, tick);
  };
  tick();
  world.audits.push(() => {
    if (opened.model.hasExpired && !site.mayFail) world.report("session ends", opened.model.name);
  });
}

/** Renews a session at about the moment at which it expires, or after it has been closed. */
async function renewLate(world: World, site: Site, sites: readonly Site[]): Promise<void> {
  const opened = await open(world, site, 2_000);
  if (opened === undefined) return;
  if (world.random() < 0.4) await close(world, site, opened);
  else await world.sleep(between(world.random, 1_800, 3_200));
  await renew(world, oneOf(world.random, sites), opened);
}

async function open(world: World, site: Site, timeoutMs: number): Promise<Session | undefined> {
  const sentAtMs = world.nowMs();
  const outcome = await call(site, "openSession", { path: "/global/lock", timeoutMs });
  if (outcome.kind !== "done" || outcome.answer === undefined) return undefined;
  const { session } = outcome.answer;
  const model = world.lease(`a session of ${site.name}`, sessionNamed(session, [])!.id);
  model.confirm(sentAtMs, outcome.answer.timeoutMs);
  return { session, model };
}

async function renew(world: World, site: Site, { session, model }: Session): Promise<void> {
  const sentAtMs = world.nowMs();
  const outcome = await call(site, "keepAlive", { session });
  if (outcome.kind === "done" && outcome.answer) model.confirm(sentAtMs, outcome.answer.timeoutMs);
}

async function close(world: World, site: Site, { session, model }: Session): Promise<boolean> {
  model.revoking(world.nowMs());
  const { kind } = await call(site, "closeSession", { session });
  if (kind === "done") model.revoked(world.nowMs());
  return kind === "done";
}

/** Calls the Recipes service. The answer is undefined if the session has ended. */
function call<Name extends keyof Methods>(
  site: Site,
  name: Name,
  request: RequestOf<Methods[Name]>,
  options: Omit<Call<unknown>, "what" | "run"> = {},
): Promise<Outcome<AnswerOf<Methods[Name]> | undefined>> {
  const method = RecipesService[name] as unknown as Method<object, AnswerOf<Methods[Name]>>;
  return site.call({
    ...options,
    outlives: true,
    what: `recipe ${name}`,
    async run(bounds, node) {
      const whole = method.request.decode(method.request.encode(request as object));
      const answer = await Promise.resolve(
        node.services().recipes![name](whole as never, callerOf(node, bounds)),
      ).catch(unless(/SESSION_EXPIRED/));
      return answer && method.response.decode(method.response.encode(answer as never));
    },
  });
}
