/** Words for messages. */

/** "1 node", "2 nodes". */
export function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`;
}

/** Ends a text with a full stop, so that another sentence can follow. Messages of SSH and of programs have none. */
export function asSentence(text: string): string {
  return text.replace(/(?<![.!?])$/, '.');
}

/** "2026-01-31T12:00:00Z". */
export function utcTime(unixMs: number): string {
  return `${new Date(unixMs).toISOString().slice(0, 19)}Z`;
}
