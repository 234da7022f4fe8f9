import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import type { NodeRecording } from '../../../contract/incidents/causes.ts';
import { wasMemberDuring } from '../../../contract/monitoring/history.ts';
import { storedClusterSchema, storedHostSchema, storedMemberSchema } from '../../state/store/records.ts';
import { FleetStore } from '../../state/store/store.ts';
import { MetricHistory } from './history.ts';
import { historyCatalogue } from './history-answers.ts';
import { correctJoinTimes, membershipsOf, flightRecordsOfPeriod, saveMemberships } from './memberships.ts';

const clusterId = 'c-00000001';
const node = (slot: number) => ({
  memberSlot: slot,
  nodeId: `n-0000000${slot}`,
  hostId: `h-0000000${slot}`,
  name: `node-${slot}`,
  hostName: `db${slot}`,
});

/** node-2 joins at 100. node-1 and its host are removed at 200. `save` is called after each change. */
function replaced(save = saveMemberships) {
  const folder = mkdtempSync(join(tmpdir(), 'sy-members-'));
  let now = 0;
  const clock = () => now;
  const store = new FleetStore({ path: join(folder, 'fleet.db'), clock });
  onTestFinished(() => {
    store.close();
    rmSync(folder, { recursive: true });
  });
  const parts = { store, clock, history: new MetricHistory() };
  store.onChange(() => save(parts));
  const common = { clusterId, origin: 'operator', address: '192.0.2.1', peerPort: 2380, clientPort: 2379 };
  const cluster = { name: 'c', createdAtUnixMs: 0, lifecycle: 'provisioned', runtimeVersion: '1', releaseVersion: '1' };
  store.putCluster(storedClusterSchema.parse({ ...common, ...cluster, heartbeatMs: 50, electionTimeoutMs: 500 }));
  const login = { port: 22, user: 'ops', auth: { kind: 'default' }, addedAtUnixMs: 0, facts: null, place: null };
  for (const member of [node(1), node(2)]) {
    store.putHost(storedHostSchema.parse({ ...common, ...member, ...login, name: member.hostName }));
    store.putMember(storedMemberSchema.parse({ ...common, ...member, joined: now === 0 ? null : { contacts: [] } }));
    store.appendEvent({ clusterId, ...member, level: 'info', subject: member.name, text: 'started' });
    now += 100;
  }
  store.appendEvent({ clusterId, ...node(1), level: 'info', subject: 'node-1', text: 'stopped' });
  store.removeMember(node(1).nodeId);
  store.removeHost(node(1).hostId);
  now = 1000;
  const namesAt = (at: number) =>
    membershipsOf(parts, clusterId).flatMap((one) =>
      wasMemberDuring(one, { fromUnixMs: at, toUnixMs: at }) ? one.name : [],
    );
  return { parts, namesAt };
}

it.each([
  ['saved', saveMemberships],
  ['found in the timeline of an earlier release', () => {}],
])("monitoring knows a cluster's members at each past time if they were %s", (_, save) => {
  expect([50, 150, 250].map(replaced(save).namesAt)).toEqual([['node-1'], ['node-1', 'node-2'], ['node-2']]);
});

it('the list of nodes and hosts with metric history includes a former node and its removed host', async () => {
  const { subjects } = await historyCatalogue(replaced().parts);
  expect(subjects.map(({ name }) => name)).toEqual(['c', 'db1', 'db2', 'node-1', 'node-2']);
});

it("a node's stored join time is moved back to the first sample that the node itself has recorded", () => {
  const { parts, namesAt } = replaced();
  correctJoinTimes(parts, clusterId, [{ ...node(2), events: [], samples: [{ atUnixMs: 40 }] }]);
  expect([30, 50].map(namesAt)).toEqual([['node-1'], ['node-1', 'node-2']]);
});

it('a post-mortem of a past period uses the nodes that were members then, not the nodes that replaced them', () => {
  const record = { ...node(2), samples: [], events: [], readAtUnixMs: 0, lastRun: null, problem: null };
  const { parts } = replaced();
  expect(flightRecordsOfPeriod(parts, { clusterId, fromUnixMs: 10, toUnixMs: 50 }, [record])).toMatchObject([
    { name: 'node-1', isRemoved: true },
  ]);
  expect(flightRecordsOfPeriod(parts, { clusterId, fromUnixMs: 300, toUnixMs: 400 }, [record])).toEqual([record]);
});

it('a post-mortem of a period in which a node was replaced uses both nodes, and knows when each was a member', () => {
  const samples = [{ atUnixMs: 110 }] as NodeRecording['samples'];
  const record = { ...node(2), samples, events: [], readAtUnixMs: 0, lastRun: null, problem: null };
  expect(flightRecordsOfPeriod(replaced().parts, { clusterId, fromUnixMs: 50, toUnixMs: 250 }, [record])).toMatchObject(
    [
      { name: 'node-1', isRemoved: true, leftAtUnixMs: 200 },
      { name: 'node-2', joinedAtUnixMs: 100 },
    ],
  );
});
