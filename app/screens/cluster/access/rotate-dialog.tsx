import { type ReactNode, useState } from 'react';
import type { CertificateRotationRequest } from '../../../../electron/contract/model/certificates.ts';
import { CaChoice } from '../../../dialogs/cas/ca-choice.tsx';
import { formPreview, RequestDialog } from '../../../dialogs/request-dialog.tsx';
import type { ClusterDialogProps } from '../../../dialogs/requests.ts';
import { clusterUrl } from '../../../route/route.ts';
import { CheckboxField } from '../../../ui/check-field.tsx';
import { Collapsible } from '../../../ui/collapsible.tsx';
import { Link } from '../../../ui/link.tsx';
import { MessageList } from '../../../ui/message-list.tsx';
import { useForm } from '../../../ui/use-form.ts';
import { writeObstaclesOf } from '../../../ui/write-obstacles.ts';

/** Replaces certificates. What it offers depends on the state of the keys when it opens. */
export function RotateCertificatesDialog(props: ClusterDialogProps) {
  const [{ keys, remedies }] = useState(props.cluster);
  if (keys?.authorityKey === 'missing') return <ReplaceLost {...props} />;
  if (keys?.replacement === 'paused' || keys?.replacement === 'keepsFormer') return <Finish {...props} mayPause />;
  // A replacement that was interrupted after its pause can only be finished.
  if (keys?.replacement === 'interrupted' && remedies?.some(({ kind }) => kind === 'finishAuthority'))
    return <Finish {...props} mayPause={false} />;
  return <Renew {...props} />;
}

function Renew(props: ClusterDialogProps) {
  const isContinued = props.cluster.remedies?.some(({ kind }) => kind === 'continueAuthority') ?? false;
  const form = useForm({ clients: false, authority: isContinued });
  const { clients, authority } = form.values;
  const { service: obstacle } = writeObstaclesOf(props.cluster);
  return (
    <Rotation
      {...props}
      title={`Replace the certificates of ${props.cluster.name}`}
      verb={authority ? 'Replace, then pause' : 'Replace'}
      rotation={{ authority, clients }}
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
        hint={
          obstacle ??
          'Synod pauses once the nodes trust both CAs. Give clients their new certificate files during the pause, then finish the replacement here.'
        }
        {...form.check('authority')}
        disabled={obstacle !== undefined}
      />
    </Rotation>
  );
}

function Finish({ mayPause, ...props }: ClusterDialogProps & { mayPause: boolean }) {
  const [keepsPause, setKeepsPause] = useState(false);
  return (
    <Rotation
      {...props}
      title={`Finish replacing the CA of ${props.cluster.name}`}
      verb={keepsPause ? 'Update the hosts' : 'Finish'}
      rotation={{ authority: false, finish: !keepsPause }}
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
        label="Do not finish yet: only update the hosts"
        hint="The old CA stays trusted. Synod renews the nodes' certificates, also on hosts that have missed the replacement."
        disabled={!mayPause}
        checked={keepsPause}
        onChange={setKeepsPause}
      />
    </Rotation>
  );
}

function ReplaceLost(props: ClusterDialogProps) {
  const { name } = props.cluster;
  return (
    <Rotation {...props} title={`Create a new CA for ${name}`} verb="Install a new CA" rotation={{ authority: true }}>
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
    rotation: CertificateRotationRequest;
    children: ReactNode;
  },
) {
  const { cluster, rotation, children, ...dialog } = props;
  const { clusterId } = cluster;
  const [ca, setCa] = useState<CertificateRotationRequest['ca']>();
  return (
    <RequestDialog
      {...dialog}
      request={{ kind: 'certificatesRotate', clusterId, ...rotation, ca }}
      preview={formPreview}
    >
      {children}
      {writeObstaclesOf(cluster).service === undefined && (
        <Collapsible title="Company CA" testId="ca-of-rotation">
          <CaChoice canKeep value={ca} onChange={setCa} />
          <p className="mt-1 text-xs text-faint">
            If your choice changes the root CA that clients must trust, select “Replace the CA too” when you start the
            replacement. Then give every client its new certificate files.
          </p>
        </Collapsible>
      )}
    </RequestDialog>
  );
}
