import { pluralizeWithCommas } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import {
  type LeaseRevocationProgress,
  runLeaseRevocation,
} from '../../../../../electron/contract/keys/client-leases.ts';
import { ChangeDialog } from '../../../../dialogs/change-dialog.tsx';
import type { TargetCluster } from '../../../../dialogs/change/options.ts';
import { ChangeStepList } from '../../../../dialogs/ordered-steps.tsx';
import { engineCalls } from '../../../../state/calls.ts';
import { MessageList } from '../../../../ui/message-list.tsx';
import { NOTHING_TO_CHANGE } from '../../../../words/obstacles.ts';
import { useBatchedWrites } from '../use-batches.ts';
import { DeletedKeys } from './revoke-dialog.tsx';

/** Previews and revokes all leases that one client has granted. */
export function RevokeClientLeasesDialog(props: TargetCluster & { by: string; onClose: () => void }) {
  const { clusterId, clusterName, by, onClose } = props;
  const { last, run, stop } = useBatchedWrites<LeaseRevocationProgress>();
  return (
    <ChangeDialog
      cluster={props}
      onClose={onClose}
      title={`Revoke the leases of ${by}`}
      verb="Revoke"
      variant="dangerSolid"
      testId="revoke-by"
      terms={{ needs: 'leases.revokeBy' }}
      order={{ clusterId, by }}
      preview={{
        ask: (order, options) => engineCalls.leases.previewRevokeBy.call(order, options),
        terms: ({ plan: { total } }) =>
          total > 0
            ? { verb: `Revoke ${pluralizeWithCommas(total, 'lease')}`, confirm: { name: clusterName }, asksWhy: true }
            : { obstacle: NOTHING_TO_CHANGE },
        render: (preview) => (
          <>
            {preview.plan.total > 0 ? (
              <ChangeStepList runs={preview.runs} />
            ) : (
              <p className="text-dim">No leases were found for this client.</p>
            )}
            <DeletedKeys {...preview} />
            <MessageList tone="warning" items={preview.warnings} />
          </>
        ),
      }}
      run={(_, { shown: { plan }, why }) =>
        run(runLeaseRevocation((step) => engineCalls.leases.revokeBy.call(step), { clusterId, plan, why }))
      }
      running={{ progress: <output>{last?.outcome ?? 'Revoking…'}</output>, onStop: stop }}
      result={{
        render: () =>
          last && (
            <output data-testid="revoke-by-result">
              {last.isComplete ? last.outcome : `Stopped. ${last.outcome}`}
            </output>
          ),
        buttons: (_, { startOver }) => [
          last?.remaining !== 0 && { label: 'Preview the remaining leases', needsEngine: true, onClick: startOver },
        ],
      }}
    />
  );
}
