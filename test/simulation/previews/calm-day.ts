/** Previews and runs one change after the other on a simulated fleet in which nothing goes wrong. */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { VirtualTimeScheduler } from '../../../cluster-node/programs/simulator/scheduler.ts';
import type { MembershipChange } from '../../../electron/contract/changes/members.ts';
import type { ChangeStep, AnyChangeStepContext } from '../../../electron/engine/changes/runner/change.ts';
import { runChangeSteps } from '../../../electron/engine/changes/runner/run-steps.ts';
import { type Calls, SimulatedConsole } from '../fleet/console.ts';
import { installStandIns } from '../fleet/stand-ins.ts';
import { Story } from '../fleet/story.ts';
import { swap } from '../fleet/virtual/swap.ts';
import { VirtualTime } from '../fleet/virtual/virtual-time.ts';
import { CLUSTER, World } from '../fleet/world.ts';

export interface Compared {
  readonly title: string;
  readonly previewed: readonly string[] | undefined;
  /** What the steps say that the runner has begun. */
  readonly ran: readonly string[];
  /** Titles of those that may stop a voter or touch data, and have no words for a preview. */
  readonly silent: readonly string[];
}

/** These only stand for the steps of another change, which must then run. */
const NESTING = new Set(['Replace the certificates', 'Let the clusters follow']);
const SETTLED_MS = 3000;
const why = null;
const confirmed = { confirmName: CLUSTER, why };

type Compare = (
  shown: { runs?: readonly string[] | undefined },
  begun: Promise<{ operationId: string }>,
) => Promise<void>;

export async function calmDay(folder: string): Promise<Compared[]> {
  await installStandIns();
  const ran: string[] = [];
  const silent: string[] = [];
  swap(runChangeSteps, (real) => (work, { name, plan }, onDone) => {
    const run = (step: ChangeStep<AnyChangeStepContext>) => {
      const lines = NESTING.has(step.title) ? [] : [step.says ?? []].flat();
      ran.push(...lines.map((line) => (name === 'followHost' ? `${CLUSTER}: ${line}` : line)));
      ran.push(...(step.saysOnHosts ?? []).map(({ what }) => what));
      const isRisky = step.risk === 'stopsVoter' || step.risk === 'touchesData';
      if (isRisky && step.says === undefined && step.saysOnHosts === undefined) silent.push(step.title);
      return step.run(work);
    };
    const steps = plan.steps.map((step) => ({ ...step, run: () => run(step) }));
    return real(work, { name, plan: { ...plan, steps } }, onDone);
  });
  const scheduler = new VirtualTimeScheduler(1);
  const time = new VirtualTime(scheduler);
  const world = new World({ scheduler, story: new Story(scheduler), folder });
  const watcher = { onPlanned() {}, onStep() {}, onScript() {}, onError() {} };
  const console = new SimulatedConsole({ name: 'alice', world, watcher, release: 1 });
  const compared: Compared[] = [];
  const compare: Compare = async ({ runs: previewed }, begun) => {
    const { title, failure } = await console.follow((await begun).operationId);
    if (failure !== null) throw new Error(`${title}: ${failure.message}`);
    compared.push({ title, previewed, ran: ran.splice(0), silent: silent.splice(0) });
    await sleep(SETTLED_MS);
  };
  let isOver = false;
  const played = console.use((calls) => play(calls, world, compare)).finally(() => (isOver = true));
  await Promise.all([played, time.runUntil(Number.POSITIVE_INFINITY, () => isOver)]);
  return compared;
}

async function play(calls: Calls, world: World, compare: Compare): Promise<void> {
  const { hosts, clusters, plans, maintenance, restores, backups, actions } = calls;
  for (const name of world.names) await hosts.add(world.loginOf(name));
  const [spare = '', ...hostIds] = (await calls.fleet.get()).hosts.slice(0, 4).map((host) => host.hostId);
  const [hostId = ''] = hostIds;
  const ports = { peerPort: null, clientPort: null };
  const timeouts = { heartbeatMs: 500, electionTimeoutMs: 1500 };
  const apply = async (request: Parameters<typeof clusters.plan>[0]) => {
    const plan = await clusters.plan(request);
    await compare(plan, clusters.apply({ name: CLUSTER, plan: plan.hash, why }));
  };
  await apply({ name: CLUSTER, hostIds, ...ports, timeouts });
  const { clusterId, nodes } = (await calls.fleet.get()).clusters[0]!;
  const path = join(world.folder, 'backup');
  await backups.take({ clusterId, path, force: true, why });
  await sleep(SETTLED_MS);
  await clusters.configure({ clusterId, ...timeouts, settings: { maxTxnOps: 200 } });
  await apply({ clusterId });

  await compare(await plans.steps({ kind: 'restart', clusterId }), clusters.restart({ clusterId, why }));
  for (const wanted of [{}, { authority: true, hold: true }, { finish: true }]) {
    const order = { kind: 'rotation', clusterId, authority: false, hold: false, why, ...wanted } as const;
    await compare(await plans.steps(order), clusters.rotateCertificates(order));
  }
  const trust = { clusterId, change: { kind: 'revokeSerial', serial: 'ab' }, why } as const;
  await compare(await calls.cas.preview(trust), calls.cas.change(trust));
  const alerts = { clusterId, changes: [{ kind: 'configure' as const, afterMs: 20_000 }] };
  await compare(await plans.steps({ ...alerts, kind: 'alertSettings' }), calls.alerts.change(alerts));
  const keeping = { clusterId, keep: { hours: 1, days: 1, weeks: 1 }, why };
  await compare(await plans.steps({ ...keeping, kind: 'backupSettings' }), backups.configure(keeping));
  await compare(await plans.steps({ kind: 'enterMaintenance', hostId }), maintenance.enter({ hostId }));
  await compare(await plans.steps({ kind: 'endMaintenance', hostId }), maintenance.exit({ hostId }));
  await compare(await plans.steps({ kind: 'reboot', hostIds: [hostId] }), maintenance.reboot({ hostIds: [hostId] }));

  const moved = { hostId, address: world.loginOf(world.names[1]!).address };
  const following = async () => ({ operationId: (await hosts.change(moved)).operationIds[0]! });
  await compare(await hosts.previewChange(moved), following());
  const { nodeId, name } = nodes[0]!;
  for (const change of [
    { kind: 'move', clusterId, nodeId, dataFolder: '/srv/data' },
    { kind: 'replace', clusterId, nodeId, hostId: spare, dataFolder: null, ...ports },
  ] satisfies MembershipChange[])
    await compare(
      await clusters.previewMembers(change),
      clusters.changeMembers({ change, confirmName: name, acceptOutage: false, why }),
    );

  const restore = { clusterId, source: { kind: 'backup', path }, ...confirmed } as const;
  await compare(await restores.preview(restore), restores.run(restore));
  const undo = { ...restore, source: { kind: 'setAside', generation: null } } as const;
  await compare(await restores.preview(undo), restores.run(undo));
  await compare(await plans.steps({ kind: 'deleteSetAside', clusterId }), restores.deleteSetAside(restore));
  for (const action of [
    { kind: 'nodeRestart', clusterId, nodeId: nodes[1]!.nodeId },
    { kind: 'failover', clusterId, target: nodes[1]!.nodeId },
    { kind: 'clusterDestroy', clusterId, ...confirmed },
  ] as const)
    await compare({ runs: (await actions.preview(action)).runs.map(({ what }) => what) }, actions.run(action));
}
