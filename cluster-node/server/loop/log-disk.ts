/** Whether the disk under the log keeps up: a full or slow disk limits what this node may accept. */
import type { Logger } from 'pino';
import { systemErrorLineOf } from '../../shared/contract/common/last-error.ts';
import { isOutOfDescriptorsError } from '../../storage/errors.ts';
import type { NodeStorage } from '../../storage/storage.ts';
import type { AlarmRegistry } from '../events/alarms.ts';

/** Byte limit on records that wait for the disk. Above it the node admits nothing that would add to them. */
const MAX_UNSYNCED_BYTES = 64 * 1024 * 1024;

const outOfDescriptors = {
  kind: 'outOfDescriptors',
  text:
    'no file descriptor is left for the log: this node votes for nothing until a descriptor is available; close connections, or raise ' +
    'the limit on open files (LimitNOFILE, ulimit -n, fs.file-max)',
} as const;

interface LogDiskDeps {
  readonly dataDir: string;
  readonly storage: Pick<NodeStorage, 'unsyncedBytes'>;
  readonly alarms: AlarmRegistry;
  readonly logger: Logger;
}

export class LogDiskMonitor {
  /** Nothing becomes durable until there is space again. */
  isFull = false;
  readonly #deps: LogDiskDeps;

  constructor(deps: LogDiskDeps) {
    this.#deps = deps;
  }

  get isBacklogged(): boolean {
    return this.#deps.storage.unsyncedBytes > MAX_UNSYNCED_BYTES;
  }

  onStalled(isStalled: boolean, error: unknown): void {
    const { dataDir, alarms, logger } = this.#deps;
    this.isFull = isStalled && !isOutOfDescriptorsError(error);
    if (!isStalled) {
      alarms.clear({ kind: 'outOfDescriptors', text: 'a file descriptor is available for the log again' });
      return alarms.clear({ kind: 'diskFull', text: `there is free space for the log in ${dataDir} again` });
    }
    const lastError = systemErrorLineOf(error, dataDir);
    if (!this.isFull) return alarms.raise({ ...outOfDescriptors, lastError });
    logger.error({ err: error }, `no space left for the log in ${dataDir}`);
    const text = `no space left for the log in ${dataDir}: this node votes for nothing until space is available; free some space`;
    alarms.raise({ kind: 'diskFull', text, lastError });
  }
}
