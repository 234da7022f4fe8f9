/** A host's rack, site and other labels. */
import { useMutation } from '@tanstack/react-query';
import { useState } from 'react';
import { labelKeysOf, readLabels, showLabels } from '../../../../electron/contract/labels.ts';
import type { HostView } from '../../../../electron/contract/model.ts';
import { LabelsField } from '../../../actions/hosts/labels-field.tsx';
import { calls } from '../../../state/calls.ts';
import { Button } from '../../../ui/button.tsx';
import { Card } from '../../../ui/card.tsx';
import { FailureNote } from '../../../ui/failure-note.tsx';

export function LabelsCard({ host }: { host: HostView }) {
  const [typed, setTyped] = useState<string | null>(null);
  const save = useMutation(calls.hosts.label.mutationOptions());
  const present = showLabels(host).join(' ');
  const labels = readLabels(typed ?? present);
  const isChanged = typeof labels !== 'string' && showLabels({ labels }).join(' ') !== present;
  return (
    <Card title="Rack and site" testId="host-labels">
      <form
        className="grid gap-3"
        onSubmit={(event) => {
          event.preventDefault();
          const none = Object.fromEntries(labelKeysOf([host]).map((key) => [key, null]));
          if (isChanged) save.mutate({ hostId: host.hostId, labels: { ...none, ...labels } });
        }}
      >
        <LabelsField text={typed ?? present} onChange={setTyped} />
        <FailureNote failure={save.error} />
        <Button needsEngine type="submit" className="justify-self-start" disabled={!isChanged || save.isPending}>
          Save labels
        </Button>
      </form>
    </Card>
  );
}
