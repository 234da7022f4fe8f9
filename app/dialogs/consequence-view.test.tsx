import { renderToStaticMarkup } from 'react-dom/server';
import { expect, it } from 'vitest';
import type { ActionConsequence } from '../../electron/contract/changes/actions.ts';
import type { ClusterView } from '../../electron/contract/model/model.ts';
import { ActionConsequenceView } from './consequence-view.tsx';

it('the preview of a refused action says on which page of the console the obstacle can be removed', () => {
  const availability = { working: 2, voters: 3, tolerates: 0, writable: true } as ActionConsequence['before'];
  const consequence: Partial<ActionConsequence> = {
    refusals: ['node-2 does not run.'],
    remedies: [{ kind: 'startNode', node: 'node-2' }],
    warnings: [],
    runsOnHosts: [],
    before: availability,
    after: availability,
    expectedUnavailabilityMs: 0,
  };
  const html = renderToStaticMarkup(
    <ActionConsequenceView consequence={consequence as ActionConsequence} cluster={null} />,
  );
  expect(html).toContain('Nodes › Status');
});

it('the preview of an action that stops writes for a while names the cluster first, and then the duration', () => {
  const [before, after] = [true, false].map((writable) => ({ working: 1, voters: 1, tolerates: 0, writable }));
  const consequence = { refusals: [], warnings: [], runsOnHosts: [], before, after, expectedUnavailabilityMs: 1800 };
  const html = renderToStaticMarkup(
    <ActionConsequenceView
      consequence={consequence as unknown as ActionConsequence}
      cluster={{ name: 'orders', nodes: [] } as unknown as ClusterView}
    />,
  );
  expect(html).toContain('This stops writes to orders for 1.8 s.');
});
