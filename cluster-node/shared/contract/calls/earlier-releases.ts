/**
 * The only file that reads Synod's own sentences. Earlier releases gave some facts in words alone. These functions
 * are called only where a typed field is missing: in what such nodes send, and in what such releases have stored.
 *
 * The patterns describe what was released, so they never change. Earlier consoles and nodes read today's sentences
 * with the same words, so a test keeps these words in them.
 */
import type { AlarmKind } from '../common/alarms.ts';
import type { MemberChangeRefusal } from '../cluster/configuration.ts';

export function parseAlarmKind(text: string): AlarmKind {
  if (text.includes('votes for nothing')) return 'diskFull';
  if (text.includes('puts are refused')) return text.startsWith('memory is short') ? 'memoryShort' : 'activated';
  return text.startsWith('the disk damaged the log') ? 'logDamaged' : 'unknown';
}

interface EventFacts {
  readonly alarm?: { readonly kind: AlarmKind; readonly isOver: boolean } | undefined;
  readonly faultId?: string | undefined;
}

/** Derives missing typed fields from the text of a node's event, live or recorded. */
export function withParsedEventFields<Event extends EventFacts & { kind: string; text: string }>(event: Event): Event {
  const { kind, text, alarm, faultId } = event;
  if (kind === 'alarm' && !alarm)
    return { ...event, alarm: { kind: parseAlarmKind(text), isOver: text.startsWith('over: ') } };
  if (kind !== 'faultInjected' && kind !== 'faultEnded') return event;
  return { ...event, faultId: faultId ?? /^fault (\S+) /.exec(text)?.[1] };
}

/** Parses the leader's reason for refusing a forwarded membership change. */
export function parseMemberChangeRefusal(reason: string): MemberChangeRefusal {
  return /is not connected|has not caught up/.test(reason) ? 'learnerNotReady' : 'unknown';
}

/** Extracts the verb from a step of a stored operation. A drill's steps read "3. restart follower". */
export function parseStepVerb(step: string): string | undefined {
  if (['Start', 'Restart', 'Start node', 'Restart node'].includes(step)) return 'start';
  return /^\d+\. (\w+)/.exec(step)?.[1];
}

/** Extracts the address from the outcome of an audit entry that added a host. */
export function parseAddedHostAddress(outcome: string): string | undefined {
  return /@([^@]+), port \d+$/.exec(outcome)?.[1];
}

const CERTIFICATE_REFUSED = 'its certificate is not of this cluster: ';

/** The released `refused` frame has only a text field, so OpenSSL's code is embedded in it the same way in every release. */
export const formatCertificateRefusal = (code: string) => `${CERTIFICATE_REFUSED}${code}`;

/** null: the peer refused something other than the certificate. */
export function parseCertificateError(reason: string): string | null {
  return reason.startsWith(CERTIFICATE_REFUSED) ? reason.slice(CERTIFICATE_REFUSED.length) : null;
}
