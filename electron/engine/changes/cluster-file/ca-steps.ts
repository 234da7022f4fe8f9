/** The steps that bring a cluster to the file's intermediate and client CAs. */
import type { TrustChange } from '../../../contract/cas.ts';
import type { ClusterFile } from '../../../contract/cluster-file-format.ts';
import { nodeAddressesOf } from '../../../contract/host-network.ts';
import { subjectOf } from '../../state/certificates/ca-files.ts';
import { clientCasIn } from '../../state/certificates/client-trust.ts';
import { refuseWhatGoRefuses } from '../../state/certificates/go-rules.ts';
import { isSameRoot } from '../../state/certificates/issuer.ts';
import { fingerprintOf } from '../../state/certificates/validity.ts';
import { failureOf } from '../../state/failures/failure.ts';
import { advice, objections } from '../../state/failures/pure/advice.ts';
import type { StoredCluster } from '../../state/store/records.ts';
import { rotation } from '../certificates/rotation.ts';
import { trustChange } from '../certificates/trust-change.ts';
import { unsignable } from '../install/cluster/planned-cas.ts';
import type { FileHost } from './file-hosts.ts';
import type { NamedFiles } from './named-files.ts';
import { beginPart, type FileReader, type FileWork, type Objections, type Step } from './parts.ts';
import type { ReadFile } from './read-file.ts';

/** The certificates that `client-cas` gives or names, as PEM. Throws FailureError `badClusterFile`. */
export async function clientCasOf(
  parts: FileReader,
  { file, refuse }: ReadFile,
  { files, cluster }: { files: NamedFiles; cluster: StoredCluster | null },
): Promise<string[]> {
  const all = (file['client-cas'] ?? []).map(async (written, at) => {
    // One that the cluster has may have expired since.
    const present = cluster?.trust?.clientCas.find((one) => one.trim() === written);
    if (present !== undefined) return [present];
    const text = (await files.certificates(['client-cas', at], written)) ?? '';
    return clientCasIn([text], parts.clock()).catch((error: unknown) =>
      refuse(['client-cas', at], `"client-cas": ${failureOf(error).message}`),
    );
  });
  return [...new Set((await Promise.all(all)).flat())];
}

interface Wish {
  readonly file: ClusterFile;
  readonly hosts: readonly FileHost[];
  readonly cluster: StoredCluster | null;
  readonly clientCas: readonly string[];
}

/** For a new cluster there are none, but an intermediate that this console lacks is refused. Throws FailureError `badCa`. */
export async function caSteps(
  { calls, keysOf, cas, clock }: FileReader,
  { file, hosts, cluster, clientCas }: Wish,
): Promise<{ steps: Step[] } & Objections> {
  const wanted = (await calls.cas.list()).find(({ name }) => name === file.ca)?.signed ?? null;
  if (file.ca !== undefined && wanted === null)
    return {
      steps: [],
      refusals: [`"ca": this console has no signed intermediate CA named ${file.ca}. Import it first.`],
      remedies: [{ kind: 'importCa', ca: file.ca }],
    };
  if (cluster === null) return { steps: [] };
  const { clusterId, name } = cluster;
  const present = await calls.cas.ofCluster({ clusterId });
  const trustStep = async (title: string, change: TrustChange): Promise<Step> => ({
    ...(await calls.cas.preview({ clusterId, change })),
    title,
    begin: (work) => beginPart(work, trustChange, { order: { clusterId, change } }),
  });
  const added = clientCas.filter((one) => !present.clientCas.some(({ certificate }) => certificate === one));
  const dropped = present.clientCas.filter(({ certificate }) => !clientCas.includes(certificate));
  const steps = await Promise.all([
    ...added.map((one) =>
      trustStep(`Admit the clients of ${subjectOf(one)} (${fingerprintOf(one)})`, {
        kind: 'clientCaAdd',
        files: [one],
      }),
    ),
    ...dropped.map(({ subject, fingerprint }) =>
      trustStep(`Refuse the clients of ${subject} (${fingerprint})`, { kind: 'clientCaRemove', fingerprint }),
    ),
  ]);
  // A file cannot name an intermediate that this console does not keep, so leaving it out changes nothing.
  if (wanted === null ? !present.ca?.name : wanted.fingerprint === present.ca?.fingerprint) return { steps };
  const keys = keysOf(clusterId);
  const issuer = file.ca === undefined ? null : cas.get(file.ca);
  if (!isSameRoot(await keys.issuers.last(), issuer)) {
    const text = `"ca" cannot change this way: the clients of ${name} would have to trust another root. Introduce the new root together with a new CA, in stages.`;
    const way = advice(text, { kind: wanted === null ? 'useOwnCa' : 'replaceRoot', cluster: name, ca: file.ca });
    return { steps: [], ...objections([way], []) };
  }
  // A renewal would end the pause, and shut out the clients that have not moved yet.
  if ((await keys.rotation.current())?.authority) {
    const text = `"ca" cannot change while the CA of ${name} is being replaced. Finish the replacement first.`;
    return { steps: [], ...objections([advice(text, { kind: 'finishAuthority', cluster: name })], []) };
  }
  // This step comes last, so it must not be the first to find out.
  if (issuer !== null) refuseWhatGoRefuses(issuer.chain);
  const members = hosts.map(({ login }) => nodeAddressesOf(login));
  const refusals = await unsignable(issuer, { members, tlsSans: file.settings.settings.tlsSans, nowUnixMs: clock() });
  if (refusals.length > 0) return { steps: [], ...objections(refusals, []) };
  const begin = (work: FileWork) =>
    beginPart(work, rotation, { order: { clusterId, authority: false, hold: false, ca: file.ca } });
  return {
    steps: [...steps, { title: `Have the intermediate CA ${file.ca} sign new certificates for the nodes`, begin }],
  };
}
