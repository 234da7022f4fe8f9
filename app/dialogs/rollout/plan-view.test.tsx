import { renderToStaticMarkup } from 'react-dom/server';
import { expect, it } from 'vitest';
import type { ClusterPlan } from '../../../electron/contract/changes/clusters.ts';
import { PlanView } from './plan-view.tsx';

it('the view of a refused cluster configuration plan links to the pages that can fix it, but does not suggest reviewing the plan itself', () => {
  const plan: Partial<ClusterPlan> = {
    hash: null,
    hosts: [],
    members: [],
    puts: [],
    changes: 0,
    warnings: [],
    refusals: ['Another console has changed the cluster.'],
    remedies: [{ kind: 'adoptCluster' }, { kind: 'applyPlan' }],
  };
  const html = renderToStaticMarkup(<PlanView plan={plan as ClusterPlan} />);
  expect(html).toContain('>Fleet</a>');
  expect(html).not.toContain('review the plan');
});

it.each([[[]], [['A port is in use.']]])(
  'the view of a cluster configuration plan says only once how to fix a warning, with the refusals %j',
  (refusals) => {
    const plan: Partial<ClusterPlan> = {
      hash: null,
      hosts: [],
      members: [],
      puts: [],
      warnings: ['db1 and db2 have the same machine id.'],
      refusals,
      remedies: [{ kind: 'checkHosts' }],
    };
    expect(renderToStaticMarkup(<PlanView plan={plan as ClusterPlan} />).match(/To check hosts/g)).toHaveLength(1);
  },
);
