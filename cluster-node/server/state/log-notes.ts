/** What the comparison of logs keeps in the data folder. Earlier releases ignore these files. */
import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Logger } from 'pino';
import type { MemberSlot, Slot } from '../../shared/contract/cluster/ballot.ts';
import { writeFileDurably } from '../../storage/files.ts';
import { CHECKSUMS_FILE, DIFFERING_FILE, ODD_FILE } from '../../storage/notes.ts';

/** A note that is missing or cannot be written only delays a finding until the nodes next meet. */
export class LogNotes {
  readonly #dataDir: string;
  readonly #logger: Pick<Logger, 'warn'>;
  #writing: Promise<void> = Promise.resolve();

  constructor(dataDir: string, logger: Pick<Logger, 'warn'>) {
    this.#dataDir = dataDir;
    this.#logger = logger;
  }

  /** The slot at which this node was found to differ from the majority, or null. */
  async readOddAt(): Promise<Slot | null> {
    const slot = Number.parseInt(String(await this.#read(ODD_FILE)), 10);
    return Number.isSafeInteger(slot) ? slot : null;
  }

  /** The members whose logs differed from this node's, each with a slot by which they had parted. */
  async readDiffering(): Promise<Map<MemberSlot, Slot>> {
    const lines = String((await this.#read(DIFFERING_FILE)) ?? '').matchAll(/^(\d+) (\d+)$/gm);
    return new Map([...lines].map(([, member, slot]) => [Number(member), Number(slot)]));
  }

  saveDiffering(differing: ReadonlyMap<MemberSlot, Slot>): void {
    const text = [...differing].map(([member, slot]) => `${member} ${slot}\n`).join('');
    this.#save(DIFFERING_FILE, text === '' ? null : Buffer.from(text));
  }

  readChecksums(): Promise<Buffer | null> {
    return this.#read(CHECKSUMS_FILE);
  }

  saveOddAt(slot: Slot | null): void {
    this.#save(ODD_FILE, slot === null ? null : Buffer.from(`${slot}\n`));
  }

  saveChecksums(bytes: Buffer): void {
    this.#save(CHECKSUMS_FILE, bytes);
  }

  /** Resolves when all is written. */
  close(): Promise<void> {
    return this.#writing;
  }

  #read(name: string): Promise<Buffer | null> {
    return readFile(join(this.#dataDir, name)).catch(() => null);
  }

  #save(name: string, bytes: Buffer | null): void {
    const path = join(this.#dataDir, name);
    this.#writing = this.#writing
      .then(() => (bytes === null ? rm(path, { force: true }) : writeFileDurably(path, bytes)))
      .catch((err: unknown) => this.#logger.warn({ err, path }, 'could not write a metadata file'));
  }
}
