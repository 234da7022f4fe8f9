/** What is rare in a live cluster. `test/system/engine/viewers.test.ts` searches all that a viewer receives from one. */
import { expect, it } from 'vitest';
import type { IncidentFacts } from '../../../electron/contract/incidents/causes.ts';
import { explainIncident } from '../../../electron/engine/incidents/causes/explain.ts';
import { withKeyNames } from '../../../electron/engine/incidents/tracking/key-names.ts';
import { migratePostMortem } from '../../../electron/engine/migrations/post-mortem.ts';
import { createViewerFilter } from '../../../electron/engine/viewer-filter.ts';
import { readRecord, recordNames } from '../../fixtures/incidents/records.ts';

const MARKER = 'zqkey';
const shown = (value: unknown) => JSON.stringify(createViewerFilter()(value));

const withMarkedKeys = (facts: IncidentFacts) =>
  JSON.parse(JSON.stringify(facts), (field, value: unknown) =>
    field === 'prefix' && typeof value === 'string' && value !== '' ? `/${MARKER} "a${value}` : value,
  ) as IncidentFacts;

it('a user with the viewer role sees no key names in real post-mortems, also in those stored by release 0.8.0', () => {
  const marked = recordNames()
    .filter((name) => /^app-|hugeRanges|burst|quota/.test(name))
    .map((name) => withMarkedKeys(readRecord(name).facts))
    .map((facts) => ({ facts, explanation: explainIncident(facts) }))
    .filter(({ explanation }) => JSON.stringify(explanation).includes(MARKER));
  expect(marked.length).toBeGreaterThanOrEqual(3);
  for (const { facts, explanation } of marked) {
    expect(shown(withKeyNames(explanation, facts))).not.toContain(MARKER);
    expect(shown(migratePostMortem({ explanation }))).not.toContain(MARKER);
  }
});

it('a user with the viewer role does not see the texts of an audit entry of an unknown kind', () => {
  const entry = { kind: 'laterKind', title: MARKER, why: MARKER, outcome: MARKER, steps: [], commands: [] };
  expect(shown([{ nested: entry }])).not.toContain(MARKER);
});

it('a user with the viewer role sees the advice for a failure, but not its command and output', () => {
  const failure = { message: 'It failed.', command: MARKER, stderr: MARKER, nextStep: 'Set "quota" higher.' };
  expect(createViewerFilter()(failure)).toEqual({ ...failure, command: '[withheld]', stderr: '[withheld]' });
});
