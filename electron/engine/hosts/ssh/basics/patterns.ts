/** Patterns of ssh_config(5), "PATTERNS", and known_hosts. Pure. */

/** `*` matches any characters, `?` exactly one. The whole text must match. Case-sensitive. */
export function matchesSshPattern(pattern: string, text: string): boolean {
  // Position of the last `*` and how much it has matched. Going back there is enough, so this takes linear time.
  let star = -1;
  let taken = 0;
  let at = 0;
  for (let index = 0; index < text.length;) {
    if (pattern[at] === '*') {
      star = at++;
      taken = index;
    } else if (at < pattern.length && (pattern[at] === '?' || pattern[at] === text[index])) {
      at += 1;
      index += 1;
    } else if (star !== -1) {
      at = star + 1;
      index = ++taken;
    } else return false;
  }
  while (pattern[at] === '*') at += 1;
  return at === pattern.length;
}

/** A comma-separated list. If a pattern with `!` matches, the result is false, whatever its position. */
export function matchesSshPatternList(list: string, text: string): boolean {
  const patterns = list.split(',');
  if (patterns.some((pattern) => pattern.startsWith('!') && matchesSshPattern(pattern.slice(1), text))) return false;
  return patterns.some((pattern) => !pattern.startsWith('!') && matchesSshPattern(pattern, text));
}
