let lastBytes = 0;

/** This process's resident memory. Reading it needs a file descriptor; if none is free, the previous value is returned. */
export function residentBytes(): number {
  try {
    lastBytes = process.memoryUsage.rss();
    return lastBytes;
  } catch {
    return lastBytes;
  }
}
