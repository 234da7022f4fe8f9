import { expect, it } from 'vitest';
import { type ClientFinding, CONSOLE_MEMBER_SLOT } from '../contract/clients/client-service.ts';
import { clientServiceHeadline, describeClientFinding, runbookForClientFinding } from './client-words.ts';

const finding = (kind: ClientFinding['kind'], seenBy: number[] = []) => ({ kind, memberSlots: [1, 2], seenBy });
const nameOf = (slot: number) => `node-${slot}`;

it('the status headline describes the first problem that clients have, and says whether all clients or only some are affected', () => {
  const findings = [finding('denied'), finding('dropped')];
  expect(clientServiceHeadline({ state: 'stopped', findings })).toBe('Clients are refused.');
  expect(clientServiceHeadline({ state: 'impaired', findings })).toBe('Some clients are refused.');
  expect(clientServiceHeadline({ state: 'served', findings: [] })).toBeNull();
});

it('the description of a problem that clients have names the affected nodes, and from where it was observed', () => {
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

it('a problem that clients have links to the runbook of its cause, or to the general runbook', () => {
  const runbooks = [finding('expired'), finding('putsRefused'), finding('dropped')].map(runbookForClientFinding);
  expect(runbooks).toEqual(['certificates-expired', 'quota-reached', 'clients-not-served']);
});

it('the status headline of a standby cluster that turns a client away says "Clients are refused", not "Some clients"', () => {
  const findings = [{ kind: 'turnedAway' as const, memberSlots: [1], seenBy: [] }];
  expect(clientServiceHeadline({ state: 'impaired', findings })).toBe('Clients are refused.');
});
