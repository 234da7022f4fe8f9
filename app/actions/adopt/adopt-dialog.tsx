/**
 * Takes over a cluster from the signed record on its hosts. The first step only reads the record; the second adopts
 * exactly that record.
 */
import { useState } from 'react';
import type { Adoption } from '../../../electron/contract/adoption.ts';
import { calls } from '../../state/calls.ts';
import { ChangeDialog } from '../change-dialog.tsx';
import { openClusterButton } from '../requests.ts';
import { type AdoptFields, AdoptForm } from './adopt-form.tsx';
import { AdoptionView } from './adoption-view.tsx';

/** `about`: the cluster to take over. null: the operator selects the hosts to ask. */
export function AdoptDialog(props: {
  about: { hostIds: readonly string[]; cluster: string } | null;
  onClose: () => void;
}) {
  const [fields, setFields] = useState<AdoptFields>({
    hostIds: props.about?.hostIds ?? [],
    cluster: props.about?.cluster ?? '',
    authority: '',
  });
  const { hostIds, cluster, authority } = fields;
  const order = { hostIds: [...hostIds], cluster: cluster.trim() || null, authority: authority.trim() || null };
  return (
    <ChangeDialog
      onClose={props.onClose}
      size="lg"
      title="Take over a cluster"
      description="The cluster's hosts keep a signed record of it. Neither searching nor taking over changes anything on a host."
      verb="Take over this record"
      testId="adopt-run"
      order={hostIds.length === 0 ? null : order}
      preview={{
        button: { label: 'Search', testId: 'adopt-look' },
        ask: calls.clusters.lookToAdopt.call,
        render: (found) => <AdoptionView found={found} />,
        terms: ({ standing }) => ({ mayRun: standing !== 'same' }),
      }}
      run={(order, { shown }) => calls.clusters.adopt.call({ ...order, digest: shown.digest })}
      renderResult={(adopted, { newHosts }) => <Adopted adopted={adopted} added={newHosts.map(({ name }) => name)} />}
      resultButtons={({ clusterId }) => [openClusterButton(clusterId, props.onClose)]}
    >
      <AdoptForm fields={fields} onChange={setFields} isFixed={props.about !== null} />
    </ChangeDialog>
  );
}

function Adopted({ adopted, added }: { adopted: Adoption; added: readonly string[] }) {
  return (
    <div className="grid gap-2" data-testid="adopted">
      <p>
        This console now has record {adopted.sequence} of {adopted.name}.
      </p>
      {added.length > 0 && (
        <p>
          Added to the fleet: {added.join(', ')}. Confirm their host keys there, then take the cluster over again to get
          their certificates.
        </p>
      )}
      {!adopted.hasKey && (
        <p className="text-dim">
          The CA key is not on this console. You can watch, restart, fail over and destroy the cluster. For everything
          else, export the keys on the other console and import them here.
        </p>
      )}
    </div>
  );
}
