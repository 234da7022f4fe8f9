/** When the cluster's certificates expire, and the ways to replace them and to keep the CA key. */

import { useQuery } from '@tanstack/react-query';
import type { ReactNode } from 'react';
import { formatDuration, roughly } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { ListedCertificate } from '../../../../electron/contract/access.ts';
import { certificateStates } from '../../../../electron/contract/access-words.ts';
import { RENEW_CERTIFICATES_BEFORE_MS } from '../../../../electron/contract/certificates.ts';
import type { ClusterView } from '../../../../electron/contract/model.ts';
import { type Columns, certificateColumns } from '../../../../electron/contract/tables.ts';
import { openClusterDialog } from '../../../actions/requests.ts';
import { calls, perOccasion } from '../../../state/calls.ts';
import { useAtNow, useNow } from '../../../state/clock.ts';
import { Card } from '../../../ui/card.tsx';
import { cn } from '../../../ui/class-names.ts';
import { FailureNote } from '../../../ui/failure-note.tsx';
import { Unknown } from '../../../ui/figures.tsx';
import { ScrollRegion } from '../../../ui/scroll-region.tsx';
import { Table } from '../../../ui/table.tsx';
import { WorkRow } from '../../../ui/work-row.tsx';
import { formatDate } from '../../../words/format.ts';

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
  copied: 'Exports the CA key for another console, encrypted with a passphrase.',
  onlyHere: (
    <span className="font-medium text-warn">This computer has the only copy of the CA key. Export a backup copy.</span>
  ),
  missing: 'The CA key is not on this computer. Import it from the Fleet menu, or choose Replace to create a new CA.',
};

export function CertificatesCard({ cluster }: { cluster: ClusterView }) {
  const { clusterId, keys } = cluster;
  return (
    <Card title="Certificates">
      <ul>
        <WorkRow
          title="Replace certificates"
          verb="Replace"
          said={
            <>
              <Expiry at={cluster.certificatesExpireAtUnixMs} /> {replacements[keys?.replacement ?? 'none']}
            </>
          }
          testId="maintain-rotate"
          onClick={() => openClusterDialog('rotate', clusterId)}
        />
        <WorkRow
          title="Export the CA key"
          verb="Export"
          said={authorityKeys[keys?.authorityKey ?? 'copied']}
          testId="maintain-exportKeys"
          onClick={() => openClusterDialog('exportKeys', clusterId)}
        />
      </ul>
      <div className="mt-2">
        <CertificateTable cluster={cluster} />
      </div>
    </Card>
  );
}

function Expiry({ at }: { at: number | null }) {
  const now = useNow();
  if (at === null)
    return (
      <>
        First expiry: <Unknown />
      </>
    );
  const isSoon = at - now < RENEW_CERTIFICATES_BEFORE_MS;
  return (
    <span className={isSoon ? 'font-medium text-warn' : undefined}>
      {at <= now ? 'Expired: ' : isSoon ? 'Expiring soon: ' : 'The next certificate expiry is on '}
      {formatDate(at)}.
    </span>
  );
}

const YEAR_MS = 365.25 * 86_400_000;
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
    perOccasion(occasion, calls.access.certificates.queryOptions({ input: { clusterId } })),
  );
  if (error !== null) return <FailureNote failure={error} />;
  return (
    <ScrollRegion label="Certificates and their dates" className="max-h-[28rem] overflow-y-auto -outline-offset-2">
      <Table
        className="name whitespace-nowrap"
        data-testid="certificates"
        rows={data}
        columns={dateColumns}
        classes={{ certificate: 'w-full max-w-0 truncate', from: 'text-dim' }}
        figures={['left']}
      />
    </ScrollRegion>
  );
}

const dateColumns: Columns<ListedCertificate, ReactNode> = {
  certificate: (one) => <span title={one.path}>{certificateColumns.certificate(one)}</span>,
  from: ({ validity }) => validity && formatDate(validity.fromUnixMs),
  until: ({ validity }) => validity && formatDate(validity.untilUnixMs),
  left: (one) => (
    <span className={cn(tones[one.state], one.state !== 'valid' && 'font-medium')}>
      <Left {...one} />
    </span>
  ),
};

function Left({ state, validity }: ListedCertificate) {
  return useAtNow((now) => {
    if (validity === null || (state !== 'valid' && state !== 'endsSoon')) return certificateStates[state];
    const leftMs = validity.untilUnixMs - now;
    if (leftMs <= 0) return certificateStates.expired;
    return leftMs < 2 * YEAR_MS ? formatDuration(roughly(leftMs)) : `${(leftMs / YEAR_MS).toFixed(1)} years`;
  });
}
