import { describe, expect, it } from 'vitest';
import type { MembershipChange } from '../../../contract/changes/members.ts';
import { clusterStatusOf } from '../../monitoring/status/cluster-status.ts';
import type { MemberStanding } from '../../monitoring/status/member-status.ts';
import { type Example, nodeIdOf, observedExample } from '../../monitoring/status/observed-under-test.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { foundingMemberFields, type StoredCluster, type StoredMember } from '../../state/store/records.ts';
import { previewOfPlan } from '../runner/admission.ts';
import type { MembershipFacts } from './facts.ts';
import { membershipChangesByKind } from './members.ts';

const clusterId = 'c-00000001';
const down = { service: { state: 'stopped', pid: null }, sample: false } as const;
const newNode = (host: number) => ({ hostId: `h-0000000${host}`, dataFolder: null, peerPort: null, clientPort: null });

const add: MembershipChange = { kind: 'add', clusterId, ...newNode(9) };
const remove = (slot: number): MembershipChange => ({ kind: 'remove', clusterId, nodeId: nodeIdOf(slot) });
const replace = (slot: number, host: number): MembershipChange => ({
  kind: 'replace',
  clusterId,
  nodeId: nodeIdOf(slot),
  ...newNode(host),
});
const move = (dataFolder: string | null): MembershipChange => ({
  kind: 'move',
  clusterId,
  nodeId: nodeIdOf(1),
  dataFolder,
});

function planOf(
  change: MembershipChange,
  example: Example = { voters: 3 },
  { stored, ...other }: Partial<MembershipFacts> & { stored?: Partial<StoredMember> } = {},
) {
  // No client uses the nodes, which would add a warning.
  const idle = Array.from(
    { length: 9 },
    (_, at) => [at + 1, { writesPerSecond: 0, ...example.change?.[at + 1] }] as const,
  );
  const status = clusterStatusOf(observedExample({ ...example, change: Object.fromEntries(idle) }));
  const node = status.members.find(({ nodeId }) => 'nodeId' in change && nodeId === change.nodeId);
  const hostName = (hostId: string) => `host-${hostId.at(-1)}`;
  return membershipChangesByKind[change.kind].plan(change, {
    change,
    status,
    cluster: status.cluster as StoredCluster,
    member: node ? { ...node, ...foundingMemberFields, clusterId, dataFolder: null, ...stored } : null,
    begun: null,
    hosts: {
      coming: 'hostId' in change ? hostName(change.hostId) : null,
      present: node ? hostName(node.hostId) : null,
    },
    unfit: [],
    behind: null,
    missingKey: null,
    ...other,
  });
}

const previewOf = (...given: Parameters<typeof planOf>) => previewOfPlan(planOf(...given));
const refusalsOf = (...given: Parameters<typeof planOf>) => previewOf(...given).refusals.join(' ');
const changingSteps = (...given: Parameters<typeof planOf>) =>
  planOf(...given).steps.flatMap(({ effect, title }) => (effect === 'none' ? [] : [title]));

describe('the steps of a membership change', () => {
  const learn = ['Install the new node', 'Take in as a learner', 'Start the new node'];
  const leave = ['Transfer leadership', 'Remove from the cluster'];
  const [store, promote, clean] = ['Store the new node', 'Make it a voter', 'Delete the old node'];

  it.each([
    ['let a new node vote only after it has caught up', add, 3, [store, ...learn, promote]],
    ['delete a node only after it has left', remove(1), 3, [...leave, clean]],
    ['remove a replaced node before the new one votes', replace(1, 9), 3, [store, ...learn, ...leave, promote, clean]],
    [
      'let the new node vote first if it replaces the only one',
      replace(1, 9),
      1,
      [store, ...learn, promote, ...leave, clean],
    ],
    ['free the ports first on the same host', replace(1, 1), 3, [store, ...leave, clean, ...learn, promote]],
  ])('%s', (_, change, voters, titles) => expect(changingSteps(change, { voters })).toEqual(titles));

  it.each([
    ['Check the host of the new node', store, add],
    ['Check for the new node', store, replace(1, 1)],
    ['Check that the cluster serves', clean, remove(1)],
    ['Check that the cluster serves', clean, replace(1, 9)],
    ['Check the directories', 'Store the move', move('/srv')],
    ['Store the move', 'Stop the node', move('/srv')],
    ['Stop the node', 'Copy the data', move('/srv')],
    ['Store that the copy is complete', 'Start the node on the copy', move('/srv')],
    ['Start the node on the copy', 'Delete the old copy', move('/srv')],
  ])('have "%s" before "%s"', (first, second, change) => {
    const titles = planOf(change).steps.map(({ title }) => title);
    expect(titles.filter((title) => title === first || title === second)).toEqual([first, second]);
  });

  it('declare that a node must stop while its data moves, and leave the stop to the code that runs the steps', () => {
    expect(planOf(move('/srv')).steps.flatMap(({ stops }) => stops ?? [])).toEqual([
      { nodeId: nodeIdOf(1), verb: 'stop' },
    ]);
  });

  it.each([remove(1), replace(1, 9), replace(1, 1)])('recheck the approval before a node leaves: %j', (change) => {
    const { steps } = planOf(change);
    expect(steps.filter(({ effect }) => effect === 'stopsVoter').map(({ title }) => title)).toEqual(leave);
    expect(steps.filter(({ checkConsent }) => checkConsent).map(({ title }) => title)).toEqual(leave);
  });

  it('are left out of the preview once an earlier run has done them', () => {
    const firstOf = (...given: Parameters<typeof planOf>) => previewOf(...given).runs[0];
    const three = { voters: 3 };
    expect(firstOf(remove(2), three, { stored: { isLeaving: true } })).toMatch(/^check that a leader/);
    expect(firstOf(remove(2), three, { stored: { isLeaving: true, isAbandoned: true } })).toMatch(
      /^transfer leadership/,
    );
    const moving = (isCopied: boolean) => ({ stored: { moving: { from: null, to: '/srv', isCopied } } });
    expect(firstOf(move('/srv'), three, moving(true))).toContain('start the node with the copied data');
    expect(firstOf(move('/srv'), three, moving(false))).toContain('enough space');

    const status = clusterStatusOf(observedExample({ voters: 4 }));
    const joined = (standing: MemberStanding, alive: boolean) => {
      const node = { ...status.members[3]!, standing, alive };
      const begun = { ...node, ...foundingMemberFields, clusterId, dataFolder: null };
      return previewOf(add, three, { begun, status: { ...status, members: status.members.with(3, node) } }).runs;
    };
    const left = [joined('outside', false), joined('learner', false), joined('learner', true), joined('voter', true)];
    expect(left.map(({ length }) => length)).toEqual([5, 3, 3, 1]);
  });

  it('are exactly what its preview lists', () => {
    expect(previewOf(remove(2)).runs).toEqual([
      'transfer leadership if node-2 is the leader',
      'remove node-2 from the configuration',
      'check that a leader has a quorum, and that every working node reads a test write',
      'copy each backup of node-2 to other nodes, until two of them have it',
      'host-2: stop node-2 and delete it with its data, if the host is reachable',
    ]);
  });
});

describe('the approval that a membership change asks of the operator, and its risks,', () => {
  it('include the name of a node whose data is deleted', () => {
    const names = [add, remove(2), replace(3, 9), move('/srv')].map(
      (change) => planOf(change).risks?.find(({ kind }) => kind === 'deletion')?.subject,
    );
    expect(names).toEqual([undefined, 'node-2', 'node-3', undefined]);
  });

  it('name the other nodes as those that must keep serving', () => {
    expect(planOf(remove(2)).consent).toMatchObject({ serving: [nodeIdOf(1), nodeIdOf(3)], outage: false });
  });

  it('include an outage only if the quorum needs the node whose data is moved', () => {
    expect(planOf(move('/srv')).consent).toMatchObject({ outage: false });
    expect(planOf(move('/srv'), { voters: 3, change: { 3: down } }).consent).toMatchObject({ outage: true });
    expect(previewOf(move('/srv')).risks).toBeUndefined();
    expect(previewOf(move('/srv'), { voters: 3, change: { 3: down } }).risks).toMatchObject([{ kind: 'outage' }]);
  });
});

describe('a membership change is refused', () => {
  it("without a quorum, unless it only moves a node's data directory", () => {
    const lost = { voters: 3, change: { 2: down, 3: down } };
    expect(refusalsOf(add, lost)).toContain('has no quorum now');
    expect(refusalsOf(move('/srv'), lost)).toBe('');
  });

  it('if it would cost the quorum', () => {
    const degraded = { voters: 3, change: { 3: down } };
    expect(refusalsOf(remove(2), degraded)).toContain('1 of 2 voters working');
    expect(refusalsOf(replace(2, 9), degraded)).toContain('1 of 2 voters working');
    expect(refusalsOf(replace(3, 9), degraded)).toBe('');
  });

  it('if it would delete the last voter', () => {
    expect(refusalsOf(remove(1), { voters: 1 })).toContain('last voter');
    expect(refusalsOf(replace(1, 1), { voters: 1 })).toContain('last voter');
    expect(refusalsOf(replace(1, 9), { voters: 1 })).toBe('');
  });

  it('if it moves data while a move to another directory is unfinished', () => {
    const stored = { moving: { from: null, to: '/srv', isCopied: false } };
    expect(refusalsOf(move('/mnt'), undefined, { stored })).toContain('partly moved to /srv');
    expect(refusalsOf(move('/srv'), undefined, { stored })).toBe('');
  });

  it('if it would move data that the node refuses to start on, unless that move has begun', () => {
    const refusing = { service: { state: 'failed', exitReason: 'dataRefused' }, sample: false } as const;
    const example = { voters: 3, leader: 2, change: { 1: refusing } };
    const stored = { moving: { from: null, to: '/srv', isCopied: true } };
    expect(refusalsOf(move('/srv'), example)).toContain('refuses to use its data');
    expect(refusalsOf(move('/srv'), example, { stored })).toBe('');
  });

  it('if it moves data to its current directory, or moves a removed node', () => {
    expect(refusalsOf(move(null))).toContain('already');
    expect(refusalsOf(move('/srv'), undefined, { stored: { isLeaving: true } })).toContain('was removed');
  });

  it('with no other reason given, if another admin console has changed the cluster', () => {
    expect(refusalsOf(add, undefined, { unfit: ['No disk.'] })).toBe('No disk.');
    expect(refusalsOf(add, undefined, { unfit: ['No disk.'], behind: 'Adopt it again.' })).toBe('Adopt it again.');
  });

  it("without the CA key, unless it only moves a node's data directory", () => {
    const missingKey = new FailureError({ kind: 'noAuthorityKey', message: 'No key.', nextStep: 'Import it.' });
    expect(planOf(remove(1), undefined, { missingKey }).refusals).toEqual([missingKey]);
    expect(planOf(move('/srv'), undefined, { missingKey }).refusals).toEqual([]);
  });
});

describe('while a host is in maintenance', () => {
  const maintenance = { turnId: 't', nodeId: nodeIdOf(2), remainingMs: 600_000 };
  const removing = (slot: number, { voters, change }: Example) =>
    previewOf(remove(slot), { voters, change: { 1: { sample: { maintenance } }, ...change } });

  it('removing a node is refused if writes would then depend on that host', () => {
    expect(removing(3, { voters: 3 })).toMatchObject({
      refusals: [expect.stringContaining('Writes would depend on node-2')],
      remedies: [{ kind: 'endMaintenance' }],
    });
  });

  it('replacing a node is refused if writes would depend on that host during the replacement', () => {
    expect(refusalsOf(replace(3, 9), { voters: 3, change: { 1: { sample: { maintenance } } } })).toContain(
      'would depend',
    );
  });

  it("that host's node, a dead node or a spare node can be removed", () => {
    expect(removing(2, { voters: 3 }).refusals).toEqual([]);
    expect(removing(3, { voters: 3, change: { 3: down } }).refusals).toEqual([]);
    expect(removing(3, { voters: 5 }).refusals).toEqual([]);
  });
});

describe('the preview of a membership change', () => {
  const tight = 'During the change, no failure is tolerated';
  const degraded = { voters: 3, change: { 3: down } };

  it.each<[MembershipChange, Example, string[]]>([
    [add, { voters: 2 }, []],
    [add, { voters: 3 }, ['4 voters tolerate no more failures than 3']],
    [remove(3), { voters: 4 }, []],
    [remove(3), { voters: 3 }, ['Afterwards no failure is tolerated', 'use an odd number']],
    [remove(2), degraded, ['use an odd number']],
    [remove(1), { voters: 1 }, []],
    [replace(3, 9), { voters: 5 }, []],
    [replace(3, 9), { voters: 3 }, [tight]],
    [replace(1, 9), { voters: 1 }, [tight]],
    [
      replace(3, 9),
      { voters: 5, change: { 3: { never: true }, 4: { never: true } } },
      [tight, 'node-4 is not reporting'],
    ],
    [move('/srv'), { voters: 4 }, [tight]],
    [move('/srv'), degraded, ['Writes stop while node-1 is down']],
  ])('warns exactly when the change lowers or wastes fault tolerance (%#)', (change, example, warnings) => {
    expect(previewOf(change, example).warnings).toEqual(warnings.map((text) => expect.stringContaining(text)));
  });

  it('names the nodes that the quorum lacks, and does not offer to accept an outage instead', () => {
    expect(refusalsOf(remove(2), degraded)).toContain('needed: node-3 is not working now');
    expect(planOf(remove(2), degraded).consent).toMatchObject({ outage: false });
  });

  it.each([
    [false, 'may be the last copy'],
    [true, 'belongs to a second cluster'],
  ])("warns before deleting a former member's data (in a split-brain cluster: %s)", (isRival, warning) => {
    const stored = { isLeaving: true, memberSlot: 9, former: { hasStoodDown: !isRival, isRival } };
    expect(previewOf(remove(3), undefined, { stored }).warnings).toEqual([expect.stringContaining(warning)]);
  });

  it("warns if a replacement node on the same host would not use the old node's data directory", () => {
    const warnings = (dataFolder: string | null) =>
      previewOf(replace(1, 1), { voters: 5 }, { stored: { dataFolder } }).warnings;
    expect([warnings(null), warnings('/srv')]).toEqual([[], [expect.stringContaining('used /srv')]]);
  });

  it('warns if a replacement on another host would not use the data directory of the other nodes', () => {
    const observed = observedExample({ voters: 3 });
    const status = clusterStatusOf({
      ...observed,
      members: observed.members.map((one) => ({ ...one, dataFolder: '/srv' })),
    });
    expect(previewOf(replace(3, 9), undefined, { status }).warnings.join()).toContain('has its data in /srv');
  });

  it('warns if the loss of one rack would stop writes afterwards, unless further changes follow', () => {
    const observed = observedExample({ voters: 3 });
    const hosts = new Map(
      [...observed.hosts].map(([id, host], at) => [id, { ...host, labels: { rack: `r${at + 1}` } }]),
    );
    const status = clusterStatusOf({ ...observed, hosts });
    const warnings = (rack: string, isOneOfSeveral = false) =>
      previewOf(replace(3, 9), undefined, { status, comingLabels: { rack }, isOneOfSeveral }).warnings.join();
    expect(warnings('r1')).toContain('loss of rack r1 stops writes');
    expect(warnings('r3')).not.toContain('rack');
    expect(warnings('r1', true)).not.toContain('rack');
  });
});

describe('a new node whose addition to the cluster was interrupted', () => {
  const again = (slot: number, dataFolder: string | null) => {
    const begun = {
      nodeId: nodeIdOf(slot),
      name: 'new',
      dataFolder: '/srv',
      peerPort: 2380,
      clientPort: 2379,
    } as StoredMember;
    return previewOf({ kind: 'add', clusterId, ...newNode(slot), dataFolder }, { voters: 4 }, { begun });
  };

  it('cannot get another data directory once it has joined', () => {
    expect(again(4, '/mnt').refusals).toEqual([expect.stringContaining('has already joined')]);
    for (const folder of ['/srv', null]) expect(again(4, folder).refusals).toEqual([]);
  });

  it('may get another data directory before it has joined, with a warning', () => {
    expect(again(9, '/mnt')).toMatchObject({
      refusals: [],
      warnings: [expect.stringContaining('last attempt specified /srv')],
    });
    expect(again(9, '/srv').warnings).toEqual([]);
  });
});
