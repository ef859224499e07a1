import { generateKeyPairSync, randomUUID } from "node:crypto";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";

import { until } from "../../system/support/condition.ts";
import { claimPorts, type Scratch } from "../../system/support/scratch.ts";
import { flagsOf, LoggedProcess } from "../logged-process.ts";
import { ApiClient } from "./api-client.ts";

const installed = join(homedir(), ".cache/meridian-programs/kubernetes-1.34");

/** How to install Kubernetes, or undefined if it is installed. */
export const missingKubernetes: string | undefined = existsSync(programOf("kube-apiserver"))
  ? undefined
  : `Kubernetes: micromamba create -y -p ${installed} -c conda-forge kubernetes-server=1.34`;

function programOf(name: string): string {
  return join(installed, "bin", name);
}

/** A running kube-apiserver. */
export interface ApiServer {
  readonly name: string;
  readonly url: string;
  readonly process: LoggedProcess;
  readonly client: ApiClient;
}

/** API servers and controller managers of one Kubernetes cluster, which has no nodes. */
export class ControlPlane implements AsyncDisposable {
  readonly #scratch: Scratch;
  readonly #token = randomUUID();
  readonly #running: LoggedProcess[] = [];
  readonly #clients: ApiClient[] = [];

  constructor(scratch: Scratch) {
    this.#scratch = scratch;
    const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
    writeFileSync(this.#file("accounts.key"), privateKey.export({ type: "sec1", format: "pem" }));
    writeFileSync(this.#file("tokens.csv"), `${this.#token},admin,admin,system:masters\n`);
  }

  /** Starts an API server with the given etcd endpoints, and resolves when it is ready. */
  async startApiServer(
    name: string,
    storage: readonly string[],
    more: Readonly<Record<string, string>> = {},
  ): Promise<ApiServer> {
    const port = await claimPorts("servers");
    const options = {
      "etcd-servers": storage.map((address) => `http://${address}`).join(","),
      "bind-address": "127.0.0.1",
      "advertise-address": "127.0.0.1",
      // The Endpoints of the `kubernetes` service must not use a loopback address.
      "endpoint-reconciler-type": "none",
      "secure-port": port,
      "cert-dir": this.#file(name),
      "token-auth-file": this.#file("tokens.csv"),
      "authorization-mode": "RBAC",
      "service-account-key-file": this.#file("accounts.key"),
      "service-account-signing-key-file": this.#file("accounts.key"),
      "service-account-issuer": "https://kubernetes.test",
      "service-cluster-ip-range": "10.96.0.0/16",
      ...more,
    };
    let process = this.#start(name, "kube-apiserver", options);
    const url = `https://127.0.0.1:${port}`;
    const client = await until(`${name} is ready`, 60_000, async () => {
      // The server exits if an initial write fails, and relies on a supervisor to retry.
      if (!process.isRunning) process = this.#start(name, "kube-apiserver", options);
      const tried = new ApiClient(url, this.#token, readFileSync(this.#certificateOf(name)));
      this.#clients.push(tried);
      const { status, text } = await tried.ask("GET", "/readyz");
      if (status !== 200) throw new Error(text);
      return tried;
    });
    return { name, url, process, client };
  }

  /** Starts a controller manager on an API server. It is active while it holds the lease. */
  startControllers(server: ApiServer, more: Readonly<Record<string, string>> = {}): LoggedProcess {
    return this.#start(`${server.name}-controllers`, "kube-controller-manager", {
      kubeconfig: this.kubeconfigOf(server),
      "secure-port": 0,
      "service-account-private-key-file": this.#file("accounts.key"),
      "flex-volume-plugin-dir": this.#file("volume-plugins"),
      ...more,
    });
  }

  /** Writes a kubeconfig for the administrator of an API server, and returns its path. */
  kubeconfigOf({ name, url }: ApiServer): string {
    const config = this.#file(`${name}.kubeconfig`);
    const cluster = { server: url, "certificate-authority": this.#certificateOf(name) };
    const settings = {
      apiVersion: "v1",
      kind: "Config",
      clusters: [{ name, cluster }],
      users: [{ name, user: { token: this.#token } }],
      contexts: [{ name, context: { cluster: name, user: name } }],
      "current-context": name,
    };
    writeFileSync(config, JSON.stringify(settings));
    return config;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const client of this.#clients) client[Symbol.dispose]();
    await Promise.all(this.#running.map((process) => process.stop()));
  }

  #start(name: string, program: string, options: Parameters<typeof flagsOf>[0]): LoggedProcess {
    const command = [programOf(program), ...flagsOf(options)];
    const process = new LoggedProcess(this.#file(`${name}.log`), command);
    this.#running.push(process);
    return process;
  }

  #certificateOf(name: string): string {
    return this.#file(`${name}/apiserver.crt`);
  }

  #file(name: string): string {
    return join(this.#scratch.path, name);
  }
}
