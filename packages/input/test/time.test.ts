import { expect, onTestFinished, test, vi } from "vitest";
import { readTime } from "../src/index.ts";

/** A Tuesday, at 12:30:45 in Berlin. */
const moment = Date.UTC(2026, 2, 3, 11, 30, 45);
const nowMs = moment + 600_000;
const read = (text: string, zone = "Europe/Berlin") => readTime(text, { nowMs, zone });

test.each([
  ["date", "Tue Mar  3 12:30:45 CET 2026"],
  ["date -u", "Tue Mar  3 11:30:45 UTC 2026"],
  ["date -R", "Tue, 03 Mar 2026 12:30:45 +0100"],
  ["date -Iseconds", "2026-03-03T12:30:45+01:00"],
  ["date -Ins", "2026-03-03T12:30:45,000999999+01:00"],
  ["date +%s", "1772537445"],
  ["date in São Paulo", "Tue Mar  3 08:30:45 -03 2026"],
  ["date in Kathmandu", "Tue Mar  3 17:15:45 +0545 2026"],
  ["en_US", "Tue Mar  3 12:30:45 PM CET 2026"],
  ["en_US, older", "Tue 03 Mar 2026 06:30:45 AM EST"],
  ["en_GB", "Tue  3 Mar 11:30:45 GMT 2026"],
  ["de_DE", "Di 3. Mär 12:30:45 CET 2026"],
  ["fr_FR", "mar. 03 mars 2026 12:30:45 CET"],
  ["es_ES", "mar 03 mar 2026 12:30:45 CET"],
  ["it_IT", "mar 3 mar 2026, 12:30:45, CET"],
  ["pt_BR", "ter 03 mar 2026 08:30:45 -03"],
  ["nl_NL", "di  3 mrt 2026 12:30:45 CET"],
  ["ru_RU", "Вт 03 мар 2026 14:30:45 MSK"],
  ["ja_JP", "2026年  3月  3日 火曜日 20:30:45 JST"],
  ["zh_CN", "2026年 03月 03日 星期二 19:30:45 HKT"],
  ["ko_KR", "2026. 03. 03. (화) 20:30:45 KST"],
  ["PostgreSQL", "2026-03-03 11:30:45.000123+00"],
  ["PostgreSQL in India", "2026-03-03 17:00:45+05:30"],
  ["PostgreSQL's log", "2026-03-03 11:30:45.000 UTC"],
  ["DateStyle Postgres", "Tue Mar 03 12:30:45 2026 CET"],
  ["DateStyle German", "03.03.2026 12:30:45.00 CET"],
  ["DateStyle SQL", "03/03/2026 12:30:45.00 CET"],
  ["systemd", "Tue 2026-03-03 12:30:45 CET"],
  ["systemctl status", "Tue 2026-03-03 11:30:45 UTC; 1h 5min ago"],
  ["systemd with a zone's name", "2026-03-03 19:30:45 Asia/Shanghai"],
  ["systemd's Unix time", "@1772537445"],
  ["journalctl", "Mar 03 12:30:45"],
  ["journalctl -o short-unix", "1772537445.000123"],
  ["mtimeMs", "1772537445000"],
  ["Go", "2026-03-03 19:30:45 +0800 CST"],
])("the output of %s is read: %s", (_, text) => {
  expect(read(text)).toEqual({ ms: moment });
});

test.each([
  "2026-03-03",
  "2026-03-03 UTC",
  "2026/03/03",
  "2026-3-3 12:30",
  "2026-03-03T12:30",
  "2026-03-03t12:30:45z",
  "2026-03-03T24:00:00Z",
  "2026-03-03T12:30:45.6789-0330",
  "2026-03-03 12:30 GMT+0100",
  "2026-03-03 12:30 UTC +01:00",
  "2026-03-03 12:30:45 +0000 UTC",
  "3 March 2026",
  "Sept 3 2026 12:05 am",
  "March 3, 2026 1:30 PM EST",
  "3 Jul 2026 12:30 pdt",
  "12:30 3 Mar 2026 GMT-5",
  "Tuesday, 03-Mar-2026 12:30:45 GMT",
  "Tue Mar 03 2026 12:30:45 GMT+0100 (Central European Standard Time)",
])("%s means what it meant when JavaScript read it", (text) => {
  expect(readTime(text, { nowMs })).toEqual({ ms: Date.parse(text) });
});

test.each([
  ["now", 0],
  ["10m ago", 600],
  ["-10min", 600],
  ["1h 5min ago", 3_900],
  ["2 hours ago", 7_200],
  ["1 week 2 days ago", 9 * 86_400],
])("%s counts back from the given clock", (text, seconds) => {
  expect(read(text)).toEqual({ ms: nowMs - seconds * 1_000, isRelative: true });
});

test("a date without a year is in the last twelve months", () => {
  expect(read("Dec 31 23:00:00").ms).toBe(Date.UTC(2025, 11, 31, 22));
  const newYear = { nowMs: Date.UTC(2026, 11, 31, 20), zone: "Asia/Tokyo" };
  expect(readTime("Jan 01 04:00:00", newYear).ms).toBe(Date.UTC(2026, 11, 31, 19));
});

test.each([
  [
    "2026-10-25 02:30",
    "repeat that time: write 2026-10-25T02:30:00+02:00 or 2026-10-25T02:30:00+01",
  ],
  ["2026-03-29 02:30", "skip that time: write 2026-03-29T02:30:00+01:00 or 2026-03-29T02:30:00+02"],
  ["2026-11-01 01:30 America/Chicago", "clocks in America/Chicago repeat that time"],
  ["2026-03-03 12:00 CST", "-06:00 (North America) or 2026-03-03T12:00:00-05:00 (Cuba) or"],
  ["2026-03-03 12:00 IST", "IST names several time zones"],
  ["2026-03-06 12:00 PT", "PT is no known time zone"],
  ["2026-03-03 12:00 ART", "ART is no known time zone"],
  ["2026-03-03 12:00 Europe/Atlantis", "Europe/Atlantis is no known time zone"],
  ["2026-03-03 12:00 SystemV/EST5", "SystemV/EST5 is no known time zone"],
  ["2026-03-03 12:00 +0100 UTC", "the offset is not that of UTC"],
  ["2026-03-03 12:00 +15", "more than 14 hours"],
  ["Feb 30 2026 12:00", "February 2026 has the days 1 to 28"],
  ["2026-02-29", "February 2026 has the days 1 to 28"],
  ["2026-13-01", "there is no month 13"],
  ["Mon Mar 3 12:30:45 UTC 2026", "is a Tuesday, and the nearest Monday is 2026-03-02"],
  ["Fr 3. Mär 12:30:45 CET 2026", "is a Tuesday, and the nearest Friday is 2026-03-06"],
  ["01/02/2026 12:00", "write 2026-01-02 or 2026-02-01"],
  ["2026-03-03 24:01", "no day has the time 24:01"],
  ["2026-03-03 12:60", "no day has the time 12:60"],
  ["2026-03-03 13:00 AM", "no day has the time 13:00 AM"],
  ["10 ago", "write an age with s, m, h, d or w"],
  ["1 month ago", "write an age with s, m, h, d or w"],
  ["99999d ago", "before 1970"],
  ["2026030312", "as Unix time that is 2034-03-15T"],
])("%s is refused", (text, fault) => {
  expect(read(text)).toEqual({ fault: expect.stringContaining(fault) as string });
});

test.each(["", "5", "10m", "12:30", "Mar 2026", "Mar 3", "3 Mar 26 12:00", "about Mar 3 2026"])(
  "`%s` is no time",
  (text) => expect(read(text)).toEqual({}),
);

test("an ambiguous abbreviation stands only on a machine in that North American zone", () => {
  const text = "Tue Mar  3 05:30:45 CST 2026";
  expect(read(text, "America/Chicago")).toEqual({ ms: moment });
  for (const zone of ["Asia/Shanghai", "America/Havana", "America/New_York", "UTC"])
    expect(read(text, zone).fault).toContain("2026-03-03T05:30:45+08:00 (China, Taiwan)");
});

test.each(["Europe/Berlin", "America/Santiago", "Australia/Lord_Howe"])(
  "what a clock in %s shows around its changes is read back, or is among the choices",
  (zone) => {
    const format = { timeZone: zone, dateStyle: "short", timeStyle: "medium" } as const;
    const clock = new Intl.DateTimeFormat("sv", format);
    const changes = ["03-29T01", "10-25T01", "04-05T03", "09-06T04", "04-04T15", "10-03T15"];
    const times = changes.flatMap((change) => {
      const changeMs = Date.parse(`2026-${change}:00Z`);
      return Array.from({ length: 9 }, (_, step) => changeMs + (step - 4) * 1_800_000);
    });
    for (const ms of times) {
      const text = clock.format(ms);
      const { ms: found, fault = "" } = read(text, zone);
      const choices = fault.match(/\S+T\S+/g)?.map((choice) => read(choice).ms) ?? [found];
      expect(new Set(choices)).toEqual(new Set(times.filter((it) => clock.format(it) === text)));
    }
  },
);

test.each(["IST-5:30", "CET-1CEST,M3.5.0,M10.5.0/3", "<+03>-3", ":/no/such/file", "Berlin"])(
  "a local time is refused under TZ=%s, which Node takes for UTC",
  (zone) => {
    expect(read("2026-03-03 12:30:45", zone).fault).toMatch("add an offset");
    expect(read("2026-03-03 12:30:45+01:00", zone)).toEqual({ ms: moment });
  },
);

test("a local time has the offset of a TZ without a name, which Temporal takes for UTC", () => {
  onTestFinished(() => void vi.unstubAllEnvs());
  vi.stubEnv("TZ", "CST-8");
  expect(readTime("2026-03-03 19:30:45", { nowMs })).toEqual({ ms: moment });
});

test.each([":Europe/Berlin", "posix/Europe/Berlin", "/no/zoneinfo/Europe/Berlin"])(
  "a local time has daylight saving under TZ=%s",
  (zone) => {
    expect(read("2025-07-01 12:00", zone)).toEqual({ ms: Date.UTC(2025, 6, 1, 10) });
  },
);
