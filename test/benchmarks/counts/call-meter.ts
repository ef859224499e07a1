import { type Profiler, Session } from "node:inspector";

/** Execution counts of product code. */
export interface Executed {
  /** Number of calls to product functions. */
  readonly calls: number;
  /**
   * Source characters executed, weighted by execution count. This is the closest
   * machine-independent approximation of an instruction count.
   */
  readonly steps: number;
  /** Calls by function, as "package/file function". */
  readonly byFunction: ReadonlyMap<string, number>;
}

const checkout = process.env["MERIDIAN_SOURCES"] ?? new URL("../../../", import.meta.url).href;
const packages = `${checkout}packages/`;

/** Counts how often each function and block of product code is executed. */
export class CallMeter {
  readonly #session = new Session();
  readonly #isCounted: (url: string) => boolean;

  /** `hasSteps` makes `take` count steps too. */
  constructor(isCounted: (url: string) => boolean = isProduct, hasSteps = true) {
    this.#isCounted = isCounted;
    this.#session.connect();
    this.#post("Profiler.enable");
    this.#session.post("Profiler.startPreciseCoverage", { callCount: true, detailed: hasSteps });
  }

  /** Resets the counts to zero. */
  reset(): void {
    this.#post("Profiler.takePreciseCoverage");
  }

  /** Returns the counts since the previous call. */
  take(): Executed {
    const byFunction = new Map<string, number>();
    let calls = 0;
    let steps = 0;
    for (const { url, functions } of this.#takeScripts()) {
      const file = placeOf(url);
      for (const { functionName, ranges } of functions) {
        const count = ranges[0]?.count ?? 0;
        if (count === 0) continue;
        calls += count;
        const key = `${file} ${functionName}`;
        byFunction.set(key, (byFunction.get(key) ?? 0) + count);
      }
      steps += stepsOf(functions);
    }
    return { calls, steps, byFunction };
  }

  /** Returns the calls since the previous call, as file, name and count for each function. */
  takeEach(): readonly (readonly [string, string, number])[] {
    return this.#takeScripts().flatMap(({ url, functions }) => {
      const file = placeOf(url);
      return functions.map(
        ({ functionName, ranges }) => [file, functionName, ranges[0]?.count ?? 0] as const,
      );
    });
  }

  #takeScripts(): readonly Profiler.ScriptCoverage[] {
    let scripts: readonly Profiler.ScriptCoverage[] = [];
    this.#session.post("Profiler.takePreciseCoverage", (error, { result }) => {
      if (error !== null) throw error;
      scripts = result;
    });
    return scripts.filter(({ url }) => this.#isCounted(url));
  }

  #post(method: "Profiler.enable" | "Profiler.takePreciseCoverage"): void {
    this.#session.post(method, (error) => {
      if (error !== null) throw error;
    });
  }
}

/** Shortens a URL to "package/file". */
function placeOf(url: string): string {
  if (url.startsWith(packages)) return url.slice(packages.length).replace("/src/", "/");
  return url.replace(/^.*\/node_modules\/(?:@[^/]+\/)?([^/]+).*(\/[^/]+)$/, "$1$2");
}

/** Counts gRPC, protobuf and product code, except for the in-process network and disk fakes. */
function isProduct(url: string): boolean {
  if (/\/node_modules\/(?:@grpc\/grpc-js|protobufjs)\//.test(url)) return true;
  if (!url.startsWith(packages)) return false;
  const path = url.slice(packages.length);
  return path.includes("/src/") && !/^(transport\/src\/memory\/|storage\/src\/memory-)/.test(path);
}

/** Sums each block's length, excluding nested blocks, multiplied by its execution count. */
function stepsOf(functions: readonly Profiler.FunctionCoverage[]): number {
  const ranges = functions.flatMap((one) => one.ranges);
  ranges.sort((a, b) => a.startOffset - b.startOffset || b.endOffset - a.endOffset);
  const around: Profiler.CoverageRange[] = [];
  let steps = 0;
  for (const range of ranges) {
    let outer = around.at(-1);
    while (outer !== undefined && outer.endOffset <= range.startOffset) {
      around.pop();
      outer = around.at(-1);
    }
    const length = range.endOffset - range.startOffset;
    steps += length * (range.count - (outer?.count ?? 0));
    around.push(range);
  }
  return steps;
}
