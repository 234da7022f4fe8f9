/** A plan: refusals, warnings, and the steps on each host with their diffs. */
import { ChevronRight } from 'lucide-react';
import { useState } from 'react';
import { pluralizeWithCommas } from '../../../cluster-node/shared/contract/common/wording.ts';
import type { ClusterPlan } from '../../../electron/contract/changes/clusters.ts';
import type { HostPlan } from '../../../electron/contract/changes/plan.ts';
import { describeToleratedLosses } from '../../../electron/contract/model/survival.ts';
import { withLineBreakHints } from '../../ui/breakable.tsx';
import { Button } from '../../ui/button.tsx';
import { cn } from '../../ui/class-names.ts';
import { RefusalsAndWarnings } from '../../ui/objections.tsx';
import { Paragraphs } from '../../ui/prose.tsx';
import { ScrollRegion } from '../../ui/scroll-region.tsx';
import { ChangeStepList } from '../ordered-steps.tsx';

export function PlanView({ plan }: { plan: ClusterPlan }) {
  const [shownId, setShownId] = useState<string | null>(null);
  const busiest = plan.hosts.find((host) => host.steps.length > 0) ?? plan.hosts[0];
  const shown = plan.hosts.find((host) => host.hostId === shownId) ?? busiest;
  const isDone = plan.hash !== null && plan.changes === 0;
  const elsewhere = plan.remedies?.filter(({ kind }) => kind !== 'showPlan' && kind !== 'applyPlan');
  return (
    <div className="grid gap-3" data-testid="plan">
      <RefusalsAndWarnings refusals={plan.refusals} warnings={plan.warnings} remedies={elsewhere} />
      <Paragraphs texts={describeToleratedLosses(plan)} className="text-dim" />
      <Paragraphs texts={plan.settingChanges} className="font-mono font-semibold [overflow-wrap:anywhere]" />
      {plan.hash !== null && (
        <p>
          <b className="font-semibold" data-testid="plan-summary">
            {plan.changes === 0
              ? 'Nothing to do: no host needs changes.'
              : `${pluralizeWithCommas(plan.changes, 'change')} on ${pluralizeWithCommas(plan.hosts.filter((host) => host.steps.length > 0).length, 'host')}.`}
          </b>{' '}
          <span className="text-dim">
            Plan <code className="font-mono text-xs">{plan.hash}</code>
          </span>
        </p>
      )}
      {!isDone && <ChangeStepList runs={plan.runs} />}
      {!isDone && (
        <div className="grid grid-cols-[250px_minmax(0,1fr)] items-start gap-3">
          <fieldset className="grid gap-1" aria-label="Hosts in the plan">
            {plan.members.map((member) => (
              <button
                key={member.hostId}
                type="button"
                disabled={plan.hash === null}
                aria-pressed={member.hostId === shown?.hostId}
                onClick={() => setShownId(member.hostId)}
                className={cn(
                  'grid grid-cols-[1fr_auto] items-center gap-x-2 rounded-md border px-2.5 py-1.5 text-left',
                  member.hostId === shown?.hostId ? 'border-edge bg-raise' : 'border-transparent',
                  plan.hash !== null && 'hover:bg-raise',
                )}
              >
                <span className="min-w-0 truncate font-medium">{member.host}</span>
                <span className="text-xs text-dim">{countOf(plan, member.hostId)}</span>
                <span className="col-span-2 truncate text-xs text-faint">
                  {member.nodeName} · peers {member.peerPort}, clients {member.clientPort}
                </span>
              </button>
            ))}
          </fieldset>
          {shown === undefined ? <Puts puts={plan.puts} /> : <HostSteps key={shown.hostId} host={shown} />}
        </div>
      )}
    </div>
  );
}

function countOf(plan: ClusterPlan, hostId: string): string {
  const count = plan.hosts.find((host) => host.hostId === hostId)?.steps.length;
  return count === undefined ? '' : count === 0 ? 'no changes' : pluralizeWithCommas(count, 'change');
}

/** What a refused plan would install, as far as known. */
function Puts({ puts }: { puts: readonly string[] }) {
  if (puts.length === 0) return null;
  return (
    <ul className="rounded-lg border border-line bg-bg font-mono text-xs" aria-label="What would be installed on hosts">
      {puts.map((put) => (
        <li key={put} className="px-3 py-1.5 break-words not-first:border-t">
          {put}
        </li>
      ))}
    </ul>
  );
}

type Step = HostPlan['steps'][number];

const tones: Record<Step['change'], string> = {
  create: 'text-ok',
  update: 'text-accent',
  remove: 'text-bad',
  start: 'text-ok',
  restart: 'text-warn',
  stop: 'text-bad',
};
/** Diffs of changes to existing things are expanded at first. */
const openFirst = new Set<Step['change']>(['update', 'remove']);

/** The planned steps for one host, in order, grouped by the same phases as the progress view. */
function HostSteps({ host }: { host: HostPlan }) {
  const [toggled, setToggled] = useState<ReadonlySet<string>>(new Set());
  const [all, setAll] = useState(false);
  const phases = Map.groupBy(host.steps, ({ phase }) => phase);
  const isOpen = (step: Step) => isFolded(step) && (all || openFirst.has(step.change) !== toggled.has(keyOf(step)));
  const toggle = (step: Step) => {
    const next = new Set(toggled);
    if (!next.delete(keyOf(step))) next.add(keyOf(step));
    setToggled(next);
  };
  return (
    <div className="grid min-w-0 gap-2">
      {host.steps.length === 0 ? (
        <p className="rounded-lg border border-line bg-bg px-3 py-2.5 text-dim">{host.host} needs no changes.</p>
      ) : (
        <ScrollRegion
          label={`Steps on ${host.host}`}
          className="max-h-[46vh] overflow-y-auto rounded-lg border border-line bg-bg"
        >
          <ol>
            {Array.from(phases, ([phase, steps], at) => (
              <li key={phase} className="not-first:border-t">
                <div className="flex items-center bg-raise/60 pr-1 pl-3">
                  <h3 className="py-1 text-xs font-semibold text-dim">{phase}</h3>
                  {at === 0 && (
                    <Button
                      variant="ghost"
                      size="sm"
                      className="ml-auto h-6"
                      aria-pressed={all}
                      onClick={() => setAll(!all)}
                    >
                      {all ? 'Hide diffs' : 'Show all diffs'}
                    </Button>
                  )}
                </div>
                <ol>
                  {steps.map((step) => (
                    <StepRow key={keyOf(step)} step={step} isOpen={isOpen(step)} onToggle={() => toggle(step)} />
                  ))}
                </ol>
              </li>
            ))}
          </ol>
        </ScrollRegion>
      )}
      {host.hints.map((hint) => (
        <p key={hint} className="text-xs text-dim">
          Do this manually: <code className="font-mono text-text">{hint}</code>
        </p>
      ))}
    </div>
  );
}

function StepRow({ step, isOpen, onToggle }: { step: Step; isOpen: boolean; onToggle: () => void }) {
  const line = (
    <>
      <ChevronRight
        aria-hidden
        className={cn(
          'mt-0.5 size-3.5 shrink-0 text-faint transition-transform',
          isOpen && 'rotate-90',
          !isFolded(step) && 'invisible',
        )}
      />
      <span className={cn('w-13 shrink-0 text-xs font-medium', tones[step.change])}>{step.change}</span>
      <span className="min-w-0 flex-1 font-mono text-xs">{withLineBreakHints(step.target)}</span>
      <span className="max-w-[45%] text-right font-mono text-xs text-faint">
        {isFolded(step) || step.diff === null ? <span className="font-sans">{whyOf(step)}</span> : step.diff.slice(2)}
      </span>
    </>
  );
  return (
    <li className="border-t border-line/60">
      {!isFolded(step) ? (
        <div className="flex gap-2 px-2 py-1">{line}</div>
      ) : (
        <button
          type="button"
          aria-expanded={isOpen}
          onClick={onToggle}
          className="flex w-full gap-2 px-2 py-1 text-left -outline-offset-2 hover:bg-raise"
        >
          {line}
        </button>
      )}
      {isOpen && step.diff !== null && <DiffLines diff={step.diff} target={step.target} />}
    </li>
  );
}

/** A diff of one added line is shown beside the step. Longer ones are folded below it. */
function isFolded({ diff }: Step): boolean {
  return diff !== null && (diff.includes('\n') || !diff.startsWith('+ '));
}

/** For something new, the reason is obvious, so the size of the diff is shown instead. */
function whyOf({ change, why, diff }: Step): string {
  return change !== 'create' ? why : diff === null ? '' : pluralizeWithCommas(diff.split('\n').length, 'line');
}

function keyOf(step: Step): string {
  return `${step.phase} ${step.kind} ${step.change} ${step.target}`;
}

/** A diff with coloured lines. The lines also start with "+ " or "- ", for people who cannot see the colours. */
function DiffLines({ diff, target }: { diff: string; target: string }) {
  return (
    <ScrollRegion label={`Changes to ${target}`} className="max-h-72 overflow-auto bg-panel py-1.5 -outline-offset-2">
      <pre className="w-max min-w-full font-mono text-xs leading-[1.6]">
        {diff.split('\n').map((line, at) => (
          <span
            // oxlint-disable-next-line react/no-array-index-key -- lines of a fixed text have no other key
            key={at}
            className={cn(
              'block px-9',
              line.startsWith('+') && 'bg-okwash text-ok',
              line.startsWith('-') && 'bg-badwash text-bad',
            )}
          >
            {line === '' ? ' ' : line}
          </span>
        ))}
      </pre>
    </ScrollRegion>
  );
}
