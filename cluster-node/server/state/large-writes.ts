/**
 * Remembers that the cluster has executed a large write, which earlier releases cannot read. A snapshot cannot say so,
 * because nodes of all releases compare its bytes. So an empty file in the data folder does. A node that got its state
 * from a peer's snapshot learns it only from the next large write.
 */
import { join } from 'node:path';
import type { Logger } from 'pino';
import type { KeyValueMachine } from '../../kv/machine.ts';
import { rawCodec, StateFile } from '../../storage/state-file.ts';
import { LARGE_WRITE_MARKER_FILE } from '../../storage/notes.ts';

export class LargeWriteMarker {
  readonly #file: StateFile<Buffer>;
  #wereMade: boolean;

  constructor(dataDir: string, logger: Pick<Logger, 'warn'>) {
    this.#file = new StateFile(join(dataDir, LARGE_WRITE_MARKER_FILE), rawCodec, logger);
    this.#wereMade = this.#file.readSync() !== null;
  }

  get wereMade(): boolean {
    return this.#wereMade;
  }

  /** Call this often. */
  poll({ hasExecutedLarge }: Pick<KeyValueMachine, 'hasExecutedLarge'>): void {
    if (this.#wereMade || !hasExecutedLarge) return;
    this.#wereMade = true;
    void this.#file.write(Buffer.alloc(0));
  }

  close(): Promise<void> {
    return this.#file.settled();
  }
}
