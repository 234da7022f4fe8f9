/** When the cluster's certificates expire, and the ways to replace them and to keep the CA key. */
import { RENEW_CERTIFICATES_BEFORE_MS } from '../../../../electron/contract/certificates.ts';
import type { ClusterView } from '../../../../electron/contract/model.ts';
import { openClusterDialog } from '../../../actions/requests.ts';
import { useNow } from '../../../state/clock.ts';
import { Card } from '../../../ui/card.tsx';
import { Unknown } from '../../../ui/figures.tsx';
import { WorkRow } from '../../../ui/work-row.tsx';
import { formatDate } from '../../../words/format.ts';
import { CertificateTable } from './certificate-table.tsx';

const replacements = {
  none: null,
  interrupted: 'A replacement was interrupted.',
  paused: 'A new CA waits for the clients to move.',
  keepsFormer: 'A new CA waits for the clients to move.',
  superseded: 'Another console began to replace the CA.',
};

const authorityKeys = {
  copied: 'The CA key for another console, encrypted with a passphrase.',
  onlyHere: <span className="font-medium text-warn">This computer has the only copy of the CA key.</span>,
  missing: 'The CA key is not on this computer. Import it, or replace the certificates.',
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
      {at <= now ? 'Expired: ' : isSoon ? 'Expiring soon: ' : 'The first one expires on '}
      {formatDate(at)}.
    </span>
  );
}
