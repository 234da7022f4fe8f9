/** When the cluster's certificates expire, and actions to replace them and to keep the CA key. */

import { useQuery } from '@tanstack/react-query';
import type { ReactNode } from 'react';
import type { ListedCertificate } from '../../../../electron/contract/keys/users.ts';
import { certificateStateLabels } from '../../../../electron/contract/keys/user-words.ts';
import type { ClusterView } from '../../../../electron/contract/model/model.ts';
import type { TableColumns } from '../../../../electron/contract/basics/table-columns.ts';
import { certificateColumns } from '../../../../electron/shared/tables.ts';
import { ClusterDialogButton } from '../../../dialogs/cluster-dialog-button.tsx';
import { engineCalls, refetchOnChange } from '../../../state/calls.ts';
import { isAllowed } from '../../../state/person.ts';
import { Card } from '../../../ui/card.tsx';
import { FailureNote } from '../../../ui/failure-note.tsx';
import { UnknownValue } from '../../../ui/figures.tsx';
import { ScrollRegion } from '../../../ui/scroll-region.tsx';
import { Table } from '../../../ui/table.tsx';
import { formatDate } from '../../../words/format.ts';
import { CertificateTrustPanel } from './trust.tsx';

const replacements = {
  none: null,
  interrupted: 'A certificate replacement was interrupted. Choose Replace to resume it.',
  paused: 'Give clients the new files listed under “Connect a client”, then choose Replace to finish replacing the CA.',
  keepsFormer:
    'Give clients the new files listed under “Connect a client”, then choose Replace to finish replacing the CA.',
  superseded:
    'Another console started replacing the CA. Finish the replacement there, or choose Replace if that console is lost.',
};

const authorityKeys = {
  copied: null,
  onlyHere: 'This computer has the only copy of the CA key.',
  missing: 'The CA key is not on this computer. Import it from the Fleet menu, or choose Replace to create a new CA.',
};

export function CertificatesCard({ cluster }: { cluster: ClusterView }) {
  const { clusterId, keys } = cluster;
  const buttons = (
    <span className="flex gap-1.5">
      <ClusterDialogButton dialog="rotate" clusterId={clusterId} data-testid="maintain-rotate">
        Replace…
      </ClusterDialogButton>
      <ClusterDialogButton dialog="exportKeys" clusterId={clusterId} data-testid="maintain-exportKeys">
        Export the CA key…
      </ClusterDialogButton>
    </span>
  );
  return (
    <Card title="Certificates" aside={buttons}>
      <p className="text-warn">
        {replacements[keys?.replacement ?? 'none']} {authorityKeys[keys?.authorityKey ?? 'copied']}
      </p>
      <CertificateTable cluster={cluster} />
      <CertificateTrustPanel cluster={cluster} />
    </Card>
  );
}

const tones = {
  valid: 'text-dim',
  endsSoon: 'text-warn',
  untrusted: 'text-warn',
  expired: 'text-bad',
  notYetValid: 'text-bad',
  damaged: 'text-bad',
};

/** The certificates that this computer has of the cluster, with their dates. */
function CertificateTable({ cluster }: { cluster: ClusterView }) {
  const { clusterId, keys, certificatesExpireAtUnixMs, nodes } = cluster;
  const occasion = JSON.stringify([keys, certificatesExpireAtUnixMs, nodes.length]);
  const { data = [], error } = useQuery(
    refetchOnChange(
      occasion,
      engineCalls.users.certificates.queryOptions({ input: { clusterId }, enabled: isAllowed('users.certificates') }),
    ),
  );
  if (error !== null) return <FailureNote failure={error} />;
  // A console without the CA key may have no certificate files, but the nodes still report theirs.
  if (data.length === 0)
    return (
      <p>
        First expiry: {certificatesExpireAtUnixMs === null ? <UnknownValue /> : formatDate(certificatesExpireAtUnixMs)}
      </p>
    );
  return (
    <ScrollRegion label="Certificates and their dates" className="max-h-[28rem] overflow-y-auto -outline-offset-2">
      <Table
        className="name whitespace-nowrap"
        data-testid="certificates"
        rows={data}
        columns={dateColumns}
        classes={{ certificate: 'w-full max-w-0 truncate' }}
        figures={['valid until']}
      />
    </ScrollRegion>
  );
}

const dateColumns: TableColumns<ListedCertificate, ReactNode> = {
  certificate: (one) => <span title={one.path}>{certificateColumns.certificate(one)}</span>,
  'valid until': ({ state, validity }) => (
    <span className={tones[state]} title={validity ? `Valid from ${formatDate(validity.fromUnixMs)}` : undefined}>
      {validity && formatDate(validity.untilUnixMs)} {state !== 'valid' && certificateStateLabels[state]}
    </span>
  ),
};
