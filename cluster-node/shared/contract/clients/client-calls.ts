/**
 * What a node counts at its client port, for gRPC and the JSON gateway alike. A call is counted when it ends. Synod's own
 * probes are not counted. Each new watcher and each renewal of a lease counts as a call.
 */
import * as z from 'zod';
import { typableClientSelector } from './client-limits.ts';
import { CONSOLE_USER } from './console-user.ts';
import { stringOf } from '../common/string-kinds.ts';

/** A call for the list of members with this header is a probe. */
export const PROBE_HEADER = 'synod-probe';

/**
 * A request with this header waits out an ordinary election, but is refused after four election timeouts without a leader.
 * etcd's `hasleader` would make it fail in every election.
 */
export const FAIL_FAST_HEADER = 'synod-impatient';

/** How a call can end. `isFailure`: the client was not served. `text` follows a number: "3 timed out". */
export const callOutcomes = {
  ok: { isFailure: false, text: 'ok' },
  /** A regular answer: an expired lease, a bad argument. Only a dense series of writes or watches raises an alert. */
  rejected: { isFailure: false, text: 'rejected' },
  /** The client left before its deadline, or a stream such as a watch was closed. */
  cancelled: { isFailure: false, text: 'cancelled' },
  tooLarge: { isFailure: true, text: 'too large' },
  /** No user, a wrong password, or an invalid token. */
  unauthenticated: { isFailure: true, text: 'not logged in' },
  denied: { isFailure: true, text: 'permission denied' },
  /** "Too many requests": too many are queued, or the response does not fit into the memory reserved for clients. */
  overloaded: { isFailure: true, text: 'overloaded' },
  /** The quota, a full disk, or an alarm. */
  noSpace: { isFailure: true, text: 'no space' },
  /** No leader, or the node stops or was removed. */
  unavailable: { isFailure: true, text: 'unavailable' },
  /** The node's or the client's deadline passed, or the client left after more than a second. */
  timedOut: { isFailure: true, text: 'timed out' },
  /** An internal error, or the alarm CORRUPT. */
  internal: { isFailure: true, text: 'internal error' },
  /** Refused by a limit that an operator has set, so the cluster is not at fault. */
  limited: { isFailure: false, text: 'refused by a limit' },
  /** The cluster is a standby, or a standby has frozen it. */
  turnedAway: { isFailure: true, text: 'cluster closed to clients' },
} as const;
export type CallOutcome = keyof typeof callOutcomes;

/** Why a connection ended before its first call. One that is closed without a byte, as by a port check, is not counted. */
export const handshakeRefusals = {
  /** Includes certificates that are not valid yet. */
  expired: { text: 'expired certificate' },
  untrusted: { text: 'certificate from another CA' },
  /** Includes open connections that are closed because of the revocation. */
  revoked: { text: 'revoked certificate' },
  noCertificate: { text: 'no certificate' },
  /** The client broke off the handshake, as clients do that do not accept the node's certificate. */
  aborted: { text: 'aborted by the client' },
  /** No TLS at a port with TLS, or no common version, cipher or protocol. */
  protocol: { text: 'wrong protocol' },
  slow: { text: 'too slow' },
  overLimit: { text: 'too many connections' },
} as const;
export type HandshakeRefusal = keyof typeof handshakeRefusals;

export const callOutcomeNames = Object.keys(callOutcomes) as CallOutcome[];
export const handshakeRefusalNames = Object.keys(handshakeRefusals) as HandshakeRefusal[];

/** A name that is missing has the count 0. */
export type CountsByName<Name extends string> = { [name in Name]?: number | undefined };
export type CallCounts = CountsByName<CallOutcome>;
export type HandshakeCounts = CountsByName<HandshakeRefusal>;

const count = z.number().min(0);
/** Unknown names are dropped. */
function countsSchema<Name extends string>(names: readonly Name[]) {
  const entries = names.map((name) => [name, count.optional()]);
  return z.object(Object.fromEntries(entries) as Record<Name, z.ZodOptional<z.ZodNumber>>);
}
export const callCountsSchema = countsSchema(callOutcomeNames);
export const handshakeCountsSchema = countsSchema(handshakeRefusalNames);

export function sumCounts(counts: CountsByName<string>): number {
  return Object.values(counts).reduce((total: number, one) => total + (one ?? 0), 0);
}

export function countFailedCalls(calls: CallCounts): number {
  return callOutcomeNames.reduce((total, name) => total + (callOutcomes[name].isFailure ? (calls[name] ?? 0) : 0), 0);
}

/** Address, certificate and user together identify a client. The client controls these strings: print them as text. */
export const clientSchema = z.object({
  /** Without the port. Empty: stands for all clients beyond the limit of the list. */
  address: stringOf('address'),
  /** The common name. null: no TLS, or the handshake was refused. */
  certificate: stringOf('client').nullable(),
  /** null: authentication is off, or the client has not logged in. */
  user: stringOf('client').nullable(),
});
export type Client = z.infer<typeof clientSchema>;

/** "api as ann at 10.0.0.7" */
export function clientName({ address, certificate, user }: Client): string {
  if (address === '') return 'other clients';
  const names = [...new Set([certificate ?? [], user ?? []].flat())];
  return names.length === 0 ? address : `${names.join(' as ')} at ${address}`;
}

export const clientKey = ({ address, certificate, user }: Client) => JSON.stringify([address, certificate, user]);

/**
 * Clients count as one application on a node if they have the same user or, without a user, the same certificate name.
 * Empty: the client has no name.
 */
export const applicationNameOf = ({ certificate, user }: Client) => user ?? certificate ?? '';

/** The application, or the address of a client that has no name. */
export const clientIdentityOf = (client: Client) => applicationNameOf(client) || client.address;

/** The texts by which an operator can select this client: a name, its address, or a name at its address. */
export function clientSelectorsOf(client: Client): string[] {
  const { address, certificate, user } = client;
  const names = [certificate ?? [], user ?? []].flat();
  const selectors = [...names, address, ...names.map((name) => `${name} at ${address}`), clientName(client)];
  return [...new Set([...selectors, ...selectors.map(typableClientSelector)])];
}

/** A console: its Data tab, a backup, or a drill's load. It needs no user. */
export function isConsoleClient({ certificate }: Client): boolean {
  return certificate === CONSOLE_USER;
}

/** Bytes are those of protobuf messages, also for the gateway. */
export const apiUsageSchema = z.object({ calls: callCountsSchema, receivedBytes: count, sentBytes: count });
export type ApiUsage = z.infer<typeof apiUsageSchema>;

export const clientUsageSchema = apiUsageSchema.extend({
  ...clientSchema.shape,
  refusedHandshakes: handshakeCountsSchema,
  /** `method` is like "KV/Range". null: no call failed. */
  lastFailure: z.object({ method: stringOf('safe'), outcome: z.enum(callOutcomeNames).catch('internal') }).nullable(),
});
export type ClientUsage = z.infer<typeof clientUsageSchema>;

/**
 * A client is served when one of its calls ends as `ok` or `rejected`, or when its watcher gets events. Calls that need
 * no quorum or no user, such as Status and logins, do not count. A client fails when an outcome `isFailure`, or when
 * its handshake is refused.
 */
const servedSchema = z.object({
  /** null: never. */
  servedMsAgo: count.nullable(),
  failedMsAgo: count.nullable(),
  /** Time since the first failure after the client was last served. null: nothing has failed since then. */
  failingForMs: count.nullable(),
});

export const RECENT_CALLS_WINDOW_MS = 5000;

/** The client statistics in a node's sample. */
export const clientsSampleSchema = z.object({
  /** Since the node's start. */
  total: apiUsageSchema.extend({ refusedHandshakes: handshakeCountsSchema }),
  /** In the last `RECENT_CALLS_WINDOW_MS`, to within a second. */
  recent: z.object({ calls: callCountsSchema, refusedHandshakes: handshakeCountsSchema }),
  /** For all clients together, without consoles. */
  ...servedSchema.shape,
  connections: count,
  watchers: count,
  /** The top three clients by calls, by bytes and by errors, with their counts of about the last minute. */
  top: z.array(clientUsageSchema.extend(servedSchema.shape)),
});
export type ClientsSample = z.infer<typeof clientsSampleSchema>;
