/** Recovers a cluster from a lost majority: the account of the loss, the confirmation, then the progress. */
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import type { ClusterView } from '../../../electron/contract/model.ts';
import { useCluster } from '../../live/fleet.ts';
import { calls } from '../../state/calls.ts';
import { engine } from '../../state/connection.ts';
import { createStore, useStore } from '../../state/store.ts';
import { Busy } from '../../ui/busy.tsx';
import { CheckField } from '../../ui/check-field.tsx';
import { FailureNote } from '../../ui/failure-note.tsx';
import { TextField } from '../../ui/field.tsx';
import { Objections } from '../../ui/objections.tsx';
import { InOrder } from '../in-order.tsx';
import { WhyField } from '../why-field.tsx';
import { WorkDialog } from '../work-dialog.tsx';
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
  const [typed, setTyped] = useState('');
  const [why, setWhy] = useState('');
  const [acceptLoss, setAcceptLoss] = useState(false);
  const preview = useQuery(calls.recoveries.preview.queryOptions({ input: { clusterId, without } }));
  const found = preview.data ?? null;
  const isPossible = found !== null && found.refusals.length === 0;
  const survivors = found?.nodes.filter(({ survives }) => survives).map(({ nodeId }) => nodeId) ?? [];
  const order = { clusterId, without, survivors, acceptLoss, confirmName: typed, why: why.trim() || null };
  return (
    <WorkDialog
      onClose={() => requested.set(null)}
      size="lg"
      title={found?.title ?? `Recover ${name}`}
      description="For a majority that is lost for good. If the other nodes can come back, bring them back instead."
      run="Recover"
      look="dangerSolid"
      mayRun={isPossible && typed === name && (acceptLoss || !found.losesAll)}
      call={() => engine().recoveries.run({ ...order, consent: found?.consent })}
    >
      {preview.isFetching && <Busy className="justify-center py-10">Reading the disks. Nothing is changed…</Busy>}
      <FailureNote failure={preview.error} />
      {found !== null && (
        <div className="grid gap-3" data-testid="recovery-preview">
          <NodesLeft nodes={found.nodes} without={without} onWithout={setWithout} />
          {found.account !== null && <AccountView account={found.account} />}
          <Objections refusals={found.refusals} warnings={found.warnings} remedies={found.remedies} />
        </div>
      )}
      {isPossible && (
        <>
          <InOrder runs={found.runs} />
          {(found.losesAll || found.savesMemory) && (
            <CheckField
              label={
                found.losesAll
                  ? 'Accept the loss of the present data'
                  : 'Go on with the disks alone if the state cannot be saved'
              }
              checked={acceptLoss}
              onChange={setAcceptLoss}
            />
          )}
          <div className="grid grid-cols-2 items-start gap-3">
            <TextField
              label={`Type ${name} to confirm`}
              problem={name.startsWith(typed) ? null : `The cluster is called ${name}.`}
              value={typed}
              onChange={(event) => setTyped(event.target.value)}
            />
            <WhyField value={why} onChange={setWhy} />
          </div>
        </>
      )}
    </WorkDialog>
  );
}
