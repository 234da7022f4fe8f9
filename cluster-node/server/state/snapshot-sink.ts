/** Where the bytes of a peer's snapshot go. */
import type { NodeWorkProgress } from '../../shared/contract/common/node-work.ts';
import type { SnapshotSink } from '../peer/snapshot-client.ts';
import type { BuildFromSnapshot, SnapshotBuildResult } from '../../storage/snapshot-file.ts';
import type { IncomingSnapshot, OfferedSnapshot } from '../../storage/snapshot-incoming.ts';
import type { SnapshotStore } from '../../storage/snapshot-store.ts';
import { countChunkProgress, type WorkProgressMeter } from '../telemetry/work-meter.ts';

interface SinkHooks<T> {
  readonly work: WorkProgressMeter;
  readonly onBegin: (offer: OfferedSnapshot, fromByte: number) => void;
  readonly builderFor: (offer: OfferedSnapshot) => BuildFromSnapshot<T>;
  readonly onComplete: (snapshot: SnapshotBuildResult<T>) => void;
}

/** Writes a peer's snapshot to a file that is kept when the transfer is interrupted, and builds the state meanwhile. */
export function snapshotSinkOf<T>(
  store: SnapshotStore,
  { work, onBegin, builderFor, onComplete }: SinkHooks<T>,
): SnapshotSink {
  let incoming: IncomingSnapshot | null = null;
  let building: Promise<SnapshotBuildResult<T>> | null = null;
  const fetched: NodeWorkProgress = { kind: 'fetch', done: 0, total: null };
  const loaded: NodeWorkProgress = { ...fetched, kind: 'load' };
  return {
    begin: async (offer) => {
      incoming = await store.receive(offer);
      for (const one of [fetched, loaded]) Object.assign(one, { total: offer.fileBytes, slot: offer.slot });
      fetched.done = incoming.offset;
      work.current = fetched;
      const build = builderFor(offer);
      building = incoming.follow((stream, whole) => build(countChunkProgress(stream, loaded), whole));
      onBegin(offer, incoming.offset);
      return incoming.offset;
    },
    append: async (parts) => {
      if (!(await incoming?.append(incoming.offset, parts))) throw new Error('more bytes came than were offered');
      fetched.done = incoming?.offset ?? 0;
    },
    finish: async () => {
      work.current = loaded;
      if (incoming !== null && building !== null) onComplete(await store.accept(incoming, building));
    },
    leave: async () => incoming?.close(),
  };
}
