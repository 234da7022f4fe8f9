/**
 * Replaces a cluster's certificates while it is running. Nodes get new keys, and with `authority` also a new
 * authority. `key-rotation.ts` describes the phases. For each phase, this updates all hosts, restarts the nodes one
 * by one, and checks that all of them use it. If a phase fails, the next run continues it, because nodes in
 * successive phases work together.
 */
import type { CommandLog } from '../../audit/command-log.ts';
import type { ClusterKeys } from '../../certificates/cluster-keys.ts';
import type { Rotation, RotationPhase } from '../../certificates/key-rotation.ts';
import { FailureError, failureOf } from '../../failures/failure.ts';
import type { OperationRun, StepName } from '../../operations/operations.ts';
import { advice, asNextStep, joined, nextStepOf } from '../../status/advice.ts';
import type { StoredCluster } from '../../store/records.ts';
import { waitForQuorum } from '../apply/serving.ts';
import type { HostStep } from '../plan/host-plan.ts';
import type { Claim } from '../record/claim.ts';
import { fingerprintOf } from '../record/cluster-record.ts';
import { allHosts } from './all-hosts.ts';
import { checkHosts } from './hosts-away.ts';
import {
  awaitQuorum,
  installFiles,
  refusePending,
  restartNodes,
  startNodes,
  testWrite,
  verifyHosts,
} from './phases.ts';
import { announceOnHosts, newRollout, type ProvisioningParts, type RolloutPhase, runPhases } from './rollout.ts';

export interface RotationRequest {
  readonly cluster: StoredCluster;
  /** A replacement that is already running continues as it was started. */
  readonly authority: boolean;
  /** Stop when all nodes trust both authorities, so that clients can get their new files. */
  readonly hold: boolean;
  /** Taken before the first change. */
  readonly claim: Claim;
}

interface Work {
  readonly parts: ProvisioningParts;
  readonly cluster: StoredCluster;
  readonly keys: ClusterKeys;
  readonly run: OperationRun;
  readonly claim: Claim;
  readonly log: CommandLog;
}

const phaseNames: Readonly<Record<RotationPhase, string>> = {
  trustBoth: 'Trust both authorities',
  handOut: 'Hand out',
  renew: 'New certificates',
  forgetOld: 'Trust the new authority only',
  settle: 'Settle',
};

/** Returns the outcome. Throws FailureError `pendingChanges` before any change, and the errors of a phase. */
export async function rotateCertificates(
  parts: ProvisioningParts,
  { cluster, authority, hold, claim }: RotationRequest,
  log: CommandLog,
): Promise<string> {
  const keys = parts.keysOf(cluster.clusterId);
  const work = { parts, cluster, keys, run: claim.run, claim, log };
  await claim.look();
  const interrupted = await keys.rotation.current();
  if (hold) refuseHold(authority, interrupted);
  if (interrupted === null) await checkThen(work, [refusePending(pendingChanges)]);
  await claim.take();
  let rotation = interrupted ?? (await keys.rotation.begin({ authority }));
  for (let isFresh = interrupted === null; ; isFresh = true) {
    await keys.rotation.share(rotation);
    if (rotation.phase === 'settle') break;
    if (rotation.phase === 'handOut') {
      if (hold) return held(work);
    } else await inPhase(work, rotation, { isFresh });
    rotation = await keys.rotation.advance(rotation);
  }
  await keys.rotation.settle();
  // The interrupted replacement did not include the authority, so another one is needed.
  if (authority && !rotation.authority) return rotateCertificates(parts, { cluster, authority, hold, claim }, log);
  return sayDone(work, rotation);
}

/** A replacement can only stop before the nodes have certificates of a new authority. */
function refuseHold(authority: boolean, interrupted: Rotation | null): void {
  if (interrupted?.authority ? ['trustBoth', 'handOut'].includes(interrupted.phase) : authority) return;
  throw new FailureError({
    kind: 'refused',
    message: `There is no point to pause at: ${interrupted?.authority ? 'the interrupted replacement is past it' : 'the authority is not replaced'}. Nothing was changed.`,
    nextStep: 'Replace the certificates without the pause.',
  });
}

async function inPhase(work: Work, rotation: Rotation, { isFresh }: { isFresh: boolean }): Promise<void> {
  const { cluster, parts } = work;
  const name = phaseNames[rotation.phase];
  try {
    await Promise.all(parts.store.listMembers(cluster.clusterId).map((member) => work.keys.ofNode(member)));
    await checkThen({ ...work, run: inNamesOf(work.run, name) }, [
      refusePending(pendingChanges, isOfCertificates),
      installFiles,
      isFresh ? startNodes : restartAll,
      verifyHosts,
      awaitQuorum,
      testWrite,
    ]);
  } catch (error) {
    throw stopped(work, name, error);
  }
}

/**
 * Restarts all nodes after an interruption, because it is unknown which ones were restarted after their files had
 * changed (file times are in seconds). A node with old files would be refused one phase later.
 */
const restartAll: RolloutPhase = {
  title: 'Start stopped nodes, and restart all others',
  async run(rollout) {
    const { parts, cluster, hosts, run } = rollout;
    const stands = hosts.filter((one) => one.mustStart);
    await allHosts(stands, (one) => one.start());
    await waitForQuorum(parts.nodes, { clusterId: cluster.clusterId }, run.signal).catch(() => undefined);
    await restartNodes.run({ ...rollout, hosts: hosts.filter((one) => !stands.includes(one)) });
  },
};

function isOfCertificates({ resource }: HostStep): boolean {
  return resource.phase === 'Certificates' || resource.kind === 'service';
}

async function checkThen(work: Work, phases: readonly RolloutPhase[]): Promise<void> {
  const rollout = await newRollout(work.parts, work, work.log);
  announceOnHosts(rollout, ['Connect', 'Check host']);
  await runPhases(rollout, [checkHosts('all'), ...phases]);
}

/** Adds the phase to the names of the steps, because each phase has the same steps. */
function inNamesOf(run: OperationRun, phase: string): OperationRun {
  const named = (name: StepName) => ({ ...name, step: `${phase}: ${name.step}` });
  return {
    ...run,
    announce: (steps) => run.announce(steps.map(named)),
    step: (name, action) => run.step(named(name), action),
  };
}

function pendingChanges(hosts: string): { message: string; nextStep: string } {
  return {
    message: `Other changes are pending on ${hosts}, and replacing certificates does not apply them. No certificate was changed.`,
    nextStep: 'Review the plan and apply it. Then run this again.',
  };
}

function stopped({ cluster, run }: Work, phase: string, cause: unknown): unknown {
  if (run.signal.aborted) return cause;
  const failure = failureOf(cause);
  const again = advice('Then replace the certificates again, which continues where it stopped.', {
    kind: 'rotateCertificates',
    cluster: cluster.name,
  });
  return new FailureError(
    {
      ...failure,
      message: `${failure.message} The replacement of certificates stopped in "${phase}": nodes with the old ones and with the new ones work together.`,
      ...asNextStep(joined([nextStepOf(failure), again])),
    },
    { cause },
  );
}

/** The outcome of a replacement that waits until clients have their new files. */
function held({ cluster, keys, run }: Work): string {
  run.recommend([{ kind: 'rotateCertificates', cluster: cluster.name }]);
  const { ca, cert, key } = keys.access();
  return `Every node of ${cluster.name} trusts the new authority beside the old one. Give clients their new files now (${ca}, ${cert}, ${key}), then finish the replacement. After that, the old files are refused.`;
}

async function sayDone({ cluster, keys }: Work, { authority }: Rotation): Promise<string> {
  const { ca, cert, key } = keys.access();
  const { certificates } = await keys.authorityHere();
  return authority
    ? `${cluster.name} runs on certificates of a new authority, ${certificates.map(fingerprintOf).join(', ')}; those of the old one are refused. Clients need the files that are here now: ${ca}, ${cert}, ${key}.`
    : `${cluster.name} runs on new certificates. Clients may take theirs from ${cert} and ${key}; the old one stays valid until it expires, or until the authority is replaced.`;
}
