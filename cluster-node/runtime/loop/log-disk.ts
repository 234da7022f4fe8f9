/** Whether the disk under the log keeps up: a full or slow one limits what this node may accept. */
import type { Logger } from 'pino';
import type { Storage } from '../../storage/storage.ts';
import type { Alarms } from '../events/alarms.ts';

/** Byte limit on records that wait for the disk. Above it the node admits nothing that would add to them. */
const MAX_UNSYNCED_BYTES = 64 * 1024 * 1024;

interface LogDiskParts {
  readonly dataDir: string;
  readonly storage: Pick<Storage, 'unsyncedBytes'>;
  readonly alarms: Alarms;
  readonly logger: Logger;
}

export class LogDisk {
  /** Nothing becomes durable until there is space again. */
  isFull = false;
  readonly #parts: LogDiskParts;

  constructor(parts: LogDiskParts) {
    this.#parts = parts;
  }

  get isBacklogged(): boolean {
    return this.#parts.storage.unsyncedBytes > MAX_UNSYNCED_BYTES;
  }

  onStalled(isStalled: boolean, error: unknown): void {
    const { dataDir, alarms, logger } = this.#parts;
    this.isFull = isStalled;
    if (!isStalled) return alarms.clear({ kind: 'diskFull', text: `there is room for the log in ${dataDir} again` });
    logger.error({ err: error }, `no space left for the log in ${dataDir}`);
    const text = `no space left for the log in ${dataDir}: this node votes for nothing until there is room; free some space`;
    alarms.raise({ kind: 'diskFull', text });
  }
}
