/**
 * Everything that changes a cluster is a `Change`: `observe` reads facts, and the pure `plan` turns request and facts
 * into a `ChangePlan`. A preview shows that plan, and the runner (`runner.ts`) carries it out. Steps check what is
 * already done, so repeating the request resumes an interrupted change.
 */
import type { Logger } from 'pino';
import type { ChangeOffer } from '../../../contract/change-kinds.ts';
import { type Consent } from '../../../contract/changes/consent.ts';
import type { Operation } from '../../../contract/model/model.ts';
import type { Role } from '../../../contract/model/person.ts';
import type { HostReader } from '../../hosts/port/host-port.ts';
import type { NodeAccess, NodeReader } from '../../monitoring/live/node-port.ts';
import type { ClusterStatus } from '../../monitoring/status/cluster-status.ts';
import type { AuditLog } from '../../state/audit/audit.ts';
import type { CommandLog } from '../../state/audit/command-log.ts';
import type { FailureError } from '../../state/failures/failure.ts';
import type { Advice } from '../../state/failures/pure/advice.ts';
import type {
  OperationBody,
  OperationRun,
  OperationManager,
  OperationStepName,
} from '../../state/operations/operations.ts';
import { type StoredCluster, type UnfinishedChange } from '../../state/store/records.ts';
import type { FleetStore } from '../../state/store/store.ts';
import type { ConflictScope } from './conflicts.ts';
import type { AcceptedRisks, PlannedRisk } from './risks.ts';
import type { PlannedNodeStop } from './stop-obstacles.ts';

/**
 * `Cluster` is null for a change that works on hosts, or is a sequence of other changes. Those are its parts: each has
 * its own admission, operation and audit entry, and together they hold one lock.
 */
export interface Change<Order, Facts, Context extends ChangeRunnerContext, Cluster = StoredCluster> {
  /** Unique among all changes: "restart". */
  readonly name: string;
  /** The requests that make sense now. The console's command palette lists them, and opens its dialog for each. */
  readonly offers?: ((status: ClusterStatus) => readonly ChangeOffer[]) | undefined;
  /** The only I/O that a preview performs. Changes nothing on a host. Receives `work` once the operation runs. */
  observe(
    deps: ReadOnlyChangeContext<Context>,
    order: Order,
    work?: Pick<AnyChangeStepContext, 'run' | 'log'>,
  ): Facts | Promise<Facts>;
  /** Pure. */
  plan(order: Order, facts: Facts): ChangePlan<Context, Cluster>;
  /** The call returns immediately, and the change is planned inside its operation. Refusals then fail the operation. */
  readonly planLater?: {
    /** The preliminary plan for admitting the call, with the steps that precede `observe`. The call waits for it. */
    outline(
      deps: ReadOnlyChangeContext<Context>,
      order: Order,
    ): Outline<Context, Cluster> | Promise<Outline<Context, Cluster>>;
    /** The operation's row for reading the facts. */
    readonly row?: { readonly step: string; detail(facts: Facts): string };
  };
}

/** A context without the means to change a host: changing scripts, agents, root's shell and the lock. */
export type ReadOnlyChangeContext<Context> = Omit<
  Context,
  'port' | 'nodes' | 'agents' | 'privileges' | 'ledger' | 'newClaim' | 'newLock' | 'updateStandbys'
> & {
  readonly port: HostReader;
  readonly nodes: NodeReader;
};

export interface ChangePlan<Context extends ChangeRunnerContext, Cluster = StoredCluster> {
  readonly kind: Operation['kind'];
  readonly title: string;
  readonly cluster: Cluster;
  /** The node that is changed. */
  readonly nodeId?: string | null;
  /** Overrides for the audit log and the record on the hosts. `plan` is the hash of the approved plan. */
  readonly audit?: { readonly kind?: string; readonly title?: string; readonly plan?: string | null };
  /** The call fails with the first refusal if that is a FailureError, and otherwise with all refusals as `refused`. */
  readonly refusals?: readonly (Advice | FailureError)[];
  readonly warnings?: readonly Advice[];
  /** The call fails unless the caller has accepted these, and the risks among the warnings. */
  readonly risks?: readonly PlannedRisk[];
  /** The facts that the plan rests on. The call fails if they are worse than those in the caller's consent. */
  readonly consent?: Consent | undefined;
  readonly touches?: ConflictScope | undefined;
  /** Default: the role for its `kind`. */
  readonly roleToStop?: Role;
  /**
   * Default: the plan is refused during an unfinished restore, recovery or destruction. `judged`: the plan has checked
   * that itself. `ends`: like `judged`, and the plan's success finishes the restore or recovery.
   */
  readonly unfinished?: 'judged' | 'ends' | undefined;
  /** What to store for an interruption. Missing: an interruption leaves nothing to continue. */
  readonly resume?: Resume | undefined;
  /**
   * `byStep`: a step takes the lock of a majority. `respect`: takes no lock, but fails while another console holds it.
   * `ignore`: runs in any case.
   */
  readonly lock: LockRequirement | 'byStep' | 'respect' | 'ignore';
  /** Stores the desired state once the change is admitted, before its operation begins. */
  admit?(deps: Context): void;
  readonly steps: readonly ChangeStep<ChangeStepContext<Context, Cluster>>[];
  /** One sentence, after the last step. */
  outcome(work: ChangeStepContext<Context, Cluster>): ChangeOutcome | Promise<ChangeOutcome>;
  /** Called before the lock is released, with the last `done` of the steps. Returns the error to report. */
  onFailure?(work: ChangeStepContext<Context, Cluster>, error: unknown, done?: string): unknown;
}

/** What the runner stores after each step, until the change has succeeded. */
interface Resume extends Partial<Pick<UnfinishedChange, 'order' | 'skipsDone' | 'done' | 'progress'>> {
  /** For a change of hosts: a digest of its request. Default: the cluster's id. */
  readonly key?: string;
}

type Outline<Context extends ChangeRunnerContext, Cluster> = Omit<ChangePlan<Context, Cluster>, 'outcome'>;
export type AnyChangePlan = ChangePlan<ChangeRunnerContext, StoredCluster | null>;
export type AnyChangePlanOutline = Omit<AnyChangePlan, 'outcome'>;
export type AnyChangeStepContext = ChangeStepContext<ChangeRunnerContext, StoredCluster | null>;
export type ChangeOutcome = Awaited<ReturnType<OperationBody>>;

export interface ChangeStep<Given> {
  /** The step's key in the stored progress, which later releases read too. */
  readonly id: string;
  /** Names no host or node, so that the step can be recognised in logs and simulations. */
  readonly title: string;
  /** Default: the step changes a host. `none`: it does not, so it needs no lock. */
  readonly effect?: 'none' | 'stopsVoter' | 'touchesData' | undefined;
  /** The step's lines in the preview. */
  readonly says?: string | readonly string[];
  /**
   * An earlier run completed the step, so the preview omits it. The step still runs, and checks for itself. `ifStored`:
   * the facts are inconclusive, so the stored progress decides.
   */
  readonly isDone?: boolean | 'ifStored';
  /** The step's progress rows in the operation. They are announced before the first step, and `run` fills them. */
  readonly rows?: readonly OperationStepName[];
  /** The step stops this node first. The runner checks the consent and takes the maintenance lock (`stop-voter.ts`). */
  readonly stops?: Pick<PlannedNodeStop, 'nodeId' | 'verb'>;
  /** A sentence that describes the state after this step. A failure includes the sentence of the last completed step. */
  readonly done?: string | (() => string);
  /** Evaluated right before the step. Default: the step always applies. */
  readonly applies?: (work: Given) => boolean;
  /** For a consent that covers more than node stops, such as data loss. Throws FailureError `consentOutdated`. */
  readonly checkConsent?: (work: Given) => unknown;
  /** An error ends the change. */
  readonly run: (work: Given) => unknown;
}

/** A step returns this if nobody can tell how it has ended. No step follows, and the next run repeats it. */
export const UNKNOWN_OUTCOME = Symbol('unknown');

/** A value that one step computes for later steps. Reading it before it is set throws Error. */
export function sharedStepValue<T>(): [get: () => T, set: (value: T) => void] {
  let found: { value: T } | undefined;
  const get = () => {
    if (found === undefined) throw new Error('the step that finds this has not run');
    return found.value;
  };
  return [get, (value) => void (found = { value })];
}

/** What the operator has sent with the request. */
export interface ChangeCaller {
  /** Default: none. */
  readonly risks?: AcceptedRisks | undefined;
  /** The consent that came with the preview. */
  readonly consent?: Consent | undefined;
  readonly why?: string | null;
  /** The running operation that asks for the change. It does not count as a conflict. */
  readonly askedBy?: string | undefined;
  /** That operation's lock, if the change is a part of it. */
  readonly outer?: ChangeSequenceLock | undefined;
  /** The change brings a standby up to date with its source. */
  readonly isFollowing?: boolean;
}

/** What steps work with. */
export interface ChangeStepContext<Context extends ChangeRunnerContext, Cluster = StoredCluster> {
  readonly deps: Context;
  /** The cluster as it was planned. */
  readonly cluster: Cluster;
  readonly claim: Cluster extends null ? ClusterLock : ReturnType<Context['newClaim']>;
  /** Pass this to `beginChange` to make the new change a part of this change. All parts must be on one cluster. */
  readonly asPart: Pick<ChangeCaller, 'askedBy' | 'outer' | 'why' | 'risks'>;
  /** For a risk that only a step can find (see `risks.ts`). */
  readonly accepted: AcceptedRisks;
  /** The run's signal also aborts when the lock is lost. */
  readonly run: OperationRun;
  readonly log: CommandLog;
  /** Records in the stored progress that a part of a step is done. */
  readonly noteDone?: (key: string) => void;
  /** Omitted if neither the call nor the plan has one. */
  readonly consent?: Consent | undefined;
}

/**
 * Which hosts must be locked. `majority`: most members' hosts. `reachable`: the hosts that answer, to destroy a
 * cluster. `nodeIds`: the hosts of exactly these nodes, because the majority is lost. `some`: at least one host, for
 * repairs that cannot wait for a majority.
 */
export type LockRequirement = 'majority' | 'some' | 'reachable' | { readonly nodeIds: readonly string[] };

export interface ClusterLockRequest {
  readonly cluster: StoredCluster;
  readonly kind: string;
  readonly title: string;
  readonly needs: LockRequirement;
  /** The operation's success completes the cluster's stored restore or recovery. */
  readonly endsOrder?: boolean;
  /** What the runner stores until the change has succeeded. Default: nothing. */
  readonly change?: Pick<UnfinishedChange, 'kind' | 'title' | 'order' | 'skipsDone'> | undefined;
}

/** The operation lock and the record on a cluster's hosts. `sharing/record/claim.ts` implements this. */
export interface ClusterLock {
  readonly run: OperationRun;
  readonly isTaken: boolean;
  readonly loss: FailureError | null;
  take(): Promise<void>;
  succeed(outcome: string): Promise<void>;
  fail(reason: string, isStopped: boolean): Promise<void>;
}

/** The lock shared by a sequence of changes. Each change extends it to the hosts it needs, and none releases it. */
export interface ChangeSequenceLock {
  /** Never throws. */
  release(): Promise<void>;
}

export interface ClusterLockContext {
  readonly run: OperationRun;
  readonly log: CommandLog;
  readonly outer?: ChangeSequenceLock | undefined;
}

export type FinishedChange = Pick<AnyChangePlan, 'kind'> & Pick<ChangeCaller, 'outer'>;

export interface ChangeRunnerContext {
  readonly store: FleetStore;
  readonly operations: OperationManager;
  readonly audit: AuditLog;
  readonly port: HostReader;
  readonly nodes: NodeAccess;
  readonly log: Logger;
  readonly clock: () => number;
  /** Contacts no host. */
  readonly newClaim: (request: ClusterLockRequest, at: ClusterLockContext) => ClusterLock;
  readonly newLock: (title: string, at: ClusterLockContext) => ChangeSequenceLock;
  /** Throws FailureError `lockedByOther`. */
  readonly refuseWhileHeld: (cluster: StoredCluster) => Promise<void>;
  /** Brings standbys up to date after a change has released its lock. Returns sentences for its outcome. */
  readonly updateStandbys?: (work: ChangeStepContext<ChangeRunnerContext>, change: FinishedChange) => Promise<string[]>;
}
