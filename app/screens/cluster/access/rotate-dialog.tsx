import { type ReactNode, useState } from 'react';
import type { CertificateRotationRequest } from '../../../../electron/contract/model/certificates.ts';
import { consentToRestarts } from '../../../../electron/contract/changes/consent.ts';
import { CaChoice } from '../../../dialogs/cas/ca-choice.tsx';
import { ChangeDialog } from '../../../dialogs/change-dialog.tsx';
import type { ClusterDialogProps } from '../../../dialogs/requests.ts';
import { stepsPreviewConfig } from '../../../dialogs/steps-preview.tsx';
import { clusterUrl } from '../../../route/route.ts';
import { engineCalls } from '../../../state/calls.ts';
import { CheckboxField } from '../../../ui/check-field.tsx';
import { Collapsible } from '../../../ui/collapsible.tsx';
import { Link } from '../../../ui/link.tsx';
import { MessageList } from '../../../ui/message-list.tsx';
import { useForm } from '../../../ui/use-form.ts';

/** Replaces certificates. What it offers depends on the state of the keys when it opens. */
export function RotateCertificatesDialog(props: ClusterDialogProps) {
  const [keys] = useState(props.cluster.keys);
  if (keys?.authorityKey === 'missing') return <ReplaceLost {...props} />;
  if (keys?.replacement === 'paused' || keys?.replacement === 'keepsFormer')
    return <Finish {...props} isHeld={keys.replacement === 'paused'} />;
  return <Renew {...props} />;
}

function Renew(props: ClusterDialogProps) {
  const isContinued = props.cluster.remedies?.some(({ kind }) => kind === 'continueAuthority') ?? false;
  const form = useForm({ clients: false, authority: isContinued, hold: false });
  const { clients, authority, hold } = form.values;
  return (
    <Rotation
      {...props}
      title={`Replace the certificates of ${props.cluster.name}`}
      verb={hold ? 'Replace, then pause' : 'Replace'}
      order={{ authority, hold, clients }}
    >
      <p>
        Synod gives the nodes new keys and certificates. The nodes load them without restarting. The replacement needs
        no quorum and works even if the certificates have expired. By default, client certificates are replaced only if
        they expire within 30 days. If an earlier replacement was interrupted, Synod resumes it.
      </p>
      <CheckboxField
        label="Replace the clients' certificates too"
        hint="The old certificates stay valid until they expire."
        {...form.check('clients')}
        checked={clients || authority}
        disabled={authority}
      />
      <CheckboxField
        label="Replace the CA too"
        hint="Certificates issued by the old CA are refused afterwards, so clients need new certificate files."
        checked={authority}
        onChange={(checked) => form.set({ authority: checked, hold: checked })}
      />
      <CheckboxField
        label="Pause while the old and new CAs are both trusted"
        hint="Distribute the new certificate files to clients during the pause. Then finish the replacement here."
        disabled={!authority}
        {...form.check('hold')}
      />
    </Rotation>
  );
}

/** `isHeld`: the CA replacement was started with a request to pause. Without that request it runs to completion. */
function Finish({ isHeld, ...props }: ClusterDialogProps & { isHeld: boolean }) {
  const [finish, setFinish] = useState(false);
  return (
    <Rotation
      {...props}
      title={`Finish replacing the CA of ${props.cluster.name}`}
      verb={finish ? 'Finish' : 'Update the hosts only'}
      order={{ authority: isHeld, hold: isHeld && !finish, finish }}
    >
      <p>
        The nodes trust the old and the new CA, so clients can use either their old or their new certificate files. The
        paths of the new files are listed under{' '}
        <Link href={clusterUrl(props.cluster.clusterId, 'access')} onClick={props.onClose}>
          Access
        </Link>
        .
      </p>
      <CheckboxField
        label="All clients have their new files: stop trusting the old CA"
        hint="With this option, clients that still use old certificates are refused. Without it, the old CA stays trusted, and Synod only installs the new certificates on hosts that still lack them."
        checked={finish}
        onChange={setFinish}
      />
    </Rotation>
  );
}

function ReplaceLost(props: ClusterDialogProps) {
  const { name } = props.cluster;
  return (
    <Rotation
      {...props}
      title={`Create a new CA for ${name}`}
      verb="Install a new CA"
      confirm={{ name }}
      order={{ authority: true, hold: false }}
    >
      <p>
        The CA key is not on this computer. If the key exists on another console or in an exported file, import the key
        instead. If you install a new CA, the nodes still trust the old CA, so clients keep working with their existing
        certificates.
      </p>
      <MessageList
        items={[
          'Afterwards, adopt the cluster again on every other console that manages it. The audit log records that you replaced the CA.',
        ]}
        tone="warning"
      />
    </Rotation>
  );
}

function Rotation(
  props: ClusterDialogProps & {
    title: string;
    verb: string;
    confirm?: { name: string };
    order: Omit<CertificateRotationRequest, 'why'>;
    children: ReactNode;
  },
) {
  const { cluster, order, children, ...dialog } = props;
  const { clusterId } = cluster;
  const [ca, setCa] = useState<CertificateRotationRequest['ca']>();
  return (
    <ChangeDialog
      {...dialog}
      asksWhy
      order={{
        ...order,
        kind: 'rotation' as const,
        confirmName: dialog.confirm?.name,
        ca,
        clusterId,
        consent: consentToRestarts(cluster),
      }}
      preview={stepsPreviewConfig}
      run={({ confirmName: _onlyForThePreview, ...order }, { confirmName, why }) =>
        engineCalls.clusters.rotateCertificates.call({ ...order, why, ...(confirmName !== '' && { confirmName }) })
      }
    >
      {children}
      <Collapsible title="Company CA" testId="ca-of-rotation">
        <CaChoice canKeep value={ca} onChange={setCa} />
        <p className="mt-1 text-xs text-faint">
          If your choice changes the root CA that clients must trust, select “Replace the CA too” when you start the
          replacement. Then give every client its new certificate files.
        </p>
      </Collapsible>
    </ChangeDialog>
  );
}
