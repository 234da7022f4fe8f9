/**
 * Everything that changes a cluster is a `Change`: `observe` reads facts, and the pure `plan` turns order and facts into
 * a `Plan`. A preview shows that plan, and the runner (`runner.ts`) carries it out. Steps check what is already done,
 * so the same order continues an interrupted change.
 */
import type { Logger } from 'pino';
import type { Consent } from '../../../contract/consent.ts';
import type { Operation } from '../../../contract/model.ts';
import type { HostReader } from '../../hosts/port/host-port.ts';
import type { NodePort, NodeReader } from '../../monitoring/live/node-port.ts';
import type { Audit } from '../../state/audit/audit.ts';
import type { CommandLog } from '../../state/audit/command-log.ts';
import type { FailureError } from '../../state/failures/failure.ts';
import type { Advice } from '../../state/failures/pure/advice.ts';
import type { OperationBody, OperationRun, Operations, StepName } from '../../state/operations/operations.ts';
import type { StoredCluster } from '../../state/store/records.ts';
import type { FleetStore } from '../../state/store/store.ts';
import type { PlannedStop } from './stop-obstacles.ts';

export interface Change<Order, Facts, Context extends RunnerContext> {
  /** Unique among all changes: "restart". */
  readonly name: string;
  /** The only input and output of a preview. Changes nothing on a host. */
  readonly observe: (parts: Looking<Context>, order: Order) => Facts | Promise<Facts>;
  /** Pure. */
  plan(order: Order, facts: Facts): Plan<Context>;
}

/** A context without the means to change a host: changing scripts, agents, root's shell and the lock. */
export type Looking<Context> = Omit<
  Context,
  'port' | 'nodes' | 'agents' | 'privileges' | 'ledger' | 'newClaim' | 'newLock'
> & {
  readonly port: HostReader;
  readonly nodes: NodeReader;
};

export interface Plan<Context extends RunnerContext> {
  readonly kind: Operation['kind'];
  readonly title: string;
  /** Its title in the audit log and on the hosts, if that is another one. */
  readonly recordedAs?: string;
  readonly cluster: StoredCluster;
  /** The node that is changed. */
  readonly nodeId?: string | null;
  /** A host whose own changes, such as a reboot, would undo this one. */
  readonly hostId?: string | undefined;
  /** Hash of the approved plan, for the audit log. */
  readonly hash?: string | null;
  readonly refusals?: readonly Advice[];
  readonly warnings?: readonly Advice[];
  /** A failure with a kind of its own. It prevents the run, but not the preview. */
  readonly obstacle?: FailureError | null;
  /** What the operator accepts with this plan. The call fails if that is worse than the consent that came with it. */
  readonly consent?: Consent | undefined;
  /** Data is deleted or replaced, so `name` must be typed. `refusal` says why, if it was not. */
  readonly confirms?: { readonly name: string; readonly refusal: string } | null;
  /** Missing: it conflicts with every operation on its cluster. */
  readonly conflictsWith?: (running: Operation) => boolean;
  /** Conflicts and unfinished orders are among the preview's refusals. Otherwise only the call fails, with their own kinds. */
  readonly previewsConflicts?: true;
  /**
   * Missing: an unfinished restore, recovery or destruction refuses it. `judged`: the plan has judged that itself.
   * `ends`: that too, and its success finishes the stored order.
   */
  readonly unfinished?: 'judged' | 'ends' | undefined;
  /** `respect`: takes no lock, but fails while another console holds it. `ignore`: runs in any case. */
  readonly lock: LockNeeds | 'respect' | 'ignore';
  /** Asked before each step that changes a host, until the lock is taken. Missing: always. */
  readonly needsLock?: (work: Work<Context>) => boolean;
  /** Stores the desired state once the change is admitted, before its operation begins. */
  readonly admit?: (parts: Context) => void;
  readonly steps: readonly Step<Context>[];
  /** Called before each step that stops a voter or touches data. Throws FailureError `consentOutdated`. */
  readonly checkConsent?: (work: Work<Context>, step: Step<Context>) => unknown;
  /** One sentence, after the last step. */
  readonly outcome: (work: Work<Context>) => Outcome | Promise<Outcome>;
  /** How to go on after a failure that follows a step with `done`. null: the failure is reported as it is. */
  readonly wayOn?: Advice | ((work: Work<Context>, error: unknown) => Advice | null);
  /** Called after a failure, before the lock is released. Returns the error to report. */
  readonly onFailure?: (work: Work<Context>, error: unknown) => unknown;
  /** Called if all steps have succeeded, but that could not be recorded on the hosts. */
  readonly onUnrecorded?: (work: Work<Context>) => void;
}

export type Outcome = Awaited<ReturnType<OperationBody>>;

/** `none`: changes no host, so it needs no lock. */
type Risk = 'none' | 'changesHost' | 'stopsVoter' | 'touchesData';

export interface Step<Context extends RunnerContext> {
  /** Names no host or node, so that the step can be recognised in logs and simulations. */
  readonly title: string;
  readonly risk: Risk;
  /** Its lines in the preview. */
  readonly says?: string | readonly string[];
  /** Likewise, for a preview that lists them by host. */
  readonly saysOnHosts?: readonly { readonly host: string; readonly what: string }[];
  /** The facts show that an earlier run has done it, so the preview leaves it out. It still runs, and checks that itself. */
  readonly isDone?: boolean;
  /** Its rows in the operation. They are announced before the first step, and `run` fills them. */
  readonly rows?: readonly StepName[];
  /** It stops this node first. The runner holds that to the consent and takes the nodes' lock (`stop-voter.ts`). */
  readonly stops?: Pick<PlannedStop, 'nodeId' | 'verb'>;
  /** The state after this step, as a sentence. Later failures report the last of these. */
  readonly done?: string | ((work: Work<Context>) => string);
  /** Asked when its turn comes. Missing: always. */
  readonly applies?: (work: Work<Context>) => boolean;
  /** An error ends the change. */
  readonly run: (work: Work<Context>) => unknown;
}

/** What the operator has sent with the order. */
export interface Accepted {
  /** That of the preview. */
  readonly consent?: Consent | undefined;
  /** false: refuse a plan whose consent includes an outage. */
  readonly acceptOutage?: boolean;
  readonly confirmName?: string | null;
  readonly why?: string | null;
  /** The running operation that asks for the change. It is no conflict. */
  readonly askedBy?: string | undefined;
  /** That operation's lock, if the change is a part of it. */
  readonly outer?: OuterLock;
}

/** What steps work with. */
export interface Work<Context extends RunnerContext> {
  readonly parts: Context;
  /** As it was planned. */
  readonly cluster: StoredCluster;
  readonly claim: ReturnType<Context['newClaim']>;
  /** Its signal also aborts when the lock is lost. */
  readonly run: OperationRun;
  readonly log: CommandLog;
  /** Missing: the call came without one, and said nothing about outages. */
  readonly consent?: Consent | undefined;
}

/**
 * `majority`: the lock of a majority of the members' hosts. `reachable`: only of those that answer, to destroy a
 * cluster. `nodeIds`: of the hosts of all these nodes, and asks no other, because the majority is lost. `some`: of at
 * least one, for repairs that cannot wait for a majority.
 */
export type LockNeeds = 'majority' | 'some' | 'reachable' | { readonly nodeIds: readonly string[] };

export interface ClaimRequest {
  readonly cluster: StoredCluster;
  readonly kind: string;
  readonly title: string;
  readonly needs: LockNeeds;
  /** Its success finishes the cluster's stored order. */
  readonly endsOrder?: boolean;
}

/** The operation lock and the record on a cluster's hosts. `record/claim.ts` implements this. */
export interface Lock {
  readonly run: OperationRun;
  readonly isTaken: boolean;
  readonly loss: FailureError | null;
  take(): Promise<void>;
  succeed(outcome: string): Promise<void>;
  fail(reason: string): Promise<void>;
}

/** The lock of a sequence of changes. Each of them takes it as far as it needs, and none releases it. */
export interface OuterLock {
  /** Never throws. */
  release(): Promise<void>;
}

export interface ClaimPlace {
  readonly run: OperationRun;
  readonly log: CommandLog;
  readonly outer?: OuterLock | undefined;
}

export interface RunnerContext {
  readonly store: FleetStore;
  readonly operations: Operations;
  readonly audit: Audit;
  readonly port: HostReader;
  readonly nodes: NodePort;
  readonly log: Logger;
  /** Contacts no host. */
  readonly newClaim: (request: ClaimRequest, at: ClaimPlace) => Lock;
  /** Throws FailureError `lockedByOther`. */
  readonly refuseWhileHeld: (cluster: StoredCluster) => Promise<void>;
}
