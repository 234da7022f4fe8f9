/** Says in words why clients are not served. */
import { callOutcomes, handshakeRefusals } from '../contract/clients/client-calls.ts';
import type { Runbook } from '../contract/common/runbooks.ts';
import { formatList } from '../contract/common/wording.ts';
import {
  type ClientFinding,
  type ClientServiceStatus,
  CONSOLE_MEMBER_SLOT,
} from '../contract/clients/client-service.ts';
import { requestRefusalDescriptions } from './causes/refusals.ts';

interface Words {
  /** Headlines for a cluster that has stopped, and for one that is impaired. */
  readonly headlines: readonly [stopped: string, impaired: string];
  /** `at` names the nodes. */
  readonly reason: (at: string) => string;
  readonly runbook?: Runbook;
}

const failures = {
  ...callOutcomes,
  ...handshakeRefusals,
  unreachable: { text: 'no reply' },
  keysMissing: { text: 'no key found' },
};
const MAX_NAMED_CLIENTS = 5;
const cannotConnect = ['Clients cannot connect.', 'Some clients cannot connect.'] as const;
const refused = ['Clients are refused.', 'Some clients are refused.'] as const;
const unanswered = ['Clients get no responses.', 'Some clients get no responses.'] as const;

const words: Readonly<Record<ClientFinding['kind'], Words>> = {
  dropped: { headlines: cannotConnect, reason: (at) => `Connections to the client port of ${at} time out` },
  rejected: {
    headlines: cannotConnect,
    reason: (at) => `Connections to the client port of ${at} are refused or have no route`,
  },
  closed: {
    headlines: cannotConnect,
    reason: (at) =>
      `New connections to the client port of ${at} are closed immediately: a limit is reached, or the client's certificate is not accepted`,
  },
  expired: {
    headlines: cannotConnect,
    reason: (at) => `The certificate at the client port of ${at} has expired, or a clock is wrong`,
    runbook: 'certificates-expired',
  },
  untrusted: {
    headlines: cannotConnect,
    reason: (at) => `The certificate at the client port of ${at} is from another CA or for another address`,
  },
  unresolved: {
    headlines: cannotConnect,
    reason: (at) => `The host name of ${at} does not resolve: check DNS and /etc/hosts`,
  },
  unanswered: { headlines: unanswered, reason: (at) => `Reads at the client port of ${at} get no response` },
  handshake: {
    headlines: cannotConnect,
    reason: (at) =>
      `TLS handshakes fail at ${at}: a certificate is missing, expired or not trusted, or clients give up waiting`,
  },
  connectionLimit: { headlines: cannotConnect, reason: (at) => `The connection limit is reached at ${at}` },
  unauthenticated: {
    headlines: refused,
    reason: (at) => `Authentication is on, and clients connect to ${at} without a valid user`,
  },
  denied: { headlines: refused, reason: (at) => `Clients connect to ${at} as users that lack the required permission` },
  tooLarge: { headlines: refused, reason: (at) => `Requests to ${at} are too large` },
  invalid: { headlines: refused, reason: (at) => `Requests to ${at} are rejected` },
  overloaded: {
    headlines: refused,
    reason: (at) => `Requests to ${at} are refused because they are too frequent or too expensive`,
  },
  timedOut: { headlines: unanswered, reason: (at) => `Requests to ${at} time out` },
  internal: { headlines: refused, reason: (at) => `Requests to ${at} fail with internal errors` },
  // A closed cluster refuses all of its clients, not some.
  turnedAway: {
    headlines: [refused[0], refused[0]],
    reason: (at) => `Clients call ${at}, which is a standby or frozen`,
  },
  unreachable: {
    headlines: ['Clients have fallen silent.', 'Clients have fallen silent.'],
    reason: (at) =>
      `Clients that were calling ${at} steadily have fallen silent, and their open connections get no reply: a firewall or the network blocks them, or their hosts are down`,
  },
  keysMissing: {
    headlines: ['Some reads find no key.', 'Some reads find no key.'],
    reason: (at) => `Reads at ${at} find no key since a large deletion`,
  },
  putsRefused: {
    headlines: ['Puts are refused.', 'Some puts are refused.'],
    reason: (at) => `Puts are refused at ${at} because of an alarm, the quota or an unfinished restore or recovery`,
    runbook: 'quota-reached',
  },
  stalled: {
    headlines: ['Writes are waiting: nothing is committed.', 'Writes are waiting: nothing is committed.'],
    reason: (at) => `The leader ${at} has proposed writes, but no quorum stores them in time`,
  },
};

/** null: there is no finding. */
export function clientServiceHeadline({ state, findings: [first] }: ClientServiceStatus): string | null {
  return first === undefined ? null : words[first.kind].headlines[state === 'stopped' ? 0 : 1];
}

export function describeClientFinding(finding: ClientFinding, nameOf: (slot: number) => string): string {
  const { kind, memberSlots, seenBy, client, failure, rejection, isPartial, mayBeNew } = finding;
  const at = formatList(memberSlots.map(nameOf));
  if (client !== undefined && failure !== undefined) {
    if (kind === 'timedOut' && !mayBeNew)
      return `${client} keeps calling ${at}, and its requests fail. No leader is known there.`;
    if (kind === 'keysMissing')
      return `${client} had been reading keys at ${at}, and finds none since a large deletion.`;
    const what =
      isPartial || mayBeNew
        ? `${isPartial ? 'Some requests' : 'Requests'} of ${client} keep failing`
        : `${client} was served before, and is now refused`;
    const why = failure === 'rejected' ? requestRefusalDescriptions[rejection ?? failure]?.why : failures[failure].text;
    return `${what} at ${at}: ${why}.`;
  }
  const probers = seenBy.map((slot) => proberName(slot, nameOf));
  const seen = probers.length === 0 ? '' : ` (seen from ${formatList(probers)})`;
  return [`${words[kind].reason(at)}${seen}.`, ...describeAffectedClients(finding.clients)].join(' ');
}

/** One sentence. Empty: no client is known. */
export function describeAffectedClients(clients: readonly string[] = []): string[] {
  const names = [...new Set(clients)].sort().slice(0, MAX_NAMED_CLIENTS);
  return names.length === 0 ? [] : [`Affected clients include ${formatList(names)}.`];
}

export function proberName(slot: number, nameOf: (slot: number) => string): string {
  return slot === CONSOLE_MEMBER_SLOT ? 'this console' : nameOf(slot);
}

export function runbookForClientFinding({ kind }: ClientFinding): Runbook {
  return words[kind].runbook ?? 'clients-not-served';
}
