/** The stamps in a snapshot (formats/snapshot-format.ts). Their records are the same however a node has paged them. */
import type { AuthorText } from '../shared/contract/clients/stamp.ts';
import {
  CLOCK_RECORD_BYTES,
  MAX_STAMPS_PER_RECORD,
  recordKind,
  STAMP_BYTES,
} from '../shared/formats/snapshot-format.ts';
import { byteViewOf, putSafeInteger, safeIntegerAt } from '../storage/log/record.ts';
import { readSafeInteger } from '../storage/safe-integer.ts';
import type { StampView, RevisionStamps } from './stamps.ts';
import type { WorkSteps } from './steps.ts';

/** Takes a step for each page. `write` must copy the payload. */
export function* writeStamps(view: StampView, write: (kind: number, payload: Uint8Array) => void): WorkSteps<void> {
  const record = byteViewOf(Buffer.allocUnsafe(MAX_STAMPS_PER_RECORD * STAMP_BYTES));
  const numbers = new Map<AuthorText, number>();
  let length = 0;
  const endRecord = () => {
    write(recordKind.stamps, record.bytes.subarray(0, length));
    length = 0;
    numbers.clear();
  };
  const add = (revision: number, atUnixMs: number, author: AuthorText) => {
    let number = numbers.get(author);
    if (number === undefined) {
      numbers.set(author, (number = numbers.size));
      write(recordKind.author, Buffer.from(author, 'latin1'));
    }
    putSafeInteger(record, length, revision);
    putSafeInteger(record, length + 8, atUnixMs);
    record.view.setUint16(length + 16, number, true);
    length += STAMP_BYTES;
    if (length === record.bytes.length) endRecord();
  };
  for (let number = 0; number < view.pages.length; number++) {
    view.forEachIn(number, add);
    yield;
  }
  if (length > 0) endRecord();
  putSafeInteger(record, 0, view.lastUnixMs);
  write(recordKind.clock, record.bytes.subarray(0, CLOCK_RECORD_BYTES));
}

/** Each method consumes a record, or returns what is wrong with it. */
export class StampReader {
  isWhole = false;
  readonly #stamps: RevisionStamps;
  readonly #revision: number;
  #authors: AuthorText[] = [];

  /** `revision` is the snapshot's revision. */
  constructor(stamps: RevisionStamps, revision: number) {
    this.#stamps = stamps;
    this.#revision = revision;
  }

  take(kind: number, payload: Buffer): string | null {
    if (this.isWhole) return 'stamps follow their end marker';
    if (kind === recordKind.stamps) return this.#addStamps(payload);
    if (kind === recordKind.clock) return this.#end(payload);
    return this.#authors.push(payload.toString('latin1')) > MAX_STAMPS_PER_RECORD ? 'too many authors' : null;
  }

  #addStamps(payload: Buffer): string | null {
    if (payload.length % STAMP_BYTES !== 0) return 'stamps have a wrong length';
    const stamps = this.#stamps;
    const frame = byteViewOf(payload);
    for (let at = 0; at < payload.length; at += STAMP_BYTES) {
      const revision = safeIntegerAt(frame, at);
      const atUnixMs = safeIntegerAt(frame, at + 8);
      const author = this.#authors[frame.view.getUint16(at + 16, true)];
      const isInOrder = revision > stamps.lastRevision && revision <= this.#revision && atUnixMs >= stamps.lastUnixMs;
      if (!isInOrder || author === undefined) return 'a stamp is out of order, or has no author';
      stamps.add(revision, atUnixMs, author);
    }
    this.#authors = [];
    return null;
  }

  #end(payload: Buffer): string | null {
    const lastUnixMs = payload.length === CLOCK_RECORD_BYTES ? readSafeInteger(payload, 0) : 0;
    if (!(lastUnixMs >= Math.max(1, this.#stamps.lastUnixMs))) return 'the last time contradicts the stamps';
    this.#stamps.restoreLastTime(lastUnixMs);
    this.isWhole = true;
    return null;
  }
}
