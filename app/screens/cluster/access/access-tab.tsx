/** Who may use the cluster, and with what: authentication, users and roles, endpoints and certificates. */
import { useQuery } from '@tanstack/react-query';
import { ShieldCheck, ShieldOff } from 'lucide-react';
import { use, useState } from 'react';
import type { AccessState } from '../../../../electron/contract/keys/users.ts';
import type { ClusterView } from '../../../../electron/contract/model/model.ts';
import { ClusterDialogButton } from '../../../dialogs/cluster-dialog-button.tsx';
import { engineCalls } from '../../../state/calls.ts';
import { BusyIndicator } from '../../../ui/busy.tsx';
import { Button } from '../../../ui/button.tsx';
import { ReadSourceNotices } from '../data/no-majority.tsx';
import { refetchEvery } from '../data/read-again.ts';
import { CertificatesCard } from './certificates-card.tsx';
import { ClientConnectionCard, UserCertificateDialog } from './connect-card.tsx';
import { type AccessChangeDraft, AccessChangeDialog } from './access-change-dialog.tsx';
import { type AccessCardProps, RolesCard, UsersCard } from './user-cards.tsx';
import { WriteObstacles } from '../../../ui/write-obstacles.ts';

/** The polling interval. Polling is needed because clients can also change users and roles. */
const AGAIN_MS = 10_000;

export function AccessTab({ cluster }: { cluster: ClusterView }) {
  const { clusterId } = cluster;
  const [asKnownBy, onNode] = useState<string | null>(null);
  /** `state`: as it was when the dialog opened. */
  const [open, setOpen] = useState<{ request: AccessChangeDraft; state: AccessState } | null>(null);
  const [certificateOf, setCertificateOf] = useState<string | null>(null);
  const { data, error, refetch } = useQuery(
    engineCalls.users.get.queryOptions({ input: { clusterId, asKnownBy }, refetchInterval: refetchEvery(AGAIN_MS) }),
  );
  const state = error === null ? data : undefined;
  const isClosed = use(WriteObstacles).data !== undefined;
  const onRequest =
    state === undefined || asKnownBy !== null || isClosed
      ? null
      : (request: AccessChangeDraft) => setOpen({ request, state });
  return (
    <div className="grid items-start gap-3.5 min-[1100px]:grid-cols-2">
      <div className="col-span-full grid">
        <ClientConnectionCard cluster={cluster} onCertificate={() => setCertificateOf('')} />
      </div>
      <div className="grid min-w-0 grid-cols-[minmax(0,1fr)] gap-3.5">
        <section aria-label="Authentication" className="surface overflow-hidden">
          <ReadSourceNotices {...{ cluster, asKnownBy, onNode, error }} onAgain={() => void refetch()} />
          {state === undefined && error === null && (
            <BusyIndicator className="h-16 px-4">Reading users and roles…</BusyIndicator>
          )}
          {state !== undefined && <Authentication {...{ state, onRequest }} />}
          {state !== undefined && <PasswordOnlyClients cluster={cluster} isAuthEnabled={state.isEnabled} />}
        </section>
        {state !== undefined && <UsersCard {...{ state, onRequest }} onCertificate={setCertificateOf} />}
        {state !== undefined && <RolesCard {...{ state, onRequest }} />}
      </div>
      <CertificatesCard cluster={cluster} />
      {open !== null && (
        <AccessChangeDialog
          {...open}
          cluster={{ clusterId, clusterName: cluster.name }}
          onClose={() => setOpen(null)}
        />
      )}
      {certificateOf !== null && (
        <UserCertificateDialog {...{ cluster, state }} user={certificateOf} onClose={() => setCertificateOf(null)} />
      )}
    </div>
  );
}

function Authentication({ state: { isEnabled }, onRequest }: AccessCardProps) {
  const Icon = isEnabled ? ShieldCheck : ShieldOff;
  return (
    <div className="flex min-h-16 items-center gap-3 px-4 py-2">
      <Icon aria-hidden className={isEnabled ? 'size-6 shrink-0 text-ok' : 'size-6 shrink-0 text-faint'} />
      <div className="mr-auto">
        <h2 className="font-semibold" data-testid="auth-state">
          Authentication is {isEnabled ? 'on' : 'off'}
        </h2>
        <p className="text-dim">
          {isEnabled ? 'Roles limit what each user may do.' : 'Every client certificate has full access.'}
        </p>
      </div>
      <Button
        needs="usersChange"
        size="sm"
        disabled={onRequest === null}
        writes="data"
        data-testid="auth-switch"
        onClick={() => onRequest?.({ kind: isEnabled ? 'authDisable' : 'authEnable' })}
      >
        Turn {isEnabled ? 'off' : 'on'}…
      </Button>
    </div>
  );
}

function PasswordOnlyClients({ cluster, isAuthEnabled }: { cluster: ClusterView; isAuthEnabled: boolean }) {
  const { clusterId, lastApplied = cluster } = cluster;
  const isOptional = lastApplied.settings?.clientCertificates !== undefined;
  const isPending = isOptional !== (cluster.settings?.clientCertificates !== undefined);
  return (
    <div className="flex items-center gap-3 border-t border-line px-4 py-2" data-testid="password-only">
      <p className="mr-auto text-dim">
        Clients with only a password are {isOptional && isAuthEnabled ? 'admitted' : 'refused'}.
        {isPending && ' A change is saved, but not applied.'}
      </p>
      <ClusterDialogButton
        dialog={isPending ? 'apply' : 'clientCertificates'}
        clusterId={clusterId}
        obstacle={!isPending && !isOptional && !isAuthEnabled && 'Turn authentication on first.'}
      >
        {isPending ? 'Apply…' : isOptional ? 'Refuse…' : 'Admit…'}
      </ClusterDialogButton>
    </div>
  );
}
