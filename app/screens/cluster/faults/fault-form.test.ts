import { expect, it } from 'vitest';
import type { ClusterView } from '../../../../electron/contract/model/model.ts';
import { partitionPresets } from './fault-form.tsx';

function labelsFor(length: number): string[] {
  const nodes = Array.from({ length }, (_, at) => ({ memberSlot: at + 1 }));
  return partitionPresets({ nodes, leader: nodes[0] } as unknown as ClusterView).map(({ label }) => label);
}

it('the form for injecting a network partition offers only presets that differ from isolating one node', () => {
  expect(labelsFor(1)).toEqual([]);
  expect(labelsFor(3)).toEqual(['Bridge', 'Chain', 'All links']);
  expect(labelsFor(5)).toEqual(['Leader in minority', 'Halves', 'Bridge', 'Ring', 'Chain', 'All links']);
});
