/** The planned steps for one host, in order, grouped by the same phases as the progress view. */
import { ChevronRight } from 'lucide-react';
import { useState } from 'react';
import type { HostPlan } from '../../../electron/contract/plan.ts';
import { breakable } from '../../ui/breakable.tsx';
import { Button } from '../../ui/button.tsx';
import { cn } from '../../ui/class-names.ts';
import { ScrollRegion } from '../../ui/scroll-region.tsx';
import { plural } from '../../words/format.ts';
import { DiffLines } from './diff-lines.tsx';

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

export function HostSteps({ host }: { host: HostPlan }) {
  const [toggled, setToggled] = useState<ReadonlySet<string>>(new Set());
  const [all, setAll] = useState(false);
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
            {phasesOf(host.steps).map(({ phase, steps }, at) => (
              <li key={phase} className="not-first:border-t">
                <div className="flex items-center bg-raise/60 pr-1 pl-3">
                  <h3 className="py-1 text-xs font-semibold text-dim">{phase}</h3>
                  {at === 0 && (
                    <Button
                      look="ghost"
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
          Do this yourself: <code className="font-mono text-text">{hint}</code>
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
      <span className="min-w-0 flex-1 font-mono text-xs">{breakable(step.target)}</span>
      <span className="max-w-[45%] text-right font-mono text-2xs text-faint">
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
  return change !== 'create' ? why : diff === null ? '' : plural(diff.split('\n').length, 'line');
}

function keyOf(step: Step): string {
  return `${step.phase} ${step.kind} ${step.change} ${step.target}`;
}

function phasesOf(steps: readonly Step[]): { phase: string; steps: Step[] }[] {
  const phases = new Map<string, Step[]>();
  for (const step of steps) phases.set(step.phase, [...(phases.get(step.phase) ?? []), step]);
  return [...phases].map(([phase, ofPhase]) => ({ phase, steps: ofPhase }));
}
