/** Fits a new standby to the etcd that it will replace: its settings, and what the operator must know. */
import { X509Certificate } from 'node:crypto';
import {
  clusterSettingsSchema,
  MAX_REQUEST_BYTES,
  MAX_TLS_SANS,
} from '../../../../cluster-node/shared/contract/cluster/cluster-settings.ts';
import { formatBytes, formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { StandbyRequest } from '../../../contract/changes/standby.ts';
import type { SettingsChange } from '../../../contract/model/settings.ts';
import { certificateSubjectOf, isIssuedBy, readCertificates } from '../../state/certificates/ca-files.ts';
import { splitPemCertificates } from '../../state/certificates/certificates.ts';
import type { IntermediateIssuer } from '../../state/certificates/issuer.ts';
import { type Advice, advice } from '../../state/failures/pure/advice.ts';
import type { SourceFacts } from './check-source.ts';
import { describeLimits, raisedLimits } from './source-limits.ts';
import type { SourceLogin } from './source-login.ts';

const KUBERNETES: SettingsChange = { autoCompaction: null, watchProgressMs: 5000 };
const MIN_RSA_BITS = 2048;

/** The request's own options win. `issuer`: the CA that it names for the nodes. */
export function fitToSource(request: StandbyRequest, facts: SourceFacts, issuer: IntermediateIssuer | null) {
  const { name } = request;
  const { login, hasKubernetes, hasPatroni, hasCompacted, limits, withoutCertificate } = facts;
  const isPlain = login.endpoints.some((endpoint) => endpoint.startsWith('http:'));
  const trusted = splitPemCertificates(login.ca ?? '');
  const shown = splitPemCertificates(login.cert ?? '');
  // The source has accepted this certificate, so its clients have theirs from the same CA.
  const clientCas = trusted.filter((ca) => new X509Certificate(ca).ca && shown.some((one) => isIssuedBy(one, ca)));
  const isName = (one: string) => clusterSettingsSchema.shape.tlsSans.safeParse([one]).success;
  const names = [...new Set(facts.names.filter(isName))].slice(0, MAX_TLS_SANS);
  const { settings: own = {} } = request;
  const raised = Object.entries(limits === null ? {} : raisedLimits(limits, {}));
  const proposedLimits = Object.fromEntries(
    raised.filter(([setting]) => own[setting as keyof SettingsChange] === undefined),
  );
  const settings: SettingsChange = {
    ...(!hasCompacted && { autoCompaction: null }),
    ...proposedLimits,
    ...(hasKubernetes && KUBERNETES),
    ...(withoutCertificate === 'logIn' && { clientCertificates: 'optional' }),
    ...(names.length > 0 && { tlsSans: names }),
    ...request.settings,
  };
  const isTrusted = issuer?.chain.some((one) => trusted.some((ca) => ca === one || isIssuedBy(one, ca)));
  const notes: (Advice | false)[] = [
    hasKubernetes &&
      'Kubernetes uses the source, so the proposed settings are no automatic compaction and watch progress every 5 s.',
    !hasCompacted &&
      !hasKubernetes &&
      own.autoCompaction === undefined &&
      advice(
        `The source has never compacted, so its clients may read old revisions. Unless you choose a period, ${name} gets no automatic compaction either: it keeps all history, and grows until its quota is full.`,
        { kind: 'chooseCompaction', cluster: name },
      ),
    Object.keys(proposedLimits).length > 0 &&
      `The source admits larger requests than the default, so the proposal sets ${describeLimits(proposedLimits)}.`,
    limits?.maxRequestBytes === Infinity &&
      `The source admits requests above ${formatBytes(MAX_REQUEST_BYTES)}, which Synod cannot. Such a write would stop the standby.`,
    hasPatroni &&
      'Patroni uses the source. It keeps its primary through the promotion if it reaches both clusters through a load balancer, with use_proxies: true.',
    withoutCertificate === 'logIn' &&
      'The source admits clients that have only a password, so the proposal makes client certificates optional.',
    withoutCertificate === 'everything' &&
      `The source admits clients without a certificate or a login, which ${name} refuses. Give them certificates before the promotion.`,
    isPlain &&
      `The source does not use TLS, and ${name} does. Its clients need https:// endpoints and the new CA file at the promotion.`,
    !isPlain &&
      !isTrusted &&
      advice(
        `The source's CA does not sign for the nodes of ${name}, so its clients need the new CA file before the promotion. To avoid that, import the source's CA and select it.`,
        { kind: 'importCa' },
      ),
    request.settings?.tlsSans === undefined &&
      names.length > 0 &&
      `The nodes' certificates get the source's names: ${formatList(names)}.`,
  ];
  return {
    request: { ...request, settings, ...(request.clientCas === undefined && clientCas.length > 0 && { clientCas }) },
    notes: notes.filter((note) => note !== false),
  };
}

/** Nodes verify certificates with OpenSSL, which rejects some that etcd accepts. */
export async function certificateRefusals({ ca = '', cert = '' }: SourceLogin, files: readonly string[] = []) {
  const clientCas = files.length === 0 ? [] : await readCertificates(files);
  const [client] = splitPemCertificates(cert);
  return [...new Set([...splitPemCertificates(ca + cert), ...clientCas])].flatMap((pem) => {
    const { publicKey, subject, issuer, ca: isCa } = new X509Certificate(pem);
    const bits = publicKey.asymmetricKeyDetails?.modulusLength ?? MIN_RSA_BITS;
    const flaw =
      (bits < MIN_RSA_BITS && `has an RSA key of only ${bits} bits`) ||
      (pem === client && !isCa && subject === issuer && !isIssuedBy(pem, pem) && 'has the same subject as its CA');
    return flaw
      ? `The certificate ${certificateSubjectOf(pem)} ${flaw}, so Synod's nodes would refuse it. Reissue it, and any like it.`
      : [];
  });
}
