/** Summarises a host's health in one sentence. */
import {
  formatDuration,
  formatList,
  pluralizeWithCommas,
  roundDuration,
  upperFirst,
} from '../../../cluster-node/shared/contract/common/wording.ts';
import type { HostHealthSummary } from '../../../electron/contract/monitoring/host-health.ts';
import type { HostView } from '../../../electron/contract/model/model.ts';
import { formatTimestamp } from '../../words/format.ts';
import { loginProblemOf } from '../../words/login-problem.ts';

export interface HostVerdict {
  readonly level: HostHealthSummary['level'];
  /** "Healthy." */
  readonly answer: string;
  readonly why: string;
}

export interface HostVerdictInput {
  readonly host: Pick<HostView, 'name' | 'reachability' | 'sampledAtUnixMs' | 'lastKnown'> &
    Partial<Pick<HostView, 'nodeIds'>>;
  /** null: not known yet. */
  readonly health: HostHealthSummary | null;
  readonly engineReached: boolean;
  /** On the engine's clock. */
  readonly nowUnixMs: number;
}

export function hostVerdictOf({ host, health, engineReached, nowUnixMs }: HostVerdictInput): HostVerdict {
  if (!engineReached) return unknown(`The console's engine does not respond.${lastHeard(host)}`);
  const { state } = host.reachability;
  if (host.nodeIds?.length === 0 && (state === 'reachable' || state === 'unknown'))
    return {
      level: 'unknown',
      answer: 'No node yet.',
      why: 'Synod starts to monitor the health of a host when you install a node on it.',
    };
  if (state !== 'reachable') return unreached(host, nowUnixMs);
  if (health === null || health.level === 'unknown' || host.lastKnown !== null)
    return unknown(`${host.name} responds, but Synod's monitoring agent on it sends no data.${lastHeard(host)}`);
  const [worst, ...others] = health.reasons;
  if (worst === undefined) return { level: 'ok', answer: 'Healthy.', why: unreported(health) };
  const more = others.length === 0 ? '' : ` And ${pluralizeWithCommas(others.length, 'more finding')}.`;
  return {
    level: health.level,
    answer: health.level === 'bad' ? 'Critical.' : 'Needs attention.',
    why: `${upperFirst(worst.subject)}: ${worst.text}${more}`,
  };
}

const asked: Partial<Record<HostView['reachability']['state'], string>> = {
  connecting: 'Synod is connecting.',
  hostKeyUnknown: 'Synod cannot log in until you confirm the SSH host key.',
  hostKeyChanged: 'The SSH host key has changed. The host may be a different machine.',
};

function unreached(host: HostVerdictInput['host'], nowUnixMs: number): HostVerdict {
  const { state, sinceUnixMs, failure } = host.reachability;
  const known = state === 'authFailed' ? loginProblemOf(failure).sentence : asked[state];
  if (known !== undefined) return { ...unknown(known), level: state === 'hostKeyChanged' ? 'bad' : 'unknown' };
  const since = formatDuration(Math.max(1000, roundDuration(nowUnixMs - sinceUnixMs)));
  return unknown(`The host has been unreachable for ${since}. ${failure?.message ?? ''}`.trim() + lastHeard(host));
}

function lastHeard({ sampledAtUnixMs, lastKnown }: HostVerdictInput['host']): string {
  const atUnixMs = sampledAtUnixMs ?? lastKnown?.atUnixMs ?? null;
  return atUnixMs === null ? '' : ` Last response at ${formatTimestamp(atUnixMs)}.`;
}

function unknown(why: string): HostVerdict {
  return { level: 'unknown', answer: 'Unknown.', why };
}

/** Says what was checked, or what could not be. */
function unreported({ unknowns }: HostHealthSummary): string {
  if (unknowns.length === 0) return 'No problems with disks, drives, memory, temperatures and clock.';
  return `Not checked: ${formatList(unknowns.map(({ subject }) => subject))}.`;
}
