import { useCallback, useState } from 'react';
import type { CheckItem, HostView } from '../../../../electron/contract/model.ts';
import { CheckList } from '../../../actions/hosts/check-list.tsx';
import { useAsking } from '../../../live/use-asking.ts';
import { engine } from '../../../state/connection.ts';
import { Button } from '../../../ui/button.tsx';
import { Card } from '../../../ui/card.tsx';
import { FailureNote } from '../../../ui/failure-note.tsx';

/** Checks on request whether the host is suitable for a node. */
export function CheckCard({ host }: { host: HostView }) {
  const { hostId } = host;
  const [items, setItems] = useState<readonly CheckItem[] | null>(null);
  const { isAsked, failure, ask } = useAsking();
  const check = useCallback(
    () => ask(async () => setItems((await engine().hosts.check({ hostId })).items)),
    [ask, hostId],
  );
  const again = useCallback(() => void check(), [check]);
  return (
    <Card title="Suitable for a node?" testId="host-check">
      <div className="grid gap-3">
        <div className="flex items-center gap-3">
          <Button needsEngine disabled={isAsked || host.reachability.state !== 'reachable'} onClick={again}>
            {isAsked ? 'Checking…' : items === null ? 'Check this host' : 'Check again'}
          </Button>
          <p className="text-xs text-faint">Reads settings and measures. Nothing is installed.</p>
        </div>
        {failure !== null && <FailureNote failure={failure} />}
        {items !== null && <CheckList hostId={hostId} items={items} onFixed={again} />}
      </div>
    </Card>
  );
}
