/** Words for lists and numbers in messages. */

/** "a", "a and b", "a, b and c". With `word` "or": "a, b or c". */
export function listed(names: readonly string[], word: 'and' | 'or' = 'and'): string {
  if (names.length <= 1) return names[0] ?? '';
  return `${names.slice(0, -1).join(', ')} ${word} ${names.at(-1)}`;
}

/** "1 node", "2 nodes". */
export function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`;
}

/** Ends a text with a full stop, so that another sentence can follow. Messages of SSH and of programs have none. */
export function asSentence(text: string): string {
  return text.replace(/(?<![.!?])$/, '.');
}

/**
 * "12 KiB", "1.5 MiB", "310 MiB", "8.2 GiB". Rounds down from 10 MiB on, so that it never shows more space than there
 * is.
 */
export function sayBytes(bytes: number): string {
  if (bytes >= 2 ** 30) return `${(bytes / 2 ** 30).toFixed(1)} GiB`;
  if (bytes >= 10 * 2 ** 20) return `${Math.floor(bytes / 2 ** 20)} MiB`;
  return bytes >= 2 ** 20 ? `${(bytes / 2 ** 20).toFixed(1)} MiB` : `${Math.ceil(bytes / 2 ** 10)} KiB`;
}
