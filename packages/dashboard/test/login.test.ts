import { expect, onTestFinished, test, vi } from "vitest";
import { type Change, type Platform, serveDashboard } from "../src/index.ts";
import { fakePlatform, optionsOf } from "./fake-platform.ts";
import { fleetOf } from "./fleet.ts";

/**
 * Starts a dashboard that requires a login. Its fake platform reports whose credentials were used.
 */
async function locked(takesTokens = true) {
  const state = { revoked: new Set<string>(), closed: [] as string[], isDown: false };
  const platformOf = (name: string): Platform => ({
    ...fakePlatform(fleetOf()),
    questions: { who: () => Promise.resolve({ name }) },
    close: () => Promise.resolve(void state.closed.push(name)),
  });
  const refusalOf = (token: string): Promise<string | undefined> => {
    if (state.isDown) return Promise.reject(new Error("no node answers"));
    const isValid = token.startsWith("user-") && !state.revoked.has(token);
    return Promise.resolve(isValid ? undefined : "the token is refused");
  };
  const onChange = vi.fn<(change: Change) => void>();
  const login = { tokens: takesTokens ? { refusalOf, platformOf } : undefined };
  const dashboard = await serveDashboard({ ...optionsOf(platformOf("own")), login, onChange });
  onTestFinished(() => dashboard.close());
  const ask = (path: string, init: RequestInit = {}): Promise<Response> =>
    fetch(new URL(path, dashboard.url), { redirect: "manual", ...init });
  /**
   * Returns the user name that the platform sees, or the HTTP status if the request is rejected.
   */
  const who = async (headers: Record<string, string>): Promise<string | number> => {
    const response = await ask("/api/ask/who", { headers });
    return response.ok ? ((await response.json()) as { name: string }).name : response.status;
  };
  const secret = new URL(dashboard.url).searchParams.get("secret") ?? "";
  return { dashboard, state, onChange, ask, who, secret };
}

const bearer = (token: string) => ({ authorization: `Bearer ${token}` });
const form = (token: string) => ({ method: "POST", body: new URLSearchParams({ token }) });
const cookieOf = ({ headers }: Response) => ({
  cookie: headers.get("set-cookie")?.split(";")[0] ?? "",
});

test("nothing of the platform is served without a login", async () => {
  const { ask } = await locked();
  const api = ["view", "stream", "map", "effect", "actions", "ask/who"].map((it) => `/api/${it}`);
  for (const path of ["/", "/?secret=", "/?secret=user-ann", "/v1/a/Status", ...api]) {
    const { status, headers } = await ask(path);
    expect([path, status, headers.get("set-cookie")]).toEqual([path, 401, null]);
  }
});

test("the secret of the address becomes a cookie, and serves scripts as a token", async () => {
  const { dashboard, ask, who, secret } = await locked(false);
  const entered = await ask(dashboard.url);
  expect([entered.status, entered.headers.get("location")]).toEqual([303, "/"]);
  expect(entered.headers.get("set-cookie")).toMatch(/HttpOnly; SameSite=Lax$/);
  const { cookie } = cookieOf(entered);
  expect(cookie).not.toContain(secret);
  expect([await who({ cookie: `a=b; ${cookie}` }), await who(bearer(secret))]).toEqual([
    "own",
    "own",
  ]);
  expect([await who({ cookie: `${cookie}x` }), await who(bearer("user-ann"))]).toEqual([401, 401]);
  expect(await who({ cookie, origin: "http://127.0.0.1:1" })).toBe(403);
});

test("the address for a browser's command line logs in once", async () => {
  const { dashboard, ask } = await locked();
  const url = dashboard.newSingleUseUrl();
  expect([(await ask(url)).status, (await ask(url)).status]).toEqual([303, 401]);
});

test("a token reaches the platform as its owner, until the visitor logs out", async () => {
  const { ask, who, state, onChange } = await locked();
  const foreign = { ...form("user-ann"), headers: { origin: "http://other.example" } };
  expect((await ask("/login", foreign)).status).toBe(403);
  const headers = cookieOf(await ask("/login", form("user-ann")));
  expect(headers.cookie).not.toContain("user-ann");
  expect([await who(headers), await who(bearer("user-bob"))]).toEqual(["user-ann", "user-bob"]);
  await ask("/api/actions", { method: "POST", headers, body: '{"name":"kill","target":"apac"}' });
  expect(onChange.mock.calls).toEqual([
    [{ login: "token", from: "127.0.0.1", action: "kill", target: "apac", error: undefined }],
  ]);
  await ask("/logout", { method: "POST", headers });
  expect([await who(headers), state.closed]).toEqual([401, ["user-ann"]]);
});

test("a revoked token loses its open page and its cookie", async () => {
  const { ask, who, state } = await locked();
  const headers = cookieOf(await ask("/login", form("user-ann")));
  const stream = await ask("/api/stream", { headers });
  state.revoked.add("user-ann");
  expect(await stream.text()).toContain("data: ");
  expect([await who(headers), state.closed]).toEqual([401, ["user-ann"]]);
}, 15_000);

test("tokens that cannot be checked, or are too many, are refused; the secret is not", async () => {
  const { who, state, secret } = await locked();
  state.isDown = true;
  expect([await who(bearer("user-ann")), await who(bearer(secret))]).toEqual([503, "own"]);
  state.isDown = false;
  for (let at = 0; at < 64; at += 1) expect(await who(bearer(`user-${at}`))).toBe(`user-${at}`);
  expect([await who(bearer("user-ann")), await who(bearer(secret))]).toEqual([503, "own"]);
});

test.each(["address", "single-use address", "form"])(
  "logging out ends a login by %s, in every tab and for its cookie",
  async (way) => {
    const { dashboard, ask, who, secret } = await locked();
    const enter = async () => {
      if (way === "form") return cookieOf(await ask("/login", form(secret)));
      return cookieOf(await ask(way === "address" ? dashboard.url : dashboard.newSingleUseUrl()));
    };
    const tabs = [await enter(), await enter()];
    const streams = await Promise.all(tabs.map((headers) => ask("/api/stream", { headers })));
    await ask("/logout", { method: "POST", headers: tabs[1] });
    expect(await Promise.all(tabs.map(who))).toEqual([401, 401]);
    await Promise.all(streams.map((stream) => stream.text()));
    expect(await who(await enter())).toBe("own");
  },
);

test("a logout without the cookie ends no login", async () => {
  const { dashboard, ask, who } = await locked();
  const headers = cookieOf(await ask(dashboard.url));
  await ask("/logout", { method: "POST" });
  await ask("/logout", { method: "POST", headers: { cookie: `${headers.cookie}x` } });
  expect(await who(headers)).toBe("own");
});

test("a browser's second login ends its first, which it could no longer log out of", async () => {
  const { dashboard, ask, who } = await locked();
  const first = cookieOf(await ask("/login", form("user-ann")));
  const second = cookieOf(await ask(dashboard.url, { headers: first }));
  expect([await who(first), await who(second)]).toEqual([401, "own"]);
  // A further tab of the same login ends nothing.
  await ask(dashboard.url, { headers: second });
  expect(await who(second)).toBe("own");
});
