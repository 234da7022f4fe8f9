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
import { HostApply, stepName } from '../apply/host-apply.ts';
import { verifyServing, waitForQuorum } from '../apply/serving.ts';
import type { Claim } from '../record/claim.ts';
import { fingerprintOf } from '../record/cluster-record.ts';
import { allHosts } from './all-hosts.ts';
import { type ProvisioningParts, startAll, turnOf, WHOLE } from './provisioning.ts';
import { restartInTurn } from './rolling.ts';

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
  if (interrupted === null) await refuseChanges(work);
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

/** Refuses if there are other pending changes, because a replacement must only change certificates. */
async function refuseChanges(work: Work): Promise<void> {
  const hosts = await lookAt(work, work.run);
  const pending = hosts.filter((one) => one.looked.steps.length > 0).map((one) => one.wish.host.name);
  if (pending.length > 0) throw pendingChanges(work.cluster, pending);
}

async function inPhase(work: Work, rotation: Rotation, { isFresh }: { isFresh: boolean }): Promise<void> {
  const { cluster, parts } = work;
  const name = phaseNames[rotation.phase];
  const run = inNamesOf(work.run, name);
  try {
    const { clusterId } = cluster;
    const members = parts.store.listMembers(clusterId);
    await Promise.all(members.map((member) => work.keys.ofNode(member)));
    const hosts = await lookAt(work, run);
    const others = hosts.filter(({ looked }) => looked.steps.some((step) => !isOfCertificates(step)));
    if (others.length > 0)
      throw pendingChanges(
        cluster,
        others.map((one) => one.wish.host.name),
      );
    await allHosts(hosts, (one) => one.put());
    if (isFresh) await startAll(parts, { work: hosts, clusterId, run });
    else await restartAll(work, hosts, run);
    await allHosts(hosts, (one) => one.verify());
    await run.step({ ...WHOLE, step: 'Quorum' }, () => waitForQuorum(parts.nodes, { clusterId }, run.signal));
    const tls = await work.keys.consoleTls();
    await run.step({ ...WHOLE, step: 'Write and read' }, () => verifyServing(members, tls, run.signal));
  } catch (error) {
    throw stopped(work, name, error);
  }
}

/**
 * Restarts all nodes after an interruption, because it is unknown which ones were restarted after their files had
 * changed (file times are in seconds). A node with old files would be refused one phase later.
 */
async function restartAll(work: Work, hosts: readonly HostApply[], run: OperationRun): Promise<void> {
  const { nodes } = work.parts;
  const { clusterId } = work.cluster;
  const stands = hosts.filter((one) => serviceChange(one) === 'start');
  await allHosts(stands, (one) => one.start());
  await waitForQuorum(nodes, { clusterId }, run.signal).catch(() => undefined);
  const turns = hosts.filter((one) => !stands.includes(one)).map((one) => turnOf(one, () => one.restart()));
  await restartInTurn(nodes, { clusterId, turns }, run);
}

function serviceChange(one: HostApply): string | null {
  return one.looked.steps.find((step) => step.resource.kind === 'service')?.change ?? null;
}

function isOfCertificates({ resource }: HostApply['looked']['steps'][number]): boolean {
  return resource.phase === 'Certificates' || resource.kind === 'service';
}

async function lookAt({ parts, cluster, claim, log }: Work, run: OperationRun): Promise<HostApply[]> {
  const wishes = await parts.planning.wishes(cluster, parts.store.listMembers(cluster.clusterId));
  run.announce(['Connect', 'Check host'].flatMap((step) => wishes.map(({ host }) => stepName(host, step))));
  const hosts = wishes.map((wish) => new HostApply(parts, wish, { run, log, fence: claim.fence }));
  await allHosts(hosts, (one) => one.check());
  return hosts;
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

function pendingChanges({ name }: StoredCluster, hosts: readonly string[]): FailureError {
  return new FailureError({
    kind: 'pendingChanges',
    message: `Other changes are pending on ${hosts.join(', ')}, and replacing certificates does not apply them. No certificate was changed.`,
    nextStep: 'Review the plan and apply it. Then run this again.',
    remedies: [{ kind: 'showPlan', cluster: name }],
  });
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
