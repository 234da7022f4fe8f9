let lastBytes = 0;

/** This process's resident memory. Reading it needs a file descriptor; without one, this is the last figure. */
export function residentBytes(): number {
  try {
    lastBytes = process.memoryUsage.rss();
    return lastBytes;
  } catch {
    return lastBytes;
  }
}
