/** One change of one key, as it is reported to watchers. */
import { type Event, Event_EventType as EventType } from '../contract/etcd/kv.ts';
import type { KeyText } from './ordered-map.ts';
import { NO_VERSION, type VersionRef, type Versions } from './versions.ts';

export interface KeyChange {
  readonly revision: number;
  readonly key: KeyText;
  /**
   * The new version. Valid until the next `sweep` or, for a reader that was already open, until that reader is closed.
   */
  readonly ref: VersionRef;
}

/** The event's bytes belong to the store: do not change them. The previous value is omitted if it was compacted. */
export function eventOf(versions: Versions, { revision, key, ref }: KeyChange, withPrevious: boolean): Event {
  const before = withPrevious ? versions.at(versions.previous(ref), revision - 1) : NO_VERSION;
  const prevKv = before === NO_VERSION || versions.isDeletion(before) ? undefined : versions.pair(before);
  if (!versions.isDeletion(ref)) return { type: EventType.PUT, kv: versions.pair(ref), prevKv };
  return {
    type: EventType.DELETE,
    kv: {
      key: Buffer.from(key, 'latin1'),
      createRevision: 0n,
      modRevision: BigInt(revision),
      version: 0n,
      value: nothing,
      lease: 0n,
    },
    prevKv,
  };
}

const nothing = new Uint8Array(0);
