import { expect, it } from 'vitest';
import type { Incident } from '../../../electron/contract/incidents/incidents.ts';
import { queryFollowingIncident } from './address.ts';

const iso = (unixMs: number) => new Date(unixMs).toISOString();
const query = (from: number, to: number, explainedTo = to) =>
  `from=${iso(from)}&to=${iso(to)}&explained=70000-${explainedTo}`;
const open = { clusterId: 'c-00000001', kind: 'nodeDown', beganAtUnixMs: 100_000, endedAtUnixMs: null } as Incident;

it("an incident's page keeps extending the time range of its charts while the incident is open", () => {
  expect(queryFollowingIncident(query(70_000, 110_000), open, 115_000)).toEqual({
    to: iso(115_000),
    explained: '70000-115000',
  });
});

it("an incident's page extends the time range of its charts to a little after the incident's end, and no further", () => {
  const ended = { ...open, endedAtUnixMs: 120_400 };
  expect(queryFollowingIncident(query(70_000, 110_000), ended, 900_000)?.to).toBe(iso(150_000));
  expect(queryFollowingIncident(query(70_000, 150_000), ended, 900_000)).toBeNull();
});

it("an incident's page does not change a chart time range that the user has zoomed or panned", () => {
  expect(queryFollowingIncident(query(90_000, 110_000), open, 115_000)).toBeNull();
  expect(queryFollowingIncident(query(70_000, 100_000, 110_000), open, 115_000)).toBeNull();
});
