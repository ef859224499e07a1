import type { Page, PageAnswer, Pages } from "./gateway.ts";

/** The member state that probes check. */
export interface Probed {
  hasLeader(): boolean;
  /** Whether the member can serve serializable reads. */
  hasData(): boolean;
  isLearner(): boolean;
  /** The raised alarms, by etcd's names. */
  alarms(): readonly string[];
  /** Resolves once a majority has confirmed that the member is up to date. */
  catchUp(): Promise<void>;
}

/** Returns the reason why the check failed, or undefined if it passed. */
type Check = () => string | undefined | Promise<string | undefined>;
type Checks = Readonly<Record<string, Check>>;

const plain = "text/plain; charset=utf-8";

/**
 * The `/health`, `/livez` and `/readyz` pages. As in etcd 3.6, each `/livez` and `/readyz` check
 * also has its own page.
 */
export function probePagesOf(member: Probed): Pages {
  const passes: Check = () => undefined;
  const linearizable: Check = () => {
    return member.catchUp().then(passes, (error: Error) => error.message);
  };
  return {
    "/health": (query) => health(member, linearizable, query),
    ...pagesOfChecks("/livez", { serializable_read: passes }),
    ...pagesOfChecks("/readyz", {
      data_corruption: () =>
        member.alarms().includes("CORRUPT") ? "alarm activated: CORRUPT" : undefined,
      serializable_read: () => (member.hasData() ? undefined : "the member has no data"),
      linearizable_read: linearizable,
      non_learner: () => (member.isLearner() ? "not supported for learner" : undefined),
    }),
  };
}

async function health(member: Probed, read: Check, query: URLSearchParams): Promise<PageAnswer> {
  const answer = (reason: string): PageAnswer => {
    const text = JSON.stringify({ health: String(reason === ""), reason });
    return { status: reason === "" ? 200 : 503, type: "application/json", text };
  };
  const alarm = member.alarms().find((name) => !query.getAll("exclude").includes(name));
  if (alarm !== undefined) return answer(`ALARM ${alarm}`);
  if (query.get("serializable") === "true") return answer("");
  if (!member.hasLeader()) return answer("RAFT NO LEADER");
  const failure = await read();
  return answer(failure === undefined ? "" : `RANGE ERROR:${failure}`);
}

function pagesOfChecks(path: string, checks: Checks): Pages {
  const all = Object.entries(checks);
  const pages: Record<string, Page> = {};
  pages[path] = (query) => {
    const excluded = query.getAll("exclude");
    return run(Object.fromEntries(all.filter(([name]) => !excluded.includes(name))), query);
  };
  for (const [name, check] of all) {
    pages[`${path}/${name}`] = (query) => run({ [name]: check }, query);
  }
  return pages;
}

async function run(checks: Checks, query: URLSearchParams): Promise<PageAnswer> {
  const outcomes = await Promise.all(
    Object.entries(checks).map(async ([name, check]) => ({ name, failure: await check() })),
  );
  const lines = outcomes
    .map(({ name, failure }) => {
      return failure === undefined ? `[+]${name} ok\n` : `[-]${name} failed: ${failure}\n`;
    })
    .join("");
  if (outcomes.some(({ failure }) => failure !== undefined)) {
    return { status: 503, type: plain, text: `${lines}\n` };
  }
  return { status: 200, type: plain, text: `${query.has("verbose") ? lines : ""}ok\n` };
}
