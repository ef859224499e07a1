import { systemClock } from "@meridian/serving";
import { expect, test } from "vitest";
import { AnswerQueue } from "../../src/zookeeper/answer-queue.ts";
import { Traffic } from "../../src/zookeeper/traffic.ts";

function queue() {
  const sent: string[] = [];
  const answers = new AnswerQueue(
    (packet) => void sent.push((packet as Buffer).toString()),
    new Traffic(),
    systemClock,
  );
  const settle = (place: ReturnType<typeof answers.open>, text: string, isWatch = false): void =>
    answers.settle(place, [Buffer.from(text)], isWatch);
  return { sent, answers, settle };
}

test("answers leave in the order of their requests", () => {
  const { sent, answers, settle } = queue();
  const [first, second, third] = [answers.open(), answers.open(), answers.open()];
  settle(second, "2");
  settle(third, "3");
  expect(sent).toEqual([]);
  settle(first, "1");
  expect(sent).toEqual(["1", "2", "3"]);
  expect(answers.size).toBe(0);
});

test("a client hears of a watch only once it has the watch", () => {
  const { sent, answers, settle } = queue();
  const [slow, watching] = [answers.open(), answers.open()];
  settle(watching, "watch", true);
  answers.tell(Buffer.from("event"));
  settle(slow, "slow");
  expect(sent).toEqual(["slow", "watch", "event"]);
});

test("a refusal that comes early holds up no event", () => {
  const { sent, answers, settle } = queue();
  const [write, refused] = [answers.open(), answers.open()];
  settle(refused, "refused");
  answers.tell(Buffer.from("event of the write"));
  settle(write, "write");
  expect(sent).toEqual(["event of the write", "write", "refused"]);
});
