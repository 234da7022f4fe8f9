/**
 * An entry of a cluster's audit log as its hosts keep it. Steps and commands stay on the console that ran them, because
 * they are large and may quote what an operator has typed. Any host can write such an entry, so every field is bounded.
 */
import * as z from 'zod';
import { type AuditEntry, auditEntrySchema } from '../../../../contract/state/audit.ts';
import { auditSignatureSchema } from '../../../../contract/model/authors.ts';
import { unixMsSchema } from '../../../../contract/incidents/incidents.ts';
import { clusterIdSchema, nodeIdSchema, type Operation, type OperationStep } from '../../../../contract/model/model.ts';
import { withoutSecrets } from './secrets.ts';

/** An operation whose console says nothing for this long no longer counts as running. */
export const OPERATION_LIVENESS_TIMEOUT_MS = 150_000;

const MAX_NAME = 300;
const MAX_TEXT = 1000;
const MAX_LISTED = 50;

const kindSchema = z.string().regex(/^[A-Za-z]{1,40}$/);
const nameSchema = z.string().max(MAX_NAME);
const textSchema = z.string().max(MAX_TEXT);

/** What an operation means for the cluster's marks, incidents and stopped nodes. */
const sharedOperationSchema = z.object({
  /** Kind and title may differ from those of the entry. */
  kind: kindSchema,
  title: nameSchema,
  nodeId: nodeIdSchema.nullable(),
  /** The operation targets hosts that have nodes of the cluster. */
  isOfHosts: z.boolean(),
  /** false: the operation touched nothing, because its goal was already reached or it was refused. */
  hasEffect: z.boolean(),
  /** The nodes that the operation has stopped on purpose, or started. */
  nodes: z.array(z.object({ nodeId: nodeIdSchema, isStopped: z.boolean(), atUnixMs: unixMsSchema })).max(MAX_LISTED),
  /** The steps of a drill that have begun to restart a node or to move the leader. */
  moves: z
    .array(
      z.object({
        verb: z.enum(['failover', 'restart']),
        startedAtUnixMs: unixMsSchema,
        endedAtUnixMs: unixMsSchema.nullable(),
      }),
    )
    .max(MAX_LISTED),
  /** The operation's console keeps extending this deadline. It applies only to an entry without an end. */
  activeUntilUnixMs: unixMsSchema,
});
export type AuditedOperation = z.infer<typeof sharedOperationSchema>;

export const clusterAuditEntrySchema = z.object({
  clusterId: clusterIdSchema,
  operationId: z.string().regex(/^[a-z]-[a-z0-9]{8}$/),
  /** Increases each time that its console changes the entry. */
  version: z.number().int().min(1),
  kind: kindSchema,
  title: nameSchema,
  /** Names on the console that made the change. */
  cluster: nameSchema.nullable(),
  host: nameSchema.nullable(),
  who: nameSchema,
  why: textSchema.nullable(),
  plan: nameSchema.nullable(),
  startedAtUnixMs: unixMsSchema,
  endedAtUnixMs: unixMsSchema.nullable(),
  result: auditEntrySchema.shape.result,
  isCancelled: auditEntrySchema.shape.isCancelled,
  outcome: textSchema.nullable(),
  /** Missing: the change was made without an operation. */
  operation: sharedOperationSchema.optional(),
});
export type ClusterAuditEntry = z.infer<typeof clusterAuditEntrySchema>;

/** An entry in this console's copy of the log. */
export const localAuditEntrySchema = z.object({
  entry: clusterAuditEntrySchema,
  /** The entry's text on the hosts. null: this console wrote the entry, and has not tried to send it yet. */
  sealed: z.object({ line: z.string(), signature: auditSignatureSchema }).nullable(),
  /** null: this console wrote the entry. */
  receivedAtUnixMs: z.number().nullable(),
  /** The hosts may have dropped earlier entries that this console never saw. */
  followsGap: z.literal(true).optional(),
});
export type LocalAuditEntry = z.infer<typeof localAuditEntrySchema>;

/** The outcome of these changes contains the digest of the value, from which a short value can be guessed. */
const WRITES_VALUE = new Set(['keyPut', 'keyRestore']);

export function clusterAuditFieldsOf(
  entry: AuditEntry,
): Omit<ClusterAuditEntry, 'clusterId' | 'version' | 'operation'> {
  const { operationId, kind, title, cluster, host, who, why, plan, startedAtUnixMs, endedAtUnixMs, outcome } = entry;
  return {
    operationId,
    kind,
    title: cleaned(title, MAX_NAME),
    cluster: cluster && cleaned(cluster, MAX_NAME),
    host: host && cleaned(host, MAX_NAME),
    who: cleaned(who, MAX_NAME),
    why: why && cleaned(why, MAX_TEXT),
    plan,
    startedAtUnixMs,
    endedAtUnixMs,
    result: entry.result,
    ...(entry.isCancelled && { isCancelled: true }),
    outcome: outcome === null || WRITES_VALUE.has(kind) ? null : cleaned(outcome, MAX_TEXT),
  };
}

function cleaned(text: string, maxLength: number): string {
  const clean = withoutSecrets(text);
  return clean.length <= maxLength ? clean : `${clean.slice(0, maxLength - 1)}…`;
}

export interface AuditedOperationProgress {
  readonly operation: Operation;
  /** The operation is about to change a host, or has done so. */
  readonly hasBegun: boolean;
  readonly activeUntilUnixMs: number;
}

type Member = { readonly nodeId: string; readonly hostId: string };

/** `members`: the members of the cluster whose log gets the entry. */
export function auditedOperationOf(progress: AuditedOperationProgress, members: readonly Member[]): AuditedOperation {
  const { operation, hasBegun, activeUntilUnixMs } = progress;
  const { kind, title, nodeId, clusterId, steps, state } = operation;
  // The console may be killed before it can report that the operation's first step has run.
  const mayAct = hasBegun && state === 'running';
  // A refused operation has no steps. An operation with nothing to do also has none, but has succeeded.
  const wasAsked = mayAct || state === 'succeeded' || steps.some((step) => step.startedAtUnixMs !== null);
  return {
    kind,
    title: cleaned(title, MAX_NAME),
    nodeId,
    isOfHosts: clusterId === null,
    hasEffect: mayAct || steps.length > 0,
    nodes: wasAsked && clusterId !== null ? members.flatMap((member) => orderFor(member, operation)) : [],
    moves: kind === 'drillRun' ? steps.flatMap(moveOf).slice(-MAX_LISTED) : [],
    activeUntilUnixMs,
  };
}

function orderFor({ nodeId, hostId }: Member, operation: Operation): AuditedOperation['nodes'] {
  const { kind, startedAtUnixMs } = operation;
  if (operation.nodeId === nodeId && ['nodeStop', 'nodeStart', 'nodeRestart', 'nodeKill'].includes(kind))
    return [{ nodeId, isStopped: kind === 'nodeStop', atUnixMs: startedAtUnixMs }];
  const start = operation.steps.findLast(
    ({ verb, state, ...on }) =>
      on.hostId === hostId && (verb === 'start' || verb === 'restart') && ['succeeded', 'unchanged'].includes(state),
  );
  return start ? [{ nodeId, isStopped: false, atUnixMs: start.endedAtUnixMs ?? 0 }] : [];
}

function moveOf(row: OperationStep): AuditedOperation['moves'] {
  const { verb, startedAtUnixMs, endedAtUnixMs } = row;
  const isMove = (verb === 'failover' || verb === 'restart') && startedAtUnixMs !== null;
  return isMove ? [{ verb, startedAtUnixMs, endedAtUnixMs }] : [];
}
