/** Taking a cluster over from another console, by the record that its hosts keep. */
import * as z from 'zod';
import { isMajority } from '../../../cluster-node/shared/contract/cluster/configuration.ts';
import {
  clusterIdSchema,
  failureSchema,
  hostAddressSchema,
  hostIdSchema,
  nameSchema,
  nodeIdSchema,
  installModeSchema,
} from '../model/model.ts';

export const MAX_CA_KEY_FILE_CHARACTERS = 100_000;

export const adoptionRequestSchema = z.object({
  /** Hosts to ask first. Other hosts of this fleet that the record names are asked, too. */
  hostIds: z.array(hostIdSchema).min(1).max(100),
  /** Name or id, needed when the hosts carry several clusters. null: the only one. */
  cluster: z.string().nullable(),
  /** Fingerprint of the cluster's authority that the operator expects. null: trust the one that the hosts show. */
  authority: z.string().nullable(),
});
export type AdoptionRequest = z.infer<typeof adoptionRequestSchema>;

export const clusterAdoptionSchema = z.object({
  clusterId: clusterIdSchema,
  name: nameSchema,
  place: installModeSchema,
  /** Sequence number and digest of the record. */
  sequence: z.number().int(),
  digest: z.string(),
  /** Fingerprint of the CA that signed the record. */
  authority: z.string(),
  /** This console knew the authority already, or the operator gave its fingerprint. */
  isAuthorityKnown: z.boolean(),
  /** This console has the authority's private key, which it needs to add nodes, to change them and to sign records. */
  hasKey: z.boolean(),
  /** `new`: unknown to this console. `behind`: another console has changed it since. `same`: nothing to take over. */
  standing: z.enum(['new', 'behind', 'same']),
  lastOperation: z.object({
    title: z.string(),
    who: z.string(),
    startedAtUnixMs: z.number(),
    result: z.enum(['inProgress', 'succeeded', 'failed']),
  }),
  members: z.array(
    z.object({
      nodeId: nodeIdSchema,
      name: nameSchema,
      address: z.string(),
      /** The host's name in this fleet, else in the record. */
      host: z.string(),
      /** null: not in this fleet; adopting adds it. */
      hostId: hostIdSchema.nullable(),
      /** `seen`: found on its host. `absent`: its host does not have it. `unknown`: its host was not reached. */
      state: z.enum(['seen', 'absent', 'unknown']),
    }),
  ),
  /** Where the hosts differ from the record, one sentence each. */
  differences: z.array(z.string()),
  /** Hosts that adopting adds to the fleet. The operator has yet to trust their keys. */
  newHosts: z.array(hostAddressSchema.omit({ auth: true })),
});
export type ClusterAdoption = z.infer<typeof clusterAdoptionSchema>;

const recordedSchema = z.object({
  sequence: z.number().int(),
  title: z.string(),
  /** Login and computer of the console that ran the operation. */
  who: z.string(),
  /** Time on that console's clock. */
  startedAtUnixMs: z.number(),
  result: z.enum(['inProgress', 'succeeded', 'failed']),
});

/** What a cluster's hosts keep for its consoles: the operation lock and the record of the last change. */
export const clusterRecordStatusSchema = z.object({
  /** Why this console may not change the cluster now. null: no reason found. */
  behind: failureSchema.nullable(),
  /** The operation lock on the first host that has one. null: no lock found. */
  lock: z
    .object({
      host: z.string(),
      /**
       * `own`: this console holds it. `expired`: the next console may take it. `foreign`: the file is not an operation
       * lock.
       */
      state: z.enum(['own', 'held', 'expired', 'foreign']),
      leftSeconds: z.number(),
      /** null: unreadable. */
      owner: z.object({ who: z.string(), title: z.string(), sinceUnixMs: z.number() }).nullable(),
    })
    .nullable(),
  /** The newest record with a valid signature. null: none. */
  record: recordedSchema.nullable(),
  hosts: z.number().int(),
  /** Hosts that did not answer, each with the reason. */
  unreached: z.array(z.string()),
});
export type ClusterRecordStatus = z.infer<typeof clusterRecordStatusSchema>;

/**
 * A console locks a majority of the hosts. Unless a majority has answered, there may be a lock or a newer record that
 * nobody saw.
 */
export function hasHostMajorityAnswered({
  hosts,
  unreached,
}: Pick<ClusterRecordStatus, 'hosts' | 'unreached'>): boolean {
  return isMajority(hosts - unreached.length, hosts);
}

/** Text of a file that holds a cluster's authority and its private key, encrypted with a passphrase. */
export const encryptedCaKeySchema = z.string().min(1).max(MAX_CA_KEY_FILE_CHARACTERS);
export const passphraseSchema = z.string().min(12, 'use a passphrase of at least 12 characters').max(1000);
