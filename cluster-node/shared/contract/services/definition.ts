/**
 * What a backup says about its cluster besides the data, so that a restore on other hosts brings the service back. It
 * holds no secrets.
 */
import * as z from 'zod';
import { clientLimitRequestSchema } from '../clients/client-limits.ts';
import { clusterSettingsSchema } from '../cluster/cluster-settings.ts';
import { boundedIntSchema, type MemberAddress, paxosTimingBounds } from '../cluster/node-config.ts';
import { MAX_REVOKED_CERTIFICATES, revokedCertificateSchema } from '../cluster/trust.ts';
import { nodeDutiesSchema } from './duties.ts';

const portSchema = z.number().int().min(1).max(65_535);
const certificatesSchema = z.array(z.string()).max(100);

export const clusterDefinitionSchema = z.object({
  place: z.enum(['home', 'system']),
  /** Missing: the members have different ports. */
  ports: z.object({ peerPort: portSchema, clientPort: portSchema }).optional(),
  /** Where clients reach the nodes. A restore under the cluster's name looks there for signs of life. */
  endpoints: z
    .array(z.url({ protocol: /^https$/ }))
    .max(100)
    .optional(),
  heartbeatMs: boundedIntSchema(paxosTimingBounds.heartbeatMs),
  electionTimeoutMs: boundedIntSchema(paxosTimingBounds.electionTimeoutMs),
  settings: clusterSettingsSchema,
  /** The cluster's own CAs: several while one replaces another. */
  authorities: certificatesSchema.min(1),
  /** The chain of the intermediate CA that signs for the nodes, up to its root. */
  issuer: certificatesSchema.min(1).optional(),
  clientCas: certificatesSchema,
  revoked: z.array(revokedCertificateSchema).max(MAX_REVOKED_CERTIFICATES),
  clientLimits: z.array(
    clientLimitRequestSchema.pick({ client: true, rate: true }).extend({ untilUnixMs: z.number() }),
  ),
  /** A cluster that is restored from a standby's backup is no standby. */
  duties: nodeDutiesSchema.omit({ standby: true }).optional(),
});
export type ClusterDefinition = z.infer<typeof clusterDefinitionSchema>;

export function lastingClientLimits(
  active: readonly { readonly client: string; readonly rate: number; readonly remainingMs: number }[],
  nowUnixMs: number,
): ClusterDefinition['clientLimits'] {
  return active.map(({ client, rate, remainingMs }) => ({ client, rate, untilUnixMs: nowUnixMs + remainingMs }));
}

export function sharedPortsOf([first, ...others]: readonly MemberAddress[]): ClusterDefinition['ports'] {
  if (first === undefined) return undefined;
  const { peerPort, clientPort } = first;
  return others.every((one) => one.peerPort === peerPort && one.clientPort === clientPort)
    ? { peerPort, clientPort }
    : undefined;
}
