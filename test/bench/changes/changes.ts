/** The changes, each with the loss that its operator accepts. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import * as z from 'zod';
import { USUAL_REVISION_BUMP } from '../../../electron/contract/backup.ts';
import { until } from '../../fixtures/until.ts';
import type { LabHost } from '../../lab/host.ts';
import type { Lab } from '../../lab/lab.ts';
import { accessSchema, Ledger, type Write } from './ledger.ts';
import type { Operator } from './operator.ts';

const NAME = 'bench';
const CONFIRM = ['--confirm', NAME];
const RECOVER = ['cluster', 'recover', NAME];
const ABANDON = ['cluster', 'abandon', NAME, ...CONFIRM];
const LEADER_WITHIN_MS = 120_000;

const statusSchema = z.object({
  leader: z.object({ nodeId: z.string() }),
  nodes: z.array(z.object({ nodeId: z.string(), name: z.string(), address: z.string() })),
});
const recoverySchema = z.object({
  preview: z.object({ account: z.object({ knownUntilUnixMs: z.number() }).nullable() }),
});

export interface Row {
  readonly change: string;
  /** null: it ran whole. */
  readonly killedAfter: string | null;
  /** Since the cluster was created. */
  readonly acknowledged: number;
  /** Not counting those of earlier rows. */
  readonly missing: number;
  readonly beyondConsent: number;
}

export interface Site {
  readonly lab: Lab;
  readonly folder: string;
  readonly writerProgram: string;
  readonly operator: Operator;
  readonly report: (row: Row) => void;
}

export interface Cluster extends Site {
  readonly ledger: Ledger;
}

/** The step after which a command is killed. Without one, it runs whole. */
type Step = string | undefined;

/** A killed creation has nodes that serve, and the client writes to them before it is run again. */
export async function create(site: Site, ending: AsyncDisposableStack, step?: string): Promise<Cluster> {
  const { lab, operator } = site;
  const hosts = lab.hosts.map(({ name }) => name).join();
  const words = ['cluster', 'create', NAME, '--hosts', hosts, '--place', 'system', '--data-dir', '/srv/data'];
  const killedAfter = await interrupt(site, words, step);
  const access = await operator.run(step ? ['cluster', 'access', NAME] : words);
  const cluster = { ...site, ledger: ending.use(new Ledger(site.writerProgram, accessSchema.parse(access))) };
  if (step) {
    await cluster.ledger.served(lab.hosts);
    await operator.run(words);
  }
  await judge(cluster, { change: 'create', killedAfter });
  return cluster;
}

export async function failover(cluster: Cluster, step?: string): Promise<void> {
  const { follower } = await findRoles(cluster);
  const words = ['failover', follower.name, '--yes'];
  await judge(cluster, { change: 'failover', killedAfter: await finish(cluster, words, step) });
}

export async function partitionAndHeal(cluster: Cluster, steps?: { partition: string; heal: string }): Promise<void> {
  const { leader } = await findRoles(cluster);
  const hosts = cluster.lab.hosts.filter(({ address }) => address !== leader.address);
  const isolate = ['fault', 'inject', '--isolate', leader.name, '--ttl', '30m', '--yes'];
  await judge(cluster, { change: 'partition', hosts, killedAfter: await finish(cluster, isolate, steps?.partition) });
  await judge(cluster, { change: 'heal', killedAfter: await finish(cluster, ['fault', 'heal'], steps?.heal) });
}

/** A restore may lose what the old data took after the backup began. Undoing it brings that back, and loses the rest. */
export async function restoreAndUndo(cluster: Cluster, steps?: { restore: string; undo: string }): Promise<void> {
  const { words, beganUnixMs } = await backUp(cluster);
  const isBeforeRestore = ofPresentData(cluster);
  const lost = await judge(cluster, {
    change: 'restore',
    killedAfter: await finish(cluster, words, steps?.restore),
    mayLose: (write) => isBeforeRestore(write) && write.acknowledgedUnixMs >= beganUnixMs,
  });
  cluster.ledger.expectBack(lost);
  const isBeforeUndo = ofPresentData(cluster);
  await judge(cluster, {
    change: 'undo-restore',
    killedAfter: await finish(cluster, ['cluster', 'undo-restore', NAME, ...CONFIRM], steps?.undo),
    mayLose: (write) => isBeforeUndo(write) && !isBeforeRestore(write),
  });
}

export async function abandonRestore(cluster: Cluster, step: string): Promise<void> {
  const killedAfter = await interrupt(cluster, (await backUp(cluster)).words, step);
  await cluster.operator.run(ABANDON);
  await judge(cluster, { change: 'restore, abandoned', killedAfter });
}

/** May lose what the old data took after the time in the account. Leaves one node. */
export async function recover(cluster: Cluster, step?: string): Promise<void> {
  const { operator, lab } = cluster;
  await loseMajority(cluster);
  const isBefore = ofPresentData(cluster);
  const shown = recoverySchema.parse(await operator.run(RECOVER, 2)).preview.account;
  assert(shown, 'the preview has no account');
  const killedAfter = await interrupt(cluster, [...RECOVER, ...CONFIRM], step);
  const last = recoverySchema.parse(await operator.run([...RECOVER, ...CONFIRM])).preview.account ?? shown;
  const keptUntilUnixMs = Math.max(shown.knownUntilUnixMs, last.knownUntilUnixMs);
  const mayLose = (write: Write) => isBefore(write) && write.acknowledgedUnixMs >= keptUntilUnixMs;
  await judge(cluster, { change: 'recover', killedAfter, hosts: [lab.host(1)], mayLose });
}

/** The lost hosts come back and take writes, also after a console has looked at them. */
export async function abandonRecovery(cluster: Cluster, step: string): Promise<void> {
  const { operator, ledger } = cluster;
  const lost = await loseMajority(cluster);
  const killedAfter = await interrupt(cluster, [...RECOVER, ...CONFIRM], step);
  await Promise.all(lost.map((host) => host.boot()));
  await ledger.served(lost);
  await operator.run(['cluster', 'status', NAME]);
  await ledger.served(lost);
  await operator.run(ABANDON);
  await judge(cluster, { change: 'recover, abandoned', killedAfter });
}

/** Returns the row's `killedAfter`. */
async function interrupt({ operator }: Site, words: readonly string[], step: Step): Promise<string | null> {
  if (!step) return null;
  return (await operator.kill(words, step)) ? step : `${step} (too late: it had ended)`;
}

/** Runs a command to its end, after a run that is killed. Returns the row's `killedAfter`. */
async function finish(cluster: Cluster, words: readonly string[], step: Step): Promise<string | null> {
  const killedAfter = await interrupt(cluster, words, step);
  // All nodes run by this step. What they acknowledge now must outlast the second run.
  if (step === 'Verify') await cluster.ledger.served(cluster.lab.hosts);
  await cluster.operator.run(words);
  return killedAfter;
}

interface Outcome extends Pick<Row, 'change' | 'killedAfter'> {
  /** Those whose nodes must serve. Default: all. */
  readonly hosts?: readonly LabHost[];
  /** Default: nothing may be lost. */
  readonly mayLose?: (write: Write) => boolean;
}

/** Reports the row, and returns the missing writes. */
async function judge({ ledger, lab, report }: Cluster, { hosts = lab.hosts, mayLose, ...row }: Outcome) {
  const { acknowledged, missing } = await ledger.check(hosts);
  const beyond = missing.filter((write) => !mayLose?.(write));
  report({ ...row, acknowledged, missing: missing.length, beyondConsent: beyond.length });
  for (const write of beyond.slice(0, 10)) process.stderr.write(`beyond the consent: ${JSON.stringify(write)}\n`);
  // The control: these changes are given writes to lose, and the check must see that.
  assert(!mayLose || missing.length > 0, `${row.change} has taken no write back`);
  return missing;
}

/** Tells writes to the present or earlier data from those to the next generation, whose revisions are far higher. */
function ofPresentData({ ledger }: Cluster): (write: Write) => boolean {
  const limit = ledger.highestRevision + USUAL_REVISION_BUMP / 2;
  return ({ revision }) => revision < limit;
}

/** Returns the command that restores the backup, once there are writes that it lacks. */
async function backUp({ operator, folder, ledger, lab }: Cluster) {
  const beganUnixMs = Date.now();
  const file = join(folder, `${beganUnixMs}.backup`);
  await operator.run(['cluster', 'backup', NAME, '--to', file]);
  await ledger.served(lab.hosts);
  return { beganUnixMs, words: ['cluster', 'restore', file, '--into', NAME, ...CONFIRM] };
}

/** All hosts but the first take writes that it never gets, and then lose power. Returns them. */
async function loseMajority({ lab, ledger }: Cluster): Promise<LabHost[]> {
  const lost = lab.hosts.slice(1);
  for (const host of lost) await lab.partition(lab.host(1), host);
  await ledger.served(lost);
  await Promise.all(lost.map((host) => host.cut()));
  await lab.heal();
  return lost;
}

function findRoles({ operator }: Cluster) {
  const ask = async () => {
    const { clusters } = await operator.run(['cluster', 'status', NAME]);
    const [{ leader: believed, nodes }] = z.tuple([statusSchema]).parse(clusters);
    const leader = nodes.find(({ nodeId }) => nodeId === believed.nodeId);
    const follower = nodes.find((node) => node !== leader);
    return leader && follower && { leader, follower };
  };
  return until('a leader', ask, LEADER_WITHIN_MS);
}
