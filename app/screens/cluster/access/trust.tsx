/** Whose certificates the cluster admits: its intermediate, further authorities, and issued and revoked certificates. */
import { useQuery } from '@tanstack/react-query';
import { type ReactNode, useState } from 'react';
import type { ClusterTrust, TrustChange } from '../../../../electron/contract/changes/cas.ts';
import type { ClusterView } from '../../../../electron/contract/model/model.ts';
import { CertificateFilesField } from '../../../dialogs/cas/certificate-files-field.tsx';
import { PreviewView } from '../../../dialogs/preview-view.tsx';
import { RequestDialog } from '../../../dialogs/request-dialog.tsx';
import type { ClusterDialogProps } from '../../../dialogs/requests.ts';
import { engineCalls } from '../../../state/calls.ts';
import { Button } from '../../../ui/button.tsx';
import { FailureNote } from '../../../ui/failure-note.tsx';
import { TextField } from '../../../ui/field.tsx';
import { ScrollRegion } from '../../../ui/scroll-region.tsx';
import { useForm } from '../../../ui/use-form.ts';
import { formatDate } from '../../../words/format.ts';

/** Polled because commands and other dialogs also change the trust. It is read from this computer's files. */
const AGAIN_MS = 3000;

export function CertificateTrustPanel({ cluster }: { cluster: ClusterView }) {
  const { clusterId } = cluster;
  const [request, setRequest] = useState<TrustRequest | null>(null);
  const { data, error } = useQuery(
    engineCalls.cas.ofCluster.queryOptions({ input: { clusterId }, refetchInterval: AGAIN_MS }),
  );
  return (
    <div data-testid="trust">
      <div className="flex items-center gap-1.5 border-t border-line py-2">
        <h3 className="mr-auto font-semibold">Trust</h3>
        <Button
          needs="trustChange"
          size="sm"
          writes="service"
          data-testid="client-ca-add"
          onClick={() => setRequest('addClientCa')}
        >
          Add a CA…
        </Button>
        <Button
          needs="trustChange"
          size="sm"
          writes="service"
          data-testid="revoke-certificate"
          onClick={() => setRequest('revoke')}
        >
          Revoke a certificate…
        </Button>
      </div>
      <FailureNote failure={error} />
      {data !== undefined && <TrustList {...data} onRequest={setRequest} />}
      {request !== null && <TrustDialog {...{ cluster, request }} onClose={() => setRequest(null)} />}
    </div>
  );
}

function TrustList({
  ca,
  clientCas,
  issued,
  revoked,
  onRequest,
}: ClusterTrust & { onRequest: (request: TrustRequest) => void }) {
  const button = (verb: string, what: string, request: TrustRequest) => (
    <Button
      needs="trustChange"
      size="sm"
      variant="ghost"
      writes="service"
      aria-label={`${verb} ${what}`}
      onClick={() => onRequest(request)}
    >
      {verb}…
    </Button>
  );
  return (
    <>
      <p className="pb-2 text-dim empty:hidden [overflow-wrap:anywhere]">
        {ca &&
          `Clients verify the nodes with the root CA ${ca.root} and the intermediate CA ${ca.subject}. This chain is valid until ${formatDate(ca.untilUnixMs)}.`}
        {ca?.hasKey === false && (
          <span className="font-medium text-warn">
            {' '}
            The intermediate CA's key is not on this computer. You cannot renew the nodes' client-facing certificates
            until you import that key.
          </span>
        )}
      </p>
      <ScrollRegion label="Client CAs and certificates" className="max-h-64 overflow-y-auto -outline-offset-2">
        <ul>
          {clientCas.map(({ subject, fingerprint, untilUnixMs }) => (
            <Row
              key={fingerprint}
              name={`clients of ${subject}`}
              id={fingerprint}
              when={`until ${formatDate(untilUnixMs)}`}
            >
              {button('Remove', subject, { kind: 'clientCaRemove', fingerprint })}
            </Row>
          ))}
          {issued.map(({ name, serial, untilUnixMs, isLatest }) => (
            <Row
              key={serial}
              name={isLatest ? name : `${name}, replaced`}
              id={serial}
              when={`until ${formatDate(untilUnixMs)}`}
            >
              {button('Revoke', `${name}, ${serial}`, { kind: 'revokeSerial', serial })}
            </Row>
          ))}
          {revoked.map(({ name, serial, issuer, atUnixMs }) => (
            <Row
              key={`${serial} ${issuer}`}
              name={name ?? 'unknown'}
              id={serial}
              when={`since ${formatDate(atUnixMs)}`}
            >
              <span className="pr-2 text-xs text-bad">revoked</span>
            </Row>
          ))}
        </ul>
      </ScrollRegion>
    </>
  );
}

function Row({ name, id, when, children }: { name: string; id: string; when: string; children: ReactNode }) {
  return (
    <li className="grid min-h-9 grid-cols-[minmax(0,1fr)_6rem_8rem_5rem] items-center gap-2 border-t border-line">
      <span className="py-1 [overflow-wrap:anywhere]">{name}</span>
      <span className="truncate font-mono text-xs text-faint" title={id}>
        {id}
      </span>
      <span className="text-xs text-dim">{when}</span>
      <span className="justify-self-end">{children}</span>
    </li>
  );
}

/** A whole change, or the form that asks for one. */
type TrustRequest = TrustChange | 'addClientCa' | 'revoke';

const words: Readonly<Record<TrustChange['kind'] | Extract<TrustRequest, string>, [title: string, verb: string]>> = {
  addClientCa: ['Trust another CA', 'Trust it'],
  clientCaAdd: ['Trust another CA', 'Trust it'],
  clientCaRemove: ['Stop trusting a CA', 'Stop trusting it'],
  revoke: ['Revoke a certificate', 'Revoke'],
  revokeFile: ['Revoke a certificate', 'Revoke'],
  revokeSerial: ['Revoke a certificate', 'Revoke'],
};

/** Shows what a change of trust does, then makes it. */
function TrustDialog({ cluster, request, onClose }: ClusterDialogProps & { request: TrustRequest }) {
  const { clusterId } = cluster;
  const form = useForm({ files: [] as string[], serial: '' });
  const { files, serial } = form.trimmed;
  const change = changeOf(request, { files, serial });
  const [title, verb] = words[typeof request === 'string' ? request : request.kind];
  return (
    <RequestDialog
      {...{ onClose, title, verb }}
      description={`Changes which client certificates ${cluster.name} accepts. The change needs no node restart and no quorum.`}
      variant={request === 'addClientCa' ? 'primary' : 'danger'}
      request={change && { kind: 'trustChange', clusterId, change }}
      preview={{
        follows: 'typing',
        render: (preview) => (
          <PreviewView preview={preview}>
            <p className="font-medium [overflow-wrap:anywhere]">{preview.title}</p>
          </PreviewView>
        ),
      }}
    >
      {request === 'addClientCa' && (
        <CertificateFilesField
          multiple
          label="The CA's certificate"
          hint="If the file contains a chain, only the lowest intermediate CA is trusted, not the CAs above it. Its certificates cannot authenticate a node or a console."
          onChange={form.choice('files').onChange}
        />
      )}
      {request === 'revoke' && (
        <>
          <CertificateFilesField
            label="The client's certificate"
            hint="The private key is not needed."
            onChange={form.choice('files').onChange}
          />
          <TextField
            label="Or its serial number"
            maxLength={200}
            disabled={files.length > 0}
            {...form.field('serial')}
          />
        </>
      )}
    </RequestDialog>
  );
}

function changeOf(request: TrustRequest, { files, serial }: { files: string[]; serial: string }): TrustChange | null {
  const [file] = files;
  if (typeof request !== 'string') return request;
  if (request === 'addClientCa') return file === undefined ? null : { kind: 'clientCaAdd', files };
  if (file !== undefined) return { kind: 'revokeFile', file };
  return serial === '' ? null : { kind: 'revokeSerial', serial };
}
