/**
 * The only file that reads Synod's own sentences. Earlier releases gave some facts in words alone. These functions
 * are called only where a typed field is missing: in what such nodes send, and in what such releases have stored.
 *
 * The patterns describe what was released, so they never change. Earlier consoles and nodes read today's sentences
 * with the same words, so a test keeps these words in them.
 */
import type { AlarmKind } from '../common/alarms.ts';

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

/** Extracts the verb from a step of a stored operation. A drill's steps read "3. restart follower". */
export function parseStepVerb(step: string): string | undefined {
  if (['Start', 'Restart', 'Start node', 'Restart node'].includes(step)) return 'start';
  return /^\d+\. (\w+)/.exec(step)?.[1];
}

/** Extracts the address from the outcome of an audit entry that added a host. */
export function parseAddedHostAddress(outcome: string): string | undefined {
  return /@([^@]+), port \d+$/.exec(outcome)?.[1];
}
