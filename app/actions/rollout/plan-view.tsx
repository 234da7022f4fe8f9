/** A plan: refusals, warnings, and the steps on each host with their diffs. */
import { useState } from 'react';
import type { ClusterPlan } from '../../../electron/contract/clusters.ts';
import { survived } from '../../../electron/contract/survival.ts';
import { cn } from '../../ui/class-names.ts';
import { Objections } from '../../ui/objections.tsx';
import { Swatch } from '../../ui/swatch.tsx';
import { plural } from '../../words/format.ts';
import { HostSteps } from './host-steps.tsx';

export function PlanView({ plan }: { plan: ClusterPlan }) {
  const [shownId, setShownId] = useState<string | null>(null);
  const busiest = plan.hosts.find((host) => host.steps.length > 0) ?? plan.hosts[0];
  const shown = plan.hosts.find((host) => host.hostId === shownId) ?? busiest;
  const isDone = plan.hash !== null && plan.changes === 0;
  const elsewhere = plan.remedies?.filter(({ kind }) => kind !== 'showPlan' && kind !== 'applyPlan');
  const restarts =
    plan.members.length < 3
      ? 'With fewer than three nodes, writes stop while one restarts.'
      : 'Running nodes are restarted one by one, the leader last.';
  return (
    <div className="grid gap-3" data-testid="plan">
      <Objections refusals={plan.refusals} warnings={plan.warnings} remedies={elsewhere} />
      {survived(plan).map((text) => (
        <p key={text} className="text-dim">
          {text}
        </p>
      ))}
      {plan.hash !== null && (
        <p>
          <b className="font-semibold" data-testid="plan-summary">
            {plan.changes === 0
              ? 'Nothing to do: no host needs changes.'
              : `${plural(plan.changes, 'change')} on ${plural(plan.hosts.filter((host) => host.steps.length > 0).length, 'host')}.`}
          </b>{' '}
          <span className="text-dim">
            {plan.changes > 0 && `Hosts are changed at the same time. ${restarts} `}
            Plan <code className="font-mono text-xs">{plan.hash}</code>
          </span>
        </p>
      )}
      {!isDone && (
        <div className="grid grid-cols-[250px_minmax(0,1fr)] items-start gap-3">
          <fieldset className="grid gap-1" aria-label="Hosts of the plan">
            {plan.members.map((member, index) => (
              <button
                key={member.hostId}
                type="button"
                disabled={plan.hash === null}
                aria-pressed={member.hostId === shown?.hostId}
                onClick={() => setShownId(member.hostId)}
                className={cn(
                  'grid grid-cols-[auto_1fr_auto] items-center gap-x-2 rounded-md border px-2.5 py-1.5 text-left',
                  member.hostId === shown?.hostId ? 'border-edge bg-raise' : 'border-transparent',
                  plan.hash !== null && 'hover:bg-raise',
                )}
              >
                <Swatch memberSlot={index + 1} />
                <span className="min-w-0 truncate font-medium">{member.host}</span>
                <span className="text-xs text-dim">{countOf(plan, member.hostId)}</span>
                <span className="col-start-2 col-end-4 truncate text-2xs text-faint">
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
  return count === undefined ? '' : count === 0 ? 'no changes' : plural(count, 'change');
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
