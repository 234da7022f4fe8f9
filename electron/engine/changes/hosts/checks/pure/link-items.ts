/** Judges connections from one host to another. */
import { isWildcardAddress } from '../../../../../../cluster-node/shared/contract/cluster/node-addresses.ts';
import { formatDuration } from '../../../../../../cluster-node/shared/contract/common/wording.ts';
import type { LinkCheckResult } from '../../../../../contract/changes/checks.ts';
import { median } from '../../../../../shared/statistics.ts';
import type { LinkProbeResult, LinkProbeState } from '../probes/link-probe.ts';

export interface LinkCheckInput {
  readonly fromHostId: string;
  readonly toHostId: string;
  readonly port: number;
  /** State of the listener on the other host. `taken`: another program uses the port. */
  readonly listener: 'listening' | 'taken' | 'none';
  /** null: there is no result for this target. */
  readonly call: LinkProbeResult | null;
  /** Set if the target was a host name, or if the other host listens on a different address. */
  readonly named?: { readonly name: string; readonly bound: string };
  /** The address is one for clients, which the hosts need not reach. */
  readonly isOnlyForClients?: boolean;
  /** Why there is no result or no listener. */
  readonly why: string | null;
  /** The cluster's heartbeat, if it is known. Round trips up to it are not slow. */
  readonly heartbeatMs?: number | null;
}

const SLOW_MS = 50;

export function linkCheck(place: LinkCheckInput): LinkCheckResult {
  const { fromHostId, toHostId, port } = place;
  const judged = judge(place);
  const excused = place.isOnlyForClients === true &&
    judged.verdict === 'fail' && {
      verdict: 'warn' as const,
      nextStep: `Nodes work without this path, but cannot monitor each other's client port. If clients cannot connect either: ${judged.nextStep}`,
    };
  return {
    fromHostId,
    toHostId,
    port,
    roundTripMs: median(place.call?.roundTripMs ?? [], (ms) => ms),
    ...judged,
    ...excused,
  };
}

type Judgement = Pick<LinkCheckResult, 'verdict' | 'found' | 'nextStep'>;

function judge({ call, listener, port, why, heartbeatMs, named }: LinkCheckInput): Judgement {
  if (call === null) return { verdict: 'unknown', found: why ?? 'not tried', nextStep: null };
  const trip = median(call.roundTripMs, (ms) => ms);
  // Once a cluster runs, its nodes answer on the ports instead of the listener.
  const isReached = call.state === 'open' || (listener !== 'listening' && isAnswered(call.state));
  if (isReached && trip !== null && trip > Math.max(SLOW_MS, heartbeatMs ?? 0))
    return {
      verdict: 'warn',
      found: `open, ${formatDuration(trip)}`,
      nextStep:
        "Set the cluster's heartbeat to at least this round trip and its election timeout to six times that, or use hosts that are closer together.",
    };
  if (call.state === 'open') return { verdict: 'pass', found: `open, ${formatDuration(trip ?? 0)}`, nextStep: null };
  if (listener !== 'listening') return withoutListener(call.state, why);
  const { found, nextStep } = blocked(call.state, port);
  if (named === undefined || call.state === 'unresolved') return { verdict: 'fail', found, nextStep };
  if (isWildcardAddress(named.bound) || /^[\d.]+$|:/.test(named.name))
    return {
      verdict: 'fail',
      found: `${call.state === 'refused' ? 'refused' : found}; a node would listen on ${named.bound}`,
      nextStep: `Check that connections to ${named.name} port ${port} arrive there, at the same port. If they do: ${nextStep}`,
    };
  return {
    verdict: 'fail',
    found: `${call.state === 'refused' ? 'refused' : found}; a node would listen on ${named.bound}, which ${named.name} resolves to on its own host`,
    nextStep: `Check that the name has the same address on both hosts (\`getent ahosts ${named.name}\`). If it does: ${nextStep}`,
  };
}

/** Judges the connection without our listener, by the answer of the other system or program. */
function withoutListener(state: LinkProbeState, why: string | null): Judgement {
  if (isAnswered(state))
    return { verdict: 'pass', found: 'reached; another program is using the port', nextStep: null };
  if (state === 'refused')
    return {
      verdict: 'unknown',
      found: `refused; the check could not listen there (${why ?? 'unknown'})`,
      nextStep: null,
    };
  return { verdict: 'fail', ...blocked(state, 0) };
}

function isAnswered(state: LinkProbeState): boolean {
  return state === 'other' || state === 'reset';
}

function blocked(state: LinkProbeState, port: number): Pick<LinkCheckResult, 'found' | 'nextStep'> {
  const open = `Allow this traffic: check the firewalls on both hosts and between them${port === 0 ? '' : ` (port ${port}/tcp)`}.`;
  switch (state) {
    case 'timeout':
      return { found: 'no response: packets are dropped', nextStep: open };
    case 'refused':
    case 'reset':
      return { found: 'rejected by a firewall, although this check is listening there', nextStep: open };
    case 'unresolved':
      return {
        found: "the other host's name cannot be resolved",
        nextStep: 'Add the name to DNS or to /etc/hosts, or change the address of that host to an IP address.',
      };
    case 'other':
      return {
        found: 'a different program responds',
        nextStep: 'Check that the address leads to that host, and to the same port there.',
      };
    default:
      return {
        found: 'no route to the host',
        nextStep: 'Check the routes between the two hosts, and their addresses.',
      };
  }
}
