import type { Failure } from '../../../electron/contract/model.ts';
import { useAsking } from '../../live/use-asking.ts';
import { engine } from '../../state/connection.ts';

/** Starts hosts on this computer and creates a cluster on them. Continues an earlier attempt. */
export function useTryIt(): { tryIt: (nodes: number) => void; asked: boolean; failure: Failure | null } {
  const { isAsked: asked, failure, ask } = useAsking();
  const run = (nodes: number) => ask(() => engine().lab.tryIt({ nodes }));
  return { tryIt: (nodes) => void run(nodes), asked, failure };
}
