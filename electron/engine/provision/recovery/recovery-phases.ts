/**
 * A recovery, as a list of phases. Until `beginGeneration`, no data is touched, and running it again begins anew. After
 * that, running it again or applying the plan does what is left.
 */
import { rm } from 'node:fs/promises';
import type { Salvaged } from '../../../../cluster-node/contract/salvage.ts';
import { formatBytes, listed } from '../../../../cluster-node/contract/wording.ts';
import { USUAL_REVISION_BUMP } from '../../../contract/backup.ts';
import type { CommandLog } from '../../audit/command-log.ts';
import { takeBackup } from '../../backup/take-backup.ts';
import { FailureError, failureOf } from '../../failures/failure.ts';
import type { StepReport, StepResult } from '../../operations/operations.ts';
import { sayRival } from '../../status/generations.ts';
import { counted } from '../../status/wording.ts';
import { generationOf, type StoredMember } from '../../store/records.ts';
import { HostApply, stepName } from '../apply/host-apply.ts';
import type { Claim } from '../record/claim.ts';
import { checkHosts } from '../rollout/hosts-away.ts';
import { takeLock } from '../rollout/phases.ts';
import * as reseed from '../rollout/reseed.ts';
import {
  announceOnHosts,
  newRollout,
  type ProvisioningParts,
  type Rollout,
  type RolloutPhase,
  WHOLE,
} from '../rollout/rollout.ts';
import { writeSalvaged } from '../salvage/salvage.ts';
import { accountOf, inShort } from './account.ts';
import { sayKeptAccess } from './kept-access.ts';
import { findRemains, type Remains, rescuePath } from './remains.ts';
import { standDown } from './stand-down.ts';

export interface RecoveryWork {
  readonly claim: Claim;
  readonly log: CommandLog;
  /** As found while the nodes still ran. */
  readonly remains: Remains;
  readonly survivors: readonly StoredMember[];
  readonly acceptLoss: boolean;
}

/** Lets the hosts be checked and get their programs before there is a seed. It is never stored. */
const NO_SEED = { slot: 0, sha256: '0'.repeat(64), bytes: 0, revisionBump: 0, isPlanted: true };

/** Returns the outcome. Throws FailureError. */
export async function recover(parts: ProvisioningParts, work: RecoveryWork): Promise<string> {
  const rollout = await rolloutOf(parts, work);
  const nodeIds = work.survivors.map(({ nodeId }) => nodeId);
  let next: reseed.NextGeneration = { kind: 'recover', nodeIds, seed: NO_SEED, revision: 0 };
  let kept = '';
  let isAllSaved = true;
  const makeSeed = async () => {
    const remains = await readAgain(rollout, work, isAllSaved);
    const salvaged = await buildSeed(rollout, { ...work, remains });
    const revision = Math.max(salvaged.revision, highestRevision(work.remains)) + USUAL_REVISION_BUMP;
    const { slot, sha256, bytes } = salvaged;
    next = {
      ...next,
      revision,
      seed: { slot, sha256, bytes, revisionBump: revision - salvaged.revision, isPlanted: false },
    };
    kept = ` It has ${counted(salvaged.keys, 'key')} as of revision ${salvaged.revision}, and goes on from revision ${revision}.`;
  };
  announceOnHosts(rollout, ['Connect', 'Check host', 'Upload', 'Stop node']);
  await reseed.runReseed(rollout, [
    reseed.aimAtGeneration(() => next),
    checkHosts('all'),
    takeLock,
    reseed.uploadFiles,
    { title: 'Save what only a running node has', run: async () => (isAllSaved = await rescueMemory(rollout, work)) },
    reseed.stopNodes,
    { title: 'Make the seed from the disks', run: makeSeed },
    reseed.beginGeneration(() => next),
    stopFormer(work),
    ...reseed.startGeneration,
  ]);
  await rm(rescuePath(parts, rollout.cluster), { force: true });
  return outcomeOf(rollout, kept);
}

/** Does what an interrupted recovery has left after `beginGeneration`. */
export async function finishRecovery(parts: ProvisioningParts, work: RecoveryWork): Promise<string> {
  const rollout = await rolloutOf(parts, work);
  await reseed.runReseed(rollout, [checkHosts('all'), takeLock, stopFormer(work), ...reseed.startGeneration]);
  await rm(rescuePath(parts, rollout.cluster, generationOf(rollout.cluster) - 1), { force: true });
  return outcomeOf(rollout, '');
}

async function rolloutOf(parts: ProvisioningParts, { claim, log, remains, survivors }: RecoveryWork): Promise<Rollout> {
  const cluster = parts.planning.withVersions(remains.cluster);
  const rollout = await newRollout(parts, { cluster, claim }, log);
  const wishes = await parts.planning.wishes(cluster, survivors);
  const hosts = wishes.map((wish) => new HostApply(parts, wish, { run: claim.run, log, fence: claim.fence }));
  return { ...rollout, hosts };
}

/** Saves what only a running node has. Returns false if that failed and the loss is accepted. */
async function rescueMemory({ parts, run }: Rollout, { remains, acceptLoss }: RecoveryWork): Promise<boolean> {
  const { toRescue, cluster } = remains;
  if (toRescue === null) return true;
  const save = async (report: StepReport) => {
    const ways = await parts.ways.asConsole(cluster, [toRescue]);
    const request = { cluster, ways, path: rescuePath(parts, cluster), nowUnixMs: parts.clock() };
    return takeBackup({ ...request, force: true, isKnownOnly: true }, { signal: run.signal, report });
  };
  const { state } = await run.step(stepName(parts.hosts.get(toRescue.hostId), 'Save the state in memory'), (report) =>
    save(report).then(
      ({ slot }): StepResult => ({ state: 'succeeded', detail: `up to slot ${slot}` }),
      (cause: unknown): StepResult => {
        run.signal.throwIfAborted();
        const { message } = failureOf(cause);
        if (acceptLoss) return { state: 'skipped', detail: message };
        throw new FailureError(
          {
            kind: 'lossNotAccepted',
            message: `${toRescue.name} has writes in its memory that no disk has, and they could not be saved, so it was not stopped. ${message}`,
            nextStep: `Mend that, or copy the keys from ${toRescue.name} with serializable reads. Or accept the loss, and go on with the disks alone.`,
          },
          { cause },
        );
      },
    ),
  );
  return state === 'succeeded';
}

/** The stopped nodes accept nothing more, so this reading is final. */
async function readAgain(
  { parts, run }: Rollout,
  { remains: before, log }: RecoveryWork,
  isAllSaved: boolean,
): Promise<Remains> {
  const read = new Set(before.nodes.filter(({ trouble }) => trouble === null).map(({ member }) => member.nodeId));
  const look = { signal: run.signal, log, isStopped: true, asks: ({ nodeId }: StoredMember) => read.has(nodeId) };
  const { remains } = await run.step({ ...WHOLE, step: 'Read the disks again' }, async () => {
    const now = await findRemains(parts, before.cluster, look);
    if (isAllSaved && (now.generation !== before.generation || now.plan.upTo < before.plan.upTo))
      throw new FailureError({
        kind: 'stale',
        message: `The disks reached slot ${before.plan.upTo} a moment ago, and only slot ${now.plan.upTo} now. No data was touched.`,
        nextStep: 'Look at the account of the loss again.',
        remedies: [{ kind: 'recoverCluster', cluster: before.cluster.name }],
      });
    return { state: 'succeeded', detail: inShort(accountOf(now)), remains: now };
  });
  return remains;
}

async function buildSeed(rollout: Rollout, { remains: { plan }, log }: RecoveryWork): Promise<Salvaged> {
  const { parts, run } = rollout;
  const { salvaged } = await run.step({ ...WHOLE, step: 'Build the snapshot' }, async (report) => {
    const made = await writeSalvaged(
      parts,
      { plan, to: reseed.nextSeedPath(rollout) },
      { signal: run.signal, log, report },
    );
    return { state: 'succeeded', detail: `up to slot ${made.slot}, ${formatBytes(made.bytes)}`, salvaged: made };
  });
  return salvaged;
}

/** The highest revision that this console knows clients may have seen. The bump covers the others. */
function highestRevision({ cluster, status }: Remains): number {
  const seen = status.members.map(({ observation }) => observation?.sample?.revision ?? 0);
  return Math.max(cluster.beginnings?.at(-1)?.revision ?? 0, ...seen);
}

/** A failure is no reason to leave the survivors down: they refuse the node, and `FormerWatch` tries again. */
const stopFormer = ({ log }: RecoveryWork): RolloutPhase => ({
  title: 'Stop the former members whose hosts answer',
  async run({ parts, run, cluster: { clusterId } }) {
    const cluster = parts.store.cluster(clusterId);
    const reached = parts.store
      .listLeaving(clusterId)
      .filter(({ former, hostId }) => former && parts.hosts.isReachable(hostId));
    const stop = (member: StoredMember) =>
      run.step(stepName(parts.hosts.get(member.hostId), 'Stop former member'), () =>
        standDown(parts, { cluster, member, generation: generationOf(cluster) }, { signal: run.signal, log }).then(
          (done): StepResult =>
            done === 'stopped'
              ? { state: 'succeeded', detail: `${member.name} is stopped for good` }
              : { state: 'skipped', detail: `${member.name} ${sayRival(cluster.name)}` },
          (error: unknown): StepResult => ({ state: 'skipped', detail: failureOf(error).message }),
        ),
      );
    await Promise.all(reached.map(stop));
  },
});

function outcomeOf({ parts: { store }, cluster: { name, clusterId }, hosts, run }: Rollout, kept: string): string {
  const unreached = store.listLeaving(clusterId).filter(({ former }) => former?.hasStoodDown === false);
  const former =
    unreached.length === 0
      ? ''
      : ` ${listed(unreached.map((member) => member.name))} could not be stopped: keep clients away from there until the status says "stopped for good".`;
  if (hosts.length < 3) run.recommend([{ kind: 'addNode', cluster: name }]);
  const margin = hosts.length < 3 ? ' It tolerates no failure until you add nodes.' : '';
  const nodes = listed(hosts.map(({ wish }) => wish.member.name));
  return `${name} serves again on ${nodes}, ${sayKeptAccess(hosts.map(({ wish }) => wish))}${kept}${margin}${former}`;
}
