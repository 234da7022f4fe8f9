/** Says what a restore on new hosts brings back, what it cannot, and how to supply that. Pure. */
import { formatList, pluralize } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import {
  needsSecret,
  receiverSecretNameOf,
} from '../../../../../cluster-node/shared/contract/services/alert-settings.ts';
import {
  formatBackupDestination,
  S3_KEY_SECRET_NAME,
} from '../../../../../cluster-node/shared/contract/services/backups.ts';
import type { NodeDuties } from '../../../../../cluster-node/shared/contract/services/duties.ts';
import { PROXY_SECRET_NAME } from '../../../../../cluster-node/shared/contract/services/outbound.ts';
import { certificateSubjectOf } from '../../../state/certificates/ca-files.ts';
import { type Advice, advice } from '../../../state/failures/pure/advice.ts';
import type { Inheritance, InheritedService } from './inheritance.ts';
import { canFreezeOriginal } from './original-cluster.ts';

const UNFIT = {
  leaderSite: 'The leader site is not restored, because none of the hosts is in that site.',
  listenMetrics: 'The metrics port is not restored, because another cluster uses it on these hosts.',
};

export function describeInheritance(inheritance: Inheritance): Advice[] {
  const { definition, revoked, request, unfit, service } = inheritance;
  const { name } = request;
  if (definition === null)
    return [
      `The backup has only the data: no settings, CAs, revocations, client limits, backup destination or alert receivers. ${name} gets a new CA, so configure it and its clients again.`,
    ];
  const revocations = revoked.length === 0 ? [] : [pluralize(revoked.length, 'revocation')];
  const lacking = unfit.map((setting) => UNFIT[setting]);
  if (service === null)
    return [
      `${name} is a copy, with the original's ${formatList(['settings', ...revocations])}. It has its own CA, and no backup destination or alert receivers.`,
      ...lacking,
    ];
  const { clientCas, clientLimits, duties } = definition;
  const store = duties?.backups?.store;
  const restored = [
    'settings',
    ...clientCas.map((one) => `the client CA ${certificateSubjectOf(one)}`),
    ...revocations,
    ...(clientLimits.length > 0 ? ['client limits'] : []),
    ...(store ? [`backups to ${formatBackupDestination(store)}`] : []),
    ...(duties?.alerts?.receivers ?? []).map((receiver) => `the receiver ${receiver.name}`),
  ];
  return [
    `${name} keeps its ${formatList(restored)}, as ${service.known ? 'this console knows them' : 'they were when the backup was taken. Repeat any later change or revocation'}.`,
    ...(service.otherSource ? [`The backup is from another cluster: ${service.otherSource}.`] : []),
    describeKeys(inheritance),
    ...lacking,
    ...describeMissingSecrets(name, duties, service),
    ...describeLostNodes(inheritance, service),
  ];
}

function describeLostNodes(inheritance: Inheritance, { known }: InheritedService): string[] {
  if (known) return ['The lost nodes become former members. This console stops them if their hosts return.'];
  if (!canFreezeOriginal(inheritance)) return [];
  return [`If the lost cluster returns with the same CA, ${inheritance.request.name} freezes it.`];
}

/** Whether clients can verify the new nodes with the CA file that they have. */
export function keepsCaFile({ definition, request, service }: Inheritance): boolean {
  if (service === null || request.ca !== undefined) return false;
  return service.issuer !== null || (service.pair !== null && definition?.issuer === undefined);
}

function describeKeys(inheritance: Inheritance): string {
  if (keepsCaFile(inheritance)) return 'Clients keep their files, and need only the new endpoints.';
  const { ca } = inheritance.request;
  const whose = inheritance.definition?.issuer ? "The intermediate CA's key" : 'The CA key';
  const why = ca === undefined ? `${whose} is not on this computer.` : `The CA ${ca} signs for the nodes.`;
  return `${why} Clients keep their certificates, but need a new CA file besides the new endpoints.`;
}

function describeMissingSecrets(cluster: string, duties: NodeDuties | undefined, { secrets }: InheritedService) {
  const store = duties?.backups?.store;
  const lacks = (secret: string) => secrets[secret] === undefined;
  const silent = (duties?.alerts?.receivers ?? []).filter(
    (one) => needsSecret(one) && lacks(receiverSecretNameOf(one)),
  );
  const all: (Advice | false)[] = [
    store?.kind === 's3' &&
      lacks(S3_KEY_SECRET_NAME) &&
      advice(`No backup is sent until you set the secret key of the access key ${store.accessKey}.`, {
        kind: 'giveS3Login',
        cluster,
      }),
    ...silent.map(({ name, kind }) =>
      advice(
        `The receiver ${name} gets nothing until you add it again with its ${kind === 'mail' ? 'password' : 'URL'}.`,
        {
          kind: 'addReceiver',
          cluster,
          receiver: { name, kind },
        },
      ),
    ),
    duties?.proxy?.user !== undefined &&
      lacks(PROXY_SECRET_NAME) &&
      advice('The nodes cannot use the proxy until you set its password.', { kind: 'setProxyPassword', cluster }),
  ];
  return all.filter((one) => one !== false);
}
