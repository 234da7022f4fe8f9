/**
 * A small file with state that a node can learn again. A missing or damaged file reads as null, and a failed write does not
 * stop the node. Files on which safety depends, such as the superblock and the known disks, have stricter rules of their own.
 */
import { readFileSync } from 'node:fs';
import { readFile, rm } from 'node:fs/promises';
import type { Logger } from 'pino';
import type * as z from 'zod';
import { tryParseJson } from '../shared/contract/common/parse-json.ts';
import { writeFileDurably } from './files.ts';

export interface StateFileCodec<T> {
  /** Returns null if the bytes are damaged. */
  decode(bytes: Buffer): T | null;
  encode(value: T): Buffer | string;
}

export const rawCodec: StateFileCodec<Buffer> = { decode: (bytes) => bytes, encode: (bytes) => bytes };

export const jsonCodec = <T>(schema: z.ZodType<T>): StateFileCodec<T> => ({
  decode: (bytes) => tryParseJson(schema, bytes.toString()),
  encode: (value) => JSON.stringify(value),
});

export class StateFile<T> {
  readonly #path: string;
  readonly #codec: StateFileCodec<T>;
  readonly #logger: Pick<Logger, 'warn'> | undefined;
  #latest: Buffer | null = null;
  /** The write that has not started yet. */
  #queued: Promise<void> | null = null;
  #settled: Promise<void> = Promise.resolve();

  /** `logger` reports failed writes. */
  constructor(path: string, codec: StateFileCodec<T>, logger?: Pick<Logger, 'warn'>) {
    this.#path = path;
    this.#codec = codec;
    this.#logger = logger;
  }

  async read(): Promise<T | null> {
    const bytes = await readFile(this.#path).catch(() => null);
    return bytes && this.#codec.decode(bytes);
  }

  readSync(): T | null {
    try {
      return this.#codec.decode(readFileSync(this.#path));
    } catch {
      return null;
    }
  }

  /**
   * Replaces the file atomically and durably; null removes it. While a write is in progress, only the newest value waits,
   * so a hanging disk builds no queue. The promise rejects if the write fails, but the caller may ignore it.
   */
  write(value: T | null): Promise<void> {
    this.#latest = value === null ? null : Buffer.from(this.#codec.encode(value));
    if (this.#queued !== null) return this.#queued;
    const path = this.#path;
    this.#queued = this.#settled.then(() => {
      this.#queued = null;
      return this.#latest === null ? rm(path, { force: true }) : writeFileDurably(path, this.#latest);
    });
    this.#settled = this.#queued.catch((err: unknown) =>
      this.#logger?.warn({ err, path }, 'cannot write a state file'),
    );
    return this.#queued;
  }

  /** Resolves when all writes so far have succeeded or failed. */
  settled(): Promise<void> {
    return this.#settled;
  }
}
