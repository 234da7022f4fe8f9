import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { generationIdOf } from '../../../../../cluster-node/shared/contract/cluster/generation.ts';
import type { SalvageSurvey } from '../../../../../cluster-node/shared/contract/cluster/salvage.ts';
import type { Consent } from '../../../../contract/changes/consent.ts';
import { clusterStatusOf } from '../../../monitoring/status/cluster-status.ts';
import { type Change, NOW, nodeIdOf, observedExample } from '../../../monitoring/status/observed-under-test.ts';
import { type StoredCluster } from '../../../state/store/records.ts';
import { ScriptedCluster } from '../../actions/cluster-under-test.ts';
import type { ClusterStepContext } from '../../install/cluster/rollout.ts';
import { DATA_REPLACEMENT_SCOPE } from '../../runner/conflicts.ts';
import { callFailure } from '../../runner/fleet-under-test.ts';
import type { AcceptedRisks } from '../../runner/risks.ts';
import type { RecoveryFacts } from './facts.ts';
import { decided, factsOf, said } from './facts-under-test.ts';
import type { SurveyedNode } from '../data-folders/find-disks.ts';
import { recoveryPreviewOf, recoveryChange } from './recovery.ts';
import { recoverySeedOf } from './recovery-steps.ts';

const lossesIn = (facts: RecoveryFacts) => recoveryPreviewOf(facts).risks?.filter(({ kind }) => kind === 'loss');

describe('the preview of a disaster recovery', () => {
  it('warns of a split brain only if the unreachable hosts could form a quorum of their own', () => {
    const warnings = (facts: RecoveryFacts) => recoveryPreviewOf(facts).warnings.join(' ');
    expect(warnings(factsOf([{}, null, null]))).toMatch(/can form a quorum.*also stops automatically/);
    expect(warnings(factsOf([{}, {}, null]))).toMatch(/can serve serializable reads/);
  });

  it("says that clients' leases will end, unless no write is lost", () => {
    expect(recoveryPreviewOf(factsOf([{}, null, null])).runs.join()).toContain('Existing leases cannot be renewed');
    expect(recoveryPreviewOf(factsOf([{}, {}, null])).runs.join()).toContain('Lease TTLs restart');
  });

  it('also reads the disk of a node that will not be part of the recovered cluster', () => {
    const { nodes, account } = recoveryPreviewOf({
      ...factsOf([{}, { chosenUpTo: 200, chosen: [{ from: 1, upTo: 200 }] }, null]),
      without: [nodeIdOf(2)],
    });
    expect([nodes.map(({ survives }) => survives), account?.chosenUpTo]).toEqual([[true, false, false], 200]);
  });

  it('is refused if a node still serves clients, another admin console has changed the cluster, or no node survives', () => {
    const facts = factsOf([{}, null, null]);
    const refusal = (more: Partial<RecoveryFacts>) => recoveryPreviewOf({ ...facts, ...more }).refusals.join();
    expect(refusal({})).toBe('');
    expect(refusal({ serving: ['node-2'] })).toMatch(/not lost.*node-2 serves clients/);
    expect(refusal({ behind: 'Another console changed it.' })).toMatch(/^Another console/);
    expect(refusal({ without: [nodeIdOf(1)] })).toMatch(/^No node of orders can be recovered.*Leave out fewer nodes/);
  });

  it('is refused if a survivor has expired certificates, or a lost node has an open client port', () => {
    const facts = factsOf([{}, null, null]);
    const refusal = (more: Partial<RecoveryFacts>) => recoveryPreviewOf({ ...facts, ...more }).refusals.join();
    expect(refusal({ expired: [nodeIdOf(1)] })).toMatch(/have expired.*Renew them first/);
    expect(refusal({ unasked: ['node-1', 'node-2'] })).toMatch(/may not be lost: the client port on db2 is open/);
    expect(refusal({ expired: [nodeIdOf(2)], unasked: ['node-1'] })).toBe('');
  });

  it('only warns of expired certificates on a node that is no longer a member', () => {
    const facts = factsOf([{}, null, null]);
    const nodes = facts.nodes.map((node, at) => ({ ...node, member: { ...node.member, isLeaving: at === 0 } }));
    const { refusals, warnings } = recoveryPreviewOf({ ...facts, nodes, expired: [nodeIdOf(1)] });
    expect([refusals, warnings.at(-1)]).toEqual([[], expect.stringContaining('Renew them afterwards')]);
  });

  it('reports a total data loss if a restored cluster has served clients and only the snapshot that it started from is left', () => {
    const generation = { number: 2, startedAtUnixMs: 5, nextMemberSlot: 4 };
    const seed = { slot: 100, sha256: '', bytes: 1, revisionBump: 0, isPlanted: false };
    const start = { generation: 2, kind: 'restore', beganAtUnixMs: 0, seed, revision: 1, membersBefore: 3 } as const;
    const losesAll = (hasServed: boolean, more: Partial<SalvageSurvey> = { accepted: [] }) => {
      const facts = factsOf([{ generationId: 'c-00000001/2/5', ...more }, null, null]);
      const cluster = { ...facts.cluster, generation, beginnings: [{ ...start, hasServed }] };
      return recoveryPreviewOf(decided({ ...facts, cluster })).losesAll;
    };
    expect([losesAll(false), losesAll(true), losesAll(true, {})]).toEqual([false, true, false]);
  });

  it('names the node and the slots of writes that follow a damaged log record, and lists their loss as a risk', () => {
    const chosen = [
      { from: 1, upTo: 50 },
      { from: 52, upTo: 100 },
    ];
    const { account, warnings } = recoveryPreviewOf(factsOf([{ chosen }, null, null]));
    expect(lossesIn(factsOf([{ chosen }, null, null]))).toEqual([expect.not.objectContaining({ isPossible: true })]);
    expect(account?.entries.map(({ label }) => label)).toEqual([
      'Certainly chosen',
      'Not kept',
      'Possibly lost',
      'Unknown',
    ]);
    expect(account?.entries[1]?.details).toEqual([expect.stringContaining('51 slots (52 to 102) of node-1 on db1')]);
    expect(warnings[0]).toContain('bring back db2 or db3 first');
    expect(lossesIn(factsOf([{ chosen }, {}, null]))).toEqual([]);
  });

  it("reports the data loss if another admin console has already disabled the disks' data for a later restore or recovery", () => {
    const facts = factsOf([{}, {}, null]);
    const fencedFor = (supersededBy: string) =>
      recoveryPreviewOf({ ...facts, nodes: facts.nodes.map((node) => ({ ...node, supersededBy })) });
    const later = fencedFor(
      generationIdOf({ ...facts.cluster, generation: { number: 2, startedAtUnixMs: 5, nextMemberSlot: 4 } }),
    );
    expect(later).toMatchObject({ refusals: [], losesAll: true, account: { isComplete: false } });
    expect(later.warnings[0]).toMatch(/^Another console has started/);
    expect(fencedFor(generationIdOf(facts.cluster))).toMatchObject({ losesAll: false, account: { isComplete: true } });
  });

  it('reports a total loss only if nothing is left', () => {
    expect(recoveryPreviewOf(factsOf([{}, null, null])).losesAll).toBe(false);
    expect(recoveryPreviewOf(factsOf([{ chosen: [] }, null, null])).losesAll).toBe(true);
  });
});

describe('the preview of a disaster recovery, for each state of the cluster and its nodes,', () => {
  const [alone, two, all] = [factsOf([{}, null, null]), factsOf([{}, {}, null]), factsOf([{}, {}, {}])];
  const withCluster = (more: Partial<StoredCluster>) => ({ ...alone, cluster: { ...alone.cluster, ...more } });
  const withFirst = (
    facts: RecoveryFacts,
    more: Partial<SurveyedNode>,
    member: Partial<SurveyedNode['member']> = {},
  ) => ({
    ...facts,
    nodes: facts.nodes.map((node, at) =>
      at === 0 ? { ...node, ...more, member: { ...node.member, ...member } } : node,
    ),
  });
  const seenAs = (change: Record<number, Change>) => ({
    ...alone,
    status: clusterStatusOf(observedExample({ voters: 3, change })),
  });
  const generation = { number: 2, startedAtUnixMs: NOW, nextMemberSlot: 4 };
  const began = (hasServed: boolean) =>
    [
      { kind: 'recover', generation: 2, hasServed, beganAtUnixMs: NOW, seed: { slot: 101 } },
    ] as StoredCluster['beginnings'];
  const orderOf = (command: object) =>
    ({ command, generation, fenced: [], before: { nodes: [] } }) as unknown as StoredCluster['order'];
  const restoring = orderOf({ kind: 'restore' });
  const interrupted = (hasServed: boolean): Partial<StoredCluster> => ({
    lifecycle: 'incomplete',
    generation,
    beginnings: began(hasServed),
    order: orderOf({ kind: 'recover', without: [] }),
  });
  const unreadable = withFirst(two, { trouble: { kind: 'unreadable', text: 'EIO' } });
  const silent = { never: true };

  it.each<[RegExp, RecoveryFacts]>([
    [/has a quorum, so there is nothing to recover\.$/, seenAs({})],
    [/has a quorum.*Replace the nodes/, seenAs({ 3: silent })],
    [/node-1 follows a leader/, seenAs({ 2: silent, 3: silent })],
    [/node-1 serves clients/, { ...alone, serving: ['node-1'] }],
    [/node-1 serves clients/, { ...withFirst(two, {}, { isLeaving: true }), serving: ['node-1'] }],
    [/partly destroyed/, withCluster({ lifecycle: 'destroying' })],
    [/A restore/, withCluster({ lifecycle: 'incomplete', order: restoring })],
    [/have expired/, { ...two, expired: [nodeIdOf(2)] }],
  ])('refuses with the reason %s (%#)', (why, facts) => {
    expect(recoveryPreviewOf(facts)).toMatchObject({
      refusals: [expect.stringMatching(why)],
      warnings: [],
      account: null,
    });
  });

  it('is not refused because a former member serves clients, if no member is left', () => {
    expect(recoveryPreviewOf({ ...withFirst(alone, {}, { isLeaving: true }), serving: ['node-1'] }).refusals).toEqual(
      [],
    );
  });

  it.each<[string, RecoveryFacts]>([
    ['cannot be read: EIO', unreadable],
    ['no data; its disk is read-only', withFirst(two, { isWritable: false, disks: [] })],
    [
      'no data; its data is only partly moved',
      withFirst(two, { disks: [] }, { moving: { from: null, to: '/srv', isCopied: false } }),
    ],
    ['chosen up to slot 100, accepted up to 102', withFirst(two, {}, { isLeaving: true })],
  ])('does not count an unusable node or a non-member as a survivor: %s', (found, facts) => {
    expect(recoveryPreviewOf(facts).nodes).toMatchObject([
      { survives: false, found },
      { survives: true, disk: 'read' },
      { survives: false, found: 'its host does not respond' },
    ]);
  });

  it.each<[string, RecoveryFacts]>([
    ['would start empty', factsOf([{ chosen: [] }, null, null])],
    ['would start with the data of generation 1', decided(withCluster({ generation, beginnings: began(true) }))],
    ['node-1 cannot be read', unreadable],
    ['node-2 and node-3 will be former members', alone],
    ['whether db3 is dead', unreadable],
    ['node-1 will be a former member', withFirst(all, {}, { isLeaving: true })],
    ['also upgraded', { ...alone, releaseVersion: 'later' }],
    ['tolerates no failure', two],
  ])('includes the warning "%s" where it applies', (warning, facts) => {
    expect(recoveryPreviewOf(facts).warnings.join()).toContain(warning);
  });

  it('says that a recovery may be needless only if a quorum of the disks is intact', () => {
    expect(recoveryPreviewOf(all).warnings).toEqual([expect.stringContaining('no recovery is needed')]);
    expect(recoveryPreviewOf(alone).warnings.join()).not.toContain('no recovery is needed');
  });

  it('starts a new recovery even if the nodes of an interrupted one have a quorum and answer reads', () => {
    const facts = { ...all, status: seenAs({}).status, serving: ['node-1'] };
    const preview = recoveryPreviewOf(decided({ ...facts, cluster: { ...all.cluster, ...interrupted(false) } }));
    expect(preview).toMatchObject({ title: 'Recover orders', refusals: [], account: { generation: 1 } });
  });

  it('only finishes an interrupted recovery, instead of starting anew, if that one has committed a write and its nodes serve clients', () => {
    const cluster = { ...all.cluster, ...interrupted(true) };
    const [serving, down] = [seenAs({}), all].map(({ status }) =>
      recoveryPreviewOf(decided({ ...all, cluster, status })),
    );
    expect(serving).toMatchObject({
      title: 'Finish the recovery of orders',
      losesAll: false,
      account: null,
      warnings: [],
    });
    expect(down?.title).toBe('Recover orders');
  });
});

describe('in a disaster recovery from two nodes whose Paxos logs have diverged,', () => {
  it('the preview names the unused disk, and does not say that nothing is lost', () => {
    const facts = factsOf([{ differsAt: 40 }, {}, null]);
    const { nodes, warnings, account, consent } = recoveryPreviewOf(facts);
    expect(nodes[0]?.found).toMatch(/not used: its log differs from the majority's$/);
    expect(warnings[0]).toMatch(/^The recovery loses writes/);
    expect(account?.entries[2]?.details).toEqual([expect.stringMatching(/of node-1 on db1 .* that log differs/)]);
    expect(account).toMatchObject({ isComplete: false, knownUntilUnixMs: null });
    expect(said(facts)?.at(-1)).toMatch(/only one side is kept/);
    expect(consent?.data?.kept?.unused).toEqual([1]);
  });

  it('the recovery is refused until the operator excludes one of the nodes, as the refusal advises', () => {
    const facts = factsOf([{ differsFrom: [2] }, { differsFrom: [1] }, null]);
    expect(recoveryPreviewOf(facts).refusals).toEqual([
      expect.stringMatching(/^The logs of node-1 and node-2 .*--without/),
    ]);
    const { refusals, nodes } = recoveryPreviewOf(decided({ ...facts, without: [nodeIdOf(1)] }));
    expect([refusals, nodes[0]?.found]).toEqual([[], expect.stringContaining('not used')]);
  });
});

describe('a disaster recovery', () => {
  const alone = factsOf([{}, null, null]);
  const planOf = (facts: RecoveryFacts, survivors = [nodeIdOf(1)]) =>
    recoveryChange.plan({ clusterId: facts.cluster.clusterId, without: [], survivors }, facts);
  const deletion = { kind: 'deletion', subject: 'orders' } as const;
  const obstacleOf = (
    facts: RecoveryFacts,
    {
      survivors,
      consent,
      acceptLoss,
    }: { survivors?: string[]; consent?: Consent | undefined; acceptLoss?: boolean } = {},
  ) =>
    callFailure(planOf(facts, survivors), consent, acceptLoss ? [deletion, { kind: 'loss' }] : [deletion])?.kind ??
    null;
  const riskyIn = (facts: RecoveryFacts) =>
    planOf(facts).steps.flatMap(({ checkConsent, title }) => (checkConsent ? title : []));

  it("needs the cluster's name as confirmation, locks the surviving hosts, and supersedes any unfinished admin operation", () => {
    expect(planOf(alone)).toMatchObject({
      refusals: [],
      risks: [deletion],
      lock: { nodeIds: [nodeIdOf(1)] },
      unfinished: 'ends',
      touches: DATA_REPLACEMENT_SCOPE,
    });
  });

  it('gives up all data only if the operator accepts that loss', () => {
    const empty = factsOf([{ chosen: [] }, null, null]);
    expect([obstacleOf(empty), obstacleOf(empty, { acceptLoss: true })]).toEqual(['lossNotAccepted', null]);
  });

  it('drops writes that it has found on a disk only if the operator accepts that loss', () => {
    const gap = factsOf([{ chosen: [{ from: 1, upTo: 99 }] }, null, null]);
    expect([obstacleOf(gap), obstacleOf(gap, { acceptLoss: true })]).toEqual(['lossNotAccepted', null]);
  });

  it('is refused if the surviving nodes differ from those that its preview showed', () => {
    const others = [[2], [1, 2]].map((slots) => obstacleOf(alone, { survivors: slots.map(nodeIdOf) }));
    expect([...others, obstacleOf(factsOf([{}, {}, null]))]).toEqual(['stale', 'stale', 'stale']);
    expect(obstacleOf(factsOf([{}, {}, null]), { survivors: [1, 3].map(nodeIdOf) })).toBe('stale');
  });

  it('stops if the data loss is greater than its preview showed, even if the operator has accepted any loss', () => {
    const agreed = { consent: recoveryPreviewOf(alone).consent, acceptLoss: true };
    const less = factsOf([{ chosen: [{ from: 1, upTo: 50 }] }, null, null]);
    expect([obstacleOf(alone, agreed), obstacleOf(less, agreed)]).toEqual([null, 'consentOutdated']);
    expect(obstacleOf(factsOf([{ chosen: [] }, null, null]), { consent: agreed.consent })).toBe('consentOutdated');
  });

  it('stops if a lost host answers again, even if the operator has excluded its node', () => {
    const back = { ...factsOf([{}, {}, null]), without: [nodeIdOf(2)] };
    expect(callFailure(planOf(back), recoveryPreviewOf(alone).consent)?.message).toContain(
      'host-2 is responding again',
    );
  });

  it("requires the cluster's name as confirmation and a lock on the surviving hosts before it reads the disks", () => {
    const deps = { store: { cluster: () => alone.cluster } } as unknown as ClusterStepContext['deps'];
    const survivors = [nodeIdOf(1)];
    expect(recoveryChange.planLater?.outline(deps, { clusterId: 'c-00000001', without: [], survivors })).toMatchObject({
      risks: [deletion],
      lock: { nodeIds: survivors },
      steps: [{ title: expect.stringContaining('CA key') }, { title: expect.stringContaining('runtime') }],
    });
  });

  it("rechecks the operator's approval before it stops nodes, stores the new cluster generation, installs it and makes the first write", () => {
    expect(riskyIn(alone)).toEqual([
      'Record the attempt, stop the nodes and fence their data',
      'Store and record the next generation',
      'Install the files',
      expect.stringMatching(/^Write a key/),
    ]);
  });

  it("treats the operator's approval as outdated once the cluster has a quorum again", async () => {
    const facts = factsOf([{}, {}, {}]);
    const { checkConsent } = planOf(facts).steps.find((step) => step.checkConsent)!;
    const check = (status: RecoveryFacts['status']) => {
      const keysOf = () => ({ consoleTls: () => Promise.resolve({}) });
      const deps = { store: { cluster: () => facts.cluster }, nodes: { status: () => status }, keysOf };
      const work = { deps, cluster: facts.cluster, run: { signal: new AbortController().signal } };
      return checkConsent?.(work as unknown as ClusterStepContext);
    };
    await expect(check(facts.status)).resolves.toBeUndefined();
    await expect(check(clusterStatusOf(observedExample({ voters: 3 })))).rejects.toMatchObject({
      failure: { kind: 'consentOutdated' },
    });
  });

  it("tries to reach the lost hosts again when it rechecks the operator's approval", async () => {
    const { cluster, status } = alone;
    const asked: string[] = [];
    const read = async (_script: unknown, _input: unknown, { login }: { login: { hostId: string } }) =>
      asked.push(login.hostId);
    // Without a certificate the check ends before it connects to a client port.
    const keysOf = () => ({ consoleTls: () => Promise.reject(new Error('no certificate')) });
    const deps = { store: { cluster: () => cluster }, nodes: { status: () => status }, port: { read }, keysOf };
    const work = { deps, cluster, run: { signal: new AbortController().signal } } as unknown as ClusterStepContext;
    const { checkConsent } = planOf(alone).steps.find((step) => step.checkConsent)!;
    await expect(checkConsent?.(work)).rejects.toThrow('no certificate');
    expect(asked).toEqual(['h-00000002', 'h-00000003']);
  });

  it('saves the in-memory state of a node before it stops that node', () => {
    const facts = { ...alone, toRescue: alone.nodes[0]?.member ?? null };
    const { runs } = recoveryPreviewOf(facts);
    expect([lossesIn(facts), lossesIn(alone)]).toMatchObject([[{ subject: 'memory', isPossible: true }], []]);
    expect(runs.slice(0, 2)).toEqual([
      expect.stringMatching(/^Save the state of node-1/),
      expect.stringMatching(/^Stop node-1/),
    ]);
  });

  it("continues after failing to save a node's in-memory state only if the operator accepts that loss", async () => {
    const downloadsDir = mkdtempSync(join(tmpdir(), 'synod-memory-'));
    onTestFinished(() => rmSync(downloadsDir, { recursive: true }));
    const step: ClusterStepContext['run']['step'] = (_, action) => action({ progress: () => undefined });
    const deps = { hosts: { get: () => ({}) }, routes: { asConsole: () => Promise.reject(new Error('no answer')) } };
    const hosts = {
      resources: {},
      store: { listMembers: () => [] },
      seeds: { of: () => null, downloadsDir },
      keysOf: () => ({ dir: '/nonexistent', known: () => null }),
      nodes: new ScriptedCluster({ voters: 3 }),
    };
    const work = {
      deps: { ...deps, ...hosts },
      cluster: alone.cluster,
      claim: {},
      run: { step, signal: new AbortController().signal },
    } as unknown as ClusterStepContext;
    const save = async (accepted: AcceptedRisks) => {
      const { steps } = planOf({ ...alone, toRescue: alone.nodes[0]?.member ?? null });
      await steps[0]?.run({ ...work, accepted });
      return steps.find(({ title }) => title.startsWith('Save'))?.run({ ...work, accepted });
    };
    await expect(save([])).rejects.toMatchObject({ failure: { kind: 'lossNotAccepted' } });
    await expect(save([{ kind: 'loss', subject: 'memory' }])).resolves.toBe(false);
    await expect(save([{ kind: 'loss' }])).rejects.toMatchObject({ failure: { kind: 'lossNotAccepted' } });
  });

  it('sets the new revision above the last revision seen on a lost node', () => {
    const facts = factsOf([{}, null, null], { ageMs: 60_000, sample: { revision: 900 } });
    const made = (revision: number) => recoverySeedOf({ slot: 100, sha256: '', bytes: 1, revision }, facts);
    expect(made(70)).toMatchObject({ revision: 1_000_000_900, seed: { revisionBump: 1_000_000_830 } });
    expect(made(2000).revision).toBe(1_000_002_000);
  });
});
