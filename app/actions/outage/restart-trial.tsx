import { Play } from 'lucide-react';
import type { ClusterView } from '../../../electron/contract/model.ts';
import { useAsking } from '../../live/use-asking.ts';
import { engine } from '../../state/connection.ts';
import { Button } from '../../ui/button.tsx';
import { FailureNote } from '../../ui/failure-note.tsx';

/** The trial's hosts are processes on this computer, so they end when it shuts down. */
export function isTrialDown({ origin, nodes }: Pick<ClusterView, 'origin' | 'nodes'>): boolean {
  return origin === 'lab' && nodes.every(({ condition, service }) => condition === 'unknown' && service === null);
}

export function RestartTrial({ cluster }: { cluster: ClusterView }) {
  const { failure, ask } = useAsking();
  const start = () => {
    const hosts = new Set(cluster.nodes.map(({ hostId }) => hostId)).size;
    void ask(() => engine().lab.up({ hosts }));
  };
  return (
    <div className="grid gap-2 pl-9">
      <Button needsEngine look="primary" size="lg" data-testid="restart-trial" onClick={start}>
        <Play aria-hidden className="size-4" /> Start the trial's hosts
      </Button>
      {failure !== null && <FailureNote failure={failure} />}
    </div>
  );
}
