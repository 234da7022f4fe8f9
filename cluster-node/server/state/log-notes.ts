/** What the comparison of logs keeps in the data folder. */
import { join } from 'node:path';
import type { Logger } from 'pino';
import type { MemberSlot, Slot } from '../../shared/contract/cluster/ballot.ts';
import { rawCodec, type StateFileCodec, StateFile } from '../../storage/state-file.ts';
import { LOG_CHECKSUMS_FILE, DIVERGED_PEERS_FILE, DIVERGED_SLOT_FILE } from '../../storage/notes.ts';

const slotCodec: StateFileCodec<Slot> = {
  decode(bytes) {
    const slot = Number.parseInt(String(bytes), 10);
    return Number.isSafeInteger(slot) ? slot : null;
  },
  encode: (slot) => `${slot}\n`,
};

const differingCodec: StateFileCodec<ReadonlyMap<MemberSlot, Slot>> = {
  decode: (bytes) =>
    new Map([...String(bytes).matchAll(/^(\d+) (\d+)$/gm)].map(([, member, slot]) => [Number(member), Number(slot)])),
  encode: (differing) => [...differing].map(([member, slot]) => `${member} ${slot}\n`).join(''),
};

/** A missing or unwritable file only delays detecting a divergence until the nodes next connect. */
export class LogComparisonFiles {
  readonly #oddAt: StateFile<Slot>;
  readonly #differing: StateFile<ReadonlyMap<MemberSlot, Slot>>;
  readonly #checksums: StateFile<Buffer>;

  constructor(dataDir: string, logger: Pick<Logger, 'warn'>) {
    this.#oddAt = new StateFile(join(dataDir, DIVERGED_SLOT_FILE), slotCodec, logger);
    this.#differing = new StateFile(join(dataDir, DIVERGED_PEERS_FILE), differingCodec, logger);
    this.#checksums = new StateFile(join(dataDir, LOG_CHECKSUMS_FILE), rawCodec, logger);
  }

  /** The slot at which this node was found to differ from the majority, or null. */
  readOddAt(): Promise<Slot | null> {
    return this.#oddAt.read();
  }

  saveOddAt(slot: Slot | null): void {
    void this.#oddAt.write(slot);
  }

  /** The members whose logs differed from this node's, each with a slot by which they had diverged. */
  async readDiffering(): Promise<Map<MemberSlot, Slot>> {
    return new Map(await this.#differing.read());
  }

  saveDiffering(differing: ReadonlyMap<MemberSlot, Slot>): void {
    void this.#differing.write(differing.size === 0 ? null : differing);
  }

  readChecksums(): Promise<Buffer | null> {
    return this.#checksums.read();
  }

  saveChecksums(bytes: Buffer): void {
    void this.#checksums.write(bytes);
  }

  /** Resolves when all is written. */
  async close(): Promise<void> {
    await Promise.all([this.#oddAt, this.#differing, this.#checksums].map((file) => file.settled()));
  }
}
