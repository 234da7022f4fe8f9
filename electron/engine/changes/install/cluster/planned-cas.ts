/** What a plan says about a company's authorities. */
import type { NodeAddresses } from '../../../../../cluster-node/shared/contract/cluster/node-addresses.ts';
import { RENEW_CERTIFICATES_BEFORE_MS } from '../../../../contract/model/certificates.ts';
import { clientCasIn, describeClientCas } from '../../../state/certificates/client-trust.ts';
import type { ClusterTlsKeys } from '../../../state/certificates/cluster-keys.ts';
import { checkChainGoCompatibility } from '../../../state/certificates/go-rules.ts';
import { isoDayOf, type IntermediateIssuer, issuerViewOf, whyCannotSign } from '../../../state/certificates/issuer.ts';
import type { CaStore } from '../../../state/certificates/ca-store.ts';
import { clientFacingHostNames } from '../../../state/certificates/names.ts';
import { failureOf } from '../../../state/failures/failure.ts';
import { type Advice, failureAsAdvice } from '../../../state/failures/pure/advice.ts';
import type { StoredMember } from '../../../state/store/records.ts';
import type { ClusterDraft } from '../plan/plan-record.ts';

interface Nodes {
  /** The members that need a new certificate. */
  readonly members: readonly NodeAddresses[];
  readonly tlsSans: readonly string[] | undefined;
  /** Omitted if the cluster does not exist yet. */
  readonly cluster?: string;
  readonly nowUnixMs: number;
}

/** Why the intermediate cannot sign for these nodes. */
export async function signingRefusals(
  issuer: IntermediateIssuer | null,
  { members, tlsSans = [], ...at }: Nodes,
): Promise<Advice[]> {
  if (issuer === null || members.length === 0) return [];
  const hosts = [...new Set(members.flatMap((member) => clientFacingHostNames(member, tlsSans)))];
  const failure = await whyCannotSign(issuer, { ...at, hosts });
  return failure === null ? [] : [failureAsAdvice(failureOf(failure))];
}

/** Why the intermediate cannot sign for a node after its move. A move that keeps its names needs no signature. */
export async function signingRefusalsForMove(
  issuer: IntermediateIssuer | null,
  { before, moved, ...at }: Omit<Nodes, 'members'> & Record<'before' | 'moved', Moving>,
): Promise<Advice[]> {
  const [was, is] = [before, moved].map((member) =>
    clientFacingHostNames(member, at.tlsSans ?? [])
      .toSorted()
      .join(),
  );
  return signingRefusals(issuer, { ...at, members: was === is ? [] : [moved] });
}

type Moving = NodeAddresses & Pick<StoredMember, 'formerAddresses'>;

/**
 * Why the intermediate cannot sign for these further names. Members whose certificates have them already do not count.
 */
export async function signingRefusalsForNames(
  keys: ClusterTlsKeys,
  { members, ...rest }: Omit<Nodes, 'members'> & { readonly members: readonly StoredMember[] },
): Promise<Advice[]> {
  const issuer = await keys.issuer();
  if (issuer === null) return [];
  const known = await Promise.all(members.map((member) => keys.known(member, rest.tlsSans ?? [])));
  return signingRefusals(issuer, { ...rest, members: members.filter((_, at) => known[at] === null) });
}

interface PlannedCas {
  readonly refusals: readonly Advice[];
  readonly warnings: readonly string[];
  readonly draft: Pick<ClusterDraft, 'ca' | 'clientCas'>;
}

/** For a new cluster. */
export async function plannedCas(
  cas: CaStore,
  { ca, clientCas: files = [] }: { ca?: string | undefined; clientCas?: readonly string[] | undefined },
  nodes: Nodes,
): Promise<PlannedCas> {
  try {
    const issuer = ca === undefined ? null : cas.get(ca);
    if (issuer !== null) checkChainGoCompatibility(issuer.chain);
    const clientCas = await clientCasIn(files, nodes.nowUnixMs);
    return {
      refusals: await signingRefusals(issuer, nodes),
      warnings: [
        ...(issuer === null ? [] : [describeIssuer(issuer, nodes.nowUnixMs)]),
        ...(clientCas.length === 0 ? [] : [describeClientCas(clientCas)]),
      ],
      draft: { ...(ca !== undefined && { ca }), ...(clientCas.length > 0 && { clientCas }) },
    };
  } catch (error) {
    return { refusals: [failureAsAdvice(failureOf(error))], warnings: [], draft: {} };
  }
}

export function describeIssuer(issuer: IntermediateIssuer, nowUnixMs: number): string {
  const { subject, root, untilUnixMs } = issuerViewOf(issuer);
  const isSoon = untilUnixMs - nowUnixMs < RENEW_CERTIFICATES_BEFORE_MS;
  const end = `The intermediate expires on ${isoDayOf(untilUnixMs)}, and no certificate that it signs is valid after that date${isSoon ? ': replace it before then' : ''}.`;
  return `Clients verify the nodes with the root ${root}, through the intermediate ${subject}. ${end}`;
}
