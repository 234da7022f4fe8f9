/**
 * One round of a certificate rotation. `next-round.ts` selects the round, and `key-rotation.ts` describes its phases.
 * If a phase fails, the next run resumes it, because nodes in successive phases can communicate.
 */
import { isMajority } from '../../../../cluster-node/shared/contract/cluster/configuration.ts';
import { formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { CertificateRotationRequest } from '../../../contract/model/certificates.ts';
import { lostHostAdvice } from '../../hosts/registry/host-in-use.ts';
import type { ClusterTlsKeys } from '../../state/certificates/cluster-keys.ts';
import type { IntermediateIssuer } from '../../state/certificates/issuer.ts';
import {
  type CaRotationPhase,
  caRotationPhaseSchema,
  isFinishingRotation,
} from '../../state/certificates/key-rotation.ts';
import {
  type KeyRotationFacts,
  nextKeyRotationRound,
  type KeyRotationRound,
  type KeyRotationRequest,
} from '../../state/certificates/next-round.ts';
import { FailureError, failureOf } from '../../state/failures/failure.ts';
import { advice, asNextStep, nextStepOf } from '../../state/failures/pure/advice.ts';
import type { StoredCluster } from '../../state/store/records.ts';
import { type CertificateRecipients, installCertificates } from '../install/cluster/certificate-hosts.ts';
import { type NodeOnHost, type FileRecipients, reachedRecipients } from '../install/cluster/node-files.ts';
import type { ClusterStep, ClusterStepContext, ProvisioningDeps } from '../install/cluster/rollout.ts';
import type { Change } from '../runner/change.ts';
import { mapStepErrors, withPartialProgress } from '../runner/outcomes.ts';

/** `keptFormer`: the nodes trust this console's CA and another CA whose key this console lacks. */
type Ending = 'renewed' | 'replaced' | 'paused' | 'keptFormer';

/** What the steps of one replacement have found and done so far. */
export interface CertificateRotationProgress {
  readonly hosts: CertificateRecipients;
  /** Paths of the clients' certificates that were replaced. */
  readonly renewed: Set<string>;
  /** The requested intermediate CA. null: none. Omitted: keep the current intermediate. */
  issuer?: IntermediateIssuer | null;
  /** How the last round has ended. */
  ending: Ending;
  hasQuorum?: boolean;
}

interface RoundOrder extends Pick<CertificateRotationRequest, 'authority' | 'finish' | 'clients'> {
  readonly clusterId: string;
  readonly wanted: KeyRotationRequest;
  readonly progress: CertificateRotationProgress;
}

interface Facts {
  readonly cluster: StoredCluster;
  readonly keys: KeyRotationFacts;
}

interface Course extends CertificateRotationProgress {
  readonly order: RoundOrder;
  readonly round: KeyRotationRound;
  readonly isExpired: boolean;
  /** The round should end with the rotation paused. */
  readonly hold: boolean;
  /** The phase in which the round resumes an earlier run. */
  readonly resumedIn: CaRotationPhase | undefined;
}

type HostPhase = Exclude<CaRotationPhase, 'settle'>;

/** Scripts wait for these step names, so they keep their released words. */
const stages: Readonly<Record<HostPhase, string>> = {
  trustBoth: 'Trust both authorities',
  handOut: 'Trust both authorities',
  renew: 'New certificates',
  forgetOld: 'Trust the new authority only',
};

const NEW_FILES = ['issue client certificates from the new CA on this computer'];
const lines: Readonly<Record<HostPhase, string>> = {
  trustBoth: 'make the nodes trust the old and the new CA',
  handOut: 'make the nodes that were left out trust the old and the new CA',
  renew: 'install new keys and certificates on the nodes',
  forgetOld: 'make the nodes trust only the new CA',
};

/** Runs only inside `certificateRotationChange`, which has already checked for conflicts and unfinished changes. */
export const certificateRotationRound: Change<RoundOrder, Facts, ProvisioningDeps> = {
  name: 'rotationRound',
  observe: async ({ store, keysOf }, { clusterId, progress }) => ({
    cluster: store.cluster(clusterId),
    keys: await keysOf(clusterId).condition(progress.hosts.all.map(({ member }) => member)),
  }),
  plan(order, { cluster, keys }) {
    const round = nextKeyRotationRound(keys, order.wanted);
    const resumed = round === 'continue' ? keys.rotation : null;
    // A pause keeps clients of the old CA working. It renews the nodes' certificates if they have expired.
    const replacesCa = round === 'newAuthority' || round === 'continue';
    const hold = replacesCa && keys.validAuthority !== null && !order.wanted.finish && !isFinishingRotation(resumed);
    const course = { ...order.progress, order, round, hold, isExpired: keys.isExpired, resumedIn: resumed?.phase };
    const { steps, ending } = stepsOf(course);
    return {
      kind: 'certificatesRotate',
      title: `Replace the certificates of ${cluster.name}`,
      cluster,
      lock: 'some',
      steps,
      outcome: () => (order.progress.ending = ending),
    };
  },
};

function stepsOf(course: Course): { steps: ClusterStep[]; ending: Ending } {
  const { round, hold, resumedIn, hosts } = course;
  if (round === 'keepFormer') {
    // Dead hosts must not block this step, because a recovery needs the CA key.
    const applies = (work: ClusterStepContext) => workingLeftOut(work, hosts).length > 0;
    const steps = [...install(course, 'trustBoth'), { ...needMajority(course, 'trustBoth'), applies }];
    return { steps: [...steps, renewClients(course, NEW_FILES)], ending: 'keptFormer' };
  }
  const all: readonly CaRotationPhase[] = round === 'renew' ? ['renew', 'settle'] : caRotationPhaseSchema.options;
  const left = all.slice(resumedIn === undefined ? 0 : all.indexOf(resumedIn));
  const pauses = hold && left.includes('handOut');
  const phases = pauses ? left.slice(0, left.indexOf('handOut') + 1) : left;
  const steps = phases.flatMap((phase) => [enter(phase), ...stepsIn(course, phase)]);
  return {
    steps: round === 'continue' ? steps : [begin(course), ...steps],
    ending: pauses ? 'paused' : round === 'renew' ? 'renewed' : 'replaced',
  };
}

function stepsIn(course: Course, phase: CaRotationPhase): ClusterStep[] {
  const { round, hold, isExpired, resumedIn } = course;
  switch (phase) {
    case 'trustBoth': {
      const needsMost = round !== 'dropFormer' && (hold || !isExpired);
      return [...install(course, phase), ...(needsMost ? [needMajority(course, phase)] : [])];
    }
    case 'handOut':
      // A renewal during the pause delivers the files to hosts that were skipped.
      return [
        ...(hold && resumedIn === phase ? install(course, phase) : []),
        renewClients(course, resumedIn === phase ? [] : NEW_FILES),
      ];
    case 'renew':
    case 'forgetOld': {
      if (round === 'renew') return install(course, phase);
      const change = [recordAuthority(phase), ...install(course, phase)];
      return isExpired ? change : [refuseToCutOff(course, phase), ...change, needMajority(course, phase)];
    }
    case 'settle': {
      const says = `renew the clients' certificates on this computer${course.order.clients ? '' : ' if they are due'}`;
      return [settle(course), renewClients(course, round === 'renew' ? [says] : [])];
    }
  }
}

/** A step that changes the keys on this computer. They determine the hosts' files, so the step needs the lock too. */
function onKeys(title: string, run: (keys: ClusterTlsKeys, work: ClusterStepContext) => Promise<unknown>): ClusterStep {
  return { id: 'changeKeys', title, run: (work) => run(work.deps.keysOf(work.cluster.clusterId), work) };
}

function begin({ round, issuer }: Course): ClusterStep {
  const authority = round === 'dropFormer' ? 'own' : round === 'newAuthority' ? 'new' : null;
  return onKeys('Begin the replacement', (keys) => keys.beginRotation({ authority, issuer }));
}

function enter(phase: CaRotationPhase): ClusterStep {
  return onKeys(`Enter the phase ${phase}`, async ({ rotation, issuers }) => {
    const stored = await rotation.current();
    const entered = stored === null || stored.phase === phase ? stored : await rotation.advance(stored);
    if (entered?.phase !== phase) throw new RangeError(`the replacement is in ${entered?.phase}, not in ${phase}`);
    await rotation.share(entered);
    await issuers.share();
  });
}

/** Signs the record with the new CA from here on, because the hosts will soon trust no other CA. */
function recordAuthority(phase: HostPhase): ClusterStep {
  return onKeys(`${stages[phase]}: sign the record with the new CA`, (_, { claim }) => claim.recordProgress());
}

function install(course: Course, phase: HostPhase): ClusterStep[] {
  const { hosts, hold, isExpired } = course;
  const stage = stages[phase];
  // Keep the stored certificates while they are expired and nodes still present them, so that the next run knows that
  // clients fail.
  const renews = hold ? 'due' : !isExpired || phase === 'renew' ? 'invalid' : 'none';
  const note = onKeys(`${stage}: note the nodes that were left out`, (keys) =>
    keys.noteLeftOut([...hosts.leftOut.keys()].map(({ member }) => member.nodeId)),
  );
  return [installCertificates(hosts, { stage, says: lines[phase], renews }), note].map((step) =>
    inStage(course, phase, step),
  );
}

function settle({ hosts, round }: Course): ClusterStep {
  return onKeys('Replace the old certificates with the new certificates', async (keys, { deps, cluster, claim }) => {
    const members = hosts.all.map(({ member }) => member);
    // Skipped nodes get their certificates from a later run or an apply.
    for (const member of members) await keys.ofNode(member, 'invalid');
    if (round !== 'renew') {
      await claim.recordProgress();
      await deps.audit.vouch(cluster.clusterId);
    }
    await keys.rotation.settle(members.map(({ nodeId }) => nodeId));
    await keys.issuers.share();
  });
}

function renewClients({ order, renewed }: Course, says: readonly string[]): ClusterStep {
  const step = onKeys("Renew the clients' certificates", async (keys) => {
    const all = order.clients === true && renewed.size === 0;
    for (const path of await keys.renewClients({ all })) renewed.add(path);
  });
  return { ...step, says };
}

/** For each phase: what the reachable nodes have received, and the consequence if too few were reached. */
const ifTooFew = {
  trustBoth: 'trust the new CA, so clients must keep their files',
  renew: 'have certificates from the new CA, so both CAs stay trusted',
  forgetOld: 'have dropped the old CA, so the other nodes still admit its clients',
} as const;

/** Hosts can fail at any time. Without a majority, the next phase would split the cluster or have no real effect. */
function needMajority(course: Course, phase: keyof typeof ifTooFew): ClusterStep {
  const { all, leftOut } = course.hosts;
  const run = (work: ClusterStepContext) => {
    refuseIfSuperseded(work.cluster, course.hosts);
    const reached = reachedRecipients(course.hosts).length;
    if (isMajority(reached, all.length)) return;
    const failure = failureOf([...leftOut.values()][0]);
    const names = formatList([...leftOut.keys()].map(({ member }) => member.name));
    const message = `Only ${reached} of ${all.length} nodes ${ifTooFew[phase]}. Left out: ${names}. ${failure.message}`;
    throw new FailureError({ ...failure, message });
  };
  return inStage(course, phase, {
    id: 'checkMajority',
    title: `${stages[phase]}: check that most nodes have it`,
    effect: 'none',
    run,
  });
}

/** The cluster may have continued on hosts that this console cannot reach. Its nodes would refuse the clients' new files. */
function refuseIfSuperseded({ name, order }: StoredCluster, { all, down }: CertificateRecipients): void {
  const former = all.filter((one) => down.get(one) === 'superseded').map(({ member }) => member.name);
  if (order !== undefined || !isMajority(former.length, all.length)) return;
  throw new FailureError({
    kind: 'behind',
    message: `Another console has recovered or restored ${name} without ${formatList(former)}, so clients must keep their files.`,
    ...asNextStep(advice('Adopt the cluster again from one of its current hosts.', { kind: 'adoptCluster' })),
  });
}

/** The nodes that are left out but still work with the others, each with its error. */
function workingLeftOut({ deps, cluster }: ClusterStepContext, { leftOut }: FileRecipients): [NodeOnHost, unknown][] {
  const peers = deps.nodes.status(cluster.clusterId).members.flatMap(({ sample }) => sample?.peers ?? []);
  return [...leftOut].filter(([{ member }]) =>
    peers.some(({ memberSlot, connected }) => connected && memberSlot === member.memberSlot),
  );
}

/** Refuses a phase in which the other nodes would reject a skipped node that still works with them. */
function refuseToCutOff(course: Course, phase: HostPhase): ClusterStep {
  const run = (work: ClusterStepContext) => {
    for (const [{ member, host }, error] of workingLeftOut(work, course.hosts)) {
      const failure = failureOf(error);
      const message = `${member.name} is working with the other nodes, but cannot receive its new files, and would be cut off. ${failure.message}`;
      const without = lostHostAdvice({ cluster: work.cluster.name, node: member.name, host: host.name });
      throw new FailureError({ ...failure, message, ...asNextStep(nextStepOf(failure), without) });
    }
  };
  return inStage(course, phase, {
    id: 'checkCutOff',
    title: `${stages[phase]}: check that no node is cut off`,
    effect: 'none',
    run,
  });
}

/** Adds the stage, and the request that resumes it, to the step's failure. */
function inStage({ order }: Course, phase: HostPhase, step: ClusterStep): ClusterStep {
  return mapStepErrors(step, (error, { cluster, run }) => {
    const nextAction = advice('Then replace the certificates again, which continues where it stopped.', {
      kind: rotationRemedyKind(order),
      cluster: cluster.name,
    });
    const done = `The certificate replacement stopped at the stage "${stages[phase]}".`;
    return run.signal.aborted ? error : withPartialProgress(error, done, nextAction);
  });
}

/** The command that repeats this request. */
export function rotationRemedyKind({ authority, finish }: Pick<RoundOrder, 'authority' | 'finish'>) {
  return finish ? 'finishAuthority' : authority ? 'continueAuthority' : 'rotateCertificates';
}
