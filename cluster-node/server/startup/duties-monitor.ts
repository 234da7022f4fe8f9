/** Monitors the file of a node's duties. If the file is damaged, the node keeps its last valid duties. */
import { readFile, stat } from 'node:fs/promises';
import type { Logger } from 'pino';
import type { DutiesFile } from '../../shared/contract/services/duties.ts';

type Listener = (file: DutiesFile | null) => void;

export class DutiesFileMonitor {
  /** Resolves when the file has been read, so that `revision` is known. */
  loaded: Promise<void> = Promise.resolve();
  readonly #path: string;
  readonly #logger: Pick<Logger, 'info' | 'warn'>;
  readonly #listeners: Listener[] = [];
  #file: DutiesFile | null = null;
  /** Identifies the file that was last read. */
  #identity: string | null = null;
  #isAbsent = false;

  constructor(path: string, logger: Pick<Logger, 'info' | 'warn'>) {
    this.#path = path;
    this.#logger = logger;
  }

  get file(): DutiesFile | null {
    return this.#file;
  }

  /** 0: the node has no duties. */
  get revision(): number {
    return this.#file?.duties.revision ?? 0;
  }

  /** There may be duties that this node has not read. A file that appeared since the last check does not count yet. */
  get areUnknown(): boolean {
    return this.#file === null && !this.#isAbsent;
  }

  /** Calls the listener now and after each change. null: there are no duties. */
  follow(listener: Listener): void {
    this.#listeners.push(listener);
    listener(this.#file);
  }

  /** Reads the file for the first time. */
  async start(): Promise<void> {
    this.loaded = this.poll();
    await this.loaded;
  }

  async poll(): Promise<void> {
    const found = await this.#readChanged().catch((error: NodeJS.ErrnoException) =>
      // Other errors, such as a lack of descriptors, may be transient.
      error.code === 'ENOENT' ? { identity: null, file: null } : null,
    );
    this.#isAbsent = found?.identity === null;
    if (found === null || found.identity === this.#identity) return;
    this.#identity = found.identity;
    if (found.identity !== null && found.file === null) {
      this.#logger.warn({ path: this.#path }, 'the duties file is damaged or has an unknown format, and is ignored');
      return;
    }
    this.#file = found.file;
    this.#logger.info({ revision: this.revision }, 'loaded its duties');
    for (const listener of this.#listeners) listener(this.#file);
  }

  async #readChanged(): Promise<{ identity: string; file: DutiesFile | null } | null> {
    const { ino, ctimeMs, size } = await stat(this.#path);
    const identity = `${ino}/${ctimeMs}/${size}`;
    if (identity === this.#identity) return null;
    const { parseDuties } = await import('../../shared/migrations/duties-file.ts');
    return { identity, file: parseDuties(await readFile(this.#path, 'utf8')) };
  }
}
