import { join } from 'node:path';
import { describe, expect } from 'vitest';
import { runChange } from '../../../../../electron/contract/change-kinds.ts';
import type { SettingsChange } from '../../../../../electron/contract/model/settings.ts';
import type { Desk } from '../../../../simulation/fleet/stories/desk.ts';
import { saying, story } from '../../../../simulation/fleet/stories/story.ts';

async function replacement(ann: Desk, from: number, to: number) {
  const { nodeId } = await ann.nodeOn(from);
  const usual = { peerPort: null, clientPort: null, dataFolder: null };
  return { kind: 'replace', clusterId: ann.clusterId, nodeId, hostId: ann.hostId(to), ...usual } as const;
}

const configure = ({ calls, clusterId }: Desk, settings: SettingsChange) =>
  calls.clusters.configure({ clusterId, heartbeatMs: 500, electionTimeoutMs: 1500, settings });

describe('unfinished changes', () => {
  story('an interrupted replacement resumes without repeating its completed steps', async (ann) => {
    const change = await replacement(ann, 2, 4);
    await ann.killedAt('Catch up', ann.changeMembers(change, 'node-2'));
    expect((await ann.view()).change?.remedies).toMatchObject([
      { kind: 'replaceNode', node: 'node-2', host: 'host-4' },
      { kind: 'abandonChange' },
    ]);
    expect((await ann.preview({ kind: 'membersChange', change })).runs).not.toContainEqual(saying('as a learner'));
    await ann.done(ann.changeMembers(change, 'node-2'));
    expect((await ann.whole()).quorum.voters).toBe(3);
  });

  story("a resumed replacement's preview starts the installed learner without reinstalling it", async (ann) => {
    const change = await replacement(ann, 2, 4);
    await ann.killedAt('Take in as a learner', ann.changeMembers(change, 'node-2'));
    await ann.view(({ nodes }) => nodes.some(({ name, service }) => name === 'node-4' && service?.state === 'stopped'));
    const { runs } = await ann.preview({ kind: 'membersChange', change });
    expect(runs).toContainEqual(saying('start the new node'));
    expect(runs).not.toContainEqual(saying('put runtime'));
    await ann.done(ann.changeMembers(change, 'node-2'));
    await ann.whole();
  });

  story('a killed rolling restart resumes with the remaining nodes', async (ann, stage) => {
    const pids = () => stage.nodes.running().map(({ pid }) => pid);
    const before = pids();
    await ann.killedAt('Catch up', ann.restart());
    const restarted = pids().filter((pid) => !before.includes(pid));
    expect(restarted).toHaveLength(1);
    const { change } = await ann.view(({ quorum }) => quorum.working === 3);
    expect(change?.remedies).toMatchObject([{ kind: 'restartCluster' }, { kind: 'abandonChange' }]);
    const { runs } = await ann.preview({ kind: 'clusterRestart', clusterId: ann.clusterId });
    expect(runs.at(-1)).toMatch(/^restart node-\d and node-\d one after/);
    expect((await ann.done(ann.restart())).outcome).toMatch(/It skipped node-\d, which/);
    expect(pids().filter((pid) => [...before, ...restarted].includes(pid))).toEqual(restarted);
    await ann.whole();
  });

  story('the status advises an apply instead of resuming a restart if settings have changed', async (ann) => {
    await ann.killedAt('Catch up', ann.restart());
    await configure(ann, { maxTxnOps: 300 });
    const { change } = await ann.view(({ quorum }) => quorum.working === 3);
    expect(change?.remedies).toMatchObject([{ kind: 'applyPlan' }, { kind: 'abandonChange' }]);
    await ann.done(ann.apply());
    expect((await ann.whole()).unfinished).toEqual([]);
  });

  story('a destroy that is still running is not reported as unfinished', async (ann) => {
    const { clusterId } = ann;
    const begun = ann.destroy();
    await ann.view(({ lifecycle }) => lifecycle === 'destroying');
    const { refusals } = await ann.preview({ kind: 'clusterRestart', clusterId });
    expect(String(refusals)).not.toContain('Destroy it again');
    await ann.done(begun);
  });

  story('a rolling restart that was abandoned or refused is not reported as unfinished', async (ann) => {
    await ann.killedAt('Catch up', ann.restart());
    expect((await ann.done(ann.abandon())).outcome).toContain('are abandoned');
    await ann.whole();
    await ann.done(ann.act('nodeStop', 3));
    const preview = await ann.preview({ kind: 'clusterRestart', clusterId: ann.clusterId });
    expect(preview.refusals).toEqual([saying('node-3 is not running')]);
    expect((await ann.failure(ann.restart()))?.kind).toBe('pendingChanges');
    expect((await ann.view()).unfinished).toEqual([]);
  });

  story("the status names an interrupted apply's last step, and advises a new one if abandoned", async (ann) => {
    await configure(ann, { maxTxnOps: 300 });
    await ann.killedAt('Catch up', ann.apply());
    expect((await ann.view()).unfinished).toEqual([saying('last completed step was “Install the files”')]);
    await ann.done(ann.abandon());
    const { unfinished, remedies } = await ann.view();
    expect(unfinished).toEqual(['The last change was abandoned. Apply the plan to make all hosts consistent again.']);
    expect(remedies).toMatchObject([{ kind: 'applyPlan' }]);
    await ann.done(ann.apply());
    await ann.whole();
  });

  story('an interrupted restore is listed as a refusal in the previews of other changes', async (ann, stage) => {
    const { clusterId, calls } = ann;
    const source = { kind: 'backup', path: join(stage.folder, 'backup') } as const;
    await ann.done(calls.backups.take({ clusterId, path: source.path, force: true, why: null }));
    await ann.killedAt('Stop node', ann.restore(source));
    const refused = { refusals: [saying('did not finish')] };
    expect(await ann.preview({ kind: 'clusterRestart', clusterId })).toMatchObject(refused);
    expect(await ann.preview({ kind: 'clusterRestore', clusterId, source, revisionBump: 2_000_000_000 })).toMatchObject(
      {
        ...refused,
        failure: { kind: 'unfinishedChange' },
      },
    );
    await expect(ann.apply()).rejects.toMatchObject({ data: { kind: 'unfinishedChange' } });
  });

  story('a destroy that was stopped is audited as cancelled', async (ann) => {
    const begun = ann.destroy();
    await ann.reaches('Connect', begun);
    expect(await ann.calls.operations.stop(await begun)).toMatchObject({ failure: { kind: 'incomplete' } });
    expect(await ann.calls.audit.list({ limit: 1 })).toMatchObject([{ result: 'failed', isCancelled: true }]);
    await ann.done(ann.destroy());
  });

  story('a stopped apply is not marked as failed, and can be completed after a host is wiped', async (ann, stage) => {
    await configure(ann, { maxTxnOps: 300 });
    const begun = ann.apply();
    await ann.reaches('Catch up', begun);
    expect(await ann.calls.operations.stop(await begun)).toMatchObject({ state: 'unknown' });
    expect((await ann.calls.clusters.shared({ clusterId: ann.clusterId })).record?.result).toBe('inProgress');
    expect((await ann.calls.audit.list({ limit: 1 }))[0]?.result).toBe('unknown');
    stage.empty(3);
    await ann.reopen();
    await ann.view(({ change, quorum }) => change?.remedies?.[1]?.kind === 'replaceNode' && quorum.working === 2);
    await ann.done(ann.changeMembers(await replacement(ann, 3, 3), 'node-3'));
    await ann.done(ann.apply());
    await ann.whole();
  });

  story('abandoning a restore that was killed twice starts all nodes again', async (ann, stage) => {
    const path = join(stage.folder, 'backup');
    await ann.done(ann.calls.backups.take({ clusterId: ann.clusterId, path, force: true, why: null }));
    for (let kills = 0; kills < 2; kills++) await ann.killedAt('Stop node', ann.restore({ kind: 'backup', path }));
    await ann.done(ann.abandon());
    expect((await ann.whole()).quorum.working).toBe(3);
  });

  story("after a restore is abandoned, the status advises replacing a wiped host's node", async (ann, stage) => {
    const path = join(stage.folder, 'backup');
    await ann.done(ann.calls.backups.take({ clusterId: ann.clusterId, path, force: true, why: null }));
    stage.empty(3);
    await ann.killedAt('Begin the generation', ann.restore({ kind: 'backup', path }));
    await ann.done(ann.abandon());
    await ann.view(({ wayOut, quorum }) => wayOut?.remedies?.[1]?.kind === 'replaceNode' && quorum.working === 2);
    await ann.done(ann.changeMembers(await replacement(ann, 3, 3), 'node-3'));
    await ann.whole();
  });
});

describe('a database above its quota', () => {
  story('gets a higher quota with a host down only if the outage is accepted', async (ann, stage) => {
    await configure(ann, { quotaBytes: 32 << 20 });
    await ann.done(ann.apply());
    stage.growStore(48 << 20);
    stage.powerOff(3);
    await ann.view(({ quorum, health }) => quorum.working === 2 && health.level === 'bad');
    await configure(ann, { quotaBytes: 64 << 20 });
    const pids = () => stage.nodes.running().map(({ pid }) => pid);
    const before = pids();
    expect((await ann.failure(ann.apply()))?.kind).toBe('notAgreed');
    expect(pids()).toEqual(before);
    const plan = await ann.plan();
    expect(plan.warnings).toContainEqual(saying('quorum is lost during each restart'));
    await ann.ended(runChange(ann.calls, { kind: 'clusterApply', cluster: ann.clusterId }, { accepted: plan }));
    await stage.put(1, 'again');
  });

  story('fails a restore, and its rollback, as not serving', async (ann, stage) => {
    const path = join(stage.folder, 'backup');
    await ann.done(ann.calls.backups.take({ clusterId: ann.clusterId, path, force: true, why: null }));
    await configure(ann, { quotaBytes: 8 << 20 });
    expect((await ann.failure(ann.restore({ kind: 'backup', path })))?.kind).toBe('notServing');
    expect((await ann.view()).lastApplied).toBeUndefined();
    expect((await ann.calls.clusters.shared({ clusterId: ann.clusterId })).record?.result).toBe('failed');
    expect((await ann.failure(ann.restore({ kind: 'setAside', generation: null })))?.kind).toBe('notServing');
  });

  story('fails an apply, with the advice to raise the quota', async (ann, stage) => {
    await configure(ann, { quotaBytes: 32 << 20 });
    const begun = ann.apply();
    await ann.reaches('Lock', begun);
    stage.growStore(48 << 20);
    expect(await ann.failure(begun)).toMatchObject({ kind: 'notServing', nextStep: saying('raise the quota') });
  });
});
