import { useMutation } from '@tanstack/react-query';
import { useCallback, useState } from 'react';
import type { HostCheckResult } from '../../../../electron/contract/changes/checks.ts';
import type { HostView } from '../../../../electron/contract/model/model.ts';
import { HostCheckResults } from '../../../dialogs/hosts/check-list.tsx';
import { engineCalls } from '../../../state/calls.ts';
import { Button } from '../../../ui/button.tsx';
import { Card } from '../../../ui/card.tsx';
import { FailureNote } from '../../../ui/failure-note.tsx';

/** Checks on request whether the host is suitable for a node. */
export function HostCheckCard({ host }: { host: HostView }) {
  const { hostId } = host;
  const [items, setItems] = useState<readonly HostCheckResult[] | null>(null);
  const {
    isPending: isAsked,
    error,
    mutate,
  } = useMutation(engineCalls.hosts.check.mutationOptions({ onSuccess: (found) => setItems(found.items) }));
  const again = useCallback(() => mutate({ hostId }), [mutate, hostId]);
  return (
    <Card title="Suitable for a node?" testId="host-check">
      <div className="grid gap-3">
        <div className="flex items-center gap-3">
          <Button needsEngine disabled={isAsked} onClick={again}>
            {isAsked ? 'Checking…' : items === null ? 'Check this host' : 'Check again'}
          </Button>
          <p className="text-xs text-faint">Checks the host's settings, disks and clock. Nothing is installed.</p>
        </div>
        <FailureNote failure={error} />
        {items !== null && <HostCheckResults hostId={hostId} items={items} onFixed={again} />}
      </div>
    </Card>
  );
}
