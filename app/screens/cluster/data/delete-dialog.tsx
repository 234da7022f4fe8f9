import { useState } from 'react';
import { formatBytes } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { ChangeDialog } from '../../../dialogs/change-dialog.tsx';
import type { TargetCluster } from '../../../dialogs/change/options.ts';
import { engineCalls } from '../../../state/calls.ts';
import { formatCount } from '../../../words/format.ts';
import type { KeyAsRead } from './key-detail.tsx';
import { keyChangeTerms, refetchKeyData } from './read-again.ts';

export type KeyDeleteTarget = KeyAsRead & TargetCluster;

/** Keeps the `target` from when it was opened, even if the screen behind it changes. */
export function DeleteKeyDialog(props: { target: KeyDeleteTarget; onClose: () => void }) {
  const [target] = useState(props.target);
  const { clusterId, key, seen } = target;
  return (
    <ChangeDialog
      testId="key-change"
      terms={{ ...keyChangeTerms, confirm: { name: key, called: 'the key' } }}
      cluster={target}
      onClose={props.onClose}
      title={`Delete the key ${key}`}
      verb="Delete"
      variant="dangerSolid"
      order={{ clusterId, key, seenRevision: seen.modRevision }}
      run={(order, { confirmName: confirmKey, why }) =>
        engineCalls.keys.delete.call({ ...order, confirmKey, why }).then(refetchKeyData)
      }
    >
      <p>
        <b className="font-mono [overflow-wrap:anywhere]">{key}</b> ({formatBytes(seen.valueBytes)}) was last written at
        revision {formatCount(seen.modRevision)}. The key's last value can still be read and restored after you delete
        it, until the history is compacted.
      </p>
    </ChangeDialog>
  );
}
