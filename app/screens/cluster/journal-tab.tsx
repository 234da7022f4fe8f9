import { useMemo } from 'react';
import type { ClusterView } from '../../../electron/contract/model/model.ts';
import { JournalView } from '../../journal/journal-view.tsx';

/** The merged logs of all nodes. `only`: the node that is shown at first. */
export function JournalTab({ cluster, only }: { cluster: ClusterView; only: string | null }) {
  const { clusterId, name, nodes } = cluster;
  // The fleet is updated several times a second, but its nodes seldom change. The JSON keeps the memo valid.
  const names = JSON.stringify(nodes.map(({ nodeId, name, memberSlot }) => [nodeId, name, memberSlot]));
  const lanes = useMemo(
    () =>
      (JSON.parse(names) as [string, string, number][]).map(([sourceId, name, memberSlot]) => ({
        sourceId,
        name,
        memberSlot,
      })),
    [names],
  );
  return <JournalView key={only} of={{ kind: 'cluster', clusterId }} name={name} lanes={lanes} only={only} />;
}
