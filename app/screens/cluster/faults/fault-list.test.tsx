import { renderToStaticMarkup } from 'react-dom/server';
import { expect, it } from 'vitest';
import type { ClusterView } from '../../../../electron/contract/model/model.ts';
import { FaultList } from './fault-list.tsx';

it('the list of injected faults shows every fault that may be active, and collapses the older ones that have ended', () => {
  const faults = ['unknown', 'healed', 'expired', 'healed', 'healed'].map((state, at) => ({
    faultId: `f-${at}`,
    state,
    injectedAtUnixMs: at,
    healsAtUnixMs: at,
    links: [],
    nodes: [],
  }));
  const html = renderToStaticMarkup(<FaultList cluster={{ faults } as unknown as ClusterView} />);
  expect(html.match(/f-\d/g)).toEqual(['f-4', 'f-3', 'f-0']);
  expect(html).toContain('Earlier faults (2)');
});
