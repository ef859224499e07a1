import { readFileSync } from "node:fs";
import { join } from "node:path";

import { parseAllDocuments } from "yaml";

import { root } from "../support/program.ts";

const page = readFileSync(join(root, "docs/operating/kubernetes.md"), "utf8");
const blocks = [...page.matchAll(/^```\w+\n(.*?)^```$/gms)].map(([, text = ""]) => text);

/** The code blocks of the Kubernetes page. */
export const steps: Readonly<Record<"fleet" | "prepare" | "write", string>> = {
  fleet: blocks[0] ?? "",
  prepare: blocks[1] ?? "",
  write: blocks[3] ?? "",
};

/** The regions used on the page. */
export const regions: readonly string[] = ["eu-west", "us-east", "us-west"];

/** A pod specification, with the fields that the tests use. */
export interface PodSpec {
  readonly securityContext: Readonly<Record<"runAsUser" | "runAsGroup" | "fsGroup", number>>;
  readonly containers: readonly {
    readonly args: readonly string[];
    readonly env: readonly { readonly name: string; readonly value?: string }[];
    readonly startupProbe: { readonly exec: { readonly command: readonly string[] } };
    readonly volumeMounts: readonly {
      readonly name: string;
      readonly mountPath: string;
      readonly readOnly?: boolean;
    }[];
  }[];
  readonly volumes: readonly {
    readonly name: string;
    readonly configMap?: { readonly name: string };
    readonly secret?: {
      readonly secretName: string;
      readonly defaultMode: number;
      readonly items?: readonly { readonly key: string }[];
    };
  }[];
}

/** A rendered object, with the fields that the tests use. */
export interface Manifest {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: { readonly name: string };
  readonly data?: Readonly<Record<string, string>>;
  readonly spec?: {
    readonly ports?: readonly object[];
    readonly replicas?: number;
    readonly updateStrategy?: object | undefined;
    readonly template?: {
      readonly metadata: { readonly annotations: object };
      readonly spec: PodSpec;
    };
  };
}

/** Parses a manifest file into objects, as Kubernetes would. */
export function manifestsIn(text: string): readonly Manifest[] {
  const documents = parseAllDocuments(text, { version: "1.1" });
  return documents.flatMap((document) => (document.toJS() as Manifest | null) ?? []);
}
