import type { KeyVersion } from '../../../../../cluster-node/shared/contract/clients/inspection.ts';
import { keyRestoreLeaseWarnings } from '../../../../../electron/contract/keys/key-history.ts';
import { ChangeDialog } from '../../../../dialogs/change-dialog.tsx';
import type { TargetCluster } from '../../../../dialogs/change/options.ts';
import { engineCalls } from '../../../../state/calls.ts';
import { Button } from '../../../../ui/button.tsx';
import { MessageList } from '../../../../ui/message-list.tsx';
import { formatCount } from '../../../../words/format.ts';
import { keyChangeTerms, refetchKeyData } from '../read-again.ts';
import { KeyVersionDiff } from './difference.tsx';
import { useArchiveAccess } from '../archive.tsx';

export interface KeyRestoreTarget extends TargetCluster {
  readonly key: string;
  /** The key as the operator saw it at the revision `readAt`. */
  readonly newest: KeyVersion;
  readonly readAt: number;
  /** The version whose value is written again. */
  readonly version: KeyVersion;
}

/** Shows what going back to an earlier value changes, and writes it. */
export function RestoreKeyDialog({
  target,
  ...props
}: {
  target: KeyRestoreTarget;
  onClose: () => void;
  onRestored: () => void;
  /** Refreshes the target's `newest` and `readAt`. null: the key's current state is unknown. */
  onRenew: (() => void) | null;
}) {
  const { clusterId, key, newest, version } = target;
  const archive = useArchiveAccess();
  const isDeleted = newest.version === 0;
  const seenRevision = isDeleted ? 0 : newest.revision;
  return (
    <ChangeDialog
      cluster={target}
      testId="key-change"
      terms={keyChangeTerms}
      size="lg"
      onClose={props.onClose}
      title={isDeleted ? 'Restore a deleted key' : 'Revert to an earlier value'}
      verb={isDeleted ? 'Restore' : 'Revert'}
      order={{ clusterId, key, revision: version.readAt, seenRevision }}
      run={(order, { why }) => engineCalls.keys.restore.call({ ...order, why, archive }).finally(refetchKeyData)}
      result={{
        onDone: props.onRestored,
        renderRemedy: ({ kind }, startOver) =>
          (kind === 'changedSince' || kind === 'changeUnknown') && (
            <Button
              needsEngine
              className="justify-self-start"
              disabled={props.onRenew === null}
              onClick={() => {
                props.onRenew?.();
                startOver();
              }}
            >
              Compare with the current value
            </Button>
          ),
      }}
    >
      <p>
        <b className="font-mono [overflow-wrap:anywhere]">{key}</b> will be set to its value at revision{' '}
        {formatCount(version.revision)}. The value is written as a new revision, so watchers are notified and the
        history is kept.
      </p>
      <KeyVersionDiff
        asked={{ clusterId, key, asKnownBy: null, from: target.readAt, to: version.readAt }}
        className="max-h-80"
      />
      <MessageList tone="warning" items={keyRestoreLeaseWarnings(version, newest)} />
    </ChangeDialog>
  );
}
