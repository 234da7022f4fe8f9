/** A standby follows a source through etcd's API, and serves no client until it is promoted. */
import * as z from 'zod';
import { clusterIdSchema } from '../model/model.ts';
import { certificateFilesSchema } from './cas.ts';
import { newClusterRequestSchema } from './clusters.ts';

const ETCD_CLIENT_PORT = '2379';

/** Accepts what etcdctl accepts, such as "etcd1:2379". null: the text is no endpoint. */
export function parseEtcdEndpoint(text: string, { hasTlsFiles }: { hasTlsFiles: boolean }): string | null {
  const typed = text.trim();
  const url = URL.parse(typed.includes('://') ? typed : `${hasTlsFiles ? 'https' : 'http'}://${typed}`);
  if (url === null || !['http:', 'https:'].includes(url.protocol) || url.username !== '' || url.pathname !== '/')
    return null;
  // A URL drops the port if that is the default of its scheme.
  const port = /:(\d+)\/?$/.exec(typed)?.[1] ?? ETCD_CLIENT_PORT;
  return `${url.protocol}//${url.hostname}:${port}`;
}

const fileSchema = certificateFilesSchema.element.optional();

const sourceSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('cluster'), clusterId: clusterIdSchema }),
  z.object({
    kind: z.literal('etcd'),
    /** As `parseEtcdEndpoint` returns them. */
    endpoints: z
      .array(z.url({ protocol: /^https?$/ }))
      .min(1)
      .max(31),
    ca: fileSchema,
    cert: fileSchema,
    key: fileSchema,
    user: z.string().min(1).max(1024).optional(),
    password: z.string().max(1024).optional(),
  }),
]);
export type StandbySourceRequest = z.infer<typeof sourceSchema>;

/** With the name of an existing cluster, only the name and the source count. */
export const standbyRequestSchema = newClusterRequestSchema.extend({
  hostIds: z.array(newClusterRequestSchema.shape.hostIds.element).max(31),
  /** Missing: the source that the standby of this name has. */
  source: sourceSchema.optional(),
});
export type StandbyRequest = z.output<typeof standbyRequestSchema>;
