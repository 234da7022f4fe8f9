/** One character in UTF-8, or a single byte. */
const CHARACTER = /[\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3}|./gs;

const literal = (bytes: Buffer) => bytes.toString('hex').replaceAll(/../g, '\\x$&');

/** Tests whether a string with one character per byte contains `text`. Letters in UTF-8 match in either case. */
export function substringMatcher(text: string): (within: string) => boolean {
  const parts = (text.match(CHARACTER) ?? []).map((one) => {
    const bytes = Buffer.from(one, 'latin1');
    const letter = bytes.toString();
    const upper = letter.toUpperCase();
    // Greek has a second small sigma for the end of a word.
    const cases = upper === 'Σ' ? [upper, 'σ', 'ς'] : [upper, letter.toLowerCase()];
    const others = cases.filter((other) => other !== letter);
    return `(?:${[bytes, ...others.map((other) => Buffer.from(other))].map(literal).join('|')})`;
  });
  const pattern = new RegExp(parts.join(''));
  return (within) => pattern.test(within);
}
