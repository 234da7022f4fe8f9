/**
 * Shows a slot's value to people: decoded, limited in size, and safe to print, because clients may put any bytes into
 * keys and values.
 */
import { formatLeaseId } from '../../shared/contract/clients/inspection.ts';
import { type Configuration, decodeConfiguration } from '../../shared/contract/cluster/configuration.ts';
import {
  type Compare,
  Compare_CompareResult as Comparison,
  type DeleteRangeRequest,
  type PutRequest,
  type RangeRequest,
  type RequestOp,
  type TxnRequest,
} from '../../shared/contract/etcd/rpc.ts';
import {
  slotValueKindOf,
  type DisplayBytes,
  type DisplayKvOperation,
  type DisplaySlotValue,
} from '../../shared/contract/cluster/stored-slots.ts';
import type { AdminChange } from '../../kv/admin/admin-change.ts';
import { decodeCommand, type KvOperation } from '../../kv/command.ts';

const TEXT_BYTES = 4096;
const HEX_BYTES = 512;
const OPERATIONS = 32;
const COMPARES = 8;
const LEASES = 8;
/** Control characters except line feed and tab, and characters that change the writing direction. */
const UNSAFE = /(?![\n\t])[\p{Cc}\u202a-\u202e\u2066-\u2069]/u;

type CommandView = Extract<DisplaySlotValue, { kind: 'command' }>;
type Branched = CommandView['operations'][number];

export function toDisplayValue(value: Uint8Array): DisplaySlotValue {
  try {
    switch (slotValueKindOf(value)) {
      case 'noOp':
        return { kind: 'noOp' };
      case 'stopEntry':
        return shownConfiguration(decodeConfiguration(value));
      case 'command': {
        const { request, operation } = decodeCommand(value);
        return { kind: 'command', request, ...shownOperations(operation) };
      }
    }
  } catch (error) {
    return { kind: 'unreadable', reason: (error as Error).message, bytes: toDisplayBytes(value) };
  }
}

export function toDisplayBytes(bytes: Uint8Array): DisplayBytes {
  const byteCount = bytes.length;
  const text = textOf(bytes.subarray(0, TEXT_BYTES));
  if (text !== null) return { text, form: 'text', byteCount };
  return { text: Buffer.from(bytes.subarray(0, HEX_BYTES)).toString('hex'), form: 'hex', byteCount };
}

/** null: the bytes are not printable text. The last character may be incomplete. */
function textOf(bytes: Uint8Array): string | null {
  try {
    const text = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes, { stream: true });
    return UNSAFE.test(text) ? null : text;
  } catch {
    return null;
  }
}

function shownConfiguration({ configId, members }: Configuration): DisplaySlotValue {
  return {
    kind: 'stopEntry',
    configId,
    members: members.map(({ name, memberSlot, role }) => ({ name, memberSlot, role })),
  };
}

function shownOperations(operation: KvOperation): Pick<CommandView, 'condition' | 'operations' | 'operationCount'> {
  if (operation.kind === 'txn') return shownTransaction(operation.request);
  if (operation.kind === 'follow') return shownTransaction(operation.request.txn);
  return {
    condition: null,
    operations: [{ branch: 'always', operation: shownOperation(operation) }],
    operationCount: 1,
  };
}

function shownTransaction({ compare, success, failure }: TxnRequest) {
  const branch = (name: 'then' | 'else', ops: readonly RequestOp[]): Branched[] =>
    ops.slice(0, OPERATIONS).map((op) => ({ branch: name, operation: shownRequest(op) }));
  const more = compare.length > COMPARES ? ` and ${compare.length - COMPARES} more` : '';
  return {
    condition: compare.length === 0 ? null : compare.slice(0, COMPARES).map(describeCompare).join(' and ') + more,
    operations: [...branch('then', success), ...branch('else', failure)].slice(0, OPERATIONS),
    operationCount: success.length + failure.length,
  };
}

function shownOperation(operation: Exclude<KvOperation, { kind: 'txn' | 'follow' }>): DisplayKvOperation {
  switch (operation.kind) {
    case 'put':
      return put(operation.request);
    case 'deleteRange':
      return keys('delete', operation.request);
    case 'compact':
      return { kind: 'compact', revision: String(operation.request.revision) };
    case 'leaseGrant': {
      const { ID: id, TTL: ttl } = operation.request;
      return { kind: 'other', name: `grant lease ${formatLeaseId(id)} for ${ttl} s` };
    }
    case 'leaseRevoke':
      return { kind: 'other', name: `revoke lease ${formatLeaseId(operation.request.ID)}` };
    case 'leaseRenew':
      return { kind: 'other', name: `renew ${leaseNames(operation.request)}` };
    case 'clock':
      return {
        kind: 'other',
        name: operation.request.wrongUnixMs === 0 ? 'record the time' : 'reset wrong timestamps',
      };
    case 'admin':
      return { kind: 'other', name: describeChange(operation.request) };
    case 'standby': {
      const stage = operation.request.set?.stage;
      return { kind: 'other', name: stage ? `standby: ${stage}` : "copy the source's leases, users or progress" };
    }
    case 'leaseEnd': {
      const { request: ends } = operation;
      const [first] = ends;
      const since = ends.length === 1 && first !== undefined ? ` slot ${first.renewedAt}` : '';
      return { kind: 'other', name: `expire ${leaseNames(ends.map(({ id }) => id))} if not renewed since${since}` };
    }
  }
}

/** Shows only the verb and the names, never a password's hash. */
function describeChange(change: AdminChange): string {
  const names = [...('user' in change ? [change.user] : []), ...('role' in change ? [change.role] : [])];
  return [change.verb, ...names.map((name) => JSON.stringify(brief(Buffer.from(name))))].join(' ');
}

function leaseNames(ids: readonly bigint[]): string {
  const more = ids.length > LEASES ? ` and ${ids.length - LEASES} more` : '';
  return `lease${ids.length === 1 ? '' : 's'} ${ids.slice(0, LEASES).map(formatLeaseId).join(', ')}${more}`;
}

function shownRequest({ request }: RequestOp): DisplayKvOperation {
  switch (request?.$case) {
    case 'requestPut':
      return put(request.value);
    case 'requestDeleteRange':
      return keys('delete', request.value);
    case 'requestRange':
      return keys('range', request.value);
    default:
      return { kind: 'other', name: request === undefined ? 'nothing' : 'a transaction' };
  }
}

function put({ key, value, lease }: PutRequest): DisplayKvOperation {
  const shown = { kind: 'put', key: toDisplayBytes(key), value: toDisplayBytes(value) } as const;
  return lease === 0n ? shown : { ...shown, lease: formatLeaseId(lease) };
}

function keys(kind: 'delete' | 'range', { key, rangeEnd }: DeleteRangeRequest | RangeRequest): DisplayKvOperation {
  return { kind, key: toDisplayBytes(key), rangeEnd: rangeEnd.length === 0 ? null : toDisplayBytes(rangeEnd) };
}

const signs: { readonly [C in Comparison]?: string } = {
  [Comparison.EQUAL]: '=',
  [Comparison.GREATER]: '>',
  [Comparison.LESS]: '<',
  [Comparison.NOT_EQUAL]: '≠',
};
const targets = {
  version: 'version',
  createRevision: 'create revision',
  modRevision: 'mod revision',
  value: 'value',
  lease: 'lease',
} as const;

function describeCompare({ key, result, targetUnion }: Compare): string {
  const of = JSON.stringify(brief(key));
  if (targetUnion === undefined) return `${of} compared with nothing`;
  const { $case, value } = targetUnion;
  const than = typeof value === 'bigint' ? String(value) : JSON.stringify(brief(value));
  return `${targets[$case]} of ${of} ${signs[result] ?? '?'} ${than}`;
}

const BRIEF_CHARACTERS = 64;

function brief(bytes: Uint8Array): string {
  const { text } = toDisplayBytes(bytes);
  return text.length > BRIEF_CHARACTERS ? `${text.slice(0, BRIEF_CHARACTERS)}…` : text;
}
