import assert from "node:assert/strict";
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { connect } from "@meridian/client";
import { fleetTemplate, rendered } from "@meridian/fleet/deployment";
import { type Fleet, readFleet } from "@meridian/fleet/file";
import { baseName, clusterOf } from "@meridian/server/topology";
import { openChannel } from "@meridian/transport";
import { Consistency } from "@meridian/wire";
import { parse, stringify } from "yaml";

import { blocksOf, commandsOf } from "../page-examples.ts";
import { patienceMs, until } from "../support/condition.ts";
import { meridianOk } from "../support/program.ts";
import { untilCreated } from "../support/repeated-calls.ts";
import { RunningCommand } from "../support/running-command.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";

/** Some nodes of a fleet. */
export type Nodes = Fleet["nodes"];

/**
 * The fleet that `meridian fleet init` writes, on loopback addresses and without TLS. Nodes that
 * fail together share a process.
 */
export class StarterFleet implements AsyncDisposable {
  /** The nodes that are expected to vote. The global tier comes first. */
  nodes: Nodes = [];
  readonly #scratch = new Scratch("recoveries");
  readonly #processes = new Map<string, RunningCommand>();

  /** Writes the fleet file and the nodes' configurations. */
  async init(...layout: Parameters<typeof fleetTemplate>): Promise<void> {
    const file = this.path("fleet.yaml");
    writeFileSync(file, fleetTemplate(...layout));
    const port = await claimPorts("servers");
    const nodes = readFleet(file).nodes.map(({ name }, at) => {
      return [name, { address: `127.0.0.${at + 1}:${port}` }] as const;
    });
    const { metrics: _, ...written } = parse(readFileSync(file, "utf8")) as Record<string, unknown>;
    const local = { data: this.path("data/{node}"), certificates: "off" };
    writeFileSync(file, stringify({ ...written, ...local, nodes: Object.fromEntries(nodes) }));
    const fleet = readFleet(file);
    mkdirSync(this.path("config"));
    for (const { path, text } of rendered(fleet, "config", ""))
      writeFileSync(this.path(path), text);
    this.nodes = fleet.nodes;
  }

  /** The path of a file beside the fleet file. */
  path(name: string): string {
    return join(this.#scratch.path, name);
  }

  /** The path of a node's configuration. */
  configOf(name: string): string {
    return this.path(`config/${name}.yaml`);
  }

  /** The names of the clusters. The first one owns `/`. */
  get clusters(): readonly string[] {
    return [...new Set(this.nodes.map(clusterOf))];
  }

  /** The nodes of a cluster, by default of the one that owns `/`. */
  of(cluster = this.clusters[0]): Nodes {
    return this.nodes.filter((node) => clusterOf(node) === cluster);
  }

  /** Starts a process for each of `parts` and one for the rest, and writes to every cluster. */
  async found(...parts: readonly Nodes[]): Promise<void> {
    const rest = this.nodes.filter((node) => !parts.flat().includes(node));
    for (const part of [...parts, rest]) this.start(part);
    for (const cluster of this.clusters) await this.write(cluster, "before");
    await this.untilWhole("before");
  }

  /** Starts nodes in one process, with further options of `meridian server`. */
  start(nodes: Nodes, ...options: readonly string[]): void {
    if (nodes.length === 0) return;
    const configs = nodes.flatMap(({ name }) => ["--config", this.configOf(name)]);
    const server = new RunningCommand(["server", ...configs, ...options], {}, this.path("."));
    for (const { name } of nodes) this.#processes.set(name, server);
  }

  /** Kills the processes of these nodes. */
  async kill(nodes: Nodes): Promise<void> {
    const servers = nodes.flatMap(({ name }) => this.#processes.get(name) ?? []);
    for (const server of servers) server.signal("SIGKILL");
    await Promise.all(servers.map(({ ended }) => ended));
    for (const { name } of nodes) this.#processes.delete(name);
  }

  /** Kills nodes, and deletes their data. */
  async destroy(nodes: Nodes): Promise<void> {
    await this.kill(nodes);
    for (const { name } of nodes) rmSync(this.path(`data/${name}`), { recursive: true });
  }

  /** Waits until the process of these nodes has logged `text`. */
  async untilLogged([node]: Nodes, text: string): Promise<void> {
    const server = this.#processes.get(node?.name ?? "");
    await until(text, 30_000, () => server?.stderr.includes(text) || undefined);
  }

  /** Runs `meridian` with these words, which must succeed. */
  run(words: string): Promise<string> {
    const endpoints = this.#serving(this.nodes).map(({ address }) => address);
    const environment = {
      MERIDIAN_CONTEXTS: this.path("contexts.json"),
      ...(endpoints.length > 0 && { MERIDIAN_ENDPOINTS: endpoints.join() }),
    };
    const deadlineMs = patienceMs(120_000);
    return meridianOk(words.split(" "), { environment, deadlineMs, cwd: this.path(".") });
  }

  /** Repeats a command that is refused until the platform has noticed a loss. */
  async repeat(words: string): Promise<string> {
    return await until(words, 30_000, () =>
      this.run(words).catch((error: Error) => {
        // The promotion is done, and a repeat is refused once its election has ended.
        if (error.message.includes("no leader has been elected yet")) return "";
        // `until` reports only the last failure, which may be a consequence of the first.
        console.info(error.message);
        throw error;
      }),
    );
  }

  /** Runs a section's first commands in "When things go wrong", with `own` for its `example`. */
  async type(section: string, example: string, own: string): Promise<void> {
    const [block = ""] = blocksOf("operating/when-things-go-wrong.md", section, "console");
    for (const { line } of commandsOf(block)) {
      await this.repeat(line.replace("meridian ", "").replace(example, own));
    }
  }

  /** Creates the znode `name` in a cluster's own zone, once the cluster accepts writes. */
  async write(cluster: string, name: string): Promise<void> {
    const endpoints = this.#serving(this.of(cluster)).map(({ address }) => address);
    await until(`${cluster} accepts a write`, 30_000, async () => {
      await using client = await connect({ endpoints });
      await untilCreated(client, 30_000, pathIn(cluster, name), name);
      return true;
    });
  }

  /** Waits until every node votes in its own site, and has these znodes of all that it follows. */
  async untilWhole(...names: readonly string[]): Promise<void> {
    for (const node of this.nodes) {
      const own = clusterOf(node);
      const wanted = this.of(own).map(({ name, role, group = "" }) => {
        return `${name} ${role === "witness" ? role : "voter"} ${group}`;
      });
      const followed = node.role === "witness" ? [] : own === "global" ? [own] : this.clusters;
      const paths = followed.flatMap((cluster) => names.map((name) => pathIn(cluster, name)));
      const channel = openChannel(node.address);
      await until(`${node.name} is back`, 30_000, async () => {
        const { membership } = await channel.members({ deadlineMs: 5_000 });
        const { leader, changing, members = [] } = membership ?? {};
        const found = members.map(
          (it) => `${baseName(it.node)} ${it.standing} ${own === "global" ? it.group : ""}`,
        );
        assert.deepEqual(found.toSorted(), wanted.toSorted());
        for (const path of paths) {
          const request = { get: { path }, consistency: Consistency.EVENTUAL };
          const { response } = await channel.execute(request, { deadlineMs: 5_000 });
          assert.ok(response?.node, `${path} is missing`);
        }
        return (leader !== "" && changing === false) || undefined;
      }).finally(() => channel.close());
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    // The output is shown only if the test has failed.
    for (const { stderr } of new Set(this.#processes.values())) console.info(stderr);
    await this.#scratch[Symbol.asyncDispose]();
  }

  #serving(nodes: Nodes): Nodes {
    return nodes.filter(({ name, role }) => role !== "witness" && this.#processes.has(name));
  }
}

function pathIn(cluster: string, name: string): string {
  return cluster === "global" ? `/global/${name}` : `/regions/${cluster}/${name}`;
}
