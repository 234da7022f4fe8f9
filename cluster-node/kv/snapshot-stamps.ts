/** The stamps in a snapshot (formats/snapshot-format.ts). Their records are the same however a node has paged them. */
import type { EncodedAuthor } from '../shared/contract/clients/stamp.ts';
import {
  CLOCK_RECORD_BYTES,
  MAX_STAMPS_PER_RECORD,
  snapshotRecordKinds,
  REVISION_STAMP_BYTES,
} from '../shared/formats/snapshot-format.ts';
import { byteViewOf, putSafeInteger, safeIntegerAt } from '../storage/log/record.ts';
import { readSafeInteger } from '../storage/safe-integer.ts';
import type { RevisionStampsView, RevisionStamps } from './stamps.ts';
import type { WorkSteps } from './steps.ts';

/** Takes a step for each page. `write` must copy the payload. */
export function* writeSnapshotStamps(
  view: RevisionStampsView,
  write: (kind: number, payload: Uint8Array) => void,
): WorkSteps<void> {
  const record = byteViewOf(Buffer.allocUnsafe(MAX_STAMPS_PER_RECORD * REVISION_STAMP_BYTES));
  const numbers = new Map<EncodedAuthor, number>();
  let length = 0;
  const endRecord = () => {
    write(snapshotRecordKinds.stamps, record.bytes.subarray(0, length));
    length = 0;
    numbers.clear();
  };
  const add = (revision: number, atUnixMs: number, author: EncodedAuthor) => {
    let number = numbers.get(author);
    if (number === undefined) {
      numbers.set(author, (number = numbers.size));
      write(snapshotRecordKinds.author, Buffer.from(author, 'latin1'));
    }
    putSafeInteger(record, length, revision);
    putSafeInteger(record, length + 8, atUnixMs);
    record.view.setUint16(length + 16, number, true);
    length += REVISION_STAMP_BYTES;
    if (length === record.bytes.length) endRecord();
  };
  for (let number = 0; number < view.pages.length; number++) {
    view.forEachIn(number, add);
    yield;
  }
  if (length > 0) endRecord();
  putSafeInteger(record, 0, view.lastUnixMs);
  write(snapshotRecordKinds.clock, record.bytes.subarray(0, CLOCK_RECORD_BYTES));
}

/** Each method consumes a record, or returns what is wrong with it. */
export class SnapshotStampReader {
  isWhole = false;
  readonly #stamps: RevisionStamps;
  readonly #revision: number;
  #authors: EncodedAuthor[] = [];

  /** `revision` is the snapshot's revision. */
  constructor(stamps: RevisionStamps, revision: number) {
    this.#stamps = stamps;
    this.#revision = revision;
  }

  take(kind: number, payload: Buffer): string | null {
    if (this.isWhole) return 'stamps follow their end marker';
    if (kind === snapshotRecordKinds.stamps) return this.#addStamps(payload);
    if (kind === snapshotRecordKinds.clock) return this.#end(payload);
    return this.#authors.push(payload.toString('latin1')) > MAX_STAMPS_PER_RECORD ? 'too many authors' : null;
  }

  #addStamps(payload: Buffer): string | null {
    if (payload.length % REVISION_STAMP_BYTES !== 0) return 'stamps have a wrong length';
    const stamps = this.#stamps;
    const frame = byteViewOf(payload);
    for (let at = 0; at < payload.length; at += REVISION_STAMP_BYTES) {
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
