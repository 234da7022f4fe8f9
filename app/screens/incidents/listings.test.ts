import { expect, it } from 'vitest';
import type { PeriodActivity } from '../../../electron/contract/incidents/incidents.ts';
import { mergePeriodActivity } from './listings.tsx';

it("the activity list for a time range shows an operation's start once, even if it is both a timeline event and an audit log entry", () => {
  const events = [1, 2].map((atUnixMs) => ({ atUnixMs, level: 'action', subject: 'Kill node-1', text: 'begun' }));
  const actions = [{ startedAtUnixMs: 1, title: 'Kill node-1', who: 'ann@desk', why: null }];
  const lines = mergePeriodActivity({ events, actions, notes: [] } as unknown as PeriodActivity, {
    fromUnixMs: 0,
    toUnixMs: 9,
  });
  expect(lines.map(({ text }) => text)).toEqual(['by ann@desk', 'begun']);
});
