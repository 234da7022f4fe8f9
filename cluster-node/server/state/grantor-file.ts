/**
 * Keeps the grantors of leases beside the snapshots, whose bytes nodes compare and so must not change. Each line has a
 * checksum and a page in JSON. If the file is lost or damaged, the node asks its peers (clients/grantor-exchange.ts).
 */
import { open, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import type { Logger } from 'pino';
import { leaseGrantorPageSchema } from '../../shared/contract/cluster/lease-grantors.ts';
import { applyGrantorPage, grantorPageOf, leasePages } from '../../kv/grantor-pages.ts';
import type { KeyValueMachine } from '../../kv/machine.ts';
import { replaceFile } from '../../storage/files.ts';
import { LEASE_GRANTORS_FILE } from '../../storage/notes.ts';

export class LeaseGrantorFile {
  readonly #path: string;
  /** Seeds the checksums, because slots mean something else in another generation. */
  readonly #seed: number;
  readonly #logger: Pick<Logger, 'warn'>;

  constructor(dataDir: string, generationId: string, logger: Pick<Logger, 'warn'>) {
    this.#path = join(dataDir, LEASE_GRANTORS_FILE);
    this.#seed = crc32(generationId);
    this.#logger = logger;
  }

  /** Call this before a snapshot is written. Later grants are in the log. Never rejects. */
  async save(machine: KeyValueMachine): Promise<void> {
    try {
      if (machine.leases.size === 0) await rm(this.#path, { force: true });
      else await replaceFile(this.#path, this.#lines(machine), { isDurable: true });
    } catch (err) {
      this.#logger.warn({ err }, 'could not save the grantors of leases');
      await rm(`${this.#path}.tmp`, { force: true }).catch(() => undefined);
    }
  }

  /** For a machine that was just restored from a snapshot. Never rejects. */
  async load(machine: KeyValueMachine): Promise<void> {
    if (machine.leases.size === 0) return;
    try {
      let damagedLines = 0;
      for await (const line of (await open(this.#path)).readLines()) {
        const json = line.slice(line.indexOf(' ') + 1);
        if (Number.parseInt(line, 10) !== crc32(json, this.#seed)) damagedLines++;
        else applyGrantorPage(machine, leaseGrantorPageSchema.parse(JSON.parse(json)));
      }
      if (damagedLines > 0) this.#logger.warn({ damagedLines }, 'skipped damaged records of lease grantors');
    } catch (err) {
      if ((err as NodeJS.ErrnoException).code !== 'ENOENT')
        this.#logger.warn({ err }, 'could not read the grantors of leases');
    }
  }

  *#lines(machine: KeyValueMachine): Generator<string> {
    for (const leases of leasePages(machine)) {
      const json = JSON.stringify(grantorPageOf(machine, leases));
      yield `${crc32(json, this.#seed)} ${json}\n`;
    }
  }
}
