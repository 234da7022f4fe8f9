import { renderToStaticMarkup } from 'react-dom/server';
import { expect, it, vi } from 'vitest';
import type { HostView } from '../../../../electron/contract/model/model.ts';
import { HostRow } from './host-row.tsx';

vi.mock('../../../ui/use-is-near.ts', () => ({ useIsNearViewport: () => ({ isNear: false }) }));

function rowOf(state: HostView['reachability']['state']): string {
  const reachability = { state, failure: null, sinceUnixMs: 0 };
  const unsampled = { sample: null, sampledAtUnixMs: null, lastKnown: null };
  const host = { hostId: 'h-1', name: 'db1', nodeIds: ['n-1'], reachability, ...unsampled } as HostView;
  const reported = { reasons: [], reportedBy: null, alsoOf: [] };
  return renderToStaticMarkup(
    <HostRow host={host} health={null} nodes={[]} shownReasons={reported} reached isHeard={false} />,
  );
}

it('a reachable host without samples is shown as having no metrics yet, not as unresponsive', () => {
  expect(rowOf('reachable')).toContain('The host has sent no metrics yet.');
  expect(rowOf('unreachable')).toContain('No response yet.');
});
