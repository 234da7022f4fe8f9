/** How the node, the engine, the command line and the console write lists, counts, sizes, percentages and times. */

/** "a", "a and b", "a, b and c". With `word` "or": "a, b or c". */
export function formatList(items: readonly (string | number)[], word: 'and' | 'or' = 'and'): string {
  return items.length <= 1 ? items.join('') : `${items.slice(0, -1).join(', ')} ${word} ${items.at(-1)}`;
}

/** "512 B", "1.5 MiB", "310 MiB", "8 GiB". Whole numbers are rounded down, so that too little never looks like enough. */
export function formatBytes(bytes: number): string {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'];
  const power = units.findLastIndex((_, at) => at === 0 || bytes >= 1024 ** at);
  const count = bytes / 1024 ** power;
  return `${power === 0 || count >= 100 ? Math.floor(count) : Number(count.toFixed(1))} ${units[power]}`;
}

/** Formats two sizes that a message compares. If rounding would hide their difference, both are exact. */
export function formatDistinctByteSizes(first: number, second: number): [string, string] {
  const exactly = (bytes: number) => `${Math.ceil(bytes).toLocaleString('en-US')} bytes`;
  const format = first !== second && formatBytes(first) === formatBytes(second) ? exactly : formatBytes;
  return [format(first), format(second)];
}

export function formatPercent(ratio: number): string {
  return `${Math.round(ratio * 100)} %`;
}

/** "0.42 ms", "3.9 ms", "212 ms", "4.2 s", "90 s", "3 min 20 s", "2 h", "3 d 4 h". */
export function formatDuration(ms: number): string {
  if (ms < 999.5) return `${Number(ms.toFixed(ms < 1 ? 2 : ms < 10 ? 1 : 0))} ms`;
  if (ms < 119_950) return `${Number((ms / 1000).toFixed(1))} s`;
  const inTwoUnits = (count: number, [large, small]: [string, string], ratio: number) =>
    `${Math.floor(count / ratio)} ${large}${count % ratio === 0 ? '' : ` ${count % ratio} ${small}`}`;
  if (ms < 3_599_500) return inTwoUnits(Math.round(ms / 1000), ['min', 's'], 60);
  if (ms < 172_770_000) return inTwoUnits(Math.round(ms / 60_000), ['h', 'min'], 60);
  return inTwoUnits(Math.round(ms / 3_600_000), ['d', 'h'], 24);
}

/** Rounds an age or an estimate to its largest unit, so that it claims no more than is known. */
export function roundDuration(ms: number): number {
  const unitMs = ms < 90_000 ? 1000 : ms < 3_600_000 ? 60_000 : ms < 172_800_000 ? 3_600_000 : 86_400_000;
  return Math.round(ms / unitMs) * unitMs;
}

export function formatTimeLeft(seconds: number): string {
  return seconds < 120 ? `${Math.ceil(seconds)} s left` : `${Math.round(seconds / 60)} min left`;
}

/** "1 node", "2 nodes". */
export function pluralize(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`;
}

/** Like `pluralize`, with thousands separators: "1 key", "5,000 keys". */
export function pluralizeWithCommas(count: number, noun: string): string {
  return `${count.toLocaleString('en-US', { maximumFractionDigits: 0 })} ${noun}${count === 1 ? '' : 's'}`;
}

export function upperFirst(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

/** Ends a text with a full stop, so that another sentence can follow. Messages of SSH and of programs have none. */
export function asSentence(text: string): string {
  return text.replace(/(?<![.!?])$/, '.');
}

/** "2026-01-31T12:00:00Z". */
export function formatUtcTime(unixMs: number): string {
  return `${new Date(unixMs).toISOString().slice(0, 19)}Z`;
}

/** "2026-01-31 12:00:00 UTC". */
export function formatUtcText(unixMs: number): string {
  return `${new Date(unixMs).toISOString().slice(0, 19).replace('T', ' ')} UTC`;
}
