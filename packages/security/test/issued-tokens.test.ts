import { randomBytes } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { type IssuedToken, parseIssuedTokens } from "../src/tokens/issued-tokens.ts";
import { TokenBook } from "../src/tokens/token-book.ts";

const claims = { name: "ci", groups: ["deploy"], createdMs: 0, expiresMs: 1_000 };

async function bookWith(key: string | undefined, wallMs = () => 0): Promise<TokenBook> {
  const folder = mkdtempSync(join(tmpdir(), "issued-tokens-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, "issuing.key");
  writeFileSync(file, `${key}\n`);
  const settings = { issuers: [], admins: ["group:ops"], issuingKey: key && file };
  return await TokenBook.open(settings, {
    wallMs,
    onFault: (error) => expect.unreachable(error.message),
  });
}

function issue(book: TokenBook, own = claims): { text: string; kept: IssuedToken } {
  const issued = book.issuingKey?.issue(own, randomBytes);
  if (issued === undefined) throw new Error("the book has no issuing key");
  book.issued = () => [issued.kept];
  return issued;
}

test("an issued token works until the injected clock reaches its expiry", async () => {
  let nowMs = 999;
  const book = await bookWith("k".repeat(32), () => nowMs);
  const { text } = issue(book);
  expect(await book.verify(text)).toEqual(["user:ci", "group:deploy"]);
  nowMs = 1_000;
  await expect(book.verify(text)).rejects.toThrow("it expired");
});

test("a token ends when it leaves the table", async () => {
  const book = await bookWith("k".repeat(32));
  const { text } = issue(book, { ...claims, groups: ["ops"] });
  expect(await book.verify(text)).toContain("role:admin");
  book.issued = () => [];
  await expect(book.verify(text)).rejects.toThrow("unknown or revoked");
});

test.each([{ groups: ["ops"] }, { expiresMs: 2_000 }])(
  "an edited record is refused: %o",
  async (edit) => {
    const book = await bookWith("k".repeat(32));
    const { text, kept } = issue(book);
    book.issued = () => [{ ...kept, ...edit }];
    await expect(book.verify(text)).rejects.toThrow("does not match");
  },
);

test.each(["other".repeat(8), undefined])(
  "a node with the key %s refuses the token",
  async (key) => {
    const { text, kept } = issue(await bookWith("k".repeat(32)));
    const other = await bookWith(key);
    other.issued = () => [kept];
    await expect(other.verify(text)).rejects.toThrow(/issuing ?key/i);
  },
);

test("a short key is refused", async () => {
  await expect(bookWith("k".repeat(31))).rejects.toThrow("needs 32 characters");
});

test.each(["", "{}", "[null]", JSON.stringify([{ ...claims, proof: "00" }])])(
  "%s is no table",
  (text) => {
    expect(parseIssuedTokens(Buffer.from(text))).toBeTypeOf("string");
  },
);
