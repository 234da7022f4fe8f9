/** All that the status band has no room for: the whole health, and each diagnosis with its remedies. */
import { Popover } from '@base-ui/react/popover';
import { useState } from 'react';
import type { ClusterView } from '../../../../electron/contract/model.ts';
import { RemedyButtons } from '../../../dialogs/outage/remedy-buttons.tsx';
import { remedyActionsOf } from '../../../dialogs/remedy-actions.ts';
import { useClusterHealth } from '../../../live/shown-health.ts';
import { HostHealthIcon } from '../../../ui/condition.tsx';
import { RunbookLinks } from '../../../ui/runbook-link.tsx';
import { TextWithInlineCode } from '../../../ui/prose.tsx';

export function ClusterStatusDetails({ cluster }: { cluster: ClusterView }) {
  const [open, setOpen] = useState(false);
  const { headline, detail, points = [detail], remedies } = useClusterHealth(cluster);
  const { diagnoses = [] } = cluster;
  const advised = diagnoses.flatMap((one) => one.remedies ?? []);
  const forClients = remedies?.filter(
    ({ kind, client }) => client !== undefined && !advised.some((one) => one.kind === kind && one.client === client),
  );
  const closing = (run: () => void) => () => {
    setOpen(false);
    run();
  };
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
            <div className="flex flex-wrap gap-2 empty:hidden">
              <RemedyButtons
                actions={remedyActionsOf(forClients, cluster).map(({ label, run }) => ({ label, run: closing(run) }))}
              />
            </div>
            {diagnoses.map((one) => (
              <div key={`${one.kind} ${one.nodeIds.join()} ${one.nextStep}`} className="flex gap-2 border-t pt-2.5">
                <HostHealthIcon level={one.level} className="mt-0.5" />
                <div className="grid gap-1.5">
                  <p className="font-medium">{one.cause}</p>
                  <TextWithInlineCode className="text-dim" text={one.nextStep} />
                  <div className="flex flex-wrap gap-2 empty:hidden">
                    <RemedyButtons
                      actions={remedyActionsOf(one.remedies, cluster).map(({ label, run }) => ({
                        label,
                        run: closing(run),
                      }))}
                    />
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
