import { useEffect, useRef, useState } from 'react';
import { type RevocationProgress, runRevocation } from '../../../../../electron/contract/client-leases.ts';
import { type ChangedCluster, ChangeDialog } from '../../../../actions/change-dialog.tsx';
import { InOrder } from '../../../../actions/in-order.tsx';
import { calls } from '../../../../state/calls.ts';
import { Sentences } from '../../../../ui/sentences.tsx';
import { plural } from '../../../../words/format.ts';
import { readAgain } from '../read-again.ts';
import { DeletedKeys } from './revoke-dialog.tsx';

/** Previews and revokes all leases that one client has granted. */
export function RevokeByDialog(props: ChangedCluster & { by: string; onClose: () => void }) {
  const { clusterId, clusterName, by, onClose } = props;
  const [progress, setProgress] = useState<RevocationProgress | null>(null);
  const isStopped = useRef(false);
  useEffect(() => () => void (isStopped.current = true), []);
  const onStep = (step: RevocationProgress) => {
    setProgress(step);
    return !isStopped.current;
  };
  return (
    <ChangeDialog
      cluster={props}
      onClose={onClose}
      title={`Revoke the leases of ${by}`}
      verb="Revoke"
      look="dangerSolid"
      testId="revoke-by"
      order={{ clusterId, by }}
      preview={{
        ask: (order, options) => calls.leases.previewRevokeBy.call(order, options),
        terms: ({ plan: { total } }) =>
          total > 0
            ? { verb: `Revoke ${plural(total, 'lease')}`, confirm: { name: clusterName }, asksWhy: true }
            : { mayRun: false },
        render: (preview) => (
          <>
            {preview.plan.total > 0 ? (
              <InOrder runs={preview.runs} />
            ) : (
              <p className="text-dim">No leases were found for this client.</p>
            )}
            <DeletedKeys {...preview} />
            <Sentences tone="warning" items={preview.warnings} />
          </>
        ),
      }}
      run={(_, { shown: { plan }, why }) => {
        isStopped.current = false;
        setProgress(null);
        const order = { clusterId, plan, why };
        return runRevocation((step) => calls.leases.revokeBy.call(step), order, onStep).finally(readAgain);
      }}
      progress={<output>{progress?.outcome ?? 'Revoking…'}</output>}
      onStop={() => (isStopped.current = true)}
      renderResult={({ outcome, isComplete }) => (
        <output data-testid="revoke-by-result">{isComplete ? outcome : `Stopped. ${outcome}`}</output>
      )}
      resultButtons={({ remaining }, { startOver }) => [
        remaining > 0 && { label: 'Preview the remaining leases', needsEngine: true, onClick: startOver },
      ]}
    />
  );
}
