/** The cells of the table. Pure. */
import { formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { Remedy } from '../../../contract/model/remedies.ts';
import { canStartFrozen } from '../../migrations/minimum-release.ts';
import { isFrozenByStandby, isServing, standbyReportOf } from '../../monitoring/status/cluster-status.ts';
import {
  followedSourceOf,
  followsClosely,
  replacementAtStart,
  replacementOf,
} from '../../monitoring/status/pair-status.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { advice } from '../../state/failures/pure/advice.ts';
import { formerSourceOf, pairsAs, servingSideOf, sourceOf, standbysOf } from '../../state/store/pure/pairs.ts';
import type { PairSide } from '../../state/store/records.ts';
import { type Cell, formerSourcesOf, type Objections, type PairSituation, standbysIn } from './situation.ts';

const refuse = (message: string, nextStep: string, ...remedies: Remedy[]): Objections => ({
  refusal: new FailureError({ kind: 'refused', message, nextStep, ...(remedies.length > 0 && { remedies }) }),
});

/** `why` is the first half of a sentence. `owner` is the side that serves the clients, if that is known. */
function closedFor({ status, role }: PairSituation) {
  const { name } = status.cluster;
  const successor = replacementOf(status.cluster)?.name;
  const source = followedSourceOf(status)?.name ?? 'another cluster';
  if (role === 'standby') return { name, why: `${name} is a standby of ${source}`, owner: successor ?? source };
  const why = successor ? `${successor} has replaced ${name}` : `A standby has frozen ${name}`;
  return { name, why, owner: successor };
}

const SEE_STATUS = 'Its status says how it can serve again.';
const showStatus = (cluster: string) => ({ kind: 'showStatus', cluster }) as const;

export const refuseData: Cell = (situation) => {
  const { name, why, owner } = closedFor(situation);
  const message = `${why}, so ${name} accepts no writes.`;
  return owner ? refuse(message, `Write to ${owner} instead.`) : refuse(message, SEE_STATUS, showStatus(name));
};

export const refuseDrill: Cell = (situation) => {
  const { name, why, owner } = closedFor(situation);
  const message = `${why}, so ${name} serves no clients, and a drill cannot measure it.`;
  return refuse(message, owner ? `Run the drill on ${owner} instead.` : 'Run the drill on another cluster.');
};

/** etcd has no service to follow, so its standby has its own. So does a frozen cluster that nobody serves for. */
export const refuseService: Cell = (situation) => {
  const { status, role } = situation;
  const { name, why, owner } = closedFor(situation);
  if (owner === undefined || (role === 'standby' && followedSourceOf(status)?.clusterId === undefined)) return {};
  const message = `${why}, so ${owner} decides on the CAs, settings, limits, alerts and backups.`;
  if (role === 'frozen' || replacementOf(status.cluster)) return refuse(message, `Make this change to ${owner}.`);
  const nextStep = `Make this change to ${owner}, and ${name} follows. If ${owner} is lost, promote ${name} first.`;
  return refuse(message, nextStep);
};

export const refuseRestore: Cell = (situation) => {
  const { name, why, owner } = closedFor(situation);
  // Its successor was destroyed, so the restore opens the only side.
  if (situation.role === 'frozen' && servingSideOf(situation.status.cluster) === undefined)
    return {
      warnings: [`The successor of ${name} was destroyed. The restore ends the freeze, and ${name} serves again.`],
    };
  const message = `${why}, so a restore would let two clusters accept writes.`;
  const ifLost =
    situation.role === 'standby'
      ? `To repair ${name}, create it as a standby again. If ${owner} is lost, promote ${name} first.`
      : owner
        ? `If ${owner} is lost for good, destroy it first.`
        : `If that cluster is lost for good, first disarm the alarms of ${name}.`;
  const remedies = situation.role === 'standby' ? [{ kind: 'createStandby', cluster: name } as const] : [];
  return refuse(message, `Restore into ${owner ?? 'the cluster that has replaced it'} instead. ${ifLost}`, ...remedies);
};

export const refuseAsSource: Cell = (situation) => {
  const { name, why, owner } = closedFor(situation);
  const message = `${why}, so ${name} cannot be a source.`;
  return owner ? refuse(message, `Follow ${owner} instead.`) : refuse(message, SEE_STATUS, showStatus(name));
};

export const refusePromotion: Cell = (situation) => {
  const { name, why, owner } = closedFor(situation);
  if (servingSideOf(situation.status.cluster) === undefined)
    return refuse(`${why}, and was destroyed.`, SEE_STATUS, showStatus(name));
  const wayBack = { kind: 'createStandby', cluster: name, source: owner ?? 'SUCCESSOR' } as const;
  return refuse(`${why}.`, `First make ${name} a standby of ${owner ?? 'that cluster'}.`, wayBack);
};

/** The nodes see a rival only through the source, which may be lost. */
export const refuseSecondSuccessor: Cell = ({ status, statusOf }) => {
  const { name, clusterId, pairs } = status.cluster;
  const [source, successor] = [sourceOf(status.cluster), replacementOf(status.cluster)];
  if (source === undefined) return {};
  if (successor) {
    const fact = `${successor.name} has already replaced ${source.name}`;
    const follow = { kind: 'createStandby', cluster: name, source: successor.name } as const;
    const nextStep = `Make ${name} a standby of ${successor.name}. If ${successor.name} is lost too, destroy it first.`;
    if (statusOf(successor)) return refuse(`${fact}, so both would accept writes.`, nextStep, follow);
    // Nobody can destroy or follow a cluster that is lost and was never adopted here.
    const text = `${fact}, and this console does not know it. Unless ${successor.name} is off for good, both accept writes.`;
    return { warnings: [{ kind: 'loss', text }] };
  }
  const others = (pairs ?? [])
    .filter((one) => one.stage === 'following' && one.standby.clusterId !== clusterId)
    .filter((one) => (one.source.clusterId ?? one.source.name) === (source.clusterId ?? source.name))
    .map(({ standby }) => {
      const own = statusOf(standby);
      return { name: standby.name, report: own && standbyReportOf(own) };
    });
  const rival = others.find(({ report }) => report?.stage === 'promoting')?.name;
  if (rival) return refuse(`${rival} is being promoted.`, 'Wait for the result in its status.', showStatus(rival));
  const warnings = others.map(({ name: other, report }) =>
    report
      ? `${other} follows ${source.name} too. Afterwards, make it a standby of ${name}.`
      : `${other} follows ${source.name} too, and does not report. Make sure that nobody has promoted it.`,
  );
  return { warnings };
};

const eachStandby =
  (ifUp: (name: string) => string, ifDown: (name: string) => string): Cell =>
  (situation) => ({ warnings: standbysIn(situation).map(({ name, status }) => (status ? ifUp : ifDown)(name)) });

const whenBack = (name: string) =>
  `The standby ${name} does not respond, so it gets this change with its next apply or its promotion.`;

export const standbysFollow = eachStandby((name) => `The standby ${name} gets this change too.`, whenBack);

export const standbysGetEndpoints = eachStandby((name) => `The standby ${name} gets the new endpoints.`, whenBack);

const ofStranded = (name: string) => `Its standby ${name} stops following, and keeps its data.`;
export const strandsStandbys = eachStandby(ofStranded, ofStranded);

export const successorDoesNotFollow: Cell = (situation) => {
  const { why, owner } = closedFor(situation);
  return { warnings: owner ? [`${why}, and does not get this change.`] : [] };
};

export const staysSuccessor: Cell = ({ status: { cluster } }) => {
  const source = formerSourceOf(cluster);
  return { warnings: source ? [`${cluster.name} stays the successor of ${source.name}, and keeps it frozen.`] : [] };
};

export const endsGuard: Cell = ({ status: { cluster } }) => {
  const source = formerSourceOf(cluster);
  return { warnings: source ? [`${cluster.name} no longer keeps its former source ${source.name} frozen.`] : [] };
};

export const stopsFollowing: Cell = (situation) => {
  const { name, why } = closedFor(situation);
  const text = `${why}, and stays closed to clients. After the recovery, create it again so that it follows.`;
  return { warnings: [advice(text, { kind: 'createStandby', cluster: name })] };
};

/** An apply first installs a release that can. */
export const startsFrozen: Cell = (situation) => {
  const { name, why } = closedFor(situation);
  return { warnings: replacementAtStart(situation.status) ? [`${why}, so ${name} serves no clients.`] : [] };
};

export const startsFrozenOrNotAtAll: Cell = (situation) => {
  const { status, statusOf } = situation;
  const { name, why, owner } = closedFor(situation);
  const successor = statusOf(replacementOf(status.cluster));
  const isFrozen = isFrozenByStandby(status) || (successor && standbyReportOf(successor)?.isSourceFrozen);
  if (isFrozen || canStartFrozen(situation.release) || !replacementAtStart(status)) return startsFrozen(situation);
  const message = `${why}, and the release of ${name} would accept writes until ${owner} reaches it.`;
  const nextStep = `Apply the plan of ${name}, which upgrades its nodes and starts them frozen.`;
  return refuse(message, nextStep, { kind: 'applyPlan', cluster: name });
};

/** The recovery may lose the log entry that has frozen the cluster. */
export const mayServeAfterRecovery: Cell = (situation) => {
  const { name, why, owner } = closedFor(situation);
  if (owner === undefined) return {};
  const text = `${why}. After a recovery, ${name} may accept writes until ${owner} freezes it, and ${owner} would lack them.`;
  return { warnings: [{ kind: 'loss', text }] };
};

/** The stored pairs decide on the outage, so a console that lacks the other side asks too. */
export const destroysServingSide: Cell = ({ status, statusOf }) => {
  const { name, lifecycle, wasProvisioned } = status.cluster;
  const wasFrozen = (side: PairSide) => statusOf(side) !== undefined || standbyReportOf(status)?.isSourceFrozen;
  // A restored cluster stands alone for as long as its original has not returned. Only its nodes know that.
  const isKnown = status.members.some(({ sample }) => sample) || (lifecycle === 'incomplete' && !wasProvisioned);
  const lost = pairsAs('standby', status.cluster, 'promoted')
    .filter(({ isRestored, source }) => isRestored && isKnown && !wasFrozen(source))
    .map(({ source }) => source);
  const sources = formerSourcesOf(status).filter((side) => !lost.includes(side));
  const fates = [
    ...sources.map(
      (side) => `Its former source ${side.name} ${wasFrozen(side) ? 'stays frozen' : 'may be frozen or lost'}.`,
    ),
    ...standbysOf(status.cluster).map((side) => `Its standby ${side.name} serves no clients until you promote it.`),
  ].join(' ');
  if (fates === '') return { warnings: lost.map((side) => `Nothing freezes ${side.name} if it returns.`) };
  // The first attempt has accepted the outage.
  if (status.cluster.lifecycle === 'destroying') return { warnings: [fates] };
  const rivals = status.replaced?.rivals ?? [];
  if (rivals.length > 0) {
    const text = `Clients are also served by ${formatList(rivals)}, but the writes that only ${name} has accepted are lost. ${fates}`;
    return { warnings: [{ kind: 'loss', text }] };
  }
  const text = sources.every(wasFrozen)
    ? `${name} is the only side that serves clients, so nobody serves them afterwards. ${fates}`
    : `${name} may be the only side that serves clients. ${fates}`;
  return { warnings: [{ kind: 'outage', text }] };
};

export const leavesSource: Cell = (situation) => {
  const { status, statusOf } = situation;
  const { name, why, owner } = closedFor(situation);
  const source = statusOf(servingSideOf(status.cluster));
  if (standbyReportOf(status)?.stage === 'promoting')
    return { warnings: [{ kind: 'outage', text: `${name} is being promoted, so ${owner} may stay frozen.` }] };
  // Only the standby reports on etcd, and on a cluster that this console lacks or has destroyed.
  if (source ? isServing(source) === true : followsClosely(status))
    return { warnings: [`${why}. ${owner} goes on serving its clients.`] };
  const state = source ? 'does not respond' : 'may be lost';
  return { warnings: [`${why}, and ${owner} ${state}. ${name} may have the last copy of its data.`] };
};

export const leavesSuccessor: Cell = (situation) => {
  const { why, owner } = closedFor(situation);
  return { warnings: owner ? [`${why}, and is not changed.`] : [] };
};
