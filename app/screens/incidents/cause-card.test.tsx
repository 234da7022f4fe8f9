import { renderToStaticMarkup } from 'react-dom/server';
import { expect, it, vi } from 'vitest';
import type { IncidentExplanation } from '../../../electron/contract/causes.ts';
import { IncidentCauseCard } from './cause-card.tsx';

vi.mock('../../live/fleet.ts', () => ({ useCluster: () => null }));

it.each([
  ['continues', 60_000, true],
  ['has ended', 20_000, false],
])('the advice for a harmless leak that %s', (_, toUnixMs, isShown) => {
  const explanation: IncidentExplanation = {
    clusterId: 'c-00000001',
    fromUnixMs: 0,
    toUnixMs: 60_000,
    verdict: 'explained',
    sentence: '',
    effect: null,
    ruledOut: [],
    notKnown: [],
    causes: [
      {
        cause: 'clientHoarding',
        title: '',
        text: '',
        fromUnixMs: 0,
        toUnixMs,
        nodeIds: [],
        hostIds: [],
        evidence: [],
        explains: false,
        nextStep: 'Block leaky.',
        remedies: [{ kind: 'limitClient', client: 'leaky', rate: 0 }],
      },
    ],
  };
  const [top = ''] = renderToStaticMarkup(<IncidentCauseCard explanation={explanation} isOfBundle />).split('Evidence');
  expect(top.includes('Block leaky.')).toBe(isShown);
});
