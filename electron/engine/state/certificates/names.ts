/** Which names the certificates of a node carry. */
import { X509Certificate } from 'node:crypto';
import {
  clientAddressOf,
  type NodeAddresses,
} from '../../../../cluster-node/shared/contract/cluster/node-addresses.ts';
import type { StoredMember } from '../store/records.ts';
import { clientApiLeafRequest, isIssuedFor, type LeafCertificateRequest, peerLeafRequest } from './certificates.ts';

/** `tlsSans`: the cluster's further names. */
export function leafRequestsOf(
  member: StoredMember,
  tlsSans: readonly string[],
): Record<'peer' | 'client', LeafCertificateRequest> {
  const { nodeId, address } = member;
  return {
    peer: peerLeafRequest(nodeId, address),
    client: clientApiLeafRequest(nodeId, ...clientFacingHostNames(member, tlsSans)),
  };
}

/** The only names that an intermediate signs. A certificate for localhost would be trusted company-wide. */
export function clientFacingHostNames(
  member: NodeAddresses & Pick<StoredMember, 'formerAddresses'>,
  tlsSans: readonly string[],
): string[] {
  return [...new Set([clientAddressOf(member), ...(member.formerAddresses ?? []), ...tlsSans])];
}

/** Matches loopback names. A certificate from the cluster's own CA is acceptable with or without them. */
const LOCAL = /^(DNS:|IP Address:)?(localhost|127\.0\.0\.1|::1|0:0:0:0:0:0:0:1)$/;

/** For a certificate of an intermediate, which has local names only if they were asked for. */
export function hasExactHostNames(certificate: string, hosts: readonly string[]): boolean {
  const names = new X509Certificate(certificate).subjectAltName?.split(', ') ?? [];
  const has = (host: string) => names.includes(`DNS:${host}`) || isIssuedFor(certificate, host);
  return hosts.every(has) && names.length <= hosts.length;
}

/** True if the certificate has the requested host names and addresses, and no others. */
export function hasRequestedHostNames(certificate: string, { hosts }: LeafCertificateRequest): boolean {
  const names = new X509Certificate(certificate).subjectAltName?.split(', ') ?? [];
  const found = names.filter((name) => /^(DNS|IP Address):/.test(name) && !LOCAL.test(name));
  // The first name is the node's address, even if it is local.
  const has = (host: string, at: number) =>
    (at > 0 && LOCAL.test(host)) || names.includes(`DNS:${host}`) || isIssuedFor(certificate, host);
  return hosts.every(has) && found.length <= hosts.filter((host) => !LOCAL.test(host)).length;
}
