/** Streams a node's state as a snapshot file that is never written to this node's disk. */
import type { SnapshotSource } from '../api/backend/backend.ts';
import { type Configuration, encodeConfiguration } from '../../shared/contract/cluster/configuration.ts';
import type { KeyValueMachine } from '../../kv/machine.ts';
import { SnapshotEncoder } from '../../storage/snapshot-file.ts';

const NOTHING = Buffer.alloc(0);

/** A chunk is valid only until the next is requested. */
export function snapshotSource(
  machine: KeyValueMachine,
  { clusterId, configuration }: { clusterId: string; configuration: Configuration },
): SnapshotSource {
  const view = machine.snapshot();
  const { slot } = view;
  const encoder = new SnapshotEncoder({ clusterId, slot, configuration: encodeConfiguration(configuration) });
  function* bytes(): Generator<Uint8Array, void, void> {
    yield encoder.start();
    for (const chunk of view.chunks()) {
      yield* encoder.add(chunk);
      yield NOTHING;
    }
    yield encoder.finish().bytes;
  }
  return { slot, revision: machine.revision, bytes: bytes(), close: () => view.close() };
}
