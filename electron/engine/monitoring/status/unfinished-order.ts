/** What the status says about a restore or recovery that did not finish. Pure. */
import type { Remedy } from '../../../contract/model/remedies.ts';
import type { ReseedCommand } from '../../../contract/model/reseed-command.ts';
import { formatZonedTime } from '../../../shared/times.ts';
import { type Advice, advice, joinAdvice } from '../../state/failures/pure/advice.ts';
import { committedGenerationOf } from '../../state/store/pure/generation-order.ts';
import { successorOf } from '../../state/store/pure/pairs.ts';
import { type ReseededCluster, unfinishedAttempt } from '../../state/store/pure/reseed-states.ts';
import type { ClusterStatus } from './cluster-status.ts';

const words: Readonly<Record<ReseedCommand['kind'], readonly [what: string, effect: string]>> = {
  restore: ['A restore', 'replaces all keys with the keys in the backup'],
  undoRestore: ['A rollback to earlier data', 'replaces all keys with the earlier keys'],
  recover: ['A recovery', 'lets the remaining nodes serve the recovered data'],
};
const STANDBY_WORDS = ['The change to a standby', "replaces all keys with the source's"];

/** Why an attempt cannot be abandoned. `isCertain`: it has committed. */
export function describeAbandonRefusal(cluster: string, isCertain: boolean): string {
  return `The new data of ${cluster} ${isCertain ? 'has' : 'may have'} received writes, so the change cannot be abandoned.`;
}

export function continueInsteadAdvice(cluster: string, command: ReseedCommand): Advice {
  const text = 'Continue the change, which keeps any such writes. Afterwards you can roll back to the previous data.';
  return advice(text, { kind: 'continueChange', cluster, command });
}

/**
 * What the status advises, and why an abandonment is refused (null: it is not). null: no restore or recovery is
 * unfinished, or it still runs. The members' samples show a commit shortly before the store records it.
 */
export function assessAttempt(
  status: Pick<ClusterStatus, 'cluster' | 'members'>,
): { said: Advice; refusal: Advice | null } | null {
  const { cluster } = status;
  if (cluster.order === undefined || isBusy(cluster)) return null;
  const { command, generation } = cluster.order;
  const isStandby = command.kind === 'restore' && command.isStandby;
  const [what, effect] = isStandby ? STANDBY_WORDS : words[command.kind];
  const ofTime = `${what} (${formatZonedTime(generation.startedAtUnixMs, 'UTC')})`;
  const left = `${ofTime} did not finish`;
  const abandon = { kind: 'abandonChange', cluster: cluster.name } as const;
  const goOn = { kind: 'continueChange', cluster: cluster.name, command } as const;
  const offering = (text: string, ...remedies: Remedy[]) => ({ said: advice(text, ...remedies), refusal: null });
  const refusal = (isCertain: boolean) =>
    joinAdvice([describeAbandonRefusal(cluster.name, isCertain), continueInsteadAdvice(cluster.name, command)]);

  const attempt = unfinishedAttempt(cluster);
  if (attempt === null)
    return offering(
      `${ofTime} was abandoned while a host was not responding, so the node on that host cannot start. Abandon the change again when the host is back.`,
      abandon,
    );
  const { state, hasBegun } = attempt;
  if (state === 'abandoning') return offering(`${ofTime} is partly abandoned. Abandon it again to finish.`, abandon);
  if (state === 'committed') {
    const text = `${left}, but its nodes have already served clients. Continue it or apply the plan: both options keep their writes.`;
    return { said: advice(text, goOn, { kind: 'applyPlan', cluster: cluster.name }), refusal: refusal(true) };
  }
  if (hasBegun && !awaitsCommit(status)) return { said: refusal(true), refusal: refusal(true) };
  const continuing = `${left}. Continue it, which ${effect}.`;
  if (state === 'unknown') return { said: advice(continuing, goOn), refusal: refusal(false) };
  if (hasBegun && isHeldBack(status))
    return offering(
      `${words[command.kind][0]} did not finish, and former members have returned with data that may be newer. Abandon it, so that the nodes start with their previous data.`,
      abandon,
    );
  // A cluster that was replaced meanwhile refuses a restore, because that would open a second side.
  const successor = isStandby || command.kind === 'recover' ? undefined : successorOf(cluster);
  return successor
    ? offering(`${left}, and cannot continue because ${successor.name} has taken over. Abandon it.`, abandon)
    : offering(`${continuing} Or abandon it, so that the nodes start with their previous data.`, goOn, abandon);
}

/** An attempt has begun its generation, and neither the store nor a sample shows a commit. */
export function awaitsCommit({ cluster, members }: Pick<ClusterStatus, 'cluster' | 'members'>): boolean {
  const samples = members.flatMap(({ sample }) => sample ?? []);
  const hasBegun = unfinishedAttempt(cluster)?.hasBegun === true;
  return hasBegun && committedGenerationOf(cluster, samples) !== cluster.generation?.number;
}

/** The recovered nodes refuse writes, because the majority that was taken for lost has returned. */
export function isHeldBack({ cluster, members }: Pick<ClusterStatus, 'cluster' | 'members'>): boolean {
  return members.some(
    ({ sample }) =>
      sample?.generation === cluster.generation?.number &&
      sample?.activeAlarms.some(({ kind }) => kind === 'formerQuorum'),
  );
}

/** An interrupted attempt that has not committed keeps the nodes from starting on their data. */
export function isBlockedByAttempt(cluster: ReseededCluster): boolean {
  const attempt = unfinishedAttempt(cluster);
  return attempt !== null && attempt.state !== 'committed' && !isBusy(cluster);
}

function isBusy({ lifecycle }: ReseededCluster): boolean {
  return lifecycle === 'provisioning' || lifecycle === 'destroying';
}
