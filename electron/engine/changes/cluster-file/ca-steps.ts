/** The steps that bring a cluster to the file's intermediate and client CAs. */
import type { TrustChange } from '../../../contract/changes/cas.ts';
import type { ClusterFile } from '../../../contract/changes/cluster-file-format.ts';
import { nodeAddressesOf } from '../../../contract/model/host-network.ts';
import { certificateSubjectOf } from '../../state/certificates/ca-files.ts';
import { clientCasIn } from '../../state/certificates/client-trust.ts';
import { checkChainGoCompatibility } from '../../state/certificates/go-rules.ts';
import { hasSameRootCa } from '../../state/certificates/issuer.ts';
import { certificateFingerprint } from '../../state/certificates/validity.ts';
import { failureOf } from '../../state/failures/failure.ts';
import { advice, refusalAndWarningFields } from '../../state/failures/pure/advice.ts';
import type { StoredCluster } from '../../state/store/records.ts';
import { certificateRotationChange } from '../certificates/rotation.ts';
import { trustChange } from '../certificates/trust-change.ts';
import { signingRefusals } from '../install/cluster/planned-cas.ts';
import type { ClusterFileHost } from './file-hosts.ts';
import type { ReferencedFiles } from './named-files.ts';
import {
  beginSubChange,
  type ClusterFilePlanContext,
  type ClusterFileApplyContext,
  type PlanObjections,
  type ClusterFilePlanStep,
} from './parts.ts';
import type { ParsedClusterFile } from './read-file.ts';

/** The certificates that `client-cas` gives or names, as PEM. Throws FailureError `badClusterFile`. */
export async function clientCasOf(
  deps: ClusterFilePlanContext,
  { file, refuse }: ParsedClusterFile,
  { files, cluster }: { files: ReferencedFiles; cluster: StoredCluster | null },
): Promise<string[]> {
  const all = (file['client-cas'] ?? []).map(async (written, at) => {
    // A CA that the cluster already trusts may have expired since it was added.
    const present = cluster?.trust?.clientCas.find((one) => one.trim() === written);
    if (present !== undefined) return [present];
    const text = (await files.certificates(['client-cas', at], written)) ?? '';
    return clientCasIn([text], deps.clock()).catch((error: unknown) =>
      refuse(['client-cas', at], `"client-cas": ${failureOf(error).message}`),
    );
  });
  return [...new Set((await Promise.all(all)).flat())];
}

interface Request {
  readonly file: ClusterFile;
  readonly hosts: readonly ClusterFileHost[];
  readonly cluster: StoredCluster | null;
  readonly clientCas: readonly string[];
}

/** A new cluster needs no steps, but an unknown intermediate CA is still refused. Throws FailureError `badCa`. */
export async function planCaSteps(
  { calls, keysOf, cas, clock }: ClusterFilePlanContext,
  { file, hosts, cluster, clientCas }: Request,
): Promise<{ steps: ClusterFilePlanStep[] } & PlanObjections> {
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
  const trustStep = async (title: string, change: TrustChange): Promise<ClusterFilePlanStep> => ({
    ...(await calls.changes.preview({ kind: 'trustChange', clusterId, change })),
    title,
    begin: (work) => beginSubChange(work, trustChange, { order: { clusterId, change } }),
  });
  const added = clientCas.filter((one) => !present.clientCas.some(({ certificate }) => certificate === one));
  const dropped = present.clientCas.filter(({ certificate }) => !clientCas.includes(certificate));
  const steps = await Promise.all([
    ...added.map((one) =>
      trustStep(`Admit the clients of ${certificateSubjectOf(one)} (${certificateFingerprint(one)})`, {
        kind: 'clientCaAdd',
        files: [one],
      }),
    ),
    ...dropped.map(async ({ subject, fingerprint }): Promise<ClusterFilePlanStep> => {
      const change = { kind: 'clientCaRemove', fingerprint } as const;
      const step = await trustStep(`Refuse the clients of ${subject} (${fingerprint})`, change);
      const text = `The file omits the client CA ${subject}, so its clients will be refused.`;
      return { ...step, warnings: [...(step.warnings ?? []), text], risks: [{ kind: 'lockout', text }] };
    }),
  ]);
  // Omitting the intermediate changes nothing if this console does not store it, because a file could not name it.
  if (wanted === null ? !present.ca?.name : wanted.fingerprint === present.ca?.fingerprint) return { steps };
  const keys = keysOf(clusterId);
  const issuer = file.ca === undefined ? null : cas.get(file.ca);
  if (!hasSameRootCa(await keys.issuers.last(), issuer)) {
    const text = `"ca" cannot change this way: the clients of ${name} would have to trust another root. Introduce the new root together with a new CA, in stages.`;
    const remedy = advice(text, { kind: wanted === null ? 'useOwnCa' : 'replaceRoot', cluster: name, ca: file.ca });
    return { steps: [], ...refusalAndWarningFields([remedy], []) };
  }
  // During the pause, the nodes keep their certificates.
  if ((await keys.rotation.current())?.authority) {
    const text = `"ca" cannot change while the CA of ${name} is being replaced. Finish the replacement first.`;
    return { steps: [], ...refusalAndWarningFields([advice(text, { kind: 'finishAuthority', cluster: name })], []) };
  }
  // This step runs last, so check the intermediate now, before other steps change anything.
  if (issuer !== null) checkChainGoCompatibility(issuer.chain);
  const members = hosts.map(({ login }) => nodeAddressesOf(login));
  const refusals = await signingRefusals(issuer, {
    members,
    tlsSans: file.settings.settings.tlsSans,
    nowUnixMs: clock(),
  });
  if (refusals.length > 0) return { steps: [], ...refusalAndWarningFields(refusals, []) };
  const begin = (work: ClusterFileApplyContext) =>
    beginSubChange(work, certificateRotationChange, {
      order: { clusterId, authority: false, ca: file.ca },
    });
  return {
    steps: [
      ...steps,
      { title: `Have the intermediate CA ${file.ca} sign new certificates for the nodes`, changesService: true, begin },
    ],
  };
}
