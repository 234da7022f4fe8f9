/** The condition of a node, host or cluster, always shown by shape, word and colour together. */
import {
  CircleCheck,
  CircleDashed,
  CircleDotDashed,
  CircleHelp,
  CirclePause,
  CircleX,
  Crown,
  Loader,
  OctagonAlert,
  Scissors,
  Square,
  TriangleAlert,
} from 'lucide-react';
import type { ReactNode } from 'react';
import type { HostHealthSummary } from '../../electron/contract/monitoring/host-health.ts';
import type { ClusterView, HostView, NodeView } from '../../electron/contract/model/model.ts';
import { reachabilityWords } from '../../electron/shared/reachability-words.ts';
import { useEngineConnected } from '../state/connection.ts';
import { loginProblemOf } from '../words/login-problem.ts';
import { cn } from './class-names.ts';

type Appearance = { icon: typeof Crown; word: string; tone: string };

const nodeStyles: Record<NodeView['condition'], Appearance> = {
  leader: { icon: Crown, word: 'leader', tone: 'text-accent' },
  follower: { icon: CircleCheck, word: 'follower', tone: 'text-ok' },
  candidate: { icon: CircleDotDashed, word: 'candidate', tone: 'text-warn' },
  minority: { icon: Scissors, word: 'minority', tone: 'text-fault' },
  paused: { icon: CirclePause, word: 'paused', tone: 'text-fault' },
  stopped: { icon: Square, word: 'stopped', tone: 'text-dim' },
  failed: { icon: CircleX, word: 'failed', tone: 'text-bad' },
  starting: { icon: Loader, word: 'starting', tone: 'text-warn' },
  unknown: { icon: CircleHelp, word: 'unknown', tone: 'text-unknown' },
};

const hostStyles: Record<HostView['reachability']['state'], Omit<Appearance, 'word'>> = {
  unknown: { icon: CircleHelp, tone: 'text-unknown' },
  connecting: { icon: Loader, tone: 'text-warn' },
  reachable: { icon: CircleCheck, tone: 'text-ok' },
  unreachable: { icon: CircleX, tone: 'text-bad' },
  hostKeyUnknown: { icon: CircleDashed, tone: 'text-warn' },
  hostKeyChanged: { icon: OctagonAlert, tone: 'text-bad' },
  authFailed: { icon: TriangleAlert, tone: 'text-warn' },
};

const healthStyles: Record<ClusterView['health']['level'], Appearance> = {
  ok: { icon: CircleCheck, word: 'healthy', tone: 'text-ok' },
  warn: { icon: TriangleAlert, word: 'impaired', tone: 'text-warn' },
  bad: { icon: OctagonAlert, word: 'down', tone: 'text-bad' },
  unknown: { icon: CircleHelp, word: 'unknown', tone: 'text-unknown' },
};

/** For hosts and their parts. */
const findingStyles: Record<HostHealthSummary['level'], Appearance> = {
  ok: healthStyles.ok,
  warn: { ...healthStyles.warn, word: 'needs attention' },
  bad: { ...healthStyles.bad, word: 'critical' },
  unknown: healthStyles.unknown,
};

function Mark({ appearance, className }: { appearance: Appearance; className?: string | undefined }) {
  const Icon = appearance.icon;
  return (
    <span className={cn('inline-flex items-center gap-1.5 align-middle whitespace-nowrap', appearance.tone, className)}>
      <Icon aria-hidden className="size-3.5 shrink-0" strokeWidth={2.2} />
      {appearance.word}
    </span>
  );
}

export function NodeCondition(props: { condition: NodeView['condition']; className?: string }) {
  return <Mark appearance={nodeStyles[props.condition]} className={props.className} />;
}

export function reachabilityWord({ state, failure }: Pick<HostView['reachability'], 'state' | 'failure'>): string {
  return state === 'authFailed' ? loginProblemOf(failure).word : reachabilityWords[state];
}

/** Shows "unknown" while the engine does not answer. */
export function HostReachability(props: {
  state: HostView['reachability']['state'];
  failure?: HostView['reachability']['failure'];
  className?: string;
}) {
  const state = useEngineConnected() ? props.state : 'unknown';
  const word = reachabilityWord({ state, failure: props.failure ?? null });
  return <Mark appearance={{ ...hostStyles[state], word }} className={props.className} />;
}

export function HostHealthMark({ level }: Pick<HostHealthSummary, 'level'>) {
  return <Mark appearance={findingStyles[level]} />;
}

/** Only the icon is visible. Screen readers get the word. */
export function HealthIcon(props: { level: ClusterView['health']['level']; className?: string }) {
  return <IconOf appearance={healthStyles[props.level]} className={props.className} />;
}

export function HostHealthIcon(props: { level: HostHealthSummary['level']; className?: string }) {
  return <IconOf appearance={findingStyles[props.level]} className={props.className} />;
}

/** A list item that begins with the icon of its level. */
export function Finding({ level, children }: Pick<HostHealthSummary, 'level'> & { children: ReactNode }) {
  return (
    <li className="flex gap-2">
      <HostHealthIcon level={level} className="mt-0.5" />
      <span className="min-w-0 [overflow-wrap:anywhere]">{children}</span>
    </li>
  );
}

function IconOf({ appearance, className }: { appearance: Appearance; className: string | undefined }) {
  const Icon = appearance.icon;
  return (
    <>
      <Icon aria-hidden className={cn('size-4 shrink-0', appearance.tone, className)} strokeWidth={2.2} />
      <span className="sr-only">{appearance.word}: </span>
    </>
  );
}
