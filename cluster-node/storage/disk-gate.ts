/** Lets injected faults delay or fail what the log writes. Without a fault the writer only reads `isOpen`. */

/** Runs before a write. It delays the write by waiting, and fails it by throwing. */
type Obstacle = () => Promise<void>;

export class DiskFaultGate {
  readonly #obstacles = new Set<Obstacle>();

  get isOpen(): boolean {
    return this.#obstacles.size === 0;
  }

  /** Returns the function that removes the obstacle. */
  add(obstacle: Obstacle): () => void {
    this.#obstacles.add(obstacle);
    return () => void this.#obstacles.delete(obstacle);
  }

  async pass(): Promise<void> {
    for (const obstacle of this.#obstacles) await obstacle();
  }
}

/** Has the code of the system's error, but says nothing about the real disk. */
export class InjectedDiskError extends Error {
  readonly code: string;

  constructor(code: 'ENOSPC' | 'EIO', faultId: string) {
    super(`${code}: injected by fault ${faultId}`);
    this.code = code;
  }
}
