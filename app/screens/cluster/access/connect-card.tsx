/** What a client needs to connect: endpoints, and the files of the common certificate or of a user's. */
import { useQuery } from '@tanstack/react-query';
import { Fragment } from 'react';
import { clientEndpointOf } from '../../../../cluster-node/shared/contract/cluster/node-addresses.ts';
import type { AccessState } from '../../../../electron/contract/keys/users.ts';
import type { ClusterView } from '../../../../electron/contract/model/model.ts';
import {
  chooseLogin,
  type ClientAccess,
  type ClientLogin,
  describeLogin,
  etcdctlStatusCommand,
  withLoginFiles,
} from '../../../../electron/shared/client-call.ts';
import { ChangeDialog } from '../../../dialogs/change-dialog.tsx';
import { engineCalls, refetchOnChange, refreshQueries } from '../../../state/calls.ts';
import { isAllowed } from '../../../state/person.ts';
import { Button } from '../../../ui/button.tsx';
import { Card } from '../../../ui/card.tsx';
import { CopyButton } from '../../../ui/copy-button.tsx';
import { FailureNote } from '../../../ui/failure-note.tsx';
import { TextField } from '../../../ui/field.tsx';
import { MessageList } from '../../../ui/message-list.tsx';
import { useForm } from '../../../ui/use-form.ts';

interface ClientConnectionCardProps {
  readonly cluster: ClusterView;
  readonly onCertificate?: () => void;
}

export function ClientConnectionCard({ cluster, onCertificate }: ClientConnectionCardProps) {
  const { clusterId, nodes, keys, settings, lastApplied } = cluster;
  const occasion = JSON.stringify([keys, nodes.map(clientEndpointOf)]);
  const { data, error } = useQuery(
    refetchOnChange(
      occasion,
      engineCalls.clusters.access.queryOptions({ input: { clusterId }, enabled: isAllowed('clusters.access') }),
    ),
  );
  const { data: state } = useQuery(
    engineCalls.users.get.queryOptions({ input: { clusterId, asKnownBy: null }, enabled: isAllowed('users.get') }),
  );
  const { data: certificates } = useQuery(
    engineCalls.users.certificates.queryOptions({ input: { clusterId }, enabled: isAllowed('users.certificates') }),
  );
  const needsCertificate = (lastApplied?.settings ?? settings)?.clientCertificates === undefined;
  const login = state && certificates ? chooseLogin({ state, certificates, needsCertificate }) : null;
  const endpoints = nodes.map((node) => `https://${clientEndpointOf(node)}`);
  const issue = onCertificate && (
    <Button
      needs="clusters.access"
      size="sm"
      disabled={data === undefined}
      data-testid="user-certificate"
      onClick={onCertificate}
    >
      User certificate…
    </Button>
  );
  return (
    <Card title="Connect a client" aside={issue} testId="connect">
      {/* The endpoints are known without the authority's key. */}
      <Connection access={data ?? { endpoints, tls: null }} login={login} />
      <FailureNote failure={error} className="mt-2" />
    </Card>
  );
}

function Connection({ access, login = null }: { access: ClientAccess; login?: ClientLogin | null }) {
  const { endpoints, tls } = withLoginFiles(access, login);
  const needsCertificate = login?.kind !== 'password' || login.needsCertificate;
  const rows = {
    endpoints: endpoints.join(','),
    ...(tls && { CA: tls.ca }),
    ...(tls && needsCertificate && { certificate: tls.cert, key: tls.key }),
    ...(login?.kind === 'password' && { user: login.user }),
  };
  return (
    <>
      <dl className="grid grid-cols-[5rem_minmax(0,1fr)] items-baseline gap-1">
        {Object.entries(rows).map(([term, value]) => (
          <Fragment key={term}>
            <dt className="text-dim">{term}</dt>
            <dd data-testid={`connect-${term}`} className="font-mono select-all [overflow-wrap:anywhere]">
              {value}
            </dd>
          </Fragment>
        ))}
      </dl>
      <p className="mt-1.5 flex items-center gap-1 border-t border-line pt-1.5 text-dim">
        <span className="mr-auto">
          {tls && 'The files are on the computer where Synod runs.'} {login && describeLogin(login)}
        </span>
        endpoints <CopyButton label="Copy the endpoints" text={rows.endpoints} />
        {tls && (
          <>
            etcdctl <CopyButton label="Copy an etcdctl command" text={etcdctlStatusCommand(access, login)} />
          </>
        )}
      </p>
    </>
  );
}

/** `state` undefined: the users are unknown. */
export function UserCertificateDialog(props: {
  cluster: ClusterView;
  state: AccessState | undefined;
  user: string;
  onClose: () => void;
}) {
  const { cluster, state, onClose } = props;
  const form = useForm({ user: props.user });
  const { user } = form.trimmed;
  const isUnknown = user !== '' && state?.users.every(({ name }) => name !== user) === true;
  return (
    <ChangeDialog
      onClose={onClose}
      title="User certificate"
      description={`With this certificate, a client of ${cluster.name} authenticates as the user below without a password. You can revoke the certificate later.`}
      verb="Issue"
      terms={{ runsOnEnter: true }}
      order={user === '' ? null : { clusterId: cluster.clusterId, user }}
      run={(order) =>
        engineCalls.clusters.access.call(order).finally(() => refreshQueries(engineCalls.users.certificates))
      }
      result={{
        render: (access) => (
          <div>
            <Connection access={access} />
          </div>
        ),
      }}
    >
      <TextField
        label="User"
        hint="The new certificate files replace this user's earlier files on this computer. Copies of the earlier files stay valid."
        {...form.field('user')}
      />
      {isUnknown && (
        <MessageList
          tone="warning"
          items={[
            `The user ${user} does not exist. The certificate grants that user's permissions once the user is created.`,
          ]}
        />
      )}
    </ChangeDialog>
  );
}
