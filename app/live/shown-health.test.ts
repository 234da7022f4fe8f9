import { expect, it } from 'vitest';
import { conditionAt } from './shown-health.ts';

it('shows a node as unknown within five seconds of its last report, also if the screen is a second late', () => {
  const node = { condition: 'leader', observedAtUnixMs: 0 } as const;
  expect([conditionAt(node, 2000), conditionAt(node, 4000)]).toEqual(['leader', 'unknown']);
});
