/** An order is a command with its arguments. It can be given again, and at another console. */
import {
  type ChangeOffer,
  type ChangeRequest,
  previewChange,
  runChange,
} from '../../../electron/contract/change-kinds.ts';
import type { ChangePreview } from '../../../electron/contract/changes/preview.ts';
import type { Accepted, Risk } from '../../../electron/contract/changes/risks.ts';
import type { ClusterView, HostView } from '../../../electron/contract/model/model.ts';
import type { Remedy } from '../../../electron/contract/model/remedies.ts';
import { stopsWrites, yes } from './accepting.ts';
import type { Calls } from './console.ts';

/** What the operator has in front of them at one console. */
export interface Seat {
  readonly calls: Calls;
  readonly hosts: readonly HostView[];
  /** null: this console does not know the cluster. */
  readonly found: ClusterView | null;
  readonly offers: readonly ChangeOffer[];
}

export interface SeatAtCluster extends Seat {
  readonly cluster: ClusterView;
  readonly clusterId: string;
}

/** The acknowledged writes that the operator gives up with a restore, should a later generation serve. */
export interface Loss {
  readonly upToGeneration: number;
  /** The writes of this generation and of earlier ones stay. */
  readonly afterGeneration?: number;
  /** Writes that were acknowledged before this virtual time stay. */
  readonly sinceMs?: number;
}

/** What the operator agrees to with one attempt at a recovery. */
export interface RecoveryTerms {
  /** When its preview began. */
  readonly previewedAtMs: number;
  /** The ids of the nodes that are to go on. */
  readonly survivors: readonly string[];
  /** The same command has just been refused without this consent. */
  readonly acceptsLoss: boolean;
  /** The report says that all writes that were acknowledged before this virtual time are kept. */
  readonly keepsUntilMs: number | undefined;
}

export interface Preview {
  readonly refusals?: readonly string[];
  readonly remedies?: readonly Remedy[] | undefined;
  /** It says that writes stop. */
  readonly outage?: boolean | undefined;
  /** `cluster`: all of it. */
  readonly loss?: Loss | 'cluster' | undefined;
  readonly recovery?: RecoveryTerms;
  /** Says yes, with the preview's consent. Returns the operation to follow, if there is one. */
  readonly run: () => Promise<{ readonly operationId: string } | null>;
}

export interface Order {
  readonly title: string;
  /** It saves settings before its preview, which the hosts' audit log records. */
  readonly savesSettings?: true;
  /** The kind of the action, if the console has offered it. */
  readonly offered?: string;
  readonly preview: (seat: Seat) => Preview | Promise<Preview>;
  /** The operator first installs this release of the console, unless another command uses it. */
  readonly release?: number;
  /** The id of the node that it stops until somebody starts it. */
  readonly stops?: string | undefined;
  /** On a healthy cluster of three voters or more, writes pause for less than a second. */
  readonly keepsWriting?: boolean;
  /** What the operator gives next if this order fails because no loss was accepted. */
  readonly acceptingLoss?: Order;
  /** Clients are to use new files after its success. */
  readonly renewsClients?: true;
  /** Whatever happens between its repetitions, at most one new generation serves. */
  readonly replacesDataOnce?: true;
  /** Whether a healthy cluster is as one run leaves it. Missing: the same voters work, in the same generation. */
  readonly hasEnded?: (now: ClusterView | null, before: ClusterView | null) => boolean;
}

/** The command line ends like this before it asks the engine. */
export function refused(why: string): Preview {
  return { refusals: [why], run: async () => null };
}

/** The operator accepts the preview's risks, except for losses and downgrades. */
export function accepting(
  calls: Calls,
  request: ChangeRequest,
  preview: ChangePreview,
  declined: readonly Risk['kind'][] = ['loss', 'downgrade'],
): Preview {
  const { refusals, remedies, risks: shown = [], consent } = preview;
  const risks = shown.filter(({ kind }) => !declined.includes(kind));
  return {
    refusals,
    remedies,
    outage: risks.some(stopsWrites),
    run: () => runAccepting(calls, request, { risks, consent }),
  };
}

export async function previewed(calls: Calls, request: ChangeRequest): Promise<Preview> {
  return accepting(calls, request, await previewChange(calls, request));
}

/** As a script that runs the change at once, and confirms these names. It accepts no stop of writes. */
export function unseen(calls: Calls, request: ChangeRequest, ...names: readonly string[]): Preview {
  const risks = yes(...names).filter(({ kind }) => kind !== 'interruption');
  return { run: () => runAccepting(calls, request, { risks }) };
}

export async function runAccepting(calls: Calls, request: ChangeRequest, accepted: Accepted) {
  const result = await runChange(calls, request, { accepted });
  const operationId = 'operationIds' in result ? result.operationIds[0] : 'operationId' in result && result.operationId;
  return operationId ? { operationId } : null;
}

export function atCluster(preview: (seat: SeatAtCluster) => Preview | Promise<Preview>): Order['preview'] {
  return (seat) => {
    const { found: cluster } = seat;
    return cluster === null ? refused('no such cluster') : preview({ ...seat, cluster, clusterId: cluster.clusterId });
  };
}

export function hostIdOf({ hosts }: Seat, name: string): string {
  const host = hosts.find((one) => one.name === name);
  if (host === undefined) throw new Error(`the console has no host ${name}`);
  return host.hostId;
}

/** Whether the cluster has changed by exactly this, and nothing is left unfinished. */
export function differsBy({ voters = 0, down = 0, generations = 0 }): NonNullable<Order['hasEnded']> {
  return (now, before) =>
    now !== null &&
    before !== null &&
    now.unfinished.length === 0 &&
    now.quorum.voters === before.quorum.voters + voters &&
    now.quorum.working === now.quorum.voters - down &&
    now.generationNumber === (before.generationNumber ?? 1) + generations;
}
