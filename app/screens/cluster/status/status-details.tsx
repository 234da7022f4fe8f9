/** All that the status band has no room for: the whole health, and each diagnosis with its remedies. */
import { Popover } from '@base-ui/react/popover';
import { useState } from 'react';
import type { ClusterView } from '../../../../electron/contract/model/model.ts';
import { adviceForOverload } from '../../../dialogs/outage/recommended-action.ts';
import { RemedyButtons } from '../../../dialogs/outage/remedy-buttons.tsx';
import { type RemedyAction, remedyActionsOf } from '../../../dialogs/remedy-actions.ts';
import { useClusterHealth } from '../../../live/shown-health.ts';
import { HostHealthIcon } from '../../../ui/condition.tsx';
import { RunbookLinks } from '../../../ui/runbook-link.tsx';
import { TextWithInlineCode } from '../../../ui/prose.tsx';
import { LastErrors } from '../../../ui/last-errors.tsx';

/** `offersHealing` false: a drill needs the active faults. */
export function ClusterStatusDetails({ cluster, offersHealing }: { cluster: ClusterView; offersHealing: boolean }) {
  const [open, setOpen] = useState(false);
  const { headline, points, lastErrors, remedies, overload } = useClusterHealth(cluster);
  const { diagnoses } = cluster;
  const advised = diagnoses.flatMap((one) => one.remedies ?? []);
  const forClients = remedies?.filter(
    ({ kind, client }) => client !== undefined && !advised.some((one) => one.kind === kind && one.client === client),
  );
  const problems = [
    ...diagnoses.map(({ level, cause, nextStep, remedies = [] }) => ({
      level,
      cause,
      nextStep,
      actions: remedyActionsOf(
        remedies.filter(({ kind }) => offersHealing || kind !== 'healFaults'),
        cluster,
      ),
    })),
    ...(overload ? [{ level: 'warn' as const, ...adviceForOverload(overload, cluster) }] : []),
  ];
  const closing = (actions: readonly RemedyAction[]) =>
    actions.map((action) => ({
      ...action,
      run: () => {
        setOpen(false);
        action.run();
      },
    }));
  return (
    <Popover.Root open={open} onOpenChange={setOpen}>
      <Popover.Trigger data-testid="status-details" className="shrink-0 text-accent underline">
        {diagnoses.length > 1 ? `${diagnoses.length} problems` : 'Details'}
      </Popover.Trigger>
      <Popover.Portal>
        <Popover.Positioner align="end" sideOffset={6} className="z-40">
          <Popover.Popup className="name grid max-h-[70vh] w-[600px] gap-2.5 overflow-y-auto rounded-xl border border-edge/70 bg-panel p-4 shadow-2xl shadow-black/40 outline-none [overflow-wrap:anywhere]">
            <Popover.Title className="text-base font-semibold">{headline}</Popover.Title>
            <ul className="list-disc pl-4 text-dim">
              {[...new Set(points)].map((point) => (
                <li key={point}>
                  <TextWithInlineCode text={point} />
                </li>
              ))}
            </ul>
            <LastErrors lastErrors={lastErrors} />
            <div className="flex flex-wrap gap-2 empty:hidden">
              <RemedyButtons actions={closing(remedyActionsOf(forClients, cluster))} />
            </div>
            {problems.map((one) => (
              <div key={`${one.cause} ${one.nextStep}`} className="flex gap-2 border-t pt-2.5">
                <HostHealthIcon level={one.level} className="mt-0.5" />
                <div className="grid gap-1.5">
                  <p className="font-medium">{one.cause}</p>
                  <TextWithInlineCode className="text-dim" text={one.nextStep} />
                  <div className="flex flex-wrap gap-2 empty:hidden">
                    <RemedyButtons actions={closing(one.actions)} />
                  </div>
                </div>
              </div>
            ))}
            <RunbookLinks remedies={[...advised, ...(remedies ?? [])]} />
          </Popover.Popup>
        </Popover.Positioner>
      </Popover.Portal>
    </Popover.Root>
  );
}
