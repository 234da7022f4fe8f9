/** Groups keys into folders by a delimiter. The store itself has no folders. */

export const keyDelimiters = ['/', ':', '.'] as const;

/** "config/da" and "config/" → "config/". */
export function keyFolderOf(prefix: string, delimiter: string | null): string {
  return delimiter === null ? '' : prefix.slice(0, prefix.lastIndexOf(delimiter) + 1);
}

/** "config/db/" and "config/d" → "config/"; "config/" → "". */
export function parentPrefix(prefix: string, delimiter: string | null): string {
  const isFolder = delimiter !== null && prefix.endsWith(delimiter);
  return keyFolderOf(isFolder ? prefix.slice(0, -1) : prefix, delimiter);
}
