/** Recovers a cluster from a lost majority: the account of the loss, the confirmation, then the progress. */
import { useState } from 'react';
import type { ClusterView } from '../../../electron/contract/model.ts';
import { useCluster } from '../../live/fleet.ts';
import { calls } from '../../state/calls.ts';
import { createStore, useStore } from '../../state/store.ts';
import { CheckField } from '../../ui/check-field.tsx';
import { Objections } from '../../ui/objections.tsx';
import { ChangeDialog } from '../change-dialog.tsx';
import { InOrder } from '../in-order.tsx';
import { AccountView, NodesLeft } from './account-view.tsx';

/** The cluster's id. The dialog belongs to no screen, because the outage band goes away while the recovery runs. */
const requested = createStore<string | null>(null);

export const askRecovery = (clusterId: string): void => requested.set(clusterId);

export function RecoveryDialog() {
  const cluster = useCluster(useStore(requested) ?? '');
  return cluster && <RecoveryOf key={cluster.clusterId} cluster={cluster} />;
}

function RecoveryOf({ cluster: { clusterId, name, remedies } }: { cluster: ClusterView }) {
  const unfinished = remedies?.find(({ command }) => command)?.command;
  const [without, setWithout] = useState(unfinished?.kind === 'recover' ? unfinished.without : []);
  const [disksSuffice, setDisksSuffice] = useState(false);
  return (
    <ChangeDialog
      onClose={() => requested.set(null)}
      size="lg"
      title={`Recover ${name}`}
      description="For a majority that is lost for good. If the other nodes can come back, bring them back instead."
      verb="Recover"
      look="dangerSolid"
      confirm={{ name }}
      asksWhy
      order={{ clusterId, without }}
      preview={{
        ask: calls.recoveries.preview.call,
        busy: 'Reading the disks. Nothing is changed…',
        terms: ({ title, losesAll }) => ({
          title,
          accept: losesAll ? [{ label: 'Accept the loss of the present data' }] : [],
        }),
        render: (found) => (
          <div className="grid gap-3" data-testid="recovery-preview">
            <NodesLeft nodes={found.nodes} without={without} onWithout={setWithout} />
            {found.account !== null && <AccountView account={found.account} />}
            <Objections {...found} />
            {found.refusals.length === 0 && <InOrder runs={found.runs} />}
            {found.refusals.length === 0 && found.savesMemory && !found.losesAll && (
              <CheckField
                label="Go on with the disks alone if the state cannot be saved"
                checked={disksSuffice}
                onChange={setDisksSuffice}
              />
            )}
          </div>
        ),
      }}
      run={(order, { shown: { nodes, consent, losesAll, savesMemory }, confirmName, why }) => {
        const survivors = nodes.filter(({ survives }) => survives).map(({ nodeId }) => nodeId);
        const acceptLoss = losesAll || (savesMemory && disksSuffice);
        return calls.recoveries.run.call({ ...order, survivors, acceptLoss, consent, confirmName, why });
      }}
    />
  );
}
