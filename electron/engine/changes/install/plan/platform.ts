/** Checks on which hosts the Node runtime can run. Pure. */

/** Architecture of the Node runtime, by output of `uname -m`. */
export const runtimeArchitectures: Readonly<Record<string, string>> = {
  x86_64: 'x64',
  amd64: 'x64',
  aarch64: 'arm64',
  arm64: 'arm64',
};

/** Oldest glibc that Node's Linux builds support. RHEL 8, Debian 10 and Ubuntu 20.04 have it. */
export const MIN_GLIBC_VERSION = '2.28';

/** `libc`: "glibc 2.36", "musl". null: unknown, so it may work. */
export function isSupportedLibc(libc: string | null): boolean {
  if (libc === null) return true;
  const version = /^glibc (\d+\.\d+)/.exec(libc)?.[1];
  return version !== undefined && version.localeCompare(MIN_GLIBC_VERSION, 'en', { numeric: true }) >= 0;
}
