import { expect, it } from 'vitest';
import { type ClientFinding, CONSOLE_MEMBER_SLOT } from '../contract/clients/client-service.ts';
import { clientServiceHeadline, describeClientFinding, runbookForClientFinding } from './client-words.ts';

const finding = (kind: ClientFinding['kind'], seenBy: number[] = []) => ({ kind, memberSlots: [1, 2], seenBy });
const nameOf = (slot: number) => `node-${slot}`;

it('the headline comes from the first finding, and distinguishes all clients from some clients', () => {
  const findings = [finding('denied'), finding('dropped')];
  expect(clientServiceHeadline({ state: 'stopped', findings })).toBe('Clients are refused.');
  expect(clientServiceHeadline({ state: 'impaired', findings })).toBe('Some clients are refused.');
  expect(clientServiceHeadline({ state: 'served', findings: [] })).toBeNull();
});

it('a client finding names the affected nodes, and the observers', () => {
  expect(describeClientFinding(finding('timedOut'), nameOf)).toBe('Requests to node-1 and node-2 time out.');
  expect(describeClientFinding(finding('dropped', [CONSOLE_MEMBER_SLOT, 3]), nameOf)).toMatch(
    /\(seen from this console and node-3\)\.$/,
  );
});

it('a stalled log is described as writes that no quorum stores in time, not as lost writes', () => {
  expect(describeClientFinding({ ...finding('stalled'), memberSlots: [2] }, nameOf)).toBe(
    'The leader node-2 has proposed writes, but no quorum stores them in time.',
  );
});

it('a client finding links to the runbook of its cause, or to the general runbook', () => {
  const runbooks = [finding('expired'), finding('putsRefused'), finding('dropped')].map(runbookForClientFinding);
  expect(runbooks).toEqual(['certificates-expired', 'quota-reached', 'clients-not-served']);
});

it('the headline of a standby that turns a client away does not suggest that it serves others', () => {
  const findings = [{ kind: 'turnedAway' as const, memberSlots: [1], seenBy: [] }];
  expect(clientServiceHeadline({ state: 'impaired', findings })).toBe('Clients are refused.');
});
