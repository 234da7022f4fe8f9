/** Derives a host's reachability from its connection. */
import type { Failure, HostView } from '../../../contract/model/model.ts';
import { failureOf } from '../../state/failures/failure.ts';
import { SshError } from '../ssh/basics/ssh-error.ts';
import type { HostConnectionState } from '../ssh/connection.ts';

export type Reachability = HostView['reachability'];

export function unknownReachability(nowUnixMs: number): Reachability {
  return { state: 'unknown', sinceUnixMs: nowUnixMs, offeredKey: null, failure: null };
}

/** An unreachable host stays so during further attempts to connect, or every command would wait for each of them. */
export function nextReachability(before: Reachability, next: Reachability): Reachability {
  const isRetry = before.state === 'unreachable' && next.state === 'connecting';
  const isSame = next.state === before.state && next.failure?.message === before.failure?.message;
  return isRetry || isSame ? before : { ...next, sinceUnixMs: sinceWhen(before, next) };
}

/** Several failed attempts in a row count as one outage. */
function sinceWhen(before: Reachability, next: Reachability): number {
  const isOneTime = [before, next].every(({ state }) => state !== 'reachable' && state !== 'unknown');
  return isOneTime ? before.sinceUnixMs : next.sinceUnixMs;
}

/** For a host that accepts the login but cannot be used. The login must be fixed. */
export function unusableReachability(before: Reachability, failure: Failure, nowUnixMs: number): Reachability {
  const isUseless = ['authFailed', 'commandFailed', 'scriptCutOff', 'badFacts'].includes(failure.kind);
  if (before.state !== 'reachable' || !isUseless) return before;
  return { state: 'authFailed', sinceUnixMs: nowUnixMs, offeredKey: null, failure };
}

export function reachabilityOf(state: HostConnectionState, host: string, nowUnixMs: number): Reachability {
  const at = { sinceUnixMs: nowUnixMs, offeredKey: null, failure: null };
  switch (state.kind) {
    case 'idle':
      return { ...at, state: 'unknown' };
    case 'connecting':
      return { ...at, state: 'connecting' };
    case 'connected':
      return { ...at, state: 'reachable' };
    case 'lost': {
      const { error } = state;
      const key = error.kind === 'hostKeyUnknown' ? error.offeredKey : null;
      return {
        ...at,
        state: lostState(error.kind),
        offeredKey: key === null ? null : { keyType: key.keyType, fingerprint: key.fingerprint, ...jumpHostOf(error) },
        failure: { ...failureOf(error), host },
      };
    }
  }
}

/** The jump host at which the connection failed, if any. */
function jumpHostOf(error: SshError): { jumpHost?: string } {
  let first = error;
  while (first.cause instanceof SshError) first = first.cause;
  return first === error ? {} : { jumpHost: first.host };
}

function lostState(kind: string): Reachability['state'] {
  if (kind === 'hostKeyUnknown') return 'hostKeyUnknown';
  if (kind === 'hostKeyChanged' || kind === 'hostKeyRevoked') return 'hostKeyChanged';
  // Different failures with one meaning for the operator: the login must be fixed.
  return ['authFailed', 'keyFileUnreadable', 'passphraseNeeded', 'badConfiguration', 'noSshClient'].includes(kind)
    ? 'authFailed'
    : 'unreachable';
}
