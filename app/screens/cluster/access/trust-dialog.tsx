import { useState } from 'react';
import type { TrustChange } from '../../../../electron/contract/cas.ts';
import { CertificateFilesField } from '../../../actions/cas/certificate-files-field.tsx';
import { ChangeDialog } from '../../../actions/change-dialog.tsx';
import type { ClusterDialogProps } from '../../../actions/requests.ts';
import { calls } from '../../../state/calls.ts';
import { TextField } from '../../../ui/field.tsx';
import { Objections } from '../../../ui/objections.tsx';

/** A whole change, or the form that asks for one. */
export type TrustWish = TrustChange | 'addClientCa' | 'revoke';

const words: Readonly<Record<TrustChange['kind'] | Extract<TrustWish, string>, [title: string, verb: string]>> = {
  addClientCa: ['Trust a further CA', 'Trust it'],
  clientCaAdd: ['Trust a further CA', 'Trust it'],
  clientCaRemove: ['Stop trusting a CA', 'Stop trusting it'],
  revoke: ['Revoke a certificate', 'Revoke'],
  revokeFile: ['Revoke a certificate', 'Revoke'],
  revokeSerial: ['Revoke a certificate', 'Revoke'],
};

/** Shows what a change of trust does, then makes it. */
export function TrustDialog({ cluster, wish, onClose }: ClusterDialogProps & { wish: TrustWish }) {
  const { clusterId } = cluster;
  const [files, setFiles] = useState<string[]>([]);
  const [serial, setSerial] = useState('');
  const change = changeOf(wish, { files, serial: serial.trim() });
  const [title, verb] = words[typeof wish === 'string' ? wish : wish.kind];
  return (
    <ChangeDialog
      {...{ onClose, title, verb }}
      description={`For the clients of ${cluster.name}. No node restarts, and no quorum is needed.`}
      look={wish === 'addClientCa' ? 'primary' : 'danger'}
      asksWhy
      order={change && { clusterId, change }}
      preview={{
        ask: calls.cas.preview.call,
        follows: 'typing',
        render: (preview) => (
          <div className="grid gap-2 [overflow-wrap:anywhere]" data-testid="trust-preview">
            <p className="font-medium">{preview.title}</p>
            <p>{preview.runs.join(' ')}</p>
            <Objections {...preview} />
          </div>
        ),
      }}
      run={(order, { why }) => calls.cas.change.call({ ...order, why })}
    >
      {wish === 'addClientCa' && (
        <CertificateFilesField
          multiple
          label="The CA's certificate"
          hint="Of a chain, only the lowest CA is trusted."
          onChange={setFiles}
        />
      )}
      {wish === 'revoke' && (
        <>
          <CertificateFilesField label="The client's certificate" hint="Its key is not needed." onChange={setFiles} />
          <TextField
            label="Or its serial number"
            maxLength={200}
            disabled={files.length > 0}
            value={serial}
            onChange={(event) => setSerial(event.target.value)}
          />
        </>
      )}
    </ChangeDialog>
  );
}

function changeOf(wish: TrustWish, { files, serial }: { files: string[]; serial: string }): TrustChange | null {
  const [file] = files;
  if (typeof wish !== 'string') return wish;
  if (wish === 'addClientCa') return file === undefined ? null : { kind: 'clientCaAdd', files };
  if (file !== undefined) return { kind: 'revokeFile', file };
  return serial === '' ? null : { kind: 'revokeSerial', serial };
}
