/**
 * A console is killed during a recovery or a restore, and its state directory is deleted. A new console with the CA key
 * follows the status's advice, and etcdctl checks the result. SYNOD_KILL_EVERY_STEP=1 tries every step, which takes ten
 * minutes.
 */
import { execFile } from 'node:child_process';
import { cpSync, globSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { runChange } from '../../../electron/contract/change-kinds.ts';
import type { ClusterView } from '../../../electron/contract/model/model.ts';
import type { Remedy } from '../../../electron/contract/model/remedies.ts';
import type { EngineResources } from '../../../electron/engine/engine.ts';
import { accepting, deletionOf, INTERRUPTION } from '../../fixtures/engine/changes.ts';
import {
  buildResources,
  ended,
  snapshotWhere,
  succeeded,
  withSmallRuntime,
} from '../../fixtures/engine/engine-under-test.ts';
import { killAtStep } from '../../fixtures/engine/kill-engine.ts';
import { beginRecovery } from '../../fixtures/engine/recovery.ts';
import { type Console, Consoles } from '../../fixtures/engine/two-consoles.ts';
import { ETCDCTL, hasEtcdctl } from '../../fixtures/etcd/real-etcd.ts';
import { until } from '../../fixtures/until.ts';

const HOSTS = ['db1', 'db2', 'db3'];
const USUAL_STEPS = new Set(['Stop node', 'Configuration', 'Quorum']);
/** The status suggests this whenever it says that the majority is lost. */
const RECOVER: Remedy = { kind: 'recoverCluster' };
const MAX_COMMANDS = 3;
const isEveryStep = process.env['SYNOD_KILL_EVERY_STEP'] === '1';
const timeout = isEveryStep ? 1_800_000 : 400_000;

describe.skipIf(process.platform !== 'linux' || !hasEtcdctl)('a successor console (needs etcdctl)', { timeout }, () => {
  const consoles = new Consoles();
  const [name, passphrase] = ['orders', 'a long passphrase'];
  const path = join(consoles.dist, 'orders.backup');
  const acknowledged: string[] = [];
  let resources: EngineResources;
  let desk: Console;
  let clusterId = '';
  let sealed = '';
  let access: string[] = [];

  const etcdctl = (...words: string[]) =>
    until(`etcdctl ${words[0]}`, () => promisify(execFile)(ETCDCTL, [...access, ...words]), 60_000);
  const put = (key: string) => etcdctl('put', `k/${key}`, 'acknowledged').then(() => acknowledged.push(`k/${key}`));
  const keys = async () => (await etcdctl('get', 'k/', '--prefix', '--keys-only')).stdout.split('\n').filter(Boolean);
  const clusterWhere = async (holds: (cluster: ClusterView) => boolean) =>
    (await snapshotWhere(desk.client, ({ clusters }) => clusters.some(holds))).clusters[0] as ClusterView;
  const isWhole = ({ quorum, unfinished }: ClusterView) => quorum.working === 3 && unfinished.length === 0;
  const recover = () => beginRecovery(desk.client, { clusterId, name });
  const restore = () =>
    runChange(
      desk.client,
      { kind: 'clusterRestore', clusterId, source: { kind: 'backup', path } },
      accepting(deletionOf(name)),
    );
  const apply = () => runChange(desk.client, { kind: 'clusterApply', cluster: name }, accepting(INTERRUPTION));

  beforeAll(async () => {
    resources = withSmallRuntime(await buildResources(consoles.dist), consoles.dist);
    await consoles.up(resources, HOSTS.length);
    desk = await consoles.start(resources, HOSTS);
    const request = { name, hostIds: desk.hosts.map(({ hostId }) => hostId), peerPort: null, clientPort: null };
    const created = await runChange(desk.client, { kind: 'clusterCreate', ...request });
    await succeeded(desk.client, created.operationId);
    ({ clusterId } = created);
    ({ sealed } = await desk.client.clusters.exportKeys({ clusterId, passphrase }));
    const { endpoints, tls } = await desk.client.clusters.access({ clusterId });
    const files = Object.entries({ cacert: tls?.ca, cert: tls?.cert, key: tls?.key }).map(([option, file = '']) => {
      cpSync(file, join(consoles.dist, option));
      return `--${option}=${join(consoles.dist, option)}`;
    });
    access = [`--endpoints=${endpoints.join()}`, ...files];
  }, 180_000);
  afterAll(() => consoles.down());

  async function loseTwoNodes(): Promise<void> {
    const { nodes } = await clusterWhere(isWhole);
    for (const at of [1, 2]) {
      const { nodeId = '' } = nodes.find(({ hostId }) => hostId === desk.hosts[at]?.hostId) ?? {};
      const stop = await runChange(
        desk.client,
        { kind: 'nodeStop', clusterId, nodeId },
        accepting(INTERRUPTION, { kind: 'outage' }),
      );
      await succeeded(desk.client, stop.operationId);
      rmSync(consoles.pathAt(at, 'nodes', nodeId), { recursive: true });
    }
    await clusterWhere(({ hasLostMajority }) => hasLostMajority === true);
  }

  async function backUp(): Promise<void> {
    await succeeded(
      desk.client,
      (await desk.client.backups.take({ clusterId, path, force: true, why: null })).operationId,
    );
  }

  async function replaceConsole(work: readonly string[], step: string, meanwhile?: () => void): Promise<void> {
    const { stateDir } = desk;
    await consoles.close(stateDir);
    await killAtStep({ stateDir, resources, work }, step);
    rmSync(stateDir, { recursive: true });
    meanwhile?.();
    desk = await consoles.start(resources, HOSTS);
    // As after the lock's 90 s.
    for (const at of HOSTS.keys()) rmSync(consoles.pathAt(at, 'locks', `${clusterId}.json`), { force: true });
    await desk.client.clusters.importKeys({ sealed, passphrase });
    const asked = { hostIds: [desk.hosts[0]?.hostId ?? ''], cluster: null, authority: null };
    await desk.client.clusters.adopt({ ...asked, digest: (await desk.client.clusters.previewAdoption(asked)).digest });
  }

  /** Takes the first advice that it has not tried. Returns the commands and how they ended. */
  async function followStatus(): Promise<string[]> {
    const told: string[] = [];
    const adviceIn = ({ change, remedies = [], hasLostMajority }: ClusterView) =>
      [...(change?.remedies ?? []), ...remedies, ...(hasLostMajority ? [RECOVER] : [])]
        .map(
          ({ kind, command }) =>
            ({
              continueChange: command?.kind === 'recover' ? recover : restore,
              recoverCluster: recover,
              applyPlan: apply,
            })[kind as string],
        )
        .find((command) => command !== undefined && !told.some((line) => line.startsWith(command.name)));
    for (;;) {
      const cluster = await clusterWhere((view) => isWhole(view) || adviceIn(view) !== undefined).catch(async () => {
        const { health, unfinished } = await clusterWhere(() => true);
        throw new Error(`no advice after [${told.join('; ')}]: ${JSON.stringify([health, unfinished])}`);
      });
      const command = adviceIn(cluster);
      if (isWhole(cluster) || command === undefined) return told;
      const result = await command()
        .then(async ({ operationId }) => (await ended(desk.client, operationId)).failure?.message ?? 'succeeded')
        .catch(String);
      told.push(`${command.name}: ${result}`);
      expect(told.length, told.join('\n')).toBeLessThanOrEqual(MAX_COMMANDS);
      if (result === 'succeeded') await clusterWhere(isWhole);
    }
  }

  it.for([
    ['a recovery', loseTwoNodes, recover, ['recover', name]],
    ['a restore', backUp, restore, ['restoreInPlace', name, path]],
  ] as const)('finishes %s, and no acknowledged write is lost', async ([what, prepare, begin, work], { annotate }) => {
    await prepare();
    const { steps } = await succeeded(desk.client, (await begin()).operationId);
    const tried = [...new Set(steps.map(({ step }) => step))].filter((step) => isEveryStep || USUAL_STEPS.has(step));
    expect(tried).toEqual(expect.arrayContaining([...USUAL_STEPS]));
    for (const step of tried) {
      await put(`${what}/${step}`);
      await prepare();
      await replaceConsole(work, step);
      await annotate(`${step}: ${(await followStatus()).join('; ')}`);
      expect(await keys(), step).toEqual(acknowledged.toSorted());
    }
    await put(`${what}/afterwards`);
  });

  it('finishes the interrupted disaster recovery with every write, although the only surviving disk is lost too', async () => {
    const staged = () => HOSTS.map((_, at) => globSync(consoles.pathAt(at, 'nodes/*/recovery-inputs/*')).length);
    await put('on one disk');
    await loseTwoNodes();
    await replaceConsole(['recover', name], 'Certificates', () => {
      expect(staged()).toEqual([0, 1, 1]);
      for (const data of globSync(consoles.pathAt(0, 'nodes/*/data'))) rmSync(data, { recursive: true });
    });
    expect(await followStatus()).toEqual(['recover: succeeded']);
    expect(await keys()).toEqual(acknowledged.toSorted());
    await expect.poll(staged).toEqual([0, 0, 0]);
  });
});
