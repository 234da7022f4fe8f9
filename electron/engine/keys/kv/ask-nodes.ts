/**
 * Sends a request to a cluster's client API, to one node after the other until one answers. A request may be executed
 * twice, so it must be a read, or a change that is only made if nothing has changed since.
 */
import type { ClusterView } from '../../../contract/model/model.ts';
import { NO_NODE_RESPONSE_ADVICE, EtcdCallError } from '../../hosts/etcd/call-error.ts';
import { type EtcdChannel, EtcdClient } from '../../hosts/etcd/client.ts';
import type { MemberRoute } from '../../hosts/registry/client-routes.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { progressTimeoutsMs } from '../../state/failures/limits.ts';
import { advice, asNextStep, joinAdvice } from '../../state/failures/pure/advice.ts';
import type { StoredMember } from '../../state/store/records.ts';

const TIMEOUTS = { callMs: 3000, connectMs: 2000, isPatient: true };
/** For retrying a node that timed out although its samples show that it works. */
const SLOW_TIMEOUTS = { callMs: progressTimeoutsMs.start, connectMs: progressTimeoutsMs.start, isPatient: true };
/** Stop trying further nodes once the failed attempts that reached a node have taken this long in total. */
const PATIENCE_MS = 6000;
const UNCHANGED = 'Nothing was changed.';
const CHECK_KEY =
  'Check the key once the cluster responds again. Repeating the same change is safe: it is not made twice.';

export interface NodesToAsk {
  readonly cluster: string;
  /** In the order in which they are tried. */
  readonly routes: readonly MemberRoute[];
  /** Whether the samples show that this node works. */
  readonly isWorking?: (member: StoredMember) => boolean;
  readonly health?: () => Pick<ClusterView['health'], 'level' | 'headline' | 'overload'>;
  /** The operator has chosen a single node, so no majority is needed. */
  readonly isOneNode?: boolean;
  /** The operator's reason, which is recorded with the revisions. */
  readonly why?: string | null;
  /** The request changes something. */
  readonly mayChange?: boolean;
  /** What to do if it is unknown whether the change was made. Default: the advice for a key. */
  readonly check?: string;
  /** Replaces "Nothing was changed." in failures, for a request that is one step of a longer change. */
  readonly unchanged?: string;
  /** The change has no guard, so it is not sent again after a node may have made it. */
  readonly isUnguarded?: boolean;
  /** Wraps each connection, so that the archived log can answer what the node has compacted. */
  readonly through?: (node: EtcdChannel) => EtcdChannel;
}

export interface NodeResponse<T> {
  readonly value: T;
  readonly member: StoredMember;
  /** An earlier node accepted the request but did not answer. It may have executed it. */
  readonly isRepeated: boolean;
}

/**
 * Throws FailureError. `noAnswer`, `refused` and `noSuchRevision`: nothing was changed. `changeUnknown`: a node may
 * have made the change, and none can tell.
 */
export async function askNodes<T>(
  nodes: NodesToAsk,
  question: (client: EtcdClient, member: StoredMember) => Promise<T>,
): Promise<NodeResponse<T>> {
  const { isOneNode = false, mayChange = false, isUnguarded = false } = nodes;
  const failed: Failed[] = [];
  let isRepeated = false;
  let refused: FailureError | null = null;
  for (const { route, timeouts } of attempts(nodes, failed)) {
    const { member } = route;
    if (isUnguarded && isRepeated) break;
    const startedAtMs = performance.now();
    const channel = EtcdClient.openChannel({ ...route, why: nodes.why ?? null }, timeouts);
    const client = new EtcdClient(nodes.through?.(channel) ?? channel);
    try {
      return { value: await question(client, member), member, isRepeated };
    } catch (error) {
      if (!(error instanceof EtcdCallError)) throw error;
      isRepeated ||= error.outcomeIsUnknown;
      failed.push({ route, error, tookMs: performance.now() - startedAtMs });
      if (error.kind !== 'refused') continue;
      if (refused === null || error.refusal !== 'notLeader') refused = refusal(nodes, member, error);
      // Another node may have space, or be the leader. Any other refusal is the same on all nodes.
      if (error.refusal !== 'noSpace' && error.refusal !== 'notLeader') break;
    } finally {
      client.close();
    }
  }
  const reasons = failed.map(({ route, error }) => `${route.member.name}: ${error.message}`);
  if (mayChange && isRepeated) throw unknownChange(nodes, reasons);
  if (refused !== null) throw refused;
  if (isOneNode) throw silentNode(reasons);
  const isOnlySilence = failed.length > 0 && failed.every(({ error }) => error.isSilence);
  throw isOnlySilence ? onlySilence(nodes, reasons) : noAnswer(nodes, reasons);
}

/** For a request that only the leader accepts. A node may become the leader after it was asked, so each is asked twice. */
export const askLeader: typeof askNodes = (nodes, question) =>
  askNodes(nodes, question).catch((error: unknown) => {
    if (underlyingRefusal(error) === 'notLeader') return askNodes(nodes, question);
    throw error;
  });

/** The node's refusal that made `askNodes` fail. undefined: it failed for another reason. */
export function underlyingRefusal(error: unknown): EtcdCallError['refusal'] {
  const cause = error instanceof FailureError ? error.cause : null;
  return cause instanceof EtcdCallError ? cause.refusal : undefined;
}

interface Failed {
  readonly route: MemberRoute;
  readonly error: EtcdCallError;
  readonly tookMs: number;
}

/** Yields the routes to try. The caller appends to `failed` after each failed attempt. */
function* attempts({ routes, isWorking, isUnguarded }: NodesToAsk, failed: readonly Failed[]) {
  for (const route of routes) {
    const reached = failed.filter(({ error }) => error.kind !== 'notSent');
    if (reached.reduce((ms, { tookMs }) => ms + tookMs, 0) > PATIENCE_MS) break;
    // An unguarded change gets no second attempt, and hashing a password takes seconds on a busy host.
    const timeouts = isUnguarded && isWorking?.(route.member) ? SLOW_TIMEOUTS : TIMEOUTS;
    if (!reached.some((one) => one.route.member === route.member)) yield { route, timeouts };
  }
  const slow = failed.find(
    ({ route, error }) => (error.isSilence || error.kind === 'timeout') && isWorking?.(route.member),
  );
  if (slow) yield { route: slow.route, timeouts: SLOW_TIMEOUTS };
}

function withReasons(outcome: string, reasons: readonly string[], ...rest: string[]) {
  const nodeErrors = `${reasons.join('; ')}.`;
  return { message: [outcome, nodeErrors, ...rest].join(' '), nodeErrors };
}

function onlySilence({ cluster, unchanged = UNCHANGED }: NodesToAsk, reasons: readonly string[]): FailureError {
  return new FailureError({
    kind: 'noAnswer',
    ...withReasons(`No node of ${cluster} responded in time.`, reasons, unchanged),
    ...asNextStep(advice(NO_NODE_RESPONSE_ADVICE, { kind: 'showStatus', cluster })),
  });
}

function noAnswer(nodes: NodesToAsk, reasons: readonly string[]): FailureError {
  const { cluster, unchanged = UNCHANGED } = nodes;
  return new FailureError({
    kind: 'noAnswer',
    ...withReasons(`No node of ${cluster} can respond on behalf of the cluster.`, reasons, unchanged),
    nextStep: withKnownCause(
      nodes,
      'A majority of the nodes must be working, and this computer must be able to reach their client ports or their hosts. You can still read the local data of a single node.',
    ),
  });
}

function silentNode(reasons: readonly string[]): FailureError {
  const message = `The chosen node does not respond. ${reasons.join('; ')}.`;
  return new FailureError({
    kind: 'noAnswer',
    message,
    nextStep: 'Read from another node, or from the whole cluster.',
  });
}

/** Puts what the status knows before the next step for a request that got no response. */
export function withKnownCause({ health }: NodesToAsk, nextStep: string): string {
  const { level = 'ok', headline, overload } = health?.() ?? {};
  return [level !== 'ok' && `Status: ${headline}`, overload?.text, nextStep].filter(Boolean).join(' ');
}

function unknownChange(nodes: NodesToAsk, reasons: readonly string[]): FailureError {
  const { cluster, check = CHECK_KEY } = nodes;
  return new FailureError({
    kind: 'changeUnknown',
    ...withReasons(`No node of ${cluster} confirmed the change: it may have been made, or may still be made.`, reasons),
    nextStep: withKnownCause(nodes, check),
  });
}

function refusal(
  { cluster, unchanged = UNCHANGED }: NodesToAsk,
  { name }: StoredMember,
  error: EtcdCallError,
): FailureError {
  if (error.refusal === 'compacted' || error.refusal === 'futureRevision') {
    const isCompacted = error.refusal === 'compacted';
    const why = isCompacted ? 'it has been compacted' : 'it is a future revision';
    const next = isCompacted
      ? advice('Choose a later revision. Older values are only in backups.', {
          kind: 'readRunbook',
          runbook: 'keys-deleted',
        })
      : 'Choose an earlier revision.';
    const message = `${name} does not have this revision: ${why}.`;
    return new FailureError({ kind: 'noSuchRevision', message, ...asNextStep(next) }, { cause: error });
  }
  const route =
    error.refusal === 'noSpace'
      ? advice("The cluster's health shows which limit was reached and what to do.", { kind: 'showStatus', cluster })
      : error.refusal === 'tooLarge'
        ? "Send less data, or raise the cluster's request size limit. The limit covers the keys as well as the values."
        : 'Fix the problem that the node reports.';
  const next = asNextStep(joinAdvice([unchanged, route]));
  return new FailureError({ kind: 'refused', message: error.message, ...next }, { cause: error });
}
