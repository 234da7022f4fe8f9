import { expect, it } from 'vitest';
import { type ClientFinding, CONSOLE_MEMBER_SLOT } from '../contract/clients/client-service.ts';
import { clientServiceHeadline, describeClientFinding, runbookForClientFinding } from './client-words.ts';

const finding = (kind: ClientFinding['kind'], seenBy: number[] = []) => ({ kind, memberSlots: [1, 2], seenBy });
const nameOf = (slot: number) => `node-${slot}`;

it('takes the headline from the first finding, and tells all clients from some', () => {
  const findings = [finding('denied'), finding('dropped')];
  expect(clientServiceHeadline({ state: 'stopped', findings })).toBe('Clients are refused.');
  expect(clientServiceHeadline({ state: 'impaired', findings })).toBe('Some clients are refused.');
  expect(clientServiceHeadline({ state: 'served', findings: [] })).toBeNull();
});

it('names the nodes, and who has seen it', () => {
  expect(describeClientFinding(finding('timedOut'), nameOf)).toBe('Requests to node-1 and node-2 time out.');
  expect(describeClientFinding(finding('dropped', [CONSOLE_MEMBER_SLOT, 3]), nameOf)).toMatch(
    /\(seen from this console and node-3\)\.$/,
  );
});

it('does not say that late writes are never stored', () => {
  expect(describeClientFinding({ ...finding('stalled'), memberSlots: [2] }, nameOf)).toBe(
    'The leader node-2 has proposed writes, but no quorum stores them in time.',
  );
});

it('leads to the runbook of the cause, or to the general one', () => {
  const runbooks = [finding('expired'), finding('putsRefused'), finding('dropped')].map(runbookForClientFinding);
  expect(runbooks).toEqual(['certificates-expired', 'quota-reached', 'clients-not-served']);
});
