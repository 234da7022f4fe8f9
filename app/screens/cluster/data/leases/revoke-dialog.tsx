import { ChangeDialog } from '../../../../dialogs/change-dialog.tsx';
import type { TargetCluster } from '../../../../dialogs/change/options.ts';
import { ChangeStepList } from '../../../../dialogs/ordered-steps.tsx';
import { engineCalls } from '../../../../state/calls.ts';
import { MessageList } from '../../../../ui/message-list.tsx';
import { formatCount } from '../../../../words/format.ts';
import { NOTHING_TO_CHANGE } from '../../../../words/obstacles.ts';
import { KeyRowName } from '../panes.tsx';
import { refetchKeyData } from '../read-again.ts';

const TYPED_DIGITS = 4;
const SHOWN_KEYS = 5;

/** Shows which keys a revocation deletes and who gets the locks, and revokes the lease. */
export function RevokeLeaseDialog(props: TargetCluster & { lease: string; onClose: () => void }) {
  const { clusterId, lease, onClose } = props;
  const end = lease.slice(-TYPED_DIGITS);
  return (
    <ChangeDialog
      cluster={props}
      onClose={onClose}
      title={`Revoke lease ${lease}`}
      verb="Revoke"
      variant="dangerSolid"
      testId="key-change"
      order={{ clusterId, lease, asKnownBy: null }}
      preview={{
        ask: engineCalls.leases.get.call,
        terms: ({ found }) =>
          found
            ? { confirm: { name: end, called: `${end}, the end of the lease ID,` }, asksWhy: true }
            : { obstacle: NOTHING_TO_CHANGE },
        render: ({ found, revocation }) =>
          found === null ? (
            <p className="text-dim">This lease has already expired or been revoked.</p>
          ) : (
            <>
              <ChangeStepList runs={revocation.runs} />
              <DeletedKeys {...found} />
              <MessageList tone="warning" items={revocation.warnings} />
            </>
          ),
      }}
      run={(_, { shown: { revocation }, why }) =>
        engineCalls.leases.revoke
          .call({ clusterId, lease, confirmLease: lease, plan: revocation.plan, why })
          .finally(refetchKeyData)
      }
    />
  );
}

export function DeletedKeys({ keys, keyCount }: { keys: readonly string[]; keyCount: number }) {
  if (keyCount === 0) return null;
  return (
    <ul aria-label="Keys that will be deleted" className="rounded-lg border border-line bg-bg px-3 py-2">
      {keys.slice(0, SHOWN_KEYS).map((key) => (
        <li key={key} className="flex">
          <KeyRowName text={key} />
        </li>
      ))}
      {keyCount > SHOWN_KEYS && <li className="text-xs text-faint">and {formatCount(keyCount - SHOWN_KEYS)} more</li>}
    </ul>
  );
}
