/** Tests whether a string with one character per byte contains `text`. ASCII letters match in either case. */
export function substringMatcher(text: string): (within: string) => boolean {
  const parts = Array.from(text, (one) =>
    /[a-z]/i.test(one)
      ? `[${one.toLowerCase()}${one.toUpperCase()}]`
      : `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
  const pattern = new RegExp(parts.join(''));
  return (within) => pattern.test(within);
}
