/** Paths on the engine's computer, in the form of any system. A console in a browser may run on another one. */

/** Tells an absolute path from a URL and from `HOST:/FOLDER`. Names of hosts have no capitals, so `c:/x` is on a host. */
export const isLocalPath = (location: string): boolean => /^(\/|\\\\|[A-Za-z]:\\|[A-Z]:\/)/.test(location);

/** `folder` is absolute. */
export function joinLocalPath(folder: string, name: string): string {
  const separator = folder.startsWith('/') ? '/' : '\\';
  return `${folder}${folder.endsWith(separator) ? '' : separator}${name}`;
}
