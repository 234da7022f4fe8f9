/**
 * Remembers that the cluster has executed a large write, which earlier releases cannot read. A snapshot cannot say so,
 * because nodes of all releases compare its bytes. So an empty file in the data folder does. A node that got its state
 * from a peer's snapshot learns it only from the next large write.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Logger } from 'pino';
import type { KeyValueMachine } from '../../kv/machine.ts';
import { writeFileDurably } from '../../storage/files.ts';
import { LARGE_WRITES_FILE } from '../../storage/notes.ts';

export class LargeWrites {
  readonly #path: string;
  readonly #logger: Pick<Logger, 'warn'>;
  #wereMade: boolean;
  #writing: Promise<void> = Promise.resolve();

  constructor(dataDir: string, logger: Pick<Logger, 'warn'>) {
    this.#path = join(dataDir, LARGE_WRITES_FILE);
    this.#logger = logger;
    this.#wereMade = existsSync(this.#path);
  }

  get wereMade(): boolean {
    return this.#wereMade;
  }

  /** Call this often. */
  look({ hasExecutedLarge }: Pick<KeyValueMachine, 'hasExecutedLarge'>): void {
    if (this.#wereMade || !hasExecutedLarge) return;
    this.#wereMade = true;
    this.#writing = writeFileDurably(this.#path, Buffer.alloc(0)).catch((err: unknown) =>
      this.#logger.warn({ err }, 'could not record a large write'),
    );
  }

  close(): Promise<void> {
    return this.#writing;
  }
}
