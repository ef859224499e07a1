/** The sum of the series that match a pattern, at the host:port of a node's metrics. */
export async function counted(address: string, series: RegExp): Promise<number> {
  const page = await (await fetch(`http://${address}/metrics`)).text();
  const lines = page.split("\n").filter((line) => series.test(line));
  return lines.reduce((sum, line) => sum + Number(line.split(" ").at(-1)), 0);
}
