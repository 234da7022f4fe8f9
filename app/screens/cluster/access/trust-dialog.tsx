import { skipToken, useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import type { TrustChange } from '../../../../electron/contract/cas.ts';
import type { ClusterView } from '../../../../electron/contract/model.ts';
import { CertificateFilesField } from '../../../actions/cas/certificate-files-field.tsx';
import { WhyField } from '../../../actions/why-field.tsx';
import { WorkDialog } from '../../../actions/work-dialog.tsx';
import { calls, delayed } from '../../../state/calls.ts';
import { engine } from '../../../state/connection.ts';
import { FailureNote } from '../../../ui/failure-note.tsx';
import { TextField } from '../../../ui/field.tsx';
import { Objections } from '../../../ui/objections.tsx';

/** A whole change, or the form that asks for one. */
export type TrustWish = TrustChange | 'addClientCa' | 'revoke';

const TYPING_MS = 300;

const words: Readonly<Record<TrustChange['kind'] | Extract<TrustWish, string>, [title: string, run: string]>> = {
  addClientCa: ['Trust a further authority', 'Trust it'],
  clientCaAdd: ['Trust a further authority', 'Trust it'],
  clientCaRemove: ['Stop trusting an authority', 'Stop trusting it'],
  revoke: ['Revoke a certificate', 'Revoke'],
  revokeFile: ['Revoke a certificate', 'Revoke'],
  revokeSerial: ['Revoke a certificate', 'Revoke'],
};

/** Shows what a change of trust does, then makes it. */
export function TrustDialog({
  cluster,
  wish,
  onClose,
}: {
  cluster: ClusterView;
  wish: TrustWish;
  onClose: () => void;
}) {
  const { clusterId } = cluster;
  const [files, setFiles] = useState<string[]>([]);
  const [serial, setSerial] = useState('');
  const [why, setWhy] = useState('');
  const change = changeOf(wish, { files, serial: serial.trim() });
  const input = change === null ? skipToken : { clusterId, change };
  const { data: preview, error } = useQuery(
    delayed(serial === '' ? 0 : TYPING_MS, calls.cas.preview.queryOptions({ input })),
  );
  const [title, run] = words[typeof wish === 'string' ? wish : wish.kind];
  const call = async () => {
    if (change === null) throw new Error('there is no change to make');
    return engine().cas.change({ clusterId, change, why: why.trim() || null });
  };
  return (
    <WorkDialog
      {...{ onClose, title, run, call }}
      description={`For the clients of ${cluster.name}. No node restarts, and no quorum is needed.`}
      look={wish === 'addClientCa' ? 'primary' : 'danger'}
      mayRun={preview?.refusals.length === 0}
    >
      {wish === 'addClientCa' && (
        <CertificateFilesField
          multiple
          label="The authority's certificate"
          hint="Of a chain, only the lowest authority is trusted."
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
      <FailureNote failure={error} />
      {preview !== undefined && (
        <div className="grid gap-2 [overflow-wrap:anywhere]" data-testid="trust-preview">
          <p className="font-medium">{preview.title}</p>
          <p>{preview.runs.join(' ')}</p>
          <Objections {...preview} />
        </div>
      )}
      <WhyField value={why} onChange={setWhy} />
    </WorkDialog>
  );
}

function changeOf(wish: TrustWish, { files, serial }: { files: string[]; serial: string }): TrustChange | null {
  const [file] = files;
  if (typeof wish !== 'string') return wish;
  if (wish === 'addClientCa') return file === undefined ? null : { kind: 'clientCaAdd', files };
  if (file !== undefined) return { kind: 'revokeFile', file };
  return serial === '' ? null : { kind: 'revokeSerial', serial };
}
