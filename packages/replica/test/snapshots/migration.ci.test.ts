/** Data that release 0.6.0 wrote, opened by today's member. */
import { readFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";
import { configurationCodec, type MemberData, openMemberData } from "@meridian/replica";
import { type Clock, type Log, silentLog, systemClock } from "@meridian/serving";
import { randomOf } from "@meridian/serving/harness";
import { Cipher, MemoryDisk, openMemoryStorage, StorageError } from "@meridian/storage";
import { valueChangesOf } from "@meridian/tree";
import { SnapshotRecord } from "@meridian/wire";
import { describe, expect, test } from "vitest";
import { hasValueFiles } from "../../src/membership/abilities-note.ts";
import { restoreTree } from "../../src/snapshots/restore-tree.ts";
import { receiveValues } from "../../src/snapshots/value-transfer.ts";
import {
  type DiskImage,
  identity,
  type ImageName,
  imagesFile,
  key,
  laterEntries,
  puts,
  root,
  snapshotIndex,
} from "./earlier-members.ts";

type Images = Readonly<Record<ImageName, DiskImage>>;
const images = JSON.parse(gunzipSync(readFileSync(imagesFile)).toString()) as Images;

/** A member's image, without the files that match `without`. */
interface Form {
  readonly image: ImageName;
  readonly without?: RegExp;
}

const parked = /^snapshot-parked-values-/;
const earlierPages = /^(?:note-|pages-)/;
const inPages: Form = { image: "plain", without: parked };
const forms: readonly (readonly [string, Form])[] = [
  ["old revisions in parked files", { image: "plain", without: earlierPages }],
  ["encrypted parked files and pages", { image: "encrypted" }],
  ["old revisions in pages, as release 0.4.0 leaves them", inPages],
  ["encrypted pages", { image: "encrypted", without: parked }],
  ["a parked table whose files are gone", { image: "plain", without: /parked-values-\d+$/ }],
];

/** A crashed member would report its progress for ever. */
const timerless: Clock = { ...systemClock, after: () => () => undefined };

const whole = {
  present: Object.fromEntries(puts),
  revisions: puts.map(([name, data], at) => {
    return [name, puts.slice(0, at).findLast(([other]) => other === name)?.[1], data];
  }),
  laterEntries,
  hardState: { term: 1, vote: identity.node, commitIndex: snapshotIndex + laterEntries.length },
};

describe.each(forms)("a member with %s", (_, form) => {
  test("is migrated once, and keeps no file of the earlier form", async () => {
    const disk = await diskWith(form);
    const first = await opened(disk, form);
    expect(contentOf(first)).toEqual(whole);
    expect(hasValueFiles(first.storage.log.snapshot()!.configuration)).toBe(true);
    await first.storage.close();
    const files = disk.files();
    expect(files.filter((name) => parked.test(name) || earlierPages.test(name))).toEqual([]);
    expect(await contentOn(disk, form)).toEqual(whole);
    expect(disk.files()).toEqual(files);
  });

  test.each([
    ["the process", 1],
    ["the machine", 0.5],
    ["the machine and all that is not synced", 0],
  ])("loses nothing if a crash ends %s at any operation", async (__, keepUnsynced) => {
    let operations = 0;
    for (let isInterrupted = true; isInterrupted; operations += 1) {
      expect(operations, "the migration ends").toBeLessThan(500);
      const disk = await diskWith(form);
      const crash = { keepUnsynced, random: randomOf(operations) };
      // The second attempt meets what the first has left.
      isInterrupted = await disk.crashAfter(operations, crash, () => opened(disk, form));
      await disk.crashAfter(operations, crash, () => opened(disk, form));
      expect(await contentOn(disk, form), `after ${operations} operations`).toEqual(whole);
      expect(disk.files().filter((it) => parked.test(it) || earlierPages.test(it))).toEqual([]);
    }
    expect(operations).toBeGreaterThan(20);
  });

  test("refuses to start on a full disk, and loses nothing", async () => {
    const disk = await diskWith(form);
    disk.full = true;
    await expect(opened(disk, form)).rejects.toThrow(/\[FULL\] cannot migrate .* Free as much/);
    disk.full = false;
    expect(await contentOn(disk, form)).toEqual(whole);
  });
});

test("the snapshot of a finalized member is not rewritten", async () => {
  const form = { image: "finalized" } as const;
  const disk = await diskWith(form);
  expect(await contentOn(disk, form)).toEqual(whole);
  expect(disk.files().toSorted()).toEqual(Object.keys(images.finalized.files).toSorted());
});

test("a leader's snapshot from before it was finalized is installed, and migrated", async () => {
  const form = { image: "plain" } as const;
  const options = { identity, codec: configurationCodec };
  const leader = await openMemoryStorage({ ...options, disk: await diskWith(form) });
  const disk = new MemoryDisk();
  const storage = await openMemoryStorage({ ...options, disk, create: true });
  const mark = leader.log.snapshot()!;
  const list = storage.values.list();
  await storage.stageSnapshot(mark, receiveValues(leader.readSnapshot(), list), list);
  const hardState = { term: mark.term, vote: undefined, commitIndex: mark.index };
  await storage.write({ hardState, entries: [], reset: mark });
  const tree = await restoreTree(storage, timerless);
  expect(contentOf({ storage, tree }).present).toEqual(whole.present);
  await storage.close();
  expect((await contentOn(disk, form)).present).toEqual(whole.present);
});

test("values in the form of a leader that is not finalized fail the transfer", async () => {
  const storage = await openMemoryStorage({ identity, codec: configurationCodec, create: true });
  async function* arriving() {
    yield [SnapshotRecord.encode({ listed: { data: Buffer.from("value") } })];
  }
  const others = receiveValues(arriving(), storage.values.list());
  await expect(others.next()).rejects.toThrow("not finalized");
});

test("values stay readable in parked files while the disk has no room to move them", async () => {
  const form = { image: "encrypted" } as const;
  const disk = await diskWith(form);
  disk.space = { roomBytes: 1_000, reserveBytes: 0 };
  for (let start = 0; start < 2; start += 1) expect(await contentOn(disk, form)).toEqual(whole);
  expect(disk.files().some((name) => parked.test(name))).toBe(true);
});

test("a page that cannot be read does not pass for a deleted one", async () => {
  const disk = await diskWith(inPages);
  disk.readFault = (name) => (name === "pages-1" ? new StorageError("IO", "injected") : undefined);
  await expect(opened(disk, inPages)).rejects.toThrow("injected");
  disk.readFault = undefined;
  expect(await contentOn(disk, inPages)).toEqual(whole);
});

test("a slow migration logs its progress", async () => {
  const lines: string[] = [];
  const info = (fields: object, text: string): void => {
    lines.push("step" in fields ? `${text}: ${String(fields.step)}` : text);
  };
  const timers = new Set<() => void>();
  const after = (_: number, run: () => void) => {
    timers.add(run);
    return () => void timers.delete(run);
  };
  // Every synced write takes longer than the interval.
  const disk = await diskWith(inPages, (_, complete) => {
    for (const run of Array.from(timers)) if (timers.delete(run)) run();
    complete();
  });
  const { storage } = await opened(
    disk,
    inPages,
    { ...silentLog, info },
    { ...systemClock, after },
  );
  await storage.close();
  expect([...new Set(lines), timers.size]).toEqual([
    "migrating a snapshot of an earlier format",
    "still migrating the snapshot: writing the snapshot",
    "snapshot migrated",
    0,
  ]);
});

type Schedule = ConstructorParameters<typeof MemoryDisk>[0];
type Crash = Parameters<MemoryDisk["crash"]>[0];

/** A disk that can crash before any call to it: a read, a write, a sync or a deletion. */
class CrashingDisk extends MemoryDisk {
  #survives: (() => boolean) | undefined;

  /** Runs `open`, and crashes after so many calls or when it has ended. True in the first case. */
  async crashAfter(calls: number, crash: Crash, open: () => Promise<unknown>): Promise<boolean> {
    const { promise: interrupted, resolve } = Promise.withResolvers<true>();
    let left = calls;
    this.#survives = () => {
      left -= 1;
      if (left !== -1) return left >= 0;
      this.crash(crash);
      resolve(true);
      return false;
    };
    const isInterrupted = await Promise.race([interrupted, open().then(() => false)]);
    this.#survives = undefined;
    left = -1;
    if (!isInterrupted) this.crash(crash);
    return isInterrupted;
  }

  override medium(pageBytesMax?: number): ReturnType<MemoryDisk["medium"]> {
    const survives = this.#survives;
    const medium = super.medium(pageBytesMax);
    return survives === undefined ? medium : watched(medium, survives);
  }
}

/** The parts of a medium, and the methods that return one. */
const parts = new Set(["files", "pageFolder", "table"]);
const openings = new Set(["openTable", "nextTable", "create", "open"]);

/** Calls `survives` before each method of a medium, of its tables and of its files. */
function watched<It extends object>(target: It, survives: () => boolean): It {
  return new Proxy(target, {
    get: (_, name: string) => {
      const member = target[name as keyof It];
      if (parts.has(name)) return watched(member as object, survives);
      if (typeof member !== "function") return member;
      return (...given: unknown[]) => {
        // The disk ignores a crashed process, unless that has yet to claim it.
        if (!survives() && name === "openTable") return new Promise(() => undefined);
        const result = member.apply(target, given);
        if (!openings.has(name)) return result;
        return result.then((it?: object) => it && watched(it, survives));
      };
    },
  });
}

async function diskWith({ image, without }: Form, schedule?: Schedule): Promise<CrashingDisk> {
  const { files, records } = images[image];
  const decoded = (text: string): Buffer => Buffer.from(text, "base64");
  const disk = new CrashingDisk(schedule);
  const medium = disk.medium();
  const table = await medium.openTable(true);
  await table.batch(
    records.map(([at, it]) => ({ type: "put", key: decoded(at), value: decoded(it) })),
  );
  for (const [name, data] of Object.entries(files))
    if (without?.test(name) !== true) await medium.files.replace(name, decoded(data));
  await medium.release();
  return disk;
}

function opened(
  disk: MemoryDisk,
  { image }: Form,
  log: Log = silentLog,
  clock: Clock = timerless,
): Promise<MemberData> {
  const cipher = image === "encrypted" ? new Cipher([key]) : undefined;
  return openMemberData({
    open: () => openMemoryStorage({ disk, identity, codec: configurationCodec, cipher }),
    rebuild: () => Promise.reject(new Error("no other member has the data")),
    witness: false,
    otherVoters: 0,
    findLeader: () => Promise.resolve(undefined),
    patienceMs: 0,
    clock,
    log,
  });
}

async function contentOn(disk: MemoryDisk, form: Form) {
  const member = await opened(disk, form);
  const content = contentOf(member);
  await member.storage.close();
  return content;
}

function contentOf({ storage, tree }: MemberData) {
  const textOf = (data: Uint8Array | undefined) => data && Buffer.from(data).toString();
  const names = [...new Set(puts.map(([name]) => name))];
  const revisions: (string | undefined)[][] = [];
  for (let at = snapshotIndex - puts.length; at < tree.appliedIndex;) {
    const { entries = [], through = Infinity } = tree.values.since(at, root) ?? {};
    for (const { transaction } of entries)
      for (const name of names)
        for (const { before, after } of valueChangesOf(transaction, `${root}/${name}`) ?? [])
          revisions.push([name, textOf(before?.data), textOf(after?.data)]);
    at = through;
  }
  const end = storage.log.lastIndex() + 1;
  const entries =
    end > snapshotIndex + 1 ? storage.log.entries(snapshotIndex + 1, end, Infinity) : [];
  return {
    present: Object.fromEntries(names.map((it) => [it, textOf(tree.get(`${root}/${it}`)?.data)])),
    revisions,
    laterEntries: entries.map(({ data }) => textOf(data)),
    hardState: storage.hardState(),
  };
}
