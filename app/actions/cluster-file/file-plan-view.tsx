/** What applying a cluster file does: objections, new hosts, and the steps with their usual previews. */
import { describeSecretFiles, type FilePlan, hasNothingToDo } from '../../../electron/contract/cluster-files.ts';
import { survived } from '../../../electron/contract/survival.ts';
import { Fold } from '../../ui/fold.tsx';
import { Objections } from '../../ui/objections.tsx';
import { InOrder } from '../in-order.tsx';
import { QuorumTable } from '../members/members-preview.tsx';
import { PlanView } from '../rollout/plan-view.tsx';

export function FilePlanView({ plan }: { plan: FilePlan }) {
  const { name, newHosts, steps, onHosts, refusals } = plan;
  return (
    <div className="grid gap-3" data-testid="file-plan">
      <Objections refusals={refusals} warnings={plan.warnings} remedies={plan.remedies} />
      {refusals.length === 0 && hasNothingToDo(plan) && (
        <p className="font-semibold">Nothing to do: {name} is as the file describes it.</p>
      )}
      {survived(plan).map((text) => (
        <p key={text} className="text-dim">
          {text}
        </p>
      ))}
      {newHosts.length > 0 && (
        <section aria-label="New hosts">
          <h3 className="mb-1 text-xs font-semibold text-dim">
            New hosts, which are checked once they are in the fleet
          </h3>
          <ul className="rounded-lg border border-line bg-bg">
            {newHosts.map(({ name: host, login, fingerprint }) => (
              <li key={host} className="border-line px-3 py-1.5 [overflow-wrap:anywhere] not-first:border-t">
                <b className="font-medium">{host}</b> <span className="text-dim">{login}</span>{' '}
                <span className="font-mono text-xs text-faint">{fingerprint}</span>
              </li>
            ))}
          </ul>
        </section>
      )}
      {steps.length > 0 && (
        <ol aria-label="Changes" className="rounded-lg border border-line">
          {steps.map(({ title, runs, quorums }, at) => (
            <li key={title} className="border-line px-3 py-2 not-first:border-t">
              <h3 className="font-medium [overflow-wrap:anywhere]">
                {at + 1}. {title}
              </h3>
              {runs.length > 0 && (
                <Fold title="Details">
                  <div className="grid gap-3">
                    {quorums.length > 0 && <QuorumTable quorums={quorums} />}
                    <InOrder runs={runs} />
                  </div>
                </Fold>
              )}
            </li>
          ))}
        </ol>
      )}
      {[...new Set(describeSecretFiles(plan))].map((text) => (
        <p key={text} className="[overflow-wrap:anywhere]">
          {text}
        </p>
      ))}
      {onHosts !== null && refusals.length === 0 && (
        <PlanView plan={{ ...onHosts, warnings: [], remedies: [], survival: [] }} />
      )}
    </div>
  );
}
