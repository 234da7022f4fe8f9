/** Offers the inventory's labels for hosts that are in the fleet already. */
import { useMutation } from '@tanstack/react-query';
import { hasNewLabels } from '../../../../electron/contract/host-import.ts';
import type { InventoryHost } from '../../../../electron/contract/inventory.ts';
import { useHosts } from '../../../live/fleet.ts';
import { calls } from '../../../state/calls.ts';
import { Button } from '../../../ui/button.tsx';
import { FailureNote } from '../../../ui/failure-note.tsx';
import { plural } from '../../../words/format.ts';

export function Relabel({ offered }: { offered: readonly InventoryHost[] }) {
  const changes = useHosts().flatMap((known) => {
    const host = offered.find(({ inFleetAs }) => inFleetAs === known.name);
    return host && hasNewLabels(host, known) ? [{ hostId: known.hostId, labels: host.login.labels ?? {} }] : [];
  });
  const relabel = useMutation({ mutationFn: () => Promise.all(changes.map((one) => calls.hosts.label.call(one))) });
  if (changes.length === 0) return null;
  return (
    <>
      <p className="flex items-center justify-between gap-3 text-dim">
        The inventory has other labels for {plural(changes.length, 'host')} in the fleet.
        <Button needsEngine size="sm" disabled={relabel.isPending} onClick={() => relabel.mutate()}>
          Take its labels
        </Button>
      </p>
      <FailureNote failure={relabel.error} />
    </>
  );
}
