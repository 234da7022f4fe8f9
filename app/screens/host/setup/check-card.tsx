import { useMutation } from '@tanstack/react-query';
import { useCallback, useState } from 'react';
import type { CheckItem } from '../../../../electron/contract/checks.ts';
import type { HostView } from '../../../../electron/contract/model.ts';
import { CheckList } from '../../../dialogs/hosts/check-list.tsx';
import { calls } from '../../../state/calls.ts';
import { Button } from '../../../ui/button.tsx';
import { Card } from '../../../ui/card.tsx';
import { FailureNote } from '../../../ui/failure-note.tsx';

/** Checks on request whether the host is suitable for a node. */
export function CheckCard({ host }: { host: HostView }) {
  const { hostId } = host;
  const [items, setItems] = useState<readonly CheckItem[] | null>(null);
  const {
    isPending: isAsked,
    error,
    mutate,
  } = useMutation(calls.hosts.check.mutationOptions({ onSuccess: (found) => setItems(found.items) }));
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
        {items !== null && <CheckList hostId={hostId} items={items} onFixed={again} />}
      </div>
    </Card>
  );
}
