/** Where the bytes of a peer's snapshot go. */
import type { SnapshotSink } from '../../peer/snapshot-client.ts';
import type { BuildFromSnapshot, BuiltSnapshot } from '../../storage/snapshot-file.ts';
import type { IncomingSnapshot, OfferedSnapshot } from '../../storage/snapshot-incoming.ts';
import type { SnapshotStore } from '../../storage/snapshot-store.ts';

interface SinkHooks<T> {
  readonly onBegin: (offer: OfferedSnapshot, fromByte: number) => void;
  readonly build: BuildFromSnapshot<T>;
  readonly onComplete: (snapshot: BuiltSnapshot<T>) => void;
}

/** Writes a peer's snapshot to a file that is kept when the transfer is interrupted, and builds the state meanwhile. */
export function sinkOf<T>(store: SnapshotStore, { onBegin, build, onComplete }: SinkHooks<T>): SnapshotSink {
  let incoming: IncomingSnapshot | null = null;
  let building: Promise<BuiltSnapshot<T>> | null = null;
  return {
    begin: async (offer) => {
      incoming = await store.receive(offer);
      building = incoming.follow(build);
      onBegin(offer, incoming.offset);
      return incoming.offset;
    },
    append: async (parts) => {
      if (!(await incoming?.append(incoming.offset, parts))) throw new Error('more bytes came than were offered');
    },
    finish: async () => {
      if (incoming !== null && building !== null) onComplete(await store.accept(incoming, building));
    },
    leave: async () => incoming?.close(),
  };
}
